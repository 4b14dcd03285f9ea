package dev.skep.cli.command.container;

import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.client.HijackedConnection;
import dev.skep.cli.client.StreamDemultiplexer;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.InteractiveTerminal;
import dev.skep.cli.command.base.Invocation;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * Connects the CLI's standard streams to a process in a container.
 *
 * @param interactive whether standard input is forwarded
 * @param terminal whether the process has a terminal
 */
record ProcessStreams(Invocation invocation, boolean interactive, boolean terminal) {
  /**
   * Maximum number of attempts to resize the terminal. This allows ten seconds for the command to
   * start, which normally takes less than one.
   */
  private static final int MAX_RESIZE_ATTEMPTS = 200;

  private static final Duration RESIZE_INTERVAL = Duration.ofMillis(50);

  ProcessStreams {
    if (terminal && interactive && !InteractiveTerminal.isStdinTerminal()) {
      throw CliException.failed("the input device is not a TTY: omit -t");
    }
  }

  /**
   * Copies the streams until the output ends.
   *
   * @param path the API path of the process, for resizing its terminal
   * @param framed whether the input is sent {@linkplain HijackedConnection#sendFrames in frames}
   */
  void copy(DaemonClient daemon, String path, HijackedConnection connection, boolean framed)
      throws IOException {
    Thread input = Thread.ofPlatform().daemon().unstarted(() -> forwardInput(connection, framed));
    if (interactive && !terminal) {
      input.start();
    }
    OutputStream out = new CheckedOutput(invocation().out());
    if (!terminal) {
      StreamDemultiplexer.copy(connection.input(), out, new CheckedOutput(invocation().err()));
    } else if (interactive) {
      try (var _ = InteractiveTerminal.enterRawMode(size -> resize(daemon, path, size))) {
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

  private void forwardInput(HijackedConnection connection, boolean framed) {
    try {
      if (framed) {
        connection.sendFrames(invocation().in());
      } else {
        connection.sendAll(invocation().in());
      }
    } catch (IOException e) {
      return; // The command has exited and accepts no more input.
    }
  }

  /**
   * Resizes the command's terminal. Retries for a short time and then gives up, because the command
   * may not have started yet or may have already exited.
   */
  private static void resize(DaemonClient daemon, String path, InteractiveTerminal.Size size) {
    for (int attempt = 0; attempt < MAX_RESIZE_ATTEMPTS; attempt++) {
      try {
        daemon.post(path + "/resize?h=" + size.rows() + "&w=" + size.columns());
        return;
      } catch (DaemonException e) {
        LockSupport.parkNanos(RESIZE_INTERVAL.toNanos());
      }
    }
  }
}
