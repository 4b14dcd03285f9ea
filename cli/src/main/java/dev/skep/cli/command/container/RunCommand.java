package dev.skep.cli.command.container;

import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.RunRequest;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.InteractiveTerminal;
import dev.skep.cli.command.base.TimeoutOption;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code skep run}, which runs a one-off task of a service. */
@Command(
    name = "run",
    description = "Run a command in a new container of a service, and remove it afterward")
public final class RunCommand extends ClientCommand {
  @Option(
      names = {"-i", "--interactive"},
      description = "Attach standard input to the command (default: true)")
  private @Nullable Boolean interactive;

  @Option(
      names = {"-t", "--tty"},
      description = "Allocate a pseudo-TTY (default: if the input and output are terminals)")
  private boolean terminal;

  @Option(
      names = {"-T", "--no-tty", "--no-TTY"},
      description = "Do not allocate a pseudo-TTY")
  private boolean noTerminal;

  @Option(names = "--entrypoint", paramLabel = "PROGRAM", description = "Override the entrypoint")
  private @Nullable String entrypoint;

  @SuppressWarnings("UnusedVariable") // Accepted for scripts that were written for Compose.
  @Option(names = "--rm", description = "No effect, because the task is always removed")
  private boolean remove;

  @SuppressWarnings("UnusedVariable")
  @Option(names = "--no-deps", description = "No effect, because other services are never started")
  private boolean noDependencies;

  @Mixin private final ProcessOptions process = new ProcessOptions();

  @Mixin private final TimeoutOption timeout = new TimeoutOption(TimeoutOption.NONE);

  @Parameters(
      arity = "1..*",
      paramLabel = "SERVICE [COMMAND] [ARG...]",
      hideParamSyntax = true,
      description = "Service name or ID, followed by the command (default: the service's command)")
  private List<String> arguments = new ArrayList<>();

  @Override
  public CommandLine commandLine() {
    return super.commandLine().setStopAtPositional(true);
  }

  @Override
  public Integer call() {
    int first = arguments.indexOf("--") == 1 ? 2 : 1;
    boolean input = !Boolean.FALSE.equals(interactive);
    boolean tty =
        !noTerminal
            && (terminal || (invocation().terminal() && InteractiveTerminal.isStdinTerminal()));
    ProcessStreams streams = new ProcessStreams(invocation(), input, tty);
    RunRequest request =
        new RunRequest(
            entrypoint == null ? List.of() : List.of(entrypoint),
            process.toRequest(arguments.subList(first, arguments.size()), streams));
    ChangeReport report =
        clusterClient()
            .post(
                DaemonClient.servicePath(arguments.getFirst()) + "/run",
                request,
                ChangeReport.class);
    try (OneOffSession session =
            new OneOffSession(clusterClient(), streams, report.changes().getFirst().id());
        var _ = invocation().interrupts().register(session::close)) {
      report
          .warnings()
          .forEach(warning -> invocation().printNotice("warning: " + warning.message()));
      return session.run(timeout.waiter(invocation()));
    }
  }
}
