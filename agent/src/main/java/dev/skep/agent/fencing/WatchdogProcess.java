package dev.skep.agent.fencing;

import dev.skep.agent.fencing.WatchdogHeartbeat.Heartbeat;
import dev.skep.api.util.AtomicFile;
import dev.skep.api.util.Backoff;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The agent's handle to the watchdog process. It adopts a running watchdog or starts a new one. It
 * never starts one while another is alive, because each process would slow the others down.
 */
final class WatchdogProcess implements Watchdog {
  /**
   * Time without a heartbeat after which the watchdog is not relied on. It spans several heartbeat
   * intervals.
   */
  private static final long HEARTBEAT_TIMEOUT_MILLIS = 3_000;

  /**
   * Time for which a process may be unhealthy before it is killed. On an overloaded host, a
   * replacement takes longer to start than the existing process takes to continue.
   */
  static final Duration HANG_TIMEOUT = Duration.ofMinutes(2);

  /** Minimum time between two starts. It grows while no watchdog becomes healthy. */
  private static final Backoff START_BACKOFF =
      new Backoff(Duration.ofSeconds(1), Duration.ofMinutes(1));

  /** Size at which the watchdog's log is truncated before a start, in bytes. */
  private static final long MAX_LOG_BYTES = 1 << 20;

  /**
   * The util-linux command that runs the watchdog in its own session, so that signals sent to the
   * agent's session do not reach it.
   */
  private static final Path SETSID = Path.of("/usr/bin/setsid");

  /**
   * JVM options for a minimal footprint. The watchdog holds only a few lines of text, and its
   * memory use does not grow.
   */
  private static final List<String> JVM_OPTIONS =
      List.of(
          "-Xmx8m",
          "-Xss256k",
          "-XX:+UseSerialGC",
          "-XX:TieredStopAtLevel=1",
          "-XX:ReservedCodeCacheSize=4m",
          "-XX:-UsePerfData");

  private static final String STARTING = "the fencing watchdog is starting";

  private static final Logger LOG = LoggerFactory.getLogger(WatchdogProcess.class);

  private final BootClock clock;
  private final LeaseFile file;
  private final WatchdogHeartbeat heartbeat;
  private final Path pidFile;
  private final Path log;
  private final List<String> command;

  /** The last process that this handle started. */
  private @Nullable Process child;

  /** When the current process was started or first found unhealthy, on the boot clock. */
  private OptionalLong unhealthySince = OptionalLong.empty();

  /** The number of starts since a watchdog was last healthy. */
  private int starts;

  private long nextStartAt;
  private String startError = "";

  /**
   * Creates a handle for a watchdog that uses the given directory, creating the directory if
   * necessary.
   *
   * @throws UncheckedIOException if the directory cannot be used
   */
  WatchdogProcess(Path directory, BootClock clock) {
    this(directory, clock, javaCommand());
  }

  /** Creates a handle that starts a command, to which it appends the directory. */
  WatchdogProcess(Path directory, BootClock clock, List<String> command) {
    this.command = Stream.concat(command.stream(), Stream.of(directory.toString())).toList();
    this.pidFile = directory.resolve("watchdog.pid");
    this.log = directory.resolve("watchdog.log");
    this.clock = clock;
    try {
      Files.createDirectories(directory);
      this.file = new LeaseFile(directory, BootClock.bootId());
    } catch (IOException e) {
      throw new UncheckedIOException("cannot use directory " + directory, e);
    }
    this.heartbeat = new WatchdogHeartbeat(directory);
  }

  @Override
  public LeaseFile.Content readLeases() {
    try {
      return file.read();
    } catch (NoSuchFileException e) {
      return LeaseFile.Content.empty();
    } catch (IOException e) {
      LOG.warn(
          "cannot read the lease file, so singleton tasks will wait for new leases: {}",
          e.toString());
      return LeaseFile.Content.empty();
    }
  }

  @Override
  public void writeLeases(LeaseFile.Content content) throws IOException {
    file.write(content);
  }

  @Override
  public synchronized String checkHealth() {
    Optional<Heartbeat> last = heartbeat.read();
    long now = clock.millis();
    Optional<Heartbeat> ofRunning = last.filter(found -> isWatchdog(found.pid()));
    if (ofRunning.filter(found -> isCurrent(found, now)).isPresent()) {
      unhealthySince = OptionalLong.empty();
      starts = 0;
      return "";
    }
    Optional<Long> running = ofRunning.map(Heartbeat::pid).or(this::startingProcess);
    if (running.isEmpty()) {
      return startWhenDue(now);
    }
    long pid = running.get();
    long since = unhealthySince.orElse(now);
    unhealthySince = OptionalLong.of(since);
    boolean incompatible =
        ofRunning.filter(found -> found.version() != WatchdogMain.VERSION).isPresent();
    if (incompatible || isSuspended(pid) || now - since > HANG_TIMEOUT.toMillis()) {
      kill(pid);
    }
    return ofRunning.isPresent() ? "the fencing watchdog is not responding" : STARTING;
  }

  /**
   * Returns whether a heartbeat is recent and compatible. A heartbeat from an earlier boot may have
   * a timestamp in the future.
   */
  private static boolean isCurrent(Heartbeat heartbeat, long now) {
    long age = now - heartbeat.timestamp();
    return age >= 0
        && age < HEARTBEAT_TIMEOUT_MILLIS
        && heartbeat.version() == WatchdogMain.VERSION;
  }

  /** Returns the ID of the last process that any agent process started, if it is still alive. */
  private Optional<Long> startingProcess() {
    if (child != null) {
      return Optional.of(child).filter(Process::isAlive).map(Process::pid);
    }
    try {
      return Optional.of(Long.valueOf(Files.readString(pidFile)))
          .filter(WatchdogProcess::isWatchdog);
    } catch (IOException | NumberFormatException e) {
      return Optional.empty();
    }
  }

  private static boolean isWatchdog(long pid) {
    return readProc(pid, "cmdline").contains(WatchdogMain.class.getName());
  }

  /** Returns whether a signal or a debugger has stopped the process. See proc_pid_stat(5). */
  private static boolean isSuspended(long pid) {
    String stat = readProc(pid, "stat");
    return stat.regionMatches(true, stat.lastIndexOf(')'), ") T", 0, 3);
  }

  /** Returns a file of a process, or an empty string if the process does not exist. */
  private static String readProc(long pid, String name) {
    try {
      return Files.readString(
          Path.of("/proc", String.valueOf(pid), name), StandardCharsets.ISO_8859_1);
    } catch (IOException e) {
      return "";
    }
  }

  /** Kills a process. A later check starts its replacement, after the lock has been released. */
  private void kill(long pid) {
    LOG.warn("the fencing watchdog (pid {}) is hung or outdated; replacing it", pid);
    unhealthySince = OptionalLong.empty();
    ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly);
  }

  /** Starts a process unless the last start was too recent, and returns the reason to report. */
  private String startWhenDue(long now) {
    if (starts > 0 && child != null && startError.isEmpty()) {
      startError =
          "the fencing watchdog exited with code %d while starting; see %s"
              .formatted(child.exitValue(), log);
      LOG.warn("singleton tasks cannot start on this node: {}", startError);
    }
    if (starts == 0 || now >= nextStartAt) {
      nextStartAt = now + START_BACKOFF.delayAfter(++starts).toMillis();
      unhealthySince = OptionalLong.of(now);
      start();
    }
    return startError.isEmpty() ? STARTING : startError;
  }

  private static List<String> javaCommand() {
    List<String> command = new ArrayList<>();
    if (Files.isExecutable(SETSID)) {
      command.add(SETSID.toString());
    }
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(JVM_OPTIONS);
    command.add("-cp");
    command.add(System.getProperty("java.class.path"));
    command.add(WatchdogMain.class.getName());
    return command;
  }

  private void start() {
    File errors = log.toFile();
    ProcessBuilder builder = new ProcessBuilder(command);
    // Options for the daemon, such as its heap size, would keep the small watchdog from starting.
    builder
        .environment()
        .keySet()
        .removeAll(List.of("JDK_JAVA_OPTIONS", "JAVA_TOOL_OPTIONS", "_JAVA_OPTIONS"));
    try {
      child =
          builder
              .redirectInput(Path.of("/dev/null").toFile())
              .redirectOutput(Redirect.DISCARD)
              .redirectError(
                  errors.length() > MAX_LOG_BYTES ? Redirect.to(errors) : Redirect.appendTo(errors))
              .start();
    } catch (IOException e) {
      startError = "cannot start the fencing watchdog: " + e.getMessage();
      LOG.warn("singleton tasks cannot start on this node: {}", startError);
      return;
    }
    startError = "";
    long pid = child.pid();
    protectFromOomKiller(pid);
    LOG.info("started the fencing watchdog (pid {})", pid);
    try {
      AtomicFile.writeWithoutSync(pidFile, Long.toString(pid).getBytes(StandardCharsets.US_ASCII));
    } catch (IOException e) {
      LOG.warn("cannot write {}: {}", pidFile, e.toString());
    }
  }

  /** Lowers the watchdog's OOM score, so that the kernel kills other processes first. */
  private static void protectFromOomKiller(long pid) {
    try {
      Files.writeString(Path.of("/proc", String.valueOf(pid), "oom_score_adj"), "-999");
    } catch (IOException e) {
      LOG.debug("cannot protect the fencing watchdog from the OOM killer: {}", e.getMessage());
    }
  }
}
