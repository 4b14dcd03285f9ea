package dev.skep.cli.command.container;

import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ExecRequest;
import dev.skep.api.wire.rest.ExecView;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.client.HijackedConnection;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ExitCode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code skep exec}, which runs a command in a task's container on any node. */
@Command(name = "exec", description = "Execute a command in a task's container on any node")
public final class ExecCommand extends ClientCommand {
  /**
   * Maximum number of polls for the exit code. A busy Docker Engine can take several seconds to
   * record that a command has exited.
   */
  private static final int MAX_EXIT_POLLS = 200;

  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  @Option(
      names = {"-i", "--interactive"},
      description = "Attach standard input to the command")
  private boolean interactive;

  @Option(
      names = {"-t", "--tty"},
      description = "Allocate a pseudo-TTY")
  private boolean terminal;

  @Mixin private final ProcessOptions process = new ProcessOptions();

  @Parameters(
      arity = "2..*",
      paramLabel = "TASK COMMAND [ARG...]",
      hideParamSyntax = true,
      description = "SERVICE, SERVICE.SLOT or a task ID, followed by the command and its arguments")
  private List<String> arguments = new ArrayList<>();

  @Override
  public CommandLine commandLine() {
    return super.commandLine().setStopAtPositional(true);
  }

  @Override
  public Integer call() throws InterruptedException {
    int first = arguments.get(1).equals("--") ? 2 : 1;
    if (first == arguments.size()) {
      throw CliException.usage("missing command after --");
    }
    ProcessStreams streams = new ProcessStreams(invocation(), interactive, terminal);
    DaemonClient daemon = daemon();
    TaskView task = RunningTaskResolver.find(daemon, arguments.getFirst(), invocation().err());
    ExecRequest request = process.toRequest(arguments.subList(first, arguments.size()), streams);
    String execsPath = "/tasks/" + task.id() + "/exec";
    String execPath = execsPath + "/" + daemon.post(execsPath, request, ExecView.class).id();
    HijackedConnection connection = daemon.hijack(execPath + "/start", startRequest());
    try (connection) {
      streams.copy(daemon, execPath, connection, false);
    } catch (ProcessStreams.OutputClosedException e) {
      invocation().flushOutput();
      return ExitCode.BROKEN_PIPE.number(); // Standard error was closed.
    } catch (IOException e) {
      throw lostConnection(task, connection.explain(e));
    }
    try {
      return exitCode(daemon, execPath, task);
    } catch (DaemonException e) {
      throw lostConnection(task, e.error().message());
    }
  }

  /** The command has started, so a script must not mistake this error for the command's failure. */
  private static CliException lostConnection(TaskView task, String reason) {
    return new CliException(
        ExitCode.UNREACHABLE,
        "lost connection to %s on %s, where the command might still be running: %s"
            .formatted(task.name(), task.node(), reason));
  }

  private Tree startRequest() {
    return new JsonObjectBuilder()
        .put("Detach", Tree.of(false))
        .put("Tty", Tree.of(terminal))
        .build();
  }

  /**
   * Polls for the exit code, which the Docker Engine records shortly after the command's output
   * ends.
   */
  private int exitCode(DaemonClient daemon, String execPath, TaskView task)
      throws InterruptedException {
    ExecView exec = daemon.get(execPath, ExecView.class);
    for (int attempt = 0; exec.running(); attempt++) {
      if (attempt == MAX_EXIT_POLLS) {
        throw new CliException(
            ExitCode.UNREACHABLE,
            "the connection was closed, but the command is still running in %s on %s"
                .formatted(task.name(), task.node()));
      }
      invocation().sleeper().sleep(POLL_INTERVAL);
      exec = daemon.get(execPath, ExecView.class);
    }
    return exec.exitCode();
  }
}
