package dev.skep.controllers.task;

import dev.skep.api.Id;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.WaitReason;
import dev.skep.controllers.disruption.StopTime;
import dev.skep.controllers.placement.NodeEligibility;
import dev.skep.controllers.slots.Dependents;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.RestartRule;
import dev.skep.controllers.slots.SingletonFence;
import dev.skep.controllers.slots.SlotId;
import dev.skep.controllers.slots.StartOrder;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Replaces tasks that have terminated or lost their node, and allows all replacements to start when
 * they are due.
 */
public final class RestartController implements Controller<SlotId, SlotView> {
  /** How often a task that waits for a dependency checks whether that is still on its way. */
  private static final Duration DEPENDENCY_RECHECK_INTERVAL = Duration.ofSeconds(2);

  static final String EVENT_SOURCE = "task";

  @Override
  public Stream<SlotId> allKeys(ClusterState state, Observations observations) {
    return state.tasks().filter(task -> needsAction(task, state)).map(SlotId::of).distinct();
  }

  @Override
  public Set<SlotId> affectedKeys(Change change, ClusterState state) {
    Set<SlotId> affected = new HashSet<>();
    switch (change) {
      case Change.Updated(Node before, Node after)
          when EvictionController.affectsPlacement(before, after) ->
          state.tasksOnNode(after.id()).forEach(task -> affected.add(SlotId.of(task)));
      case Change.Deleted(Node removed) ->
          state.tasksOnNode(removed.id()).forEach(task -> affected.add(SlotId.of(task)));
      // Once a waiting task is assigned to a node, this controller provides its wait reason.
      case Change.Updated(Task before, Task after)
          when before.node() == null && after.node() != null && needsAction(after, state) ->
          affected.add(SlotId.of(after));
      default ->
          SlotId.affectedBy(change).ifPresent(slot -> addWithSingletonPeers(slot, state, affected));
    }
    if (change instanceof Change.Updated(Service _, Service after)) {
      // A new revision ends the back-off of a waiting task.
      state
          .tasksOfService(after.id())
          .filter(task -> needsAction(task, state))
          .forEach(task -> affected.add(SlotId.of(task)));
    }
    if (change.resource() instanceof Volume volume) {
      VolumeUsers.followersOf(state, volume.name()).forEach(task -> affected.add(SlotId.of(task)));
    }
    if (change.resource() instanceof ScheduledBackup || canAffectRecovery(change, state)) {
      // The wait reason of a pinned task on a node that is down names the standby copy, a diverged
      // copy and the latest snapshot.
      state
          .nodes()
          .filter(Node::isDown)
          .flatMap(node -> state.tasksOnNode(node.id()))
          .filter(task -> PlacedTask.of(task, state).waitsForVolumeNode())
          .forEach(task -> affected.add(SlotId.of(task)));
    }
    for (Service service : Dependents.affectedBy(change, state)) {
      state
          .tasksOfService(service.id())
          .filter(task -> task.desired() == TaskState.READY)
          .forEach(task -> affected.add(SlotId.of(task)));
    }
    return affected;
  }

  private static boolean canAffectRecovery(Change change, ClusterState state) {
    boolean relevant =
        switch (change) {
          case Change.Updated(Node before, Node after) ->
              before.isDown() != after.isDown()
                  || !Objects.equals(before.description().volumes(), after.description().volumes());
          case Change.Deleted(Node _) -> true;
          case Change.Updated(Service before, Service after) ->
              !before.revision().equals(after.revision()) || after.isRemoving();
          default -> false;
        };
    // A diverged copy can outlive the standby setting.
    return relevant && state.count(Kind.VOLUME) > 0;
  }

  /**
   * Adds a slot to the set. For a singleton service, also adds the service's other slots, because a
   * singleton task waits for the tasks in all of them, and for the service's one-off tasks.
   */
  private static void addWithSingletonPeers(SlotId slot, ClusterState state, Set<SlotId> affected) {
    affected.add(slot);
    boolean singleton =
        state
            .revisionsOf(slot.service())
            .anyMatch(revision -> revision.spec().task().isolation().lease() != null);
    if (singleton) {
      Id service = state.service(slot.service()).map(Service::oneOffOf).orElse(slot.service());
      state.tasksOfService(service).forEach(task -> affected.add(SlotId.of(task)));
    }
  }

  @Override
  public Optional<SlotView> observe(ClusterState state, Observations observations, SlotId slot) {
    return needsNoAction(state, slot)
        ? Optional.empty()
        : SlotView.forRestart(state, observations, slot)
            .filter(view -> view.newestDesired().isPresent() && !view.slot().isMoving())
            .filter(_ -> isNodeEligible(state, slot))
            .filter(view -> !awaitsSingletonScaleDown(state, slot.service()));
  }

  /**
   * Returns whether a service has become a singleton but still has several slots. Replacing their
   * tasks would create several singleton tasks, none of which holds a lease yet.
   */
  static boolean awaitsSingletonScaleDown(ClusterState state, Id service) {
    return state.spec(service).filter(spec -> spec.task().isolation().lease() != null).isPresent()
        && state
                .tasksOfService(service)
                .filter(Task::shouldRun)
                .map(Task::slotKey)
                .distinct()
                .count()
            > 1;
  }

  /** Returns whether a slot needs no action. This is a cheap check for the common case. */
  private static boolean needsNoAction(ClusterState state, SlotId slot) {
    return state
        .tasksInSlot(slot.service(), slot.key())
        .noneMatch(task -> needsAction(task, state));
  }

  /** Returns whether a task must be started or replaced, or its wait reason might be outdated. */
  private static boolean needsAction(Task task, ClusterState state) {
    PlacedTask placed = PlacedTask.of(task, state);
    return task.desired() == TaskState.READY
        || placed.isDead()
        || placed.waitsForVolumeNode()
        || (restartOfDaemon(placed).isPresent() && SingletonFence.mayHoldLease(state, task))
        || (task.shouldRun() && task.node() != null && state.waitReason(task.id()).isPresent());
  }

  /**
   * Returns whether the slot's node, if it has one, is still eligible. Otherwise the global service
   * or job controller stops the task. Both controllers use the current spec, regardless of the
   * revision in the slot, so that exactly one of them is responsible.
   */
  private static boolean isNodeEligible(ClusterState state, SlotId slot) {
    @Nullable Id node = slot.key().node();
    return node == null
        || state
            .spec(slot.service())
            .filter(
                spec -> state.node(node).filter(NodeEligibility.of(spec)::canKeepTask).isPresent())
            .isPresent();
  }

  @Override
  public Plan plan(SlotView view, Instant now) {
    Optional<PlacedTask> desiredTask = view.newestDesired();
    if (desiredTask.isEmpty() || view.isOfEarlierRun(desiredTask.get().task())) {
      return Plan.empty();
    }
    if (desiredTask.get().needsReplacement()) {
      return desiredTask.get().isDead()
          ? planReplacement(view, desiredTask.get(), now)
          : Plan.empty();
    }
    Task task = desiredTask.get().task();
    if (desiredTask.get().waitsForVolumeNode()) {
      return waitForVolumeNode(view, desiredTask.get());
    }
    if (task.desired() == TaskState.READY) {
      return planStart(view, desiredTask.get(), now);
    }
    Optional<Instant> leaseLost = leaseLostAt(view, desiredTask.get());
    return leaseLost.filter(time -> !now.isBefore(time)).isPresent()
        ? planReplacement(view, desiredTask.get(), now)
        : withWaitReason(
            view,
            task,
            view.waitReason().filter(EvictionWaits::owns),
            Plan.empty().withRequeueAt(leaseLost));
  }

  /** Returns the announced restart of skepd on the node of a task that could run elsewhere. */
  private static Optional<Node.Departure> restartOfDaemon(PlacedTask placed) {
    return placed
        .node()
        .filter(_ -> placed.task().desired() == TaskState.RUNNING && !placed.isOnVolumeNode())
        .map(node -> node.status().departure())
        .filter(departure -> departure.kind() == Node.Departure.Kind.RESTART);
  }

  /**
   * Returns when a restart of skepd outlasts the lease of a singleton. The watchdog then kills the
   * container, so the task does not wait for the node. The fence delays the replacement as usual.
   */
  private static Optional<Instant> leaseLostAt(SlotView view, PlacedTask placed) {
    return restartOfDaemon(placed)
        .flatMap(restart ->
            view.fence().holders().stream()
                .filter(holder -> holder.placed().equals(placed))
                .map(holder -> restart.since().plus(holder.lease()))
                .findFirst())
        .map(expiry -> placed.node().orElseThrow().status().afterExtendedLeases(expiry));
  }

  private static Plan waitForVolumeNode(SlotView view, PlacedTask placed) {
    Reason reason = view.volumeWait().orElseThrow();
    Plan plan = Plan.of(List.of(view.event(placed.task(), EventReason.WAITING_FOR_VOLUME, reason)));
    return view.waitReason().equals(Optional.of(reason))
        ? Plan.empty()
        : withWaitReason(view, placed.task(), Optional.of(reason), plan);
  }

  private static Plan planReplacement(SlotView view, PlacedTask old, Instant now) {
    Task task = old.task();
    Instant delayEnd = delayEnd(view, old);
    boolean failedWhileWaiting = task.desired() == TaskState.READY && task.state().isTerminal();
    if (failedWhileWaiting && now.isBefore(delayEnd)) {
      // Without this delay, a task that fails during preparation would be replaced in a tight loop.
      return withWaitReason(
          view, task, view.backoffReason(task, delayEnd), Plan.requeueAt(delayEnd));
    }
    return Replacement.plan(view, old);
  }

  /**
   * Allows a task to start once its dependency gate is open, its delay has elapsed and the slot is
   * free.
   */
  private static Plan planStart(SlotView view, PlacedTask waiting, Instant now) {
    Task task = waiting.task();
    if (!view.gate().isOpen()) {
      return withWaitReason(view, task, Plan.empty());
    }
    if (view.superseded() && !view.hasHealthyAlternative(waiting)) {
      return replaceSuperseded(view, task);
    }
    Optional<SingletonFence.Holder> holder = view.fence().longestOtherHolder(task, now);
    if (holder.isPresent()) {
      return waitForLease(view, task, holder.get());
    }
    Instant delayEnd = delayEnd(view, waiting);
    if (now.isBefore(delayEnd)) {
      // A delay applies only if the previous task has the same task template.
      Task last = earlierAttempts(view, waiting).getLast().task();
      return withWaitReason(
          view, task, view.backoffReason(last, delayEnd), Plan.requeueAt(delayEnd));
    }
    Optional<PlacedTask> stopping =
        predecessors(view, waiting).stream().filter(it -> blocks(view, it)).findFirst();
    Optional<Instant> timeout = view.stopTimeout().map(task.meta().createdAt()::plus);
    if (stopping.isPresent() && timeout.filter(it -> !now.isBefore(it)).isEmpty()) {
      return awaitPredecessor(view, task, stopping.get(), timeout, now);
    }
    Optional<StartOrder.Wait> dependency =
        view.awaitedDependencies().stream()
            .filter(it -> now.isBefore(it.until()) && followsRelocation(view, waiting))
            .findFirst();
    if (dependency.isPresent()) {
      return withWaitReason(
          view,
          task,
          Optional.of(dependency.get().reason()),
          Plan.requeueAt(now.plus(DEPENDENCY_RECHECK_INTERVAL)));
    }
    String message =
        startMessage(
            view.stopTimeout().filter(_ -> stopping.isPresent()),
            delayEnd.isAfter(task.meta().createdAt()));
    Plan startPlan =
        Plan.of(
            List.of(
                new Mutation.SetDesiredState(task.id(), view.spec().targetState()),
                view.event(task, EventReason.TASK_STARTING, message)));
    return withWaitReason(view, task, startPlan);
  }

  /** A stop that takes longer than usual is shown as the reason why the task has not started. */
  private static Plan awaitPredecessor(
      SlotView view, Task task, PlacedTask stopping, Optional<Instant> timeout, Instant now) {
    Instant slowAt = task.meta().createdAt().plus(StopTime.MIN_WAIT);
    if (now.isBefore(slowAt)) {
      return withWaitReason(view, task, Optional.empty(), Plan.requeueAt(slowAt));
    }
    Reason reason = ReasonCode.PREDECESSOR_STOPPING.of(stopping.node().orElseThrow().meta().name());
    return withWaitReason(view, task, Optional.of(reason), Plan.empty().withRequeueAt(timeout));
  }

  /** Returns whether a task replaces one that has neither crashed nor been updated. */
  private static boolean followsRelocation(SlotView view, PlacedTask waiting) {
    List<PlacedTask> earlier = earlierAttempts(view, waiting);
    return waiting.task().displacement()
        || (!waiting.task().partOfRollout()
            && !earlier.isEmpty()
            && (earlier.getLast().isOnDrainedNode()
                || !RestartRule.terminatedOnItsOwn(earlier.getLast().task())));
  }

  /** The task has never run, so neither the restart policy nor the update's pace applies. */
  private static Plan replaceSuperseded(SlotView view, Task task) {
    Task next = view.createReplacement(task, TaskState.READY);
    return Plan.of(
        List.of(Precondition.unchanged(task)),
        List.of(
            new Mutation.SetDesiredState(task.id(), TaskState.SHUTDOWN),
            new Mutation.Put(next),
            view.event(
                next,
                EventReason.TASK_REPLACED,
                "the spec of task "
                    + view.nameOf(task)
                    + " was superseded while it waited for its dependencies")));
  }

  private static String startMessage(Optional<Duration> exceeded, boolean wasDelayed) {
    if (exceeded.isPresent()) {
      return "starting because the previous task did not stop within %d s"
          .formatted(exceeded.get().toSeconds());
    }
    return wasDelayed
        ? "starting because the restart delay has elapsed"
        : "starting because it no longer waits for another task";
  }

  /**
   * Adds the wait reason of the dependency gate to the plan. The scheduler provides the wait reason
   * of unassigned tasks.
   */
  private static Plan withWaitReason(SlotView view, Task task, Plan plan) {
    return withWaitReason(view, task, view.gate().reason(), plan);
  }

  private static Plan withWaitReason(SlotView view, Task task, Optional<Reason> reason, Plan plan) {
    return task.node() == null || reason.equals(view.waitReason())
        ? plan
        : plan.withWaitReason(new WaitReason(Kind.TASK, task.id(), reason));
  }

  /**
   * Returns whether a task blocks the start of its replacement. Lease holders are excluded, because
   * the singleton fence handles them.
   */
  private static boolean blocks(SlotView view, PlacedTask placed) {
    boolean fenced = view.fence().holders().stream().anyMatch(h -> h.placed().equals(placed));
    return !fenced && Replacement.occupiesSlot(view, placed);
  }

  private static Plan waitForLease(SlotView view, Task task, SingletonFence.Holder holder) {
    Instant leaseExpiry = view.fence().safeAfter(holder);
    if (leaseExpiry.equals(Instant.MAX)) {
      // The lease holder is still a desired task. A change to its desired state will trigger
      // another reconciliation.
      return withWaitReason(
          view, task, Optional.of(ReasonCode.SINGLETON_RUNNING.of()), Plan.empty());
    }
    Instant until = leaseExpiry.truncatedTo(ChronoUnit.SECONDS);
    Reason reason =
        holder
            .placed()
            .node()
            .map(node -> ReasonCode.SINGLETON_LEASE_HELD.of(node.meta().name(), until))
            .orElseGet(() -> ReasonCode.SINGLETON_NODE_REMOVED.of(until));
    return withWaitReason(view, task, Optional.of(reason), Plan.requeueAt(leaseExpiry));
  }

  /** Returns the time at which the restart delay of a waiting task elapses. */
  private static Instant delayEnd(SlotView view, PlacedTask waiting) {
    Instant created = waiting.task().meta().createdAt();
    List<PlacedTask> predecessors = earlierAttempts(view, waiting);
    boolean delayed =
        !predecessors.isEmpty()
            && Replacement.delayApplies(view, predecessors.getLast())
            && !predecessors.getLast().task().status().at().isAfter(created);
    return delayed ? created.plus(view.delayAfter(predecessors.getLast())) : created;
  }

  private static List<PlacedTask> predecessors(SlotView view, PlacedTask placed) {
    return view.tasks().subList(0, view.tasks().indexOf(placed));
  }

  private static List<PlacedTask> earlierAttempts(SlotView view, PlacedTask placed) {
    return predecessors(view, placed).stream()
        .filter(earlier -> !earlier.task().isAbandonedMove())
        .toList();
  }
}
