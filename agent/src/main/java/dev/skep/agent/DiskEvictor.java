package dev.skep.agent;

import dev.skep.agent.EvictionPolicy.Sample;
import dev.skep.agent.EvictionPolicy.Victim;
import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.runtime.NodeStorage;
import dev.skep.agent.runtime.NodeStorage.Disk;
import dev.skep.agent.runtime.NodeStorage.Footprints;
import dev.skep.agent.runtime.NodeStorage.TaskFootprint;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.task.ObservedContainer;
import dev.skep.agent.task.TaskContext.Failure;
import dev.skep.api.Id;
import dev.skep.api.model.DiskPressure.Content;
import dev.skep.api.model.ProxyService;
import dev.skep.api.util.CoalescingTask;
import dev.skep.api.wire.agent.AssignedTask;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Evicts the tasks that {@link EvictionPolicy} selects, one at a time and without the managers, and
 * delays their replacements. It never removes a volume. Thread-safe.
 */
final class DiskEvictor {
  /** Interval between checks. Most checks take only a few system calls. */
  static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

  /** Minimum number of checks between measurements of the tasks' files. */
  private static final int MIN_PAUSE_CHECKS = 5;

  /** Measurements take at most about a tenth of the time, except when a disk is almost full. */
  private static final int PAUSE_FACTOR = 10;

  /** Maximum number of checks to wait for the cleanup, and for a killed task to end. */
  private static final int MAX_WAIT_CHECKS = 10;

  private static final int MAX_SAMPLES = 128;

  private static final String CONTAINER_ADVICE =
      "; make the service write less, or limit its log with the logging option 'max-size'";
  private static final String VOLUME_ADVICE =
      "; the volume is kept, so delete data from it or enlarge the disk";

  private static final Logger LOG = LoggerFactory.getLogger(DiskEvictor.class);

  private final ContainerRuntime runtime;
  private final NodeStorage storage;
  private final EvictionPolicy policy;
  private final AgentScheduler scheduler;
  private final TaskReconcilers tasks;
  private final Runnable onHoldsChanged;
  private final CoalescingTask checkAction;
  private final CoalescingTask cleanupAction;
  private final Map<Id, EvictionHold> holds = new ConcurrentHashMap<>();

  /** Whether a cleanup has finished since a disk became critical. */
  private volatile boolean cleanedUp;

  /** Whether this evictor has done what it can since a disk became critical. */
  private volatile boolean settled;

  // Only the check action accesses the following fields.
  private final List<Sample> history = new ArrayList<>();
  private final Set<Id> evicted = new HashSet<>();
  private List<List<Content>> criticalDisks = List.of();
  private List<Id> backingOff = List.of();
  private @Nullable Victim stopping;
  private @Nullable Sample lastCheck;
  private @Nullable Sample lastMeasurement;

  /** The task that filled a disk fast at the previous check. */
  private @Nullable Id fastWriter;

  private int pauseChecks;
  private int waitChecks;

  /**
   * Creates an evictor, which stays inactive until {@link #start} is called.
   *
   * @param cleanup frees disk space in other ways, and may block
   * @param onHoldsChanged called when the result of {@link #holds} must be saved
   */
  DiskEvictor(
      ContainerRuntime runtime,
      NodeStorage storage,
      DiskLimit limit,
      AgentScheduler scheduler,
      TaskReconcilers tasks,
      Runnable cleanup,
      Runnable onHoldsChanged) {
    this.runtime = runtime;
    this.storage = storage;
    this.policy = new EvictionPolicy(limit);
    this.scheduler = scheduler;
    this.tasks = tasks;
    this.onHoldsChanged = onHoldsChanged;
    this.checkAction = scheduler.coalescing(this::check);
    this.cleanupAction =
        scheduler.coalescing(() -> {
          cleanup.run();
          cleanedUp = true;
        });
  }

  /** Starts the checks, and resumes the holds of the previous agent process. */
  void start(List<EvictionHold> previous) {
    previous.forEach(hold -> holds.put(hold.service(), hold));
    scheduler.schedulePeriodically(CHECK_INTERVAL, checkAction::request);
  }

  List<EvictionHold> holds() {
    return List.copyOf(holds.values());
  }

  /** Returns what a task waits for because of an eviction, or an empty string. */
  String describeWait(AssignedTask task) {
    @Nullable EvictionHold hold = holds.get(task.service());
    return hold == null ? "" : hold.describeWait(task, scheduler.now());
  }

  /** Returns whether the disk of the data directory is critical, and a task may be filling it. */
  boolean isEvictionPending() {
    return !settled
        && !scheduler.isStopped()
        && storage.disks().stream()
            .anyMatch(disk -> disk.contents().contains(Content.STATE) && policy.isCritical(disk));
  }

  private void check() {
    List<Disk> disks = storage.disks();
    Sample current = new Sample(scheduler.now(), disks, Footprints.NONE);
    boolean fast = lastCheck != null && policy.fillsFast(lastCheck, current);
    lastCheck = current;
    if (!fast) {
      fastWriter = null;
    }
    updateHolds(disks);
    List<List<Content>> critical =
        disks.stream().filter(policy::isCritical).map(Disk::contents).toList();
    if (!criticalDisks.containsAll(critical)) {
      pauseChecks = 0;
      waitChecks = 0;
      cleanedUp = false;
      settled = false;
    }
    criticalDisks = critical;
    settled &= !critical.isEmpty();
    if (scheduler.isStopped() || !tasks.hasDesiredState()) {
      return;
    }
    try {
      if (stopping != null) {
        finish(stopping);
      } else if (fast
          || (--pauseChecks < 0
              && (!critical.isEmpty()
                  || EvictionPolicy.isOutdated(history, disks, scheduler.now())))) {
        measure(!critical.isEmpty(), fast);
      }
    } catch (RuntimeFailure e) {
      // The engine can need the space that a manager releases. A later check tries again.
      settled = !critical.isEmpty();
      stopping = null;
      pauseChecks = MIN_PAUSE_CHECKS;
      if (!critical.isEmpty()) {
        LOG.warn("cannot evict a task from the full disk: {}", e.message());
      }
    }
  }

  /**
   * Measures the tasks' files.
   *
   * @param critical whether a disk was critical before, so that the sizes explain its usage
   * @param fast whether a disk would be full within seconds
   */
  private void measure(boolean critical, boolean fast) throws RuntimeFailure {
    Instant start = scheduler.now();
    Footprints files = storage.footprints();
    Sample sample = new Sample(scheduler.now(), storage.disks(), files);
    long checks = Duration.between(start, sample.at()).multipliedBy(PAUSE_FACTOR).toSeconds();
    pauseChecks = Math.clamp(checks, MIN_PAUSE_CHECKS, MIN_PAUSE_CHECKS * 120);
    // The engine keeps listing a container as running if it exited while the disk had no space.
    evicted.removeIf(task ->
        files.find(task).isEmpty()
            || tasks.record(task).filter(TaskRecord::hasProcess).isPresent());
    Optional<Victim> victim =
        critical ? policy.select(history, sample, this::isEligible) : Optional.empty();
    Optional<Victim> early =
        fast && lastMeasurement != null
            ? policy.selectFastWriter(history, lastMeasurement, sample, this::isEligible)
            : Optional.empty();
    lastMeasurement = sample;
    @Nullable Id suspected = fastWriter;
    fastWriter = early.map(it -> it.task().task()).orElse(null);
    if (EvictionPolicy.isOutdated(history, sample.disks(), sample.at())) {
      history.add(sample);
      if (history.size() > MAX_SAMPLES) {
        history.removeFirst();
      }
    }
    if (early.isPresent() && early.get().task().task().equals(suspected)) {
      // The writes were no single burst, and there is no time to wait for the cleanup any longer.
      pauseChecks = 0;
      evict(early.get());
    } else if (victim.isPresent()) {
      pauseChecks = 0;
      if (cleanedUp || waitChecks >= MAX_WAIT_CHECKS) {
        evict(victim.get());
      } else if (waitChecks++ == 0) {
        cleanupAction.request();
      }
    } else if (early.isPresent()) {
      cleanupAction.request();
    } else if (critical && !settled && sample.disks().stream().anyMatch(policy::isCritical)) {
      settled = true;
      // The holds may have been saved while the disk had no space.
      onHoldsChanged.run();
    }
  }

  /** The proxy serves all routes, and skep limits what it writes. */
  private boolean isEligible(TaskFootprint task) {
    Id id = task.task().task();
    return !evicted.contains(id)
        && assigned(id).filter(it -> ProxyService.isProxy(it.serviceName())).isEmpty();
  }

  private Optional<AssignedTask> assigned(Id task) {
    return tasks.record(task).map(TaskRecord::assigned);
  }

  private void evict(Victim victim) throws RuntimeFailure {
    ContainerHandle handle = victim.task();
    LOG.warn("evicting task {}, which {}", handle.name(), victim.cause());
    assigned(handle.task())
        .ifPresent(task ->
            holds.compute(
                task.service(),
                (_, previous) -> EvictionHold.after(previous, task, victim, scheduler.now())));
    onHoldsChanged.run();
    // A task that has already exited keeps its outcome.
    if (runtime.observe(handle) instanceof ObservedContainer.Running) {
      String advice = victim.inVolumes() ? VOLUME_ADVICE : CONTAINER_ADVICE;
      Failure failure = new Failure("task: evicted because it " + victim.cause() + advice, "");
      tasks.record(handle.task()).ifPresent(record -> record.recordFailure(failure));
      // As for the kubelet's hard thresholds, there is no grace period.
      runtime.kill(handle);
    }
    stopping = victim;
    waitChecks = 0;
  }

  /** Removes the container after the task's outcome has been read from it. */
  private void finish(Victim victim) throws RuntimeFailure {
    ContainerHandle handle = victim.task();
    Optional<TaskRecord> record = tasks.record(handle.task()).filter(it -> it.assigned() != null);
    boolean ended = record.map(it -> it.lastStatus().state().isTerminal()).orElse(true);
    boolean running = runtime.observe(handle) instanceof ObservedContainer.Running;
    if ((running || !ended) && waitChecks++ < MAX_WAIT_CHECKS) {
      tasks.onContainerChanged(handle.task());
      return;
    }
    // A forced removal also ends a container whose exit the engine could not record.
    if (victim.removesContainer() || running) {
      runtime.reclaim(handle, record.map(it -> it.lastStatus().error()).orElse(""));
      tasks.onContainerChanged(handle.task());
    }
    evicted.add(handle.task());
    stopping = null;
    waitChecks = 0;
    onHoldsChanged.run();
  }

  private void updateHolds(List<Disk> disks) {
    Instant now = scheduler.now();
    boolean changed = holds.values().removeIf(hold -> hold.isExpired(now));
    for (EvictionHold hold : holds()) {
      @Nullable Content full = hold.fullDisk();
      if (full != null
          && disks.stream().anyMatch(it -> it.contents().contains(full) && policy.hasRoom(it))) {
        holds.put(hold.service(), hold.withRoom());
        changed = true;
      }
    }
    List<Id> current =
        holds().stream().filter(it -> it.isBackingOff(now)).map(EvictionHold::service).toList();
    if (changed || !current.equals(backingOff)) {
      backingOff = current;
      onHoldsChanged.run();
      tasks.wakeAll();
    }
  }
}
