package dev.skep.testbed;

import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.DetachedProcess;
import dev.skep.testbed.process.LogTail;
import dev.skep.testbed.process.ProcessIdentity;
import dev.skep.testbed.process.TestBedException;
import dev.skep.testbed.process.Wait;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Properties;

/**
 * A process running on a test bed host. Its identity is stored on disk, so any JVM that attaches to
 * the test bed can control it.
 *
 * @param log the file that receives the process's output
 * @param exitFile the file that receives the process's exit code
 * @param process the identity of the process itself
 * @param launcher the identity of the launcher process that waits for it to exit
 */
public record HostProcess(
    String name, Path log, Path exitFile, ProcessIdentity process, ProcessIdentity launcher) {
  /**
   * The exit code that a shell reports for SIGKILL. It is also used if the launcher shell was
   * killed as well.
   */
  private static final int SIGKILL_EXIT_CODE = 128 + 9;

  /** Returns the path of the exit code file for the given process record file. */
  static Path exitFile(Path record) {
    return record.resolveSibling(record.getFileName() + ".exit");
  }

  static HostProcess register(String name, Path log, Path record, DetachedProcess launch) {
    Properties properties = new Properties();
    properties.setProperty("log", log.toString());
    properties.setProperty("process", launch.process().toString());
    properties.setProperty("launcher", launch.launcher().toString());
    try {
      StringWriter text = new StringWriter();
      properties.store(text, null);
      TestBedDirectory.write(record, text.toString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return new HostProcess(name, log, exitFile(record), launch.process(), launch.launcher());
  }

  /** Loads a process from its record, or returns empty if the file does not exist. */
  static Optional<HostProcess> load(String name, Path record) {
    return TestBedDirectory.read(record)
        .map(text -> {
          Properties properties = new Properties();
          try {
            properties.load(new StringReader(text));
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
          return new HostProcess(
              name,
              Path.of(property(properties, "log")),
              exitFile(record),
              ProcessIdentity.parse(property(properties, "process")),
              ProcessIdentity.parse(property(properties, "launcher")));
        });
  }

  private static String property(Properties properties, String key) {
    return Objects.requireNonNull(properties.getProperty(key), key);
  }

  /**
   * Returns the PID as seen from outside the test bed, which differs from the PID inside the host.
   */
  public long pid() {
    return process.pid();
  }

  public boolean isAlive() {
    return process.isAlive();
  }

  /** Sends SIGKILL and waits for the process to exit. */
  public void kill() {
    process.signal("KILL");
    waitFor(Command.DEFAULT_TIMEOUT);
  }

  /** Sends SIGTERM without waiting for the process to exit; see {@link #waitFor}. */
  public void terminate() {
    process.signal("TERM");
  }

  /** Sends SIGHUP, on which a daemon reads its configuration again. */
  public void reload() {
    process.signal("HUP");
  }

  /** Sends SIGQUIT, on which a JVM writes the stacks of its threads to the log and continues. */
  public void dumpThreads() {
    process.signal("QUIT");
  }

  /**
   * Suspends the process with SIGSTOP. Its connections stay open, and its child processes keep
   * running.
   */
  public void pause() {
    process.signal("STOP");
  }

  /** Resumes the process with SIGCONT after {@link #pause()}. */
  public void resume() {
    process.signal("CONT");
  }

  /**
   * Waits for the process to exit.
   *
   * @return the exit code, or 128 + n if it was killed by signal n
   * @throws TestBedException if the timeout elapses; the message includes the last lines of the log
   */
  public int waitFor(Duration timeout) {
    if (!Wait.until(timeout, () -> !process.isAlive() && !launcher.isAlive())) {
      throw new TestBedException(
          "%s (process %d) did not exit within %s; last lines of %s:%n%s"
              .formatted(name, pid(), timeout, log, logTail(10)));
    }
    return exitCode().orElse(SIGKILL_EXIT_CODE);
  }

  /** Returns the exit code (128 + n for signal n), or empty if the process is still running. */
  public OptionalInt exitCode() {
    if (process.isAlive() || launcher.isAlive()) {
      return OptionalInt.empty();
    }
    // The launcher writes the exit code before it exits, unless the whole host was killed.
    return TestBedDirectory.read(exitFile)
        .map(text -> OptionalInt.of(Integer.parseInt(text.strip())))
        .orElse(OptionalInt.of(SIGKILL_EXIT_CODE));
  }

  /** Returns up to the given number of lines from the end of the process's output. */
  public String logTail(int lines) {
    return LogTail.of(log, lines);
  }

  @Override
  public String toString() {
    return name + " (process " + pid() + ")";
  }
}
