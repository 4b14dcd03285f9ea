package dev.skep.agent.fencing;

import dev.skep.agent.fencing.WatchdogHeartbeat.Heartbeat;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The agent's handle to the watchdog process. It adopts a running watchdog or starts a new one. */
final class WatchdogProcess implements Watchdog {
  /**
   * Time without a heartbeat after which the watchdog is replaced. It spans several heartbeat
   * intervals.
   */
  private static final long HEARTBEAT_TIMEOUT_MILLIS = 3_000;

  /**
   * Timeout for the first heartbeat from a new watchdog. When it expires, another watchdog is
   * started.
   */
  private static final long STARTUP_TIMEOUT_MILLIS = 5_000;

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

  private static final Logger LOG = LoggerFactory.getLogger(WatchdogProcess.class);

  private final Path directory;
  private final BootClock clock;
  private final LeaseFile file;
  private final WatchdogHeartbeat heartbeat;
  private long startedAt = Long.MIN_VALUE;
  private String failure = "";

  /**
   * Creates a handle for a watchdog that uses the given directory, creating the directory if
   * necessary.
   *
   * @throws UncheckedIOException if the directory cannot be used
   */
  WatchdogProcess(Path directory, BootClock clock) {
    this.directory = directory;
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
    if (last.isPresent() && isAlive(last.get(), now)) {
      failure = "";
      startedAt = Long.MIN_VALUE;
      return "";
    }
    if (startedAt == Long.MIN_VALUE || now - startedAt > STARTUP_TIMEOUT_MILLIS) {
      startedAt = now;
      last.ifPresent(this::kill);
      start();
    }
    return failure.isEmpty() ? "the fencing watchdog is starting" : failure;
  }

  /**
   * Returns whether a heartbeat is recent and comes from a compatible, running watchdog. A
   * heartbeat from an earlier boot may have a timestamp in the future.
   */
  private static boolean isAlive(Heartbeat heartbeat, long now) {
    long age = now - heartbeat.timestamp();
    return age >= 0
        && age < HEARTBEAT_TIMEOUT_MILLIS
        && heartbeat.version() == WatchdogMain.VERSION
        && isWatchdog(heartbeat.pid());
  }

  private static boolean isWatchdog(long pid) {
    try {
      return Files.readString(Path.of("/proc", String.valueOf(pid), "cmdline"))
          .contains(WatchdogMain.class.getName());
    } catch (IOException e) {
      return false;
    }
  }

  /** Kills an unresponsive watchdog, which would otherwise keep holding the lock. */
  private void kill(Heartbeat lastHeartbeat) {
    if (isWatchdog(lastHeartbeat.pid())) {
      LOG.warn(
          "the fencing watchdog (pid {}) stopped sending heartbeats; replacing it",
          lastHeartbeat.pid());
      ProcessHandle.of(lastHeartbeat.pid()).ifPresent(ProcessHandle::destroyForcibly);
    }
  }

  private void start() {
    List<String> command = new ArrayList<>();
    if (Files.isExecutable(SETSID)) {
      command.add(SETSID.toString());
    }
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(JVM_OPTIONS);
    command.add("-cp");
    command.add(System.getProperty("java.class.path"));
    command.add(WatchdogMain.class.getName());
    command.add(directory.toString());
    try {
      Process process =
          new ProcessBuilder(command)
              .redirectInput(Path.of("/dev/null").toFile())
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .redirectError(
                  ProcessBuilder.Redirect.appendTo(directory.resolve("watchdog.log").toFile()))
              .start();
      protectFromOomKiller(process.pid());
      LOG.info("started the fencing watchdog (pid {})", process.pid());
      failure = "";
    } catch (IOException e) {
      failure = "cannot start the fencing watchdog: " + e.getMessage();
      LOG.warn("singleton tasks cannot start on this node: {}", failure);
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
