package dev.skep.cli.command.logs;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code skep logs}, the cluster-wide equivalent of {@code docker compose logs}. */
@Command(name = "logs", description = "Fetch the logs of stacks, services, or tasks")
public final class LogsCommand extends LogCommand {
  @Parameters(
      paramLabel = "STACK|SERVICE|TASK",
      arity = "1..*",
      description = "Stack name, or the name or ID of a service or task")
  private List<String> names = new ArrayList<>();

  public LogsCommand() {
    super(/* separateStderr= */ false, "stack", "service", "task");
  }

  @Override
  protected List<String> references() {
    return names;
  }
}
