package dev.skep.agent.floating;

import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.runtime.RuntimeFailure;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks whether the container engine responds to pings, and whether the disk of its volumes
 * accepts writes. Heartbeats carry the result, so that the managers stop using a node whose engine
 * has stopped, hangs, or has lost its disk. Other engine calls are not suitable for this purpose,
 * because they are infrequent and can be slow on a healthy engine.
 */
public final class EngineProbe {
  /**
   * Interval between pings. With the ping timeout and the managers' grace period, a node whose
   * engine hangs is marked down within 15 seconds.
   */
  private static final Duration INTERVAL = Duration.ofMillis(1_500);

  /** Interval between pings during an outage. It is short so that a recovery is reported soon. */
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(500);

  /** Interval between checks of the disk, each of which takes a few system calls. */
  public static final Duration DISK_INTERVAL = Duration.ofSeconds(2);

  /**
   * Time after which a check of the disk that has not returned is a failure. It exceeds the two
   * minutes after which Linux reports a hung task, and the freeze of a file system for a snapshot.
   */
  private static final Duration DISK_TIMEOUT = Duration.ofMinutes(3);

  private static final String DISK_HANGS =
      ("the disk for volumes has not responded for %d minutes; check 'dmesg' on the node and repair"
              + " the disk, or fail over or restore its volumes")
          .formatted(DISK_TIMEOUT.toMinutes());

  private static final Logger LOG = LoggerFactory.getLogger(EngineProbe.class);

  private final ContainerRuntime runtime;
  private final Runnable onChanged;
  private volatile String error = "";
  private final AtomicReference<CheckState> pings = new AtomicReference<>(CheckState.INITIAL);
  private volatile String diskFailure = "";

  /**
   * How long the current check of the disk has run, or null between checks. It is the sum of the
   * delays between pings, because a clock would also count the time for which the host or the
   * daemon was suspended. Guarded by this object's monitor.
   */
  private @Nullable Duration diskCheckAge;

  /**
   * Creates a probe, which assumes that the engine responds until the first {@link #check}.
   *
   * @param onChanged called when the result of {@link #error} has changed
   */
  public EngineProbe(ContainerRuntime runtime, Runnable onChanged) {
    this.runtime = runtime;
    this.onChanged = onChanged;
  }

  /**
   * Pings the engine, and detects a check of the disk that hangs. Call this method after each
   * {@link #nextCheckDelay}. It blocks for at most a few seconds.
   */
  public void check() {
    if (ageDiskCheck()) {
      LOG.error("{}", DISK_HANGS);
      onChanged.run();
    }
    String before = error;
    try {
      runtime.ping();
      error = "";
    } catch (RuntimeFailure e) {
      // A rejection, for example by an authorization plugin, shows that the engine is running.
      error = e instanceof RuntimeFailure.Unavailable ? e.message() : "";
    }
    pings.updateAndGet(state -> state.next(error.isEmpty()));
    if (!error.equals(before)) {
      onChanged.run();
    }
  }

  /** Returns whether the current check of the disk has just timed out. */
  private synchronized boolean ageDiskCheck() {
    if (diskCheckAge == null || diskHangs()) {
      return false;
    }
    diskCheckAge = diskCheckAge.plus(nextCheckDelay());
    return diskHangs();
  }

  private synchronized boolean diskHangs() {
    return diskCheckAge != null && diskCheckAge.compareTo(DISK_TIMEOUT) >= 0;
  }

  /** Returns whether the previous check of the disk had timed out. */
  private synchronized boolean resetDiskCheck(@Nullable Duration age) {
    boolean hung = diskHangs();
    diskCheckAge = age;
    return hung;
  }

  /** Checks the disk. This method blocks while the disk hangs, so it needs its own thread. */
  public void checkDisk() {
    String before = diskFailure;
    resetDiskCheck(Duration.ZERO);
    try {
      diskFailure = runtime.checkDisk();
    } catch (RuntimeFailure _) {
      // The ping reports an engine that is unavailable, and the disk keeps its last result.
    } finally {
      if (resetDiskCheck(null)) {
        before = DISK_HANGS;
      }
    }
    if (!diskFailure.equals(before)) {
      if (diskFailure.isEmpty()) {
        LOG.info("the disk for volumes accepts writes again");
      } else {
        LOG.error("{}", diskFailure);
      }
      onChanged.run();
    }
  }

  /**
   * Returns whether the engine works. Unlike {@link #error}, it tolerates a slow engine: one that
   * has exited fails after about 3 seconds, and one that hangs after about 18.
   */
  public CheckState.Result result() {
    return diskHangs() || !diskFailure.isEmpty()
        ? CheckState.Result.FAILED
        : Objects.requireNonNull(pings.get()).result();
  }

  /** Returns how long to wait before the next {@link #check}. */
  public Duration nextCheckDelay() {
    return error.isEmpty() ? INTERVAL : RETRY_INTERVAL;
  }

  /**
   * Returns why the engine cannot run tasks, or an empty string if it can. A failed disk takes
   * precedence, because it can also stop the engine.
   */
  public String error() {
    String disk = diskHangs() ? DISK_HANGS : diskFailure;
    return disk.isEmpty() ? error : disk;
  }
}
