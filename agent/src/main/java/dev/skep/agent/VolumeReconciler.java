package dev.skep.agent;

import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.util.CoalescingTask;
import dev.skep.api.wire.agent.AssignedVolume;
import dev.skep.api.wire.agent.SessionMessage.VolumeReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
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

  /** Held while the runtime's protection changes. */
  private final Object protectionLock = new Object();

  private volatile List<AssignedVolume> assigned = List.of();

  /** Whether the instructions are in effect. Until then, stamps and protection stay as they are. */
  private volatile boolean active;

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
    active = true;
    boolean anyWaiting =
        !mismatched.isEmpty() || previous.stream().anyMatch(volume -> !volume.waitFor().isEmpty());
    if (changed) {
      mismatched.clear();
      refresh();
    }
    if (anyWaiting) {
      wakeTasks.run();
    }
  }

  private static List<AssignedVolume> withoutTasks(List<AssignedVolume> volumes) {
    return volumes.stream().map(volume -> volume.withTasks(List.of())).toList();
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
      } else if (!volume.isSatisfiedBy(runtime.volume(volume.name()))) {
        mismatched.add(volume.name());
        refresh();
        return false;
      }
    }
    return true;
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
    if (stamp != null
        && volume.requirement() != AssignedVolume.Requirement.STAMPED
        && volume.needsStamp(runtime.volume(name))) {
      runtime.stampVolume(name, stamp);
    }
    if (mismatched.contains(name) && volume.isSatisfiedBy(runtime.volume(name))) {
      mismatched.remove(name);
      wakeTasks.run();
    }
  }

  private void list() throws RuntimeFailure {
    VolumeInventory found = runtime.volumes();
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

  /** Repeats the report, because the previous session may have lost it. */
  void onSessionStart() {
    unreported.set(true);
  }

  /** Returns the report to send, or empty if the manager already has the latest inventory. */
  Optional<VolumeReport> pollReport() {
    return unreported.getAndSet(false)
        ? Optional.ofNullable(inventory).map(VolumeReport::new)
        : Optional.empty();
  }
}
