package dev.skep.controllers.task;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.LifecycleHook;
import dev.skep.api.model.Node;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.OneTimeWork;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Kind;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.disruption.StopRules;
import dev.skep.controllers.placement.EvictionReason;
import dev.skep.controllers.placement.RelatedServices;
import dev.skep.controllers.placement.RuleViolations;
import dev.skep.controllers.slots.DisruptionBudget;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.PortWait;
import dev.skep.controllers.slots.Slot;
import dev.skep.controllers.slots.SlotChanges;
import dev.skep.controllers.slots.SlotId;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Evicts the tasks that have to leave their nodes, as {@link StopRules} decides. Evictions that
 * wait for a replacement or a budget follow the parallelism and delay of the service's update
 * policy.
 */
public final class EvictionController implements Controller<Id, EvictionController.View> {

  /**
   * The observed state of a service that has tasks to evict.
   *
   * @param misplaced the misplaced tasks, in slot order
   * @param timed the evictions that are due now or at a deadline
   * @param busyUntil for each eviction that has begun, the time until which it counts toward the
   *     limit; {@link Instant#MAX} if it counts until its replacement is running
   * @param limit the maximum number of concurrent evictions
   * @param obsoleteReplacements the unassigned replacements of tasks that can stay on their nodes
   *     after all
   * @param awaitsNode whether further tasks should move for a placement rule, but cannot yet
   */
  public record View(
      ClusterState state,
      Service service,
      List<MisplacedTask> misplaced,
      List<TimedEviction> timed,
      List<Instant> busyUntil,
      int limit,
      List<Task> obsoleteReplacements,
      boolean awaitsNode) {}

  /**
   * A task that must leave its node.
   *
   * @param eviction the eviction that moves the task
   * @param notBefore the earliest time at which the eviction can begin
   * @param isNewest whether this is the newest desired task in its slot, which means that it has no
   *     replacement yet
   * @param port the wait for the routed ports of the replacement
   */
  public record MisplacedTask(
      Eviction eviction, Instant notBefore, boolean isNewest, Optional<PortWait> port) {}

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return state.services().map(Service::id);
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    Set<Id> own = ownServices(change, state);
    List<Id> related = relatedServices(change, state);
    Set<Id> sharingBudget = DisruptionBudget.affectedBy(change, state);
    return related.isEmpty() && sharingBudget.isEmpty()
        ? own
        : Stream.of(own, related, sharingBudget)
            .flatMap(Collection::stream)
            .collect(Collectors.toSet());
  }

  /** Returns the services whose {@code with} or {@code apart} rules a change can violate. */
  private static List<Id> relatedServices(Change change, ClusterState state) {
    return switch (change) {
      case Change.Updated(Task before, Task after)
          when before.occupiesNode() != after.occupiesNode()
              || before.shouldRun() != after.shouldRun()
              || !before.revision().equals(after.revision()) ->
          RelatedServices.of(state, after);
      case Change.Created(Task task) -> RelatedServices.of(state, task);
      case Change.Deleted(Task task) -> RelatedServices.of(state, task);
      // A task that waits for the node of its volume is not among the tasks of that node.
      case Change.Updated(Node before, Node after) when affectsPlacement(before, after) ->
          RelatedServices.all(state);
      case Change.Deleted(Node _) -> RelatedServices.all(state);
      default ->
          switch (change.resource()) {
            case Service service -> RelatedServices.including(state, Stream.of(service));
            case Volume volume ->
                RelatedServices.including(state, state.servicesMounting(volume.name()));
            case null, default -> List.of();
          };
    };
  }

  private static Set<Id> ownServices(Change change, ClusterState state) {
    return switch (change) {
      case Change.Updated(Node before, Node after) when affectsPlacement(before, after) ->
          state.tasksOnNode(after.id()).map(Task::service).collect(Collectors.toSet());
      case Change.Updated(Cluster before, Cluster after)
          when !before
              .spec()
              .effectiveDrainTimeout()
              .equals(after.spec().effectiveDrainTimeout()) ->
          state
              .services()
              .map(Service::id)
              .filter(id -> OneTimeWork.isPerformedBy(state, id))
              .collect(Collectors.toSet());
      case Change _ when change.resource() instanceof Volume volume ->
          VolumeUsers.followersOf(state, volume.name())
              .map(Task::service)
              .collect(Collectors.toSet());
      case Change _ when change.resource() instanceof FloatingAddress ->
          state.idByName(Kind.SERVICE, ProxyService.NAME).map(Set::of).orElse(Set.of());
      case Change.Updated(Task _, Task after) when PlacedTask.of(after, state).stop().isPresent() ->
          Set.of(after.service());
      case Change.Updated(Service before, Service after)
          when !before.revision().equals(after.revision())
              || !Objects.equals(before.update(), after.update()) ->
          Set.of(after.id());
      case Change.Updated(Task before, Task after)
          when before.shouldRun() != after.shouldRun()
              || !before.revision().equals(after.revision()) ->
          Set.of(after.service());
      case Change.Updated(Task before, Task after) when SlotId.changesReadiness(before, after) ->
          Set.of(after.service());
      // The next eviction can begin once a replacement is running or is found to be unschedulable.
      case Change.Updated(Task before, Task after)
          when before.state() != after.state() && !TaskState.RUNNING.isAfter(after.state()) ->
          isInitialStart(change, state) && isSatisfied(after, state)
              ? Set.of()
              : Set.of(after.service());
      case Change.WaitReasonChanged(var kind, Id object, _) ->
          state.task(object).map(task -> Set.of(task.service())).orElse(Set.of());
      default -> Set.of();
    };
  }

  /**
   * Returns whether the change is the initial start of a task, as opposed to the start of a
   * replacement. This cannot be determined if the task history limit is 0 or 1.
   */
  private static boolean isInitialStart(Change change, ClusterState state) {
    int historyLimit = state.settings().taskHistoryLimit();
    return (historyLimit < 0 || historyLimit > 1) && SlotId.isFirstStart(change, state);
  }

  /**
   * Returns whether a task's node meets its placement requirements. The constraints can change
   * between the scheduling decision and its commit.
   */
  private static boolean isSatisfied(Task task, ClusterState state) {
    ConstraintViolations violations = new ConstraintViolations(state);
    PlacedTask placed = PlacedTask.of(task, state);
    return placed.stop().isEmpty()
        && !violations.isMisplaced(placed)
        && !violations.contains(placed);
  }

  /** Returns whether a node changed in a way that can require an eviction. */
  static boolean affectsPlacement(Node before, Node after) {
    return !before.meta().labels().equals(after.meta().labels())
        || !before.meta().name().equals(after.meta().name())
        || before.role() != after.role()
        || !before.dedicated().equals(after.dedicated())
        || before.availability() != after.availability()
        || before.isDown() != after.isDown()
        || !Objects.equals(before.status().departure(), after.status().departure())
        || !before.status().address().equals(after.status().address())
        || !before.description().equals(after.description());
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Id key) {
    return state
        .service(key)
        .filter(service -> !service.isRemoving())
        .flatMap(service -> view(state, observations, service));
  }

  private static Optional<View> view(
      ClusterState state, Observations observations, Service service) {
    ConstraintViolations violations = new ConstraintViolations(state);
    List<Task> obsolete =
        state
            .unassignedTasks(service.id())
            .filter(task -> isObsoleteReplacement(task, state, violations))
            .sorted(Comparator.comparing(Task::slotKey))
            .limit(SlotChanges.MAX_TASKS_PER_PLAN)
            .toList();
    List<PlacedTask> tasks =
        state.tasksOfService(service.id()).map(task -> PlacedTask.of(task, state)).toList();
    List<TimedEviction> timed = TimedEviction.of(state, observations, service, tasks, violations);
    if (obsolete.isEmpty()
        && timed.isEmpty()
        && EvictionWaits.waitingTasks(state, service).findAny().isEmpty()
        && tasks.stream().noneMatch(violations::contains)) {
      return Optional.empty();
    }
    UpdatePolicy policy = state.spec(service.id()).orElseThrow().policyFor(service.update());
    List<MisplacedTask> misplaced = new ArrayList<>();
    List<Instant> busyUntil = new ArrayList<>();
    for (Slot slot : Slot.all(state, service.id())) {
      for (PlacedTask placed : slot.desiredTasks()) {
        violations
            .reasonFor(placed)
            .flatMap(reason -> misplacedTask(state, observations, slot, placed, reason))
            .ifPresent(misplaced::add);
      }
      busyUntil(state, slot, violations, policy.delay()).ifPresent(busyUntil::add);
    }
    // A task that its volume displaces can also be misplaced, and gets only one replacement.
    Set<SlotKey> timedSlots =
        timed.stream().map(it -> it.evicted().task().slotKey()).collect(Collectors.toSet());
    misplaced.removeIf(
        it -> it.isNewest() && timedSlots.contains(it.eviction().evicted().task().slotKey()));
    int max = Eviction.MAX_CONCURRENT_PER_SERVICE;
    int limit = policy.parallelism() == 0 ? max : Math.min(policy.parallelism(), max);
    // Only one of these begins per plan, because the next must see where its replacement went.
    List<MisplacedTask> needingNode =
        misplaced.stream().filter(EvictionController::needsNode).toList();
    misplaced.removeIf(EvictionController::needsNode);
    needingNode.stream()
        .sorted(Comparator.comparing(it -> it.eviction().evicted().task().isServing()))
        .filter(it -> violations.canLeave(it.eviction().evicted()))
        .findFirst()
        .ifPresent(misplaced::add);
    return Optional.of(
        new View(
            state, service, misplaced, timed, busyUntil, limit, obsolete, !needingNode.isEmpty()));
  }

  private static boolean needsNode(MisplacedTask task) {
    return task.isNewest() && task.eviction().reason().needsReplacement();
  }

  /**
   * Returns whether an unassigned task would only replace an equivalent task that is running on a
   * suitable node. This happens if a node is reactivated or relabeled during an eviction.
   */
  private static boolean isObsoleteReplacement(
      Task pending, ClusterState state, ConstraintViolations violations) {
    if (pending.moveTarget() != null) {
      return false;
    }
    return state
        .tasksInSlot(pending.service(), pending.slotKey())
        .filter(task -> task.shouldRun() && task.state() == TaskState.RUNNING)
        .filter(task -> specOf(task, state).hasSameTaskConfig(specOf(pending, state)))
        .map(task -> PlacedTask.of(task, state))
        .anyMatch(placed -> !placed.needsReplacement() && !violations.contains(placed));
  }

  private static ServiceSpec specOf(Task task, ClusterState state) {
    return state.serviceRevision(task.revision()).orElseThrow().spec();
  }

  private static Optional<MisplacedTask> misplacedTask(
      ClusterState state,
      Observations observations,
      Slot slot,
      PlacedTask placed,
      EvictionReason reason) {
    boolean isNewest = slot.desiredTasks().getLast().equals(placed);
    if ((isNewest || reason.needsReplacement()) && slot.isMoving()) {
      // The rebalance abandons the move.
      return Optional.empty();
    }
    if (isNewest && slot.isRunning() && slot.desiredTasks().size() > 1) {
      // The task's predecessor is about to be stopped. Evicting the task now would stop both.
      return Optional.empty();
    }
    Optional<PortWait> port =
        PortWait.keeping(state, observations, placed, slot.desiredTasks().getLast());
    return SlotView.forEviction(state, observations, SlotId.of(placed.task()))
        .filter(view -> !view.isOfEarlierRun(placed.task()))
        .map(view ->
            new Eviction(
                view,
                placed,
                reason,
                StopRules.decide(state, placed.stopCause(), placed.task(), view.spec())))
        .map(eviction -> new MisplacedTask(eviction, eviction.notBefore(state), isNewest, port));
  }

  /**
   * Returns the time until which a slot's latest eviction counts toward the limit, or empty if it
   * does not count. After a {@code stop-first} eviction, a replacement that has a wait reason does
   * not count, so that the constraints are enforced even if no other node is suitable.
   */
  private static Optional<Instant> busyUntil(
      ClusterState state, Slot slot, ConstraintViolations violations, Duration delay) {
    List<PlacedTask> desired = slot.desiredTasks();
    if (desired.size() > 1 && violations.contains(desired.getFirst())) {
      return Optional.of(Instant.MAX);
    }
    if (desired.size() != 1 || !followsEviction(slot, desired.getFirst(), violations)) {
      return Optional.empty();
    }
    Task task = desired.getFirst().task();
    return Optional.ofNullable(task.status().runningSince())
        .map(since -> since.plus(delay))
        .or(() ->
            Optional.of(
                    task.meta()
                        .createdAt()
                        .plus(Eviction.REPLACEMENT_TIMEOUT)
                        .plus(lifecycleTime(state, task)))
                .filter(_ -> state.waitReason(task.id()).isEmpty()));
  }

  /** Returns the time that hooks and the readiness check can add to the replacement of a task. */
  private static Duration lifecycleTime(ClusterState state, Task task) {
    ContainerSpec container =
        state.serviceRevision(task.revision()).orElseThrow().spec().task().container();
    return LifecycleHook.totalTimeout(container.hooks())
        .plus(container.readiness() == null ? Duration.ZERO : container.readiness().startPeriod());
  }

  /** Returns whether the last task that ran in the slot before the given task was evicted. */
  private static boolean followsEviction(
      Slot slot, PlacedTask placed, ConstraintViolations violations) {
    return slot.tasks().subList(0, slot.tasks().indexOf(placed)).reversed().stream()
        .filter(earlier -> earlier.task().status().runningSince() != null)
        .limit(1)
        .anyMatch(violations::wasEvicted);
  }

  @Override
  public Plan plan(View view, Instant now) {
    List<Mutation> mutations = new ArrayList<>();
    Set<Precondition> preconditions = new LinkedHashSet<>();
    List<Instant> requeueTimes = new ArrayList<>();
    view.obsoleteReplacements()
        .forEach(
            task -> mutations.add(new Mutation.SetDesiredState(task.id(), TaskState.SHUTDOWN)));
    List<Instant> busyUntil = view.busyUntil().stream().filter(now::isBefore).toList();
    int free = view.limit() - busyUntil.size();
    boolean limitReached = false;
    EvictionWaits waits = new EvictionWaits(view.state(), view.service(), now);
    for (MisplacedTask misplaced : view.misplaced()) {
      Eviction eviction = misplaced.eviction();
      boolean running = eviction.evicted().task().state() == TaskState.RUNNING;
      Optional<Instant> deadline = eviction.shutdownDeadline();
      deadline.filter(now::isBefore).ifPresent(requeueTimes::add);
      if (!misplaced.isNewest()) {
        boolean isDue = deadline.filter(time -> !now.isBefore(time)).isPresent();
        if (!isDue && misplaced.port().filter(it -> now.isBefore(it.deadline())).isPresent()) {
          requeueTimes.add(now.plus(PortWait.RECHECK_INTERVAL));
        } else if ((eviction.canFinish() || isDue) && waits.tryStop(eviction)) {
          mutations.addAll(eviction.finish());
          preconditions.addAll(eviction.preconditions());
        }
      } else if (now.isBefore(misplaced.notBefore())) {
        requeueTimes.add(misplaced.notBefore());
      } else if (running
          && free <= 0
          && deadline.isEmpty()
          && !waits.ignoresUpdatePolicy(eviction)) {
        limitReached = true;
      } else if (eviction.startsFirst() || waits.tryStop(eviction)) {
        free -= running ? 1 : 0;
        mutations.addAll(eviction.begin());
        preconditions.addAll(eviction.preconditions());
      }
    }
    for (TimedEviction eviction : view.timed()) {
      Plan step = eviction.plan(waits, now);
      step.requeueAt().ifPresent(requeueTimes::add);
      if (mutations.size() < SlotChanges.MAX_TASKS_PER_PLAN) {
        mutations.addAll(step.mutations());
        preconditions.addAll(step.preconditions());
      }
    }
    if (view.awaitsNode()) {
      requeueTimes.add(now.plus(RuleViolations.RECHECK_INTERVAL));
    }
    if (limitReached) {
      busyUntil.stream().filter(Instant.MAX::isAfter).forEach(requeueTimes::add);
    }
    return waits.addTo(
        new Plan(
            List.copyOf(preconditions),
            mutations,
            requeueTimes.stream().min(Instant::compareTo),
            List.of()));
  }
}
