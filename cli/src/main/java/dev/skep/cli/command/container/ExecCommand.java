package dev.skep.cli.command.container;

import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ExecRequest;
import dev.skep.api.wire.rest.ExecView;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.client.HijackedConnection;
import dev.skep.cli.client.StreamDemultiplexer;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.EnvironmentResolver;
import dev.skep.cli.command.base.ExitCode;
import dev.skep.cli.command.base.InteractiveTerminal;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code skep exec}, which runs a command in a task's container on any node. */
@Command(name = "exec", description = "Execute a command in a task's container on any node")
public final class ExecCommand extends ClientCommand {
  /**
   * Maximum number of attempts to resize the terminal. This allows one second for the command to
   * start, which normally takes milliseconds.
   */
  private static final int MAX_RESIZE_ATTEMPTS = 20;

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

  @Option(
      names = {"-u", "--user"},
      paramLabel = "USER[:GROUP]",
      description = "User to run the command as (default: the container's user)")
  private String user = "";

  @Option(
      names = {"-w", "--workdir"},
      paramLabel = "DIR",
      description = "Working directory inside the container")
  private String directory = "";

  @Option(
      names = {"-e", "--env"},
      paramLabel = "NAME[=VALUE]",
      description = "Set an environment variable (without a value, the local value is used)")
  private List<String> variables = new ArrayList<>();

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
    if (terminal && interactive && !InteractiveTerminal.isStdinTerminal()) {
      throw CliException.failed("the input device is not a TTY: omit -t");
    }
    DaemonClient daemon = daemon();
    TaskView task = RunningTaskResolver.find(daemon, arguments.getFirst(), invocation().err());
    ExecRequest request =
        new ExecRequest(
            List.copyOf(arguments.subList(first, arguments.size())),
            interactive,
            terminal,
            user,
            directory,
            new EnvironmentResolver(invocation()).resolve(variables));
    String execsPath = "/tasks/" + task.id() + "/exec";
    String execPath = execsPath + "/" + daemon.post(execsPath, request, ExecView.class).id();
    HijackedConnection connection = daemon.hijack(execPath + "/start", startRequest());
    try (connection) {
      attach(daemon, execPath, connection);
    } catch (OutputClosedException e) {
      invocation().flushOutput();
      return ExitCode.BROKEN_PIPE.number(); // Standard error was closed.
    } catch (IOException e) {
      throw new CliException(
          ExitCode.UNREACHABLE,
          "lost connection to %s on %s: %s"
              .formatted(task.name(), task.node(), connection.explain(e)));
    }
    return exitCode(daemon, execPath, task);
  }

  private Tree startRequest() {
    return new JsonObjectBuilder()
        .put("Detach", Tree.of(false))
        .put("Tty", Tree.of(terminal))
        .build();
  }

  private void attach(DaemonClient daemon, String execPath, HijackedConnection connection)
      throws IOException {
    Thread input = Thread.ofPlatform().daemon().unstarted(() -> forwardInput(connection));
    if (interactive && !terminal) {
      input.start();
    }
    OutputStream out = new CheckedOutput(invocation().out());
    if (!terminal) {
      StreamDemultiplexer.copy(connection.input(), out, new CheckedOutput(invocation().err()));
    } else if (interactive) {
      try (var _ = InteractiveTerminal.enterRawMode(size -> resize(daemon, execPath, size))) {
        // On Windows, a read that starts before raw mode waits for a whole line.
        input.start();
        connection.input().transferTo(out);
      }
    } else {
      connection.input().transferTo(out);
    }
  }

  /** Indicates that a local output stream is closed, as in {@code skep exec web yes | head}. */
  static final class OutputClosedException extends IOException {}

  /** Flushes every write and reports write errors, which a {@link PrintStream} hides. */
  static final class CheckedOutput extends OutputStream {
    private final PrintStream target;

    CheckedOutput(PrintStream target) {
      this.target = target;
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value});
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      target.write(bytes, offset, length);
      if (target.checkError()) {
        throw new OutputClosedException();
      }
    }
  }

  private void forwardInput(HijackedConnection connection) {
    try {
      connection.sendAll(invocation().in());
    } catch (IOException e) {
      return; // The command has exited and accepts no more input.
    }
  }

  /**
   * Resizes the command's terminal. Retries for a short time and then gives up, because the command
   * may not have started yet or may have already exited.
   */
  private static void resize(DaemonClient daemon, String execPath, InteractiveTerminal.Size size) {
    for (int attempt = 0; attempt < MAX_RESIZE_ATTEMPTS; attempt++) {
      try {
        daemon.post(execPath + "/resize?h=" + size.rows() + "&w=" + size.columns());
        return;
      } catch (DaemonException e) {
        LockSupport.parkNanos(POLL_INTERVAL.toNanos());
      }
    }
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
