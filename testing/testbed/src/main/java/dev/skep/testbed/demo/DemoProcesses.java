package dev.skep.testbed.demo;

import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.LogTail;
import dev.skep.testbed.process.ProcessIdentity;
import dev.skep.testbed.process.TestBedException;
import dev.skep.testbed.process.Wait;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The demo's background processes. They outlive the demo command, so each one is recorded in a
 * private directory, together with its log and data. This class is thread-safe.
 */
public final class DemoProcesses implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int LOG_LINES = 20;

  private final Path directory;
  private boolean closed;

  /**
   * Opens the directory, and creates it if necessary.
   *
   * @param directory must be short, because the path of a Unix socket is limited to 107 bytes
   * @throws TestBedException if the directory cannot be created or belongs to another user
   */
  public DemoProcesses(Path directory) {
    this.directory = directory;
    try {
      Files.createDirectories(
          directory,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      if (!Files.getOwner(directory, LinkOption.NOFOLLOW_LINKS)
          .equals(Files.getOwner(Path.of("/proc/self")))) {
        throw new TestBedException(directory + " belongs to another user; remove it and try again");
      }
    } catch (IOException e) {
      throw new TestBedException("cannot create " + directory + ": " + e, e);
    }
  }

  Path directory() {
    return directory;
  }

  /** Starts a process in its own session, so that it does not receive the terminal's signals. */
  synchronized void start(String name, Command command) {
    if (closed) {
      throw new TestBedException("cannot start " + name + ": the demo has been stopped");
    }
    ProcessBuilder builder = command.processBuilder();
    builder.command().addFirst("setsid");
    try {
      Process process =
          builder.redirectErrorStream(true).redirectOutput(log(name).toFile()).start();
      process.getOutputStream().close();
      ProcessIdentity identity =
          ProcessIdentity.of(process.pid()).orElseThrow(() -> failure(name, "exited"));
      Files.writeString(pidFile(name), identity.toString());
    } catch (IOException e) {
      throw new TestBedException("cannot start " + name + ": " + e.getMessage(), e);
    }
  }

  /** Waits for a condition, and fails with the end of the log if the process exits first. */
  void awaitReady(String name, BooleanSupplier ready) {
    ProcessIdentity process = read(pidFile(name));
    if (!Wait.until(TIMEOUT, () -> !process.isAlive() || ready.getAsBoolean())) {
      throw failure(name, "did not become ready within " + TIMEOUT.toSeconds() + " s");
    }
    if (!process.isAlive()) {
      throw failure(name, "exited");
    }
  }

  /** Starts {@code skep dashboard} on a free port and returns its sign-in link. */
  String startDashboard(Cli cli) {
    String name = "dashboard";
    start(name, cli.command("dashboard", "--port", "0"));
    Supplier<Optional<String>> link =
        () ->
            LogTail.of(log(name), LOG_LINES)
                .lines()
                .filter(line -> line.startsWith("http://"))
                .findFirst();
    awaitReady(name, () -> link.get().isPresent());
    return link.get().orElseThrow();
  }

  /** Kills a process and waits for it to exit. */
  void kill(String name) {
    kill(pidFile(name));
  }

  private static void kill(Path pidFile) {
    ProcessIdentity process = read(pidFile);
    if (process.isAlive()) {
      ProcessHandle.of(process.pid()).ifPresent(ProcessHandle::destroyForcibly);
    }
    if (!Wait.until(TIMEOUT, () -> !process.isAlive())) {
      throw new TestBedException("process " + process.pid() + " did not exit after being killed");
    }
  }

  /** Kills all recorded processes, including those of an earlier run, and deletes the directory. */
  @Override
  public synchronized void close() {
    if (closed) {
      return;
    }
    closed = true;
    try (DirectoryStream<Path> pidFiles = Files.newDirectoryStream(directory, "*.pid")) {
      pidFiles.forEach(DemoProcesses::kill);
    } catch (IOException e) {
      throw new TestBedException("cannot list " + directory + ": " + e, e);
    }
    Command.of("rm", "-rf", directory.toString()).run().orThrow();
  }

  private static ProcessIdentity read(Path pidFile) {
    try {
      return ProcessIdentity.parse(Files.readString(pidFile));
    } catch (IOException e) {
      throw new TestBedException("cannot read " + pidFile + ": " + e, e);
    }
  }

  private TestBedException failure(String name, String problem) {
    return new TestBedException(name + " " + problem + ":\n" + LogTail.of(log(name), LOG_LINES));
  }

  private Path pidFile(String name) {
    return directory.resolve(name + ".pid");
  }

  private Path log(String name) {
    return directory.resolve(name + ".log");
  }
}
