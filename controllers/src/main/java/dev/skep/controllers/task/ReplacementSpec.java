package dev.skep.controllers.task;

import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.controllers.placement.PlacementCheck;
import dev.skep.controllers.slots.Canaries;
import dev.skep.controllers.slots.DependencyGate;
import dev.skep.controllers.slots.FailedRelease;
import dev.skep.controllers.slots.Slot;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The service revision to use for the next task in a slot.
 *
 * @param revision normally the service's current revision. While its dependency gate is closed, its
 *     image has not been pulled, a {@link FailedRelease} holds it or no node can satisfy it, this
 *     is the revision that the slot last ran, so that a blocked update does not reduce
 *     availability. For an eviction, it is the revision of the evicted task. Until a canary is
 *     promoted, the replicas keep their revision
 * @param gate the dependency gate of that revision
 */
public record ReplacementSpec(ServiceRevision revision, DependencyGate gate) {

  /** Selects the revision for the replacement of a task that terminated or lost its node. */
  static ReplacementSpec forRestart(ClusterState state, Service service, Slot slot) {
    ServiceRevision current = state.serviceRevision(service.revision()).orElseThrow();
    Optional<ServiceRevision> stable = Canaries.stableRevision(state, service);
    if (stable.isPresent() && !slot.isCanary()) {
      return new ReplacementSpec(stable.get(), DependencyGate.OPEN);
    }
    DependencyGate gate = DependencyGate.of(state, service, current);
    // A run of a triggered job keeps the spec with which it started.
    if (slot.retainedTasks().isEmpty()
        || (current.spec().isTriggeredJob()
            ? slot.awaitsFirstStart()
            : gate.isOpen() && canUpdate(state, service, current, slot))) {
      return new ReplacementSpec(current, gate);
    }
    // After the rollback of a start-first update, the newest task has the rejected spec.
    Optional<ServiceRevision> last =
        slot.current().flatMap(placed -> state.serviceRevision(placed.task().revision()));
    Optional<ReplacementSpec> fallback =
        current.spec().isJob()
            ? last.map(run -> new ReplacementSpec(run, DependencyGate.of(state, service, run)))
            : last.filter(it -> slot.hasRun(it.id()) || hasFailedPull(service))
                .map(lastRun -> new ReplacementSpec(lastRun, DependencyGate.OPEN));
    return fallback.orElseGet(() -> new ReplacementSpec(current, gate));
  }

  /** Returns false if the slot's next task would have a new spec that cannot run yet. */
  private static boolean canUpdate(
      ClusterState state, Service service, ServiceRevision current, Slot slot) {
    Task newest = slot.retainedTasks().getLast().task();
    ServiceSpec spec = state.serviceRevision(newest.revision()).orElseThrow().spec();
    return current.spec().isJob()
        || spec.hasSameTaskConfig(current.spec())
        // A backup must not roll out the spec of a paused or blocked update.
        || (VolumeUse.findHeld(state, newest).isEmpty()
            && FailedRelease.holding(state, service).isEmpty()
            && !lacksImage(state, service, spec, current.spec())
            && new PlacementCheck(state, service.id()).whyUnsatisfiable(newest).isEmpty());
  }

  /** Returns whether the update has not pulled its image, which includes not having started. */
  private static boolean lacksImage(
      ClusterState state, Service service, ServiceSpec previous, ServiceSpec current) {
    @Nullable UpdateStatus update = service.update();
    if (update != null && !update.isCompleted()) {
      return update.lacksImage();
    }
    return !previous.task().container().image().equals(current.task().container().image())
        && state.nodes().anyMatch(node -> node.description().pullsBeforeUpdates());
  }

  private static boolean hasFailedPull(Service service) {
    return service.update() != null && service.update().hasFailedPull();
  }

  /**
   * Selects the revision for the replacement of an evicted task. The replacement keeps the same
   * spec: only a rolling update may change a slot's spec, because it controls the update order and
   * handles failures.
   */
  static ReplacementSpec forEviction(ClusterState state, Service service, Slot slot) {
    ServiceRevision current = state.serviceRevision(service.revision()).orElseThrow();
    return slot.newestDesired()
        .flatMap(placed -> state.serviceRevision(placed.task().revision()))
        .filter(slotRevision ->
            !current.spec().isJob() && !slotRevision.spec().hasSameTaskConfig(current.spec()))
        .map(slotRevision ->
            new ReplacementSpec(slotRevision, DependencyGate.of(state, service, slotRevision)))
        .orElseGet(() -> forRestart(state, service, slot));
  }

  /** Returns the dependency gate of a task that has been created but not yet allowed to start. */
  DependencyGate gateOf(Task waiting, ClusterState state, Service service) {
    boolean gateApplies = gate.isOpen() && revision.id().equals(service.revision());
    Optional<ServiceRevision> taskRevision = state.serviceRevision(waiting.revision());
    return gateApplies || taskRevision.isEmpty()
        ? gate
        : DependencyGate.of(state, service, taskRevision.get());
  }
}
