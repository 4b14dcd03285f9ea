package dev.skep.controllers.slots;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.OneTimeWork;
import dev.skep.api.value.SlotKey;
import dev.skep.controllers.disruption.StopDecision;
import dev.skep.controllers.disruption.StopRules;
import dev.skep.controllers.placement.NodeEligibility;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A service with all its tasks grouped by slot. This is the input of the service controllers.
 *
 * @param service the service, which might be marked for removal
 * @param spec the current spec
 * @param slots the slots that have tasks, sorted by key
 * @param exhausted the slots without a desired task whose last restart policy gave up on them
 * @param nodes all nodes, sorted by ID, for a global service or global job; otherwise empty
 * @param attempts identifies the tasks that belong to the current rollout
 * @param gate the dependency gate for new tasks
 * @param fenced whether new tasks must wait because the service is a singleton and another task
 *     might hold a lease
 * @param lingering the slots on ineligible nodes whose tasks are evicted instead of being stopped
 *     immediately
 * @param oneTime whether the service performs {@linkplain OneTimeWork one-time work}
 * @param workingRevision the revision for new slots while a failed pull has stopped the update;
 *     otherwise empty
 * @param heldRevision the revision that the service ran before an update that is now held back, for
 *     slots whose tasks were deleted with their node; otherwise empty
 * @param stableRevision the revision that the replicas keep until the canary is promoted; empty if
 *     there is no such canary
 * @param keptRevisions the revisions with which the members of a global service can return to their
 *     nodes during a {@link FailedRelease}; otherwise empty
 * @param waitReason the stored wait reason of the service; empty if there is none
 * @param revision the revision of the observed state
 * @param taskIds derives the IDs of new tasks
 */
public record ServiceSlots(
    Service service,
    ServiceSpec spec,
    List<Slot> slots,
    Set<SlotKey> exhausted,
    List<Node> nodes,
    RolloutAttempts attempts,
    DependencyGate gate,
    boolean fenced,
    Set<SlotKey> lingering,
    boolean oneTime,
    Optional<Id> workingRevision,
    Optional<ServiceRevision> heldRevision,
    Optional<Id> stableRevision,
    Set<Id> keptRevisions,
    Optional<Reason> waitReason,
    long revision,
    TaskIds taskIds) {
  public ServiceSlots {
    slots = List.copyOf(slots);
    nodes = List.copyOf(nodes);
  }

  /** Returns the slots of a service, or empty if the service does not exist. */
  public static Optional<ServiceSlots> of(ClusterState state, Id service) {
    return state
        .service(service)
        .flatMap(found ->
            state.serviceRevision(found.revision()).map(revision -> of(state, found, revision)));
  }

  /**
   * Returns the slots of a service, or empty if the service does not exist or has a different mode.
   */
  public static Optional<ServiceSlots> of(
      ClusterState state, Id service, Class<? extends Mode> mode) {
    return hasMode(state, service, mode) ? of(state, service) : Optional.empty();
  }

  private static ServiceSlots of(ClusterState state, Service service, ServiceRevision revision) {
    ServiceSpec spec = revision.spec();
    List<Slot> slots = Slot.all(state, service.id());
    RolloutAttempts attempts = RolloutAttempts.of(state, service, spec);
    boolean global = spec.mode() instanceof Mode.Global || spec.mode() instanceof Mode.GlobalJob;
    DependencyGate gate = DependencyGate.of(state, service, revision, slots, attempts);
    return new ServiceSlots(
        service,
        spec,
        slots,
        slots.stream()
            .filter(slot -> isExhausted(state, slot))
            .map(Slot::key)
            .collect(Collectors.toUnmodifiableSet()),
        global ? state.nodesById() : List.of(),
        attempts,
        gate,
        SingletonFence.mustWait(service.id(), spec, state),
        global ? lingering(state, spec, slots) : Set.of(),
        OneTimeWork.isPerformedBy(state, service.id()),
        workingRevision(state, service, slots, attempts),
        isHeldBack(service, gate) ? heldRevision(state, service, spec) : Optional.empty(),
        Canaries.stableRevision(state, service).map(ServiceRevision::id),
        global ? keptRevisions(state, service) : Set.of(),
        state.waitReason(service.id()),
        state.revision().value(),
        TaskIds.of(state));
  }

  /**
   * Returns whether a slot has ended with a task that terminated on its own, or with an interrupted
   * one that its restart policy does not replace. A node's slot starts again after an interruption.
   */
  private static boolean isExhausted(ClusterState state, Slot slot) {
    if (!slot.desiredTasks().isEmpty() || slot.retainedTasks().isEmpty()) {
      return false;
    }
    List<Task> retained = slot.retainedTasks().stream().map(PlacedTask::task).toList();
    Task last = retained.getLast();
    if (RestartRule.terminatedOnItsOwn(last)) {
      return true;
    }
    if (slot.key().isNode()) {
      return false;
    }
    ServiceSpec spec = state.serviceRevision(last.revision()).orElseThrow().spec();
    Set<Id> equivalent = RolloutAttempts.equivalentRevisions(state, last.service(), spec);
    return !RestartRule.allows(
        spec.restart(),
        retained.stream().filter(task -> equivalent.contains(task.revision())).toList());
  }

  /**
   * Returns the newest earlier revision that a slot still runs, if the current image could not be
   * pulled. A singleton revision does not qualify, because it must not run in a second slot.
   */
  private static Optional<Id> workingRevision(
      ClusterState state, Service service, List<Slot> slots, RolloutAttempts attempts) {
    if (service.update() == null || !service.update().hasFailedPull()) {
      return Optional.empty();
    }
    return slots.stream()
        .filter(slot -> slot.isOutdated(attempts))
        .flatMap(Slot::provenRevisions)
        .flatMap(revision -> state.serviceRevision(revision).stream())
        .filter(revision -> revision.spec().task().isolation().lease() == null)
        .max(Comparator.comparingLong(ServiceRevision::number))
        .map(ServiceRevision::id);
  }

  private static Set<Id> keptRevisions(ClusterState state, Service service) {
    return FailedRelease.holding(state, service).stream()
        .flatMap(_ -> state.revisionsOf(service.id()))
        .filter(revision -> SpecReferences.resolve(state, revision.spec()).isPresent())
        .map(ServiceRevision::id)
        .collect(Collectors.toUnmodifiableSet());
  }

  /** Returns whether an update is stopped before it can replace any task. */
  private static boolean isHeldBack(Service service, DependencyGate gate) {
    return !gate.isOpen() || (service.update() != null && service.update().hasFailedPull());
  }

  /**
   * Returns the last revision before the current task template, if the stack has converged with it
   * but not with the current one, and it can still run. A task that may run to completion must not
   * be repeated, and a singleton needs the fence of the current spec.
   */
  private static Optional<ServiceRevision> heldRevision(
      ClusterState state, Service service, ServiceSpec spec) {
    StackHistory history = StackHistory.of(state, spec).limitedTo(service);
    return state
        .revisionsOf(service.id())
        .filter(revision -> !spec.isJob() && !revision.spec().hasSameTaskConfig(spec))
        .max(Comparator.comparingLong(ServiceRevision::number))
        .filter(last -> last.spec().restart().condition() == RestartPolicy.Condition.ANY)
        .filter(last ->
            last.spec().task().isolation().lease() == null
                || spec.task().isolation().lease() != null)
        .filter(last -> history.hasConvergedWith(last.spec()) && !history.hasConvergedWith(spec))
        .filter(last -> SpecReferences.resolve(state, last.spec()).isPresent());
  }

  /** Returns the {@link #heldRevision} if the free slot existed in it and may be restarted. */
  Optional<Id> revisionToRecover(Slot slot) {
    return heldRevision
        .filter(held -> held.spec().restart().maxAttempts() == 0 || !gaveUp(slot))
        .filter(
            held -> slot.key().isNode() || slot.key().number() <= held.spec().replicas().orElse(0))
        .map(ServiceRevision::id);
  }

  /**
   * Returns the revision for a new task in a free slot. A revision whose restart policy gave up on
   * the slot must not be tried again.
   */
  Id revisionToFill(Slot slot) {
    return stableRevision
        .or(() -> workingRevision.filter(_ -> !gaveUp(slot)))
        .or(() -> revisionToRecover(slot))
        .or(() ->
            slot.current()
                .map(last -> last.task().revision())
                .filter(last -> keptRevisions.contains(last) && !gaveUp(slot)))
        .orElse(service.revision());
  }

  private boolean gaveUp(Slot slot) {
    return exhausted.contains(slot.key());
  }

  /** Returns the service that a change affects, either directly or through one of its slots. */
  public static Optional<Id> affectedBy(Change change) {
    return switch (change) {
      case Change.Created(Service service) -> Optional.of(service.id());
      case Change.Updated(Service ignored, Service service) -> Optional.of(service.id());
      default -> SlotId.affectedBy(change).map(SlotId::service);
    };
  }

  /** Returns whether the service exists and has the given mode. */
  public static boolean hasMode(ClusterState state, Id service, Class<? extends Mode> mode) {
    return state.spec(service).map(ServiceSpec::mode).filter(mode::isInstance).isPresent();
  }

  /** Returns the slots that are in use, except those of a canary. */
  public List<Slot> inUse() {
    return slots.stream().filter(slot -> !slot.isCanary() && isInUse(slot)).toList();
  }

  /**
   * Returns whether a slot is in use: it has a desired task, or its newest task terminated and the
   * restart policy allows no replacement. The slot of a global service is free again after its task
   * was shut down, because the node can become eligible again. The slot of a global job is free
   * only for a retry.
   */
  public boolean isInUse(Slot slot) {
    if (!slot.desiredTasks().isEmpty()) {
      return true;
    }
    List<Task> retained = slot.retainedTasks().stream().map(PlacedTask::task).toList();
    if (retained.isEmpty()) {
      return false;
    }
    Task newest = retained.getLast();
    if (stableRevision.isPresent() && gaveUp(slot)) {
      // The earlier restart policy gave up, and the new spec must wait for the canary.
      return true;
    }
    if (slot.key().isNode() && !RestartRule.endsAttemptOnNode(newest)) {
      return false;
    }
    List<Task> history =
        retained.stream()
            .filter(task ->
                attempts.includes(newest)
                    ? attempts.includes(task)
                    : task.revision().equals(newest.revision()))
            .toList();
    return !RestartRule.allows(spec.restart(), history);
  }

  /** Returns a copy with different slots. */
  public ServiceSlots withSlots(List<Slot> changed) {
    return new ServiceSlots(
        service,
        spec,
        changed,
        exhausted,
        nodes,
        attempts,
        gate,
        fenced,
        lingering,
        oneTime,
        workingRevision,
        heldRevision,
        stableRevision,
        keptRevisions,
        waitReason,
        revision,
        taskIds);
  }

  private static Set<SlotKey> lingering(ClusterState state, ServiceSpec spec, List<Slot> slots) {
    NodeEligibility eligibility = NodeEligibility.of(spec);
    return slots.stream()
        .filter(
            slot -> slot.desiredTasks().stream().anyMatch(it -> lingers(state, eligibility, it)))
        .map(Slot::key)
        .collect(Collectors.toSet());
  }

  /** A node that no longer matches is not a member of the service's budget either. */
  private static boolean lingers(
      ClusterState state, NodeEligibility eligibility, PlacedTask placed) {
    return placed
        .node()
        .filter(node -> !eligibility.canKeepTask(node))
        .filter(node ->
            switch (StopRules.decide(state, placed.stopCause(), placed.task())) {
              case StopDecision.Now _ -> placed.stop().isPresent() && placed.mayBeRunning();
              case StopDecision.WithinBudget _ -> eligibility.matches(node);
              default -> true;
            })
        .isPresent();
  }
}
