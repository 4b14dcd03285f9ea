package dev.skep.cli.command.logs;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code skep service logs}, the equivalent of {@code docker service logs}. */
@Command(name = "logs", description = "Fetch the logs of services or tasks")
public final class ServiceLogsCommand extends LogCommand {
  @Parameters(
      paramLabel = "SERVICE|TASK",
      arity = "1..*",
      description = "Name or ID of a service or task")
  private List<String> names = new ArrayList<>();

  public ServiceLogsCommand() {
    super(/* separateStderr= */ true, "service", "task");
  }

  @Override
  protected List<String> references() {
    return names;
  }
}
