package dev.skep.net.vrrp;

import dev.skep.net.netlink.DetachedShell;
import dev.skep.net.netlink.FileDescriptors;
import dev.skep.net.netlink.IsolatedCommand;
import dev.skep.net.netlink.KernelException;
import dev.skep.net.netlink.Libc;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.sockets.GracePeriod;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts and signals keepalived's parent process and its VRRP process. It also finds the processes
 * that a previous skepd has started. Not thread-safe.
 */
final class KeepalivedProcess {
  private static final int SIGHUP = 1;
  private static final int SIGKILL = 9;
  private static final int SIGTERM = 15;
  private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(2);
  private static final int MAX_OUTPUT_BYTES = 4096;
  private static final Logger LOG = LoggerFactory.getLogger(KeepalivedProcess.class);

  private final NetworkNamespace host;
  private final RuntimeFiles files;

  /** The process that this object has started. It may not have written its PID file yet. */
  private Optional<ProcessHandle> started = Optional.empty();

  KeepalivedProcess(NetworkNamespace host, RuntimeFiles files) {
    this.host = host;
    this.files = files;
  }

  static Optional<Path> findProgram() {
    return Stream.of((System.getenv().getOrDefault("PATH", "") + ":/usr/sbin:/sbin").split(":"))
        .map(directory -> Path.of(directory, "keepalived"))
        .filter(file -> file.isAbsolute() && Files.isRegularFile(file) && Files.isExecutable(file))
        .findFirst();
  }

  /** Returns the shell. keepalived 2.3 rejects a program whose directory is a symbolic link. */
  static Path shell() throws IOException {
    return Path.of("/bin").toRealPath().resolve("sh");
  }

  boolean isRunning() {
    return parent().isPresent();
  }

  void start(Path program) throws IOException {
    if (Files.exists(files.log())) {
      Files.move(files.log(), Path.of(files.log() + ".1"), StandardCopyOption.ATOMIC_MOVE);
    }
    RuntimeFiles.writeNumber(files.disabled(), 1);
    // Unlike keepalived's own priority setting, nice also applies to the script.
    String command =
        ("cd /; exec nice -n -20 %s --vrrp --dont-fork --no-syslog --log-console"
                + " --use-file %s --pid %s --vrrp_pid %s < /dev/null >> %s 2>&1")
            .formatted(
                quote(program),
                quote(files.config()),
                quote(files.parentPid()),
                quote(files.childPid()),
                quote(files.log()));
    DetachedShell shell =
        host.call(
            () -> DetachedShell.start("keepalived", command, Path.of("/dev/null"), List.of()));
    FileDescriptors.close(shell.input());
    started = ProcessHandle.of(shell.pid());
  }

  private static String quote(Path path) {
    return "'" + path.toString().replace("'", "'\\''") + "'";
  }

  void reload() {
    parent().ifPresent(pid -> signal(pid, SIGHUP));
  }

  /** Ends both processes, even if they are frozen, and removes the addresses that they leave. */
  void stop() throws IOException {
    for (int signal : List.of(SIGTERM, SIGKILL)) {
      processes().forEach(pid -> signal(pid, signal));
      GracePeriod.await(() -> processes().isEmpty());
    }
    if (Files.exists(files.instances())) {
      IsolatedCommand release =
          new IsolatedCommand(
              shell(),
              List.of(files.script().toString(), "release"),
              RELEASE_TIMEOUT,
              MAX_OUTPUT_BYTES);
      // After a failure, the addresses expire.
      IsolatedCommand.Result result = host.call(() -> release.run(""));
      LOG.debug("released the floating addresses: {}", result);
    }
    for (Path file :
        List.of(
            files.instances(),
            files.loadedConfig(),
            files.tick(),
            files.parentPid(),
            files.childPid())) {
      Files.deleteIfExists(file);
    }
  }

  private List<Integer> processes() {
    return Stream.concat(parent().stream(), find(files.childPid()).stream()).toList();
  }

  private Optional<Integer> parent() {
    started.ifPresent(process -> DetachedShell.reap((int) process.pid()));
    started = started.filter(ProcessHandle::isAlive);
    return started.map(process -> (int) process.pid()).or(() -> find(files.parentPid()));
  }

  /** Returns the process in a PID file, unless it has exited or its ID has been reused. */
  private Optional<Integer> find(Path pidFile) {
    try {
      int pid = Integer.parseInt(Files.readString(pidFile).strip());
      byte[] arguments = Files.readAllBytes(Path.of("/proc/" + pid + "/cmdline"));
      return new String(arguments, StandardCharsets.UTF_8).contains("\0" + pidFile + "\0")
          ? Optional.of(pid)
          : Optional.empty();
    } catch (IOException | NumberFormatException e) {
      return Optional.empty();
    }
  }

  private static void signal(int pid, int signal) {
    try {
      Libc.kill(pid, signal);
    } catch (KernelException e) {
      // The process has just exited.
    }
  }
}
