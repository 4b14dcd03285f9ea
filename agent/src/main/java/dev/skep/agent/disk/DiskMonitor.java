package dev.skep.agent.disk;

import dev.skep.agent.runtime.NodeStorage;
import dev.skep.agent.runtime.NodeStorage.Disk;
import dev.skep.agent.timing.AgentScheduler;
import dev.skep.api.model.DiskPressure;
import dev.skep.api.util.CoalescingTask;
import dev.skep.api.wire.agent.SessionMessage.DiskReport;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures the node's disks, starts reclaiming space, and reports disk pressure if that does not
 * help. Measuring never waits for the engine, which can hang on a full disk. Thread-safe.
 */
public final class DiskMonitor {
  /** Interval between measurements, each of which takes a few system calls. */
  public static final Duration CHECK_INTERVAL = Duration.ofSeconds(5);

  /** Minimum interval between attempts to reclaim space while the pressure lasts. */
  public static final Duration RECLAIM_INTERVAL = Duration.ofSeconds(30);

  private static final Logger LOG = LoggerFactory.getLogger(DiskMonitor.class);

  private final NodeStorage storage;
  private final DiskLimit limit;
  private final AgentScheduler scheduler;
  private final Runnable onReportPending;
  private final CoalescingTask checkAction;
  private final CoalescingTask reclaimAction;

  // The following fields are guarded by this object's monitor.
  private @Nullable DiskPressure pressure;
  private boolean described;
  private boolean reportPending;
  private boolean wasOverLimit;
  private int checksUntilReclaim;

  /**
   * Creates a monitor, which stays inactive until {@link #start} is called.
   *
   * @param reclaim frees disk space, and may block
   * @param onReportPending called when {@link #pollReport} has a report to send
   */
  public DiskMonitor(
      NodeStorage storage,
      DiskLimit limit,
      AgentScheduler scheduler,
      Runnable reclaim,
      Runnable onReportPending) {
    this.storage = storage;
    this.limit = limit;
    this.scheduler = scheduler;
    this.onReportPending = onReportPending;
    this.checkAction = scheduler.coalescing(this::check);
    this.reclaimAction = scheduler.coalescing(reclaim);
  }

  /**
   * Starts the measurements.
   *
   * @param previous the condition before the agent was restarted, or null if there was none
   */
  public synchronized void start(@Nullable DiskPressure previous) {
    if (limit.isEnabled()) {
      if (previous != null && previous.limitPercent() == limit.percent()) {
        pressure = previous;
      }
      scheduler.schedulePeriodically(CHECK_INTERVAL, checkAction::request);
    }
  }

  /**
   * Returns the current condition, or null if there is none. The first call measures the disks, so
   * that a restart of the agent does not end the condition.
   */
  public synchronized @Nullable DiskPressure pressure() {
    if (!described && limit.isEnabled()) {
      described = true;
      pressure = limit.evaluate(storage.disks(), pressure).orElse(null);
    }
    return pressure;
  }

  /** Returns the latest condition without measuring, or null if there is none. */
  public synchronized @Nullable DiskPressure lastPressure() {
    return pressure;
  }

  /** Returns the condition if it has changed. The caller must send it immediately. */
  public synchronized Optional<DiskReport> pollReport() {
    boolean pending = reportPending;
    reportPending = false;
    return pending ? Optional.of(new DiskReport(pressure)) : Optional.empty();
  }

  private void check() {
    List<Disk> disks = storage.disks();
    boolean changed;
    boolean reclaim;
    synchronized (this) {
      @Nullable DiskPressure found = limit.evaluate(disks, pressure).orElse(null);
      // The first measurement above the limit only starts reclaiming, which often suffices.
      changed = !Objects.equals(found, pressure) && (wasOverLimit || pressure != null);
      wasOverLimit = found != null;
      checksUntilReclaim = found == null ? 0 : checksUntilReclaim - 1;
      reclaim = checksUntilReclaim < 0;
      if (reclaim) {
        checksUntilReclaim = (int) RECLAIM_INTERVAL.dividedBy(CHECK_INTERVAL) - 1;
      }
      if (changed) {
        pressure = found;
        reportPending = true;
        log(found);
      }
    }
    if (changed) {
      onReportPending.run();
    }
    if (reclaim) {
      reclaimAction.request();
    }
  }

  private static void log(@Nullable DiskPressure found) {
    if (found == null) {
      LOG.info("disk pressure has ended");
    } else {
      LOG.warn("disk pressure: the disk for {} is nearly full", found.content().displayName());
    }
  }
}
