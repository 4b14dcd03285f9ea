package dev.skep.agent.fencing;

import dev.skep.agent.fencing.LeaseFile.Content;
import dev.skep.agent.fencing.LeaseFile.Lease;
import dev.skep.agent.fencing.WatchdogHeartbeat.Heartbeat;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Entry point of the fencing watchdog process. It polls the lease file and kills the container of
 * every expired lease, even if the container starts after the expiry.
 *
 * <p>The watchdog does not depend on the managers, the engine or the agent, and it uses minimal
 * resources so that it keeps running under pressure. Each node runs one instance, which exits when
 * there are no leases to enforce.
 */
public final class WatchdogMain {
  /** Version of the file protocol between the agent and the watchdog. */
  static final int VERSION = 2;

  /**
   * Interval between lease checks, which is also the maximum delay between a lease's expiry and the
   * kill.
   */
  static final long CHECK_INTERVAL_MILLIS = 100;

  /** Interval between heartbeats. */
  private static final long HEARTBEAT_INTERVAL_MILLIS = 500;

  /**
   * Time after a lease's expiry during which its container is polled at the full rate. After that,
   * it is polled less often unless a process is found.
   */
  private static final long FAST_POLL_PERIOD_MILLIS = 60_000;

  private static final long SLOW_POLL_INTERVAL_MILLIS = 1_000;

  /**
   * Idle timeout after which the watchdog exits if there are no leases. A slow host can need a
   * minute between starting the watchdog and adding the first container's lease.
   */
  private static final long IDLE_TIMEOUT_MILLIS = 120_000;

  private final BootClock clock;
  private final LeaseFile file;
  private final WatchdogHeartbeat heartbeat;
  private final Predicate<String> killer;
  private final Path directory;
  private Content lastContent = Content.empty();
  private final Map<String, Long> nextCheckAt = new HashMap<>();
  private String lastError = "";
  private long nextHeartbeatAt;
  private long lastBusy;

  /**
   * Creates a watchdog.
   *
   * @param killer kills a container's processes and returns whether any were running
   */
  WatchdogMain(Path directory, String bootId, BootClock clock, Predicate<String> killer) {
    this.directory = directory;
    this.file = new LeaseFile(directory, bootId);
    this.heartbeat = new WatchdogHeartbeat(directory);
    this.clock = clock;
    this.killer = killer;
    this.lastBusy = clock.millis();
  }

  /**
   * Enforces leases until none are left.
   *
   * @param arguments a single argument: the directory that contains the lease file
   */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    Path directory = Path.of(arguments[0]);
    try (FileChannel channel =
        FileChannel.open(
            directory.resolve("watchdog.lock"),
            StandardOpenOption.CREATE,
            StandardOpenOption.WRITE)) {
      @Nullable FileLock lock = channel.tryLock();
      if (lock == null) {
        return;
      }
      WatchdogMain watchdog =
          new WatchdogMain(
              directory, BootClock.bootId(), BootClock.system(), new CgroupKiller()::kill);
      // Load all required classes now, because an upgrade may replace the class files while the
      // process is running.
      var _ = watchdog.killer.test("0".repeat(64));
      while (watchdog.check()) {
        Thread.sleep(CHECK_INTERVAL_MILLIS);
      }
    }
  }

  /** Runs one round of checks and returns whether the watchdog should keep running. */
  boolean check() {
    long now = clock.millis();
    boolean directoryDeleted = !Files.isDirectory(directory);
    if (!directoryDeleted) {
      read();
      sendHeartbeat(now);
    }
    boolean busy = false;
    for (Lease lease : lastContent.leases()) {
      if (lease.container().isEmpty()) {
        continue;
      }
      // If the directory has been deleted, keep running only while a lease is unexpired or a
      // container still has processes.
      boolean expired = now >= lease.deadline();
      boolean found = expired && killExpired(lease, now);
      busy |= !expired || found || !directoryDeleted;
    }
    nextCheckAt
        .keySet()
        .removeIf(task ->
            lastContent.leases().stream().noneMatch(lease -> isExpiredLeaseOf(lease, task, now)));
    if (busy) {
      lastBusy = now;
    }
    return busy || (!directoryDeleted && now - lastBusy < IDLE_TIMEOUT_MILLIS);
  }

  private static boolean isExpiredLeaseOf(Lease lease, String task, long now) {
    return lease.task().equals(task) && now >= lease.deadline();
  }

  private boolean killExpired(Lease lease, long now) {
    if (nextCheckAt.getOrDefault(lease.task(), Long.MIN_VALUE) > now) {
      return false;
    }
    boolean found = killer.test(lease.container());
    boolean pollFast = found || now - lease.deadline() < FAST_POLL_PERIOD_MILLIS;
    nextCheckAt.put(lease.task(), pollFast ? now : now + SLOW_POLL_INTERVAL_MILLIS);
    if (found) {
      System.err.println(
          "lease of task " + lease.task() + " expired; killed container " + lease.container());
    }
    return found;
  }

  private void read() {
    try {
      lastContent = file.read();
      lastError = "";
    } catch (NoSuchFileException e) {
      // Keep enforcing the last known leases.
      return;
    } catch (IOException e) {
      // Keep enforcing the last known leases. Log each error only once, because checks are frequent
      // and the log file is not rotated.
      if (!lastError.equals(e.toString())) {
        lastError = e.toString();
        System.err.println("cannot read the lease file: " + lastError);
      }
    }
  }

  private void sendHeartbeat(long now) {
    if (now >= nextHeartbeatAt) {
      nextHeartbeatAt = now + HEARTBEAT_INTERVAL_MILLIS;
      try {
        heartbeat.write(new Heartbeat(ProcessHandle.current().pid(), now, VERSION));
      } catch (IOException e) {
        System.err.println("cannot write the heartbeat file: " + e);
      }
    }
  }
}
