package dev.skep.controllers.rollingupdate;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.disruption.EffectivePolicy;
import dev.skep.controllers.placement.Constraint;
import dev.skep.controllers.placement.NodeEligibility;
import dev.skep.controllers.placement.PlacementCheck;
import dev.skep.controllers.placement.PlacementModel;
import dev.skep.controllers.placement.RelatedServices;
import dev.skep.controllers.placement.RuleViolations;
import dev.skep.controllers.slots.Dependents;
import dev.skep.controllers.slots.DisruptionBudget;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.ServiceSlots;
import dev.skep.controllers.slots.SlotChanges;
import dev.skep.controllers.slots.SlotId;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Updates the slots of a service to its current spec, according to its update policy. */
public final class RollingUpdateController implements Controller<Id, RollingUpdateController.View> {
  static final String EVENT_SOURCE = "rollingupdate";

  /**
   * A service that might need an update.
   *
   * @param state the state that the slots belong to, for checking where new tasks can run
   * @param observations includes the results of the nodes' image pulls
   */
  public record View(ServiceSlots slots, ClusterState state, Observations observations) {}

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return state.services().map(Service::id);
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    Set<Id> affected = new HashSet<>(DisruptionBudget.affectedBy(change, state));
    switch (change) {
      // A node change can mean that an old task running alongside its replacement is no longer
      // needed. It can also unblock the update of a global service's slot, even if that slot's task
      // is still unassigned.
      case Change.Updated(Node before, Node after)
          when NodeEligibility.isAffectedBy(before, after) -> {
        state.tasksOnNode(after.id()).forEach(task -> affected.add(task.service()));
        SlotKey slot = SlotKey.forNode(after.id());
        state
            .services()
            .map(Service::id)
            .filter(service -> state.tasksInSlot(service, slot).findAny().isPresent())
            .forEach(affected::add);
      }
      case Change.Updated(Task _, Task after)
          when SlotId.isFirstStart(change, state) && isUpToDate(state, after) -> {
        // The first start of a task in an up-to-date service does not affect any other slot.
      }
      default -> ServiceSlots.affectedBy(change).ifPresent(affected::add);
    }
    // A task can adopt a new rule once the other service's task has arrived or left.
    if (change instanceof Change.Updated(Task before, Task after)
        && (before.occupiesNode() != after.occupiesNode()
            || before.shouldRun() != after.shouldRun())) {
      affected.addAll(RelatedServices.of(state, after));
    } else if (change instanceof Change.WaitReasonChanged(_, Id object, _)) {
      state.task(object).ifPresent(task -> affected.addAll(RelatedServices.of(state, task)));
      state
          .task(object)
          .filter(task -> EffectivePolicy.givesWay(state, task))
          .ifPresent(task -> affected.add(task.service()));
    }
    Dependents.affectedBy(change, state).forEach(service -> affected.add(service.id()));
    return affected;
  }

  @Override
  public Set<Id> affectedByPullResult(Id service) {
    return Set.of(service);
  }

  /** Returns whether a task has its service's current revision and no update is in progress. */
  private static boolean isUpToDate(ClusterState state, Task task) {
    return state
        .service(task.service())
        .filter(
            service -> task.revision().equals(service.revision()) && !isUpdating(state, service))
        .isPresent();
  }

  private static boolean isUpdating(ClusterState state, Service service) {
    @Nullable UpdateStatus update = service.update();
    return (update != null && (update.isInProgress() || update.isPaused()))
        || state.waitReason(service.id()).isPresent();
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Id key) {
    return state
        .service(key)
        .filter(service -> !service.isRemoving() && !isRolledOut(state, service))
        .filter(service -> state.spec(key).filter(spec -> !spec.isJob()).isPresent())
        // A failed update belongs to the rollback controller.
        .filter(service -> service.update() == null || !service.update().awaitsRollback())
        .flatMap(service -> ServiceSlots.of(state, key))
        .map(slots -> new View(slots, state, observations));
  }

  /**
   * Returns whether no update is in progress and every slot has exactly one desired task of the
   * current revision. This is a cheap check for the common case.
   */
  private static boolean isRolledOut(ClusterState state, Service service) {
    if (isUpdating(state, service)) {
      return false;
    }
    Set<SlotKey> upToDateSlots = new HashSet<>();
    Set<SlotKey> slots = new HashSet<>();
    boolean allUpToDate =
        state
            .tasksOfService(service.id())
            .allMatch(task -> {
              slots.add(task.slotKey());
              return !task.shouldRun()
                  || (task.revision().equals(service.revision())
                      && upToDateSlots.add(task.slotKey()));
            });
    return allUpToDate && upToDateSlots.size() == slots.size();
  }

  @Override
  public Plan plan(View view, Instant now) {
    ServiceSlots slots = view.slots();
    PlacementCheck placement = new PlacementCheck(view.state(), slots.service().id());
    UpdateSteps steps = new UpdateSteps(view.state(), view.observations(), slots, placement, now);
    List<PlacedTask> reusable = placement.awaitsRelatedServices() ? List.of() : reusableTasks(view);
    if (!reusable.isEmpty()) {
      return steps.keep(reusable);
    }
    Optional<UpdateStatus> stored =
        Optional.ofNullable(slots.service().update())
            .filter(update -> update.revision().equals(slots.service().revision()));
    UpdateStatus initial =
        UpdateStatus.updating(slots.service().revision(), now, 0).withPhase(firstPhase(slots));
    UpdateStatus current = stored.orElse(initial);
    if (current.isPaused()) {
      return slots.service().hasPausedUpdate()
          ? steps.stayPaused(Rollout.of(view.state(), slots, current))
          : steps.resume(current);
    }
    UpdateStatus status = current.isInProgress() ? current : initial;
    Rollout rollout = Rollout.of(view.state(), slots, status);
    int outdated = rollout.outdated().size();
    if (outdated == 0 && (stored.isEmpty() || !current.isInProgress())) {
      return steps.stopSuperseded(
          rollout, rollout.stalledSlotsReason().or(steps::whyNoNodeMatches));
    }
    if (!slots.gate().isOpen()) {
      return steps.stopSuperseded(rollout, slots.gate().reason());
    }
    Rollout counted =
        status.slots() == 0 ? Rollout.of(view.state(), slots, status.withSlots(outdated)) : rollout;
    return steps.advance(counted, PullPhase.of(counted, view, placement, now));
  }

  private static UpdateStatus.@Nullable Phase firstPhase(ServiceSlots slots) {
    if (slots.spec().rollout() == null) {
      return null;
    }
    return slots.stableRevision().isPresent()
        ? UpdateStatus.Phase.CANARY_PENDING
        : UpdateStatus.Phase.ROLLING;
  }

  /**
   * Returns the running tasks that are outdated only because the constraints changed, and whose
   * nodes satisfy the new constraints.
   */
  private static List<PlacedTask> reusableTasks(View view) {
    ServiceSpec spec = view.slots().spec();
    Set<Id> revisions =
        view.state()
            .revisionsOf(view.slots().service().id())
            .filter(revision -> !revision.spec().hasSameConstraints(spec))
            .filter(revision -> revision.spec().hasSameTaskConfigExceptConstraints(spec))
            .map(ServiceRevision::id)
            .collect(Collectors.toSet());
    if (revisions.isEmpty()) {
      return List.of();
    }
    List<Constraint> constraints = Constraint.of(spec);
    RuleViolations rules = new RuleViolations(new PlacementModel(view.state()));
    return view.slots().slots().stream()
        .flatMap(slot -> slot.desiredTasks().stream())
        .filter(placed -> revisions.contains(placed.task().revision()))
        .filter(placed -> placed.task().state() == TaskState.RUNNING && !placed.needsReplacement())
        .filter(
            placed -> constraints.stream().allMatch(c -> c.matches(placed.node().orElseThrow())))
        .filter(placed -> rules.suitsCurrentSpec(placed.task()))
        .limit(SlotChanges.MAX_TASKS_PER_PLAN)
        .toList();
  }
}
