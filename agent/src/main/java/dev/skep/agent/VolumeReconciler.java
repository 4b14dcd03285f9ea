package dev.skep.agent;

import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.timing.AgentScheduler;
import dev.skep.api.Id;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.util.CoalescingTask;
import dev.skep.api.wire.agent.AssignedVolume;
import dev.skep.api.wire.agent.SessionMessage.VolumeReport;
import dev.skep.api.wire.agent.WrittenStamps;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Protects, stamps and verifies the node's volumes as the leader instructs. It reports the
 * inventory once per session and after each change, and lists the volumes only after an event,
 * because a listing queries every volume plugin.
 */
final class VolumeReconciler implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(VolumeReconciler.class);

  /** Delay before the protection is repaired. A manager that deletes a volume lifts it briefly. */
  static final Duration REPAIR_DELAY = Duration.ofSeconds(1);

  private final ContainerRuntime runtime;
  private final Runnable wakeSender;
  private final Runnable wakeTasks;
  private final CoalescingTask reconciliation;
  private final CoalescingTask repair;
  private final AtomicBoolean unreported = new AtomicBoolean();

  /** The names of the volumes whose latest verification failed. */
  private final Set<String> mismatched = ConcurrentHashMap.newKeySet();

  /** The names of the volumes whose stamps the leader must record before a task starts. */
  private final Set<String> unconfirmed = ConcurrentHashMap.newKeySet();

  private final WrittenStamps written = new WrittenStamps();

  /** Held while the runtime's protection or a stamp changes. */
  private final Object protectionLock = new Object();

  private volatile List<AssignedVolume> assigned = List.of();

  /** Whether the instructions are in effect. Until then, stamps and protection stay as they are. */
  private volatile boolean active;

  /** Whether the instructions come from a manager instead of the cache. */
  private volatile boolean fromManager;

  private volatile ContainerRuntime.@Nullable Watch protectionWatch;
  private volatile @Nullable VolumeInventory inventory;
  private volatile boolean failed;

  /**
   * @param wakeSender called when there is an inventory to report
   * @param wakeTasks called when a task that waits for a volume may be able to start
   */
  VolumeReconciler(
      ContainerRuntime runtime, AgentScheduler scheduler, Runnable wakeSender, Runnable wakeTasks) {
    this.runtime = runtime;
    this.wakeSender = wakeSender;
    this.wakeTasks = wakeTasks;
    this.reconciliation = scheduler.coalescing(this::reconcile);
    this.repair = new CoalescingTask(run -> scheduler.schedule(REPAIR_DELAY, run), this::refresh);
  }

  /** Loads the cached instructions, which may be outdated. */
  void preload(List<AssignedVolume> cached) {
    assigned = cached;
  }

  /** Continues with the cached instructions, because no manager has responded. */
  void restore() {
    active = true;
    refresh();
  }

  /** Replaces the instructions. */
  void assign(List<AssignedVolume> volumes) {
    List<AssignedVolume> previous = assigned;
    boolean changed = !active || !withoutTasks(previous).equals(withoutTasks(volumes));
    assigned = volumes;
    written.retain(volumes);
    active = true;
    fromManager = true;
    boolean anyWaiting =
        !mismatched.isEmpty()
            || !unconfirmed.isEmpty()
            || previous.stream().anyMatch(volume -> volume.held() || !volume.waitFor().isEmpty());
    if (changed) {
      mismatched.clear();
      unconfirmed.clear();
      refresh();
    }
    if (anyWaiting) {
      wakeTasks.run();
    }
  }

  private static List<AssignedVolume> withoutTasks(List<AssignedVolume> volumes) {
    return volumes.stream()
        .map(volume -> volume.withTasks(List.of()).withCaptures(List.of()))
        .toList();
  }

  /** Returns the latest instructions. */
  List<AssignedVolume> assigned() {
    return assigned;
  }

  /** Ends the protection of all volumes, because the node has left its cluster. Blocks. */
  void release() {
    synchronized (protectionLock) {
      assigned = List.of();
      try {
        runtime.releaseVolumes();
      } catch (RuntimeFailure e) {
        LOG.warn(
            "cannot remove the containers that protect volumes; see docker ps: {}", e.message());
      }
    }
  }

  /** Describes the volumes that a task must wait for, without blocking. Empty if there are none. */
  String describeMissing(Id task) {
    return volumesOf(task)
        .map(volume ->
            volume.waitFor().isEmpty() && mismatched.contains(volume.name())
                ? "the current data of volume " + volume.name()
                : volume.waitFor())
        .filter(description -> !description.isEmpty())
        .collect(Collectors.joining(", "));
  }

  /**
   * Checks on the engine that a task can use its volumes. If it cannot, {@link #describeMissing}
   * names them until they or the instructions change.
   */
  boolean verify(Id task) throws RuntimeFailure {
    for (AssignedVolume volume : volumesOf(task).toList()) {
      if (!volume.waitFor().isEmpty()) {
        return false;
      }
      checkPosition(volume);
      if (!volume.isSatisfiedBy(inspect(volume.name()))) {
        mismatched.add(volume.name());
        refresh();
        return false;
      }
    }
    return true;
  }

  /**
   * Protects and stamps the new volumes of a task whose container exists, and returns whether it
   * can start. If it cannot, {@link #holdReason} names them until the instructions change. A task
   * does not wait for a stamp that cannot be written or reported.
   */
  boolean stampBeforeStart(Id task) throws RuntimeFailure {
    List<AssignedVolume> pending = unstampedVolumesOf(task).toList();
    if (pending.isEmpty() || !fromManager) {
      return true;
    }
    // The reconciliation repeats these steps, and logs their errors.
    List<String> errors = new ArrayList<>();
    List<String> awaited = new ArrayList<>();
    attempt("protect the volumes from a prune", errors, this::protect);
    for (AssignedVolume volume : pending) {
      attempt(
          "check volume " + volume.name(),
          errors,
          () -> {
            check(volume);
            // Only a full listing shows whether the stamp can be reported.
            if (volume.awaitsConfirmation(runtime.volumes())) {
              awaited.add(volume.name());
            }
          });
    }
    unconfirmed.addAll(awaited);
    refresh();
    return awaited.isEmpty();
  }

  /** Returns why a task's container must not start yet, or an empty string. Does not block. */
  String holdReason(Id task) {
    return volumesOf(task)
        .filter(volume ->
            volume.held()
                || (volume.requirement() != AssignedVolume.Requirement.STAMPED
                    && unconfirmed.contains(volume.name())))
        .map(volume -> "waiting for a manager to record volume " + volume.name())
        .findFirst()
        .orElse("");
  }

  private Stream<AssignedVolume> unstampedVolumesOf(Id task) {
    return volumesOf(task)
        .filter(volume -> volume.requirement() != AssignedVolume.Requirement.STAMPED);
  }

  private Stream<AssignedVolume> volumesOf(Id task) {
    return assigned.stream().filter(volume -> volume.tasks().contains(task));
  }

  /** Reconciles and lists the volumes in the background. */
  void refresh() {
    reconciliation.request();
  }

  /** Reconciles the volumes again if the latest attempt failed. */
  void retryIfFailed() {
    if (failed) {
      refresh();
    }
  }

  /** Lists the volumes last, so that a copy is protected before the managers rely on it. */
  private void reconcile() {
    List<String> errors = new ArrayList<>();
    if (active) {
      attempt("protect the volumes from a prune", errors, this::protect);
      for (AssignedVolume volume : assigned) {
        attempt("check volume " + volume.name(), errors, () -> check(volume));
      }
    }
    attempt("list the volumes", errors, this::list);
    if (!errors.isEmpty() && !failed) {
      LOG.warn("{}; will retry", errors.getFirst());
    }
    failed = !errors.isEmpty();
  }

  @FunctionalInterface
  private interface Step {
    void run() throws RuntimeFailure;
  }

  private static void attempt(String description, List<String> errors, Step step) {
    try {
      step.run();
    } catch (RuntimeFailure e) {
      errors.add("cannot " + description + ": " + e.message());
    }
  }

  private void protect() throws RuntimeFailure {
    synchronized (protectionLock) {
      Set<String> names =
          assigned.stream()
              .filter(AssignedVolume::protect)
              .map(AssignedVolume::name)
              .collect(Collectors.toSet());
      if (!names.isEmpty() && protectionWatch == null) {
        protectionWatch = runtime.watchVolumeProtection(repair::request);
      }
      if (!runtime.protectVolumes(names)) {
        repair.request();
      }
    }
  }

  /** Writes the stamp of a volume, and wakes the tasks that can use it again. */
  private void check(AssignedVolume volume) throws RuntimeFailure {
    String name = volume.name();
    @Nullable VolumeStamp stamp = volume.stamp();
    synchronized (protectionLock) {
      if (stamp != null && volume.requirement() != AssignedVolume.Requirement.STAMPED) {
        VolumeInventory found = inspect(name);
        if (volume.needsStamp(found)) {
          runtime.stampVolume(name, stamp);
          written.add(volume);
        } else if (volume.awaitsConfirmation(found)) {
          // The stamp is from before the agent has started.
          written.add(volume);
        }
      }
    }
    checkPosition(volume);
    if (mismatched.contains(name) && volume.isSatisfiedBy(inspect(name))) {
      mismatched.remove(name);
      wakeTasks.run();
    }
  }

  /** Stamps a copy that has gone back in time as outdated, which the inventory then reports. */
  private void checkPosition(AssignedVolume volume) throws RuntimeFailure {
    String name = volume.name();
    long counter = volume.position() == 0 ? 0 : runtime.volumePosition(name);
    synchronized (protectionLock) {
      if (counter < volume.position() && volume.isRewound(inspect(name), counter)) {
        LOG.error("volume {} has gone back in time; run 'skep status' for the next step", name);
        runtime.stampVolume(name, Objects.requireNonNull(volume.stamp()).asOutdated());
      }
    }
  }

  private VolumeInventory inspect(String name) throws RuntimeFailure {
    UnaryOperator<VolumeInventory> filter = written.filter();
    return filter.apply(runtime.volume(name));
  }

  private void list() throws RuntimeFailure {
    UnaryOperator<VolumeInventory> filter = written.filter();
    VolumeInventory found = filter.apply(runtime.volumes());
    if (!found.equals(inventory)) {
      inventory = found;
      unreported.set(true);
      wakeSender.run();
    }
  }

  /** Stops watching the runtime. The volumes stay protected. */
  @Override
  public void close() {
    Optional.ofNullable(protectionWatch).ifPresent(ContainerRuntime.Watch::close);
  }

  /** Returns the latest inventory, or null if no listing has succeeded yet. */
  @Nullable VolumeInventory inventory() {
    return inventory;
  }

  /**
   * Repeats the report, because the previous session may have lost it, and looks for the helper
   * containers that the previous session's manager could not remove.
   */
  void onSessionStart() {
    unreported.set(true);
    if (active && inventory != null) {
      repair.request();
    }
  }

  /** Returns the report to send, or empty if the manager already has the latest inventory. */
  Optional<VolumeReport> pollReport() {
    return unreported.getAndSet(false)
        ? Optional.ofNullable(inventory).map(VolumeReport::new)
        : Optional.empty();
  }
}
