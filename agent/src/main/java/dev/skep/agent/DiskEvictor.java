package dev.skep.agent;

import dev.skep.agent.disk.DiskLimit;
import dev.skep.agent.disk.EvictionHold;
import dev.skep.agent.disk.EvictionPolicy;
import dev.skep.agent.disk.EvictionPolicy.Sample;
import dev.skep.agent.disk.EvictionPolicy.Victim;
import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.runtime.NodeStorage;
import dev.skep.agent.runtime.NodeStorage.Disk;
import dev.skep.agent.runtime.NodeStorage.Footprints;
import dev.skep.agent.runtime.NodeStorage.TaskFootprint;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.runtime.SpareFiles;
import dev.skep.agent.task.ObservedContainer;
import dev.skep.agent.task.TaskContext.Failure;
import dev.skep.agent.timing.AgentScheduler;
import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.DiskPressure.Content;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Task;
import dev.skep.api.util.CoalescingTask;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SlotMounts;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Evicts the tasks that {@link EvictionPolicy} selects, without the managers, and delays their
 * replacements. It never removes a named volume. Thread-safe.
 */
final class DiskEvictor {
  /** Maximum interval between checks. Most checks take only a few system calls. */
  static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

  /** Each GiB of free space adds this interval, in which a fast writer takes a tenth of it. */
  private static final long CHECK_MILLIS_PER_GIB = 100;

  /** Interval until the next check after an urgent measurement. */
  private static final long URGENT_CHECK_MILLIS = 20;

  /** Minimum interval between routine measurements of the tasks' files. */
  private static final long MIN_MEASUREMENT_MILLIS = 5_000;

  /** Routine measurements take at most about a tenth of the time. */
  private static final int MEASUREMENT_FACTOR = 10;

  /** Maximum time to wait for the cleanup, and for a killed task to end. */
  private static final long MAX_WAIT_MILLIS = 10_000;

  /** The time that is reserved for the next check, and for a busy engine to kill a task. */
  private static final Duration KILL_TIME = Duration.ofSeconds(3);

  /** Slow measurements advance an eviction only up to this time, because the data may fit. */
  private static final Duration MAX_HORIZON = Duration.ofSeconds(8);

  /** The cleanup starts this long before a fast writer must be evicted. */
  private static final Duration CLEANUP_TIME = Duration.ofSeconds(7);

  private static final long NOT_WAITING = Long.MAX_VALUE;

  private static final int MAX_SAMPLES = 128;

  /** The number of measurements from which rates are computed. */
  private static final int MAX_RECENT_SAMPLES = 16;

  private static final String CONTAINER_ADVICE =
      "; make the service write less, or limit its log with the logging option 'max-size'";
  private static final String VOLUME_ADVICE =
      "; the volume is kept, so delete data from it or enlarge the disk";

  private static final Logger LOG = LoggerFactory.getLogger(DiskEvictor.class);

  private final ContainerRuntime runtime;
  private final NodeStorage storage;
  private final SpareFiles spareFiles;
  private final EvictionPolicy policy;
  private final AgentScheduler scheduler;
  private final Supplier<TaskReconcilers> tasks;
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
  private final List<Sample> recent = new ArrayList<>();
  private final Set<Id> evicted = new HashSet<>();

  /** The killed tasks, each with the time until which to wait for its end. */
  private final Map<Victim, Long> stopping = new HashMap<>();

  private List<List<Content>> criticalDisks = List.of();
  private List<Id> backingOff = List.of();

  /** The sum of the intervals between checks. Unlike the clock, it cannot be set back. */
  private long elapsedMillis;

  private long nextMeasurementMillis;
  private long cleanupDeadlineMillis = NOT_WAITING;

  /**
   * Creates an evictor, which stays inactive until {@link #start} is called.
   *
   * @param cleanup frees disk space in other ways, and may block
   * @param onHoldsChanged called when the result of {@link #holds} must be saved
   */
  DiskEvictor(
      ContainerRuntime runtime,
      NodeStorage storage,
      SpareFiles spareFiles,
      DiskLimit limit,
      AgentScheduler scheduler,
      Supplier<TaskReconcilers> tasks,
      Runnable cleanup,
      Runnable onHoldsChanged) {
    this.runtime = runtime;
    this.storage = storage;
    this.spareFiles = spareFiles;
    this.policy = new EvictionPolicy(limit, this::hasDisposableVolumes);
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
    scheduler.schedule(CHECK_INTERVAL, checkAction::request);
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
    long delayMillis = CHECK_INTERVAL.toMillis();
    try {
      List<Disk> disks = storage.disks();
      for (Disk disk : disks) {
        long gib = Math.max(1, disk.usage().free() >> 30);
        delayMillis = Math.min(delayMillis, gib * CHECK_MILLIS_PER_GIB);
      }
      updateHolds(disks);
      updateCriticalDisks(disks);
      if (!scheduler.isStopped() && tasks.get().hasDesiredState() && act(disks)) {
        delayMillis = URGENT_CHECK_MILLIS;
      }
    } finally {
      elapsedMillis += delayMillis;
      scheduler.schedule(Duration.ofMillis(delayMillis), checkAction::request);
    }
  }

  private void updateCriticalDisks(List<Disk> disks) {
    List<List<Content>> critical =
        disks.stream().filter(policy::isCritical).map(Disk::contents).toList();
    if (!criticalDisks.containsAll(critical)) {
      nextMeasurementMillis = elapsedMillis;
      cleanupDeadlineMillis = NOT_WAITING;
      cleanedUp = false;
      settled = false;
    }
    criticalDisks = critical;
    settled &= !critical.isEmpty();
  }

  /** Continues the evictions, and returns whether a disk is changing fast. */
  private boolean act(List<Disk> disks) {
    boolean critical = !criticalDisks.isEmpty();
    boolean urgent = !recent.isEmpty() && EvictionPolicy.isUrgent(recent.getLast(), disks);
    boolean due =
        stopping.isEmpty()
            && elapsedMillis >= nextMeasurementMillis
            && (critical
                || recent.isEmpty()
                || EvictionPolicy.isOutdated(history, disks, scheduler.now()));
    try {
      if (urgent || due) {
        measure(critical && stopping.isEmpty());
      }
      for (Victim victim : List.copyOf(stopping.keySet())) {
        finish(victim);
      }
      return urgent;
    } catch (RuntimeFailure e) {
      // The engine can need the space that a manager releases. A later check tries again.
      settled = critical;
      stopping.clear();
      recent.clear();
      nextMeasurementMillis = elapsedMillis + MIN_MEASUREMENT_MILLIS;
      if (critical) {
        LOG.warn("cannot evict a task from the full disk: {}", e.message());
      }
      return false;
    }
  }

  /**
   * Measures the tasks' files, and evicts at most one task.
   *
   * @param critical whether a disk was critical before, so that the sizes explain its usage, and no
   *     eviction is about to free space
   */
  private void measure(boolean critical) throws RuntimeFailure {
    Instant start = scheduler.now();
    Footprints files = storage.footprints();
    Sample sample = new Sample(scheduler.now(), storage.disks(), files);
    Duration took = Duration.between(start, sample.at()).abs();
    nextMeasurementMillis =
        elapsedMillis
            + Math.clamp(
                took.toMillis() * MEASUREMENT_FACTOR,
                MIN_MEASUREMENT_MILLIS,
                MIN_MEASUREMENT_MILLIS * 120);
    // The engine keeps listing a container as running if it exited while the disk had no space.
    evicted.removeIf(task ->
        files.find(task).isEmpty()
            || tasks.get().record(task).filter(TaskRecord::hasProcess).isPresent());
    // The next measurement would come too late for a task that fills the disk within this time.
    // On a busy node, it can take much longer than this one.
    Duration horizon = Collections.min(List.of(KILL_TIME.plus(took.multipliedBy(2)), MAX_HORIZON));
    Optional<Victim> fast = fastWriter(sample, horizon);
    Optional<Victim> victim =
        critical ? policy.select(history, sample, this::isEligible) : Optional.empty();
    Optional<Victim> next = fast.or(() -> victim);
    if (next.isPresent() && deleteSpareFiles(next.get(), sample)) {
      nextMeasurementMillis = elapsedMillis;
    } else if (fast.isPresent()) {
      evict(fast.get());
    } else if (victim.isPresent()) {
      evictAfterCleanup(victim.get());
    } else if (fastWriter(sample, horizon.plus(CLEANUP_TIME)).isPresent()) {
      cleanupAction.request();
    } else if (critical && !settled && sample.disks().stream().anyMatch(policy::isCritical)) {
      settled = true;
      // The holds may have been saved while the disk had no space.
      onHoldsChanged.run();
    }
    append(recent, sample, MAX_RECENT_SAMPLES);
    if (EvictionPolicy.isOutdated(history, sample.disks(), sample.at())) {
      append(history, sample, MAX_SAMPLES);
    }
  }

  /** Returns whether skep's own files have made room on the disk that a task is blamed for. */
  private boolean deleteSpareFiles(Victim victim, Sample sample) {
    return sample.disks().stream()
            .anyMatch(disk -> disk.contents().containsAll(List.of(victim.disk(), Content.VOLUMES)))
        && spareFiles.delete(() -> true);
  }

  private Optional<Victim> fastWriter(Sample sample, Duration horizon) {
    return policy.selectFastWriter(history, recent, sample, horizon, this::isEligible);
  }

  private static void append(List<Sample> samples, Sample sample, int maxSize) {
    samples.add(sample);
    if (samples.size() > maxSize) {
      samples.removeFirst();
    }
  }

  private void evictAfterCleanup(Victim victim) throws RuntimeFailure {
    nextMeasurementMillis = elapsedMillis + CHECK_INTERVAL.toMillis();
    if (cleanedUp || elapsedMillis >= cleanupDeadlineMillis) {
      evict(victim);
    } else if (cleanupDeadlineMillis == NOT_WAITING) {
      cleanupDeadlineMillis = elapsedMillis + MAX_WAIT_MILLIS;
      cleanupAction.request();
    }
  }

  /** The proxy serves all routes, and skep limits what it writes. */
  private boolean isEligible(TaskFootprint task) {
    Id id = task.task().task();
    return !evicted.contains(id)
        && stopping.keySet().stream().noneMatch(it -> it.task().task().equals(id))
        && assigned(id).filter(it -> ProxyService.isProxy(it.serviceName())).isEmpty();
  }

  /**
   * Returns whether the task's anonymous volumes have no kept data, because that is in the volumes
   * of its slot.
   */
  private boolean hasDisposableVolumes(TaskFootprint task) {
    Optional<TaskRecord> record = tasks.get().record(task.task().task());
    List<String> imageVolumes =
        record
            .map(it -> it.lastStatus().container())
            .map(Task.ContainerStatus::imageVolumes)
            .orElse(List.of());
    return record
        .map(TaskRecord::assigned)
        .filter(it -> it.slotStorage() != null || it.oneTime())
        .filter(it ->
            SlotMounts.of(it, imageVolumes).stream()
                .map(Mount::source)
                .allMatch(task.volumes()::contains))
        .isPresent();
  }

  private Optional<AssignedTask> assigned(Id task) {
    return tasks.get().record(task).map(TaskRecord::assigned);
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
      tasks.get().record(handle.task()).ifPresent(record -> record.recordFailure(failure));
      // As for the kubelet's hard thresholds, there is no grace period.
      runtime.kill(handle);
    }
    stopping.put(victim, elapsedMillis + MAX_WAIT_MILLIS);
    nextMeasurementMillis = elapsedMillis;
  }

  /** Removes the container after the task's outcome has been read from it. */
  private void finish(Victim victim) throws RuntimeFailure {
    ContainerHandle handle = victim.task();
    Optional<TaskRecord> record =
        tasks.get().record(handle.task()).filter(it -> it.assigned() != null);
    boolean ended = record.map(it -> it.lastStatus().state().isTerminal()).orElse(true);
    boolean running = runtime.observe(handle) instanceof ObservedContainer.Running;
    if ((running || !ended) && elapsedMillis < stopping.getOrDefault(victim, 0L)) {
      tasks.get().onContainerChanged(handle.task());
      return;
    }
    // A forced removal also ends a container whose exit the engine could not record.
    if (victim.removesContainer() || running) {
      runtime.reclaim(
          handle, record.map(it -> it.lastStatus().error()).orElse(""), victim.removesVolumes());
      tasks.get().onContainerChanged(handle.task());
    }
    evicted.add(handle.task());
    stopping.remove(victim);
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
      tasks.get().wakeAll();
    }
  }
}
