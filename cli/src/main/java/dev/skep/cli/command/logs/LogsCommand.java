package dev.skep.cli.command.logs;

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

  public LogsCommand() {
    super(/* separateStderr= */ false, "stack", "service");
  }

  @Override
  protected List<String> references() {
    return names;
  }
}
