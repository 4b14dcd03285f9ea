package dev.skep.cli.command.logs;

import dev.skep.cli.client.DaemonClient;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code skep logs}, the cluster-wide equivalent of {@code docker compose logs}. */
@Command(name = "logs", description = "Fetch the logs of stacks or services")
public final class LogsCommand extends LogCommand {
  @Parameters(
      paramLabel = "STACK|SERVICE",
      arity = "1..*",
      description = "Stack name, or service name or ID")
  private List<String> names = new ArrayList<>();

  @Override
  protected List<String> selectors(DaemonClient daemon) {
    return names.stream().map(name -> resolveSelector(daemon, name, "stack", "service")).toList();
  }

  @Override
  protected boolean separatesStderr() {
    return false;
  }
}
