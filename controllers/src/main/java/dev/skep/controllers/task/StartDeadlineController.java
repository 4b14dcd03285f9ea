package dev.skep.controllers.task;

import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.disruption.StopDecision;
import dev.skep.controllers.placement.EvictionReason;
import dev.skep.controllers.placement.NodeEligibility;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.SlotId;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Evicts tasks that do not start within their deadline, so that they can be retried on another
 * node. It also completes evictions: once an evicted task has stopped, it is marked {@code
 * rejected} with the eviction reason.
 */
public final class StartDeadlineController
    implements Controller<SlotId, StartDeadlineController.View> {
  /** Maximum number of times that a deadline is doubled for repeated attempts in a slot. */
  private static final int MAX_DOUBLINGS = 2;

  /**
   * Delay before rechecking whether the leader still had a quorum at the time a start deadline
   * expired.
   */
  private static final Duration QUORUM_RECHECK_DELAY = Duration.ofSeconds(1);

  private final Timeouts timeouts;

  public StartDeadlineController(Timeouts timeouts) {
    this.timeouts = timeouts;
  }

  /**
   * The maximum time that a task can spend in each startup state. There is no limit for {@code
   * ready}, because the state does not record when the task was allowed to start. Each timed-out
   * attempt in a slot doubles the limits for the next one, at most twice, so that an unexpectedly
   * slow image pull can still finish.
   *
   * @param assigned the time for the node to acknowledge the task
   * @param accepted the time for the node to begin preparing the task
   * @param preparing the time to pull the image and create the container
   * @param starting the time for the task to start and, if it has a health check, become healthy;
   *     the start periods and hook timeouts of its spec are added to it
   */
  public record Timeouts(
      Duration assigned, Duration accepted, Duration preparing, Duration starting) {
    /**
     * Returns the default limits, which are far above what healthy tasks need. Even large images
     * are pulled within minutes.
     */
    public static Timeouts defaults() {
      return new Timeouts(
          Duration.ofMinutes(2),
          Duration.ofMinutes(2),
          Duration.ofMinutes(10),
          Duration.ofMinutes(10));
    }

    Optional<Duration> forState(TaskState state, ServiceSpec spec) {
      return switch (state) {
        case ASSIGNED -> Optional.of(assigned);
        case ACCEPTED -> Optional.of(accepted);
        case PREPARING -> Optional.of(preparing);
        case STARTING -> Optional.of(starting.plus(spec.task().container().startAllowance()));
        default -> Optional.empty();
      };
    }
  }

  /**
   * The observed state of a slot that has a starting or evicted task.
   *
   * @param slot the slot and its tasks
   * @param stopped the evicted tasks that have stopped but are not yet marked as rejected, and the
   *     reasons for their eviction
   * @param timedOut the number of the slot's tasks that were evicted for missing their deadline
   * @param observingSince the time when the leader began observing nodes
   * @param confirmedUntil the last time the leader is known to have been able to commit status
   *     reports
   */
  public record View(
      SlotView slot,
      Map<Task, Reason> stopped,
      int timedOut,
      Instant observingSince,
      Instant confirmedUntil) {}

  @Override
  public Stream<SlotId> allKeys(ClusterState state, Observations observations) {
    return state.tasks().filter(task -> isRelevant(task, state)).map(SlotId::of).distinct();
  }

  /** Returns whether a task is starting on a node or was evicted from one. */
  private static boolean isRelevant(Task task, ClusterState state) {
    return task.node() != null
        && (isStarting(task) || (!task.shouldRun() && wasEvicted(task, state)));
  }

  private static boolean isStarting(Task task) {
    return task.shouldRun() && TaskState.RUNNING.isAfter(task.state());
  }

  private static boolean wasEvicted(Task task, ClusterState state) {
    return task.state() == TaskState.SHUTDOWN && EvictionReason.wasEvicted(task, state);
  }

  @Override
  public Set<SlotId> affectedKeys(Change change, ClusterState state) {
    return switch (change) {
      case Change.Updated(Task before, Task after)
          when before.state() != after.state() && after.node() != null ->
          Set.of(SlotId.of(after));
      // Deadlines are not enforced while a node is unreachable, so check its tasks when it becomes
      // ready again.
      case Change.Updated(Node before, Node after)
          when before.status().state() != after.status().state()
              && after.status().state() == Node.State.READY ->
          state
              .tasksOnNode(after.id())
              .filter(StartDeadlineController::isStarting)
              .map(SlotId::of)
              .collect(Collectors.toSet());
      default -> Set.of();
    };
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, SlotId key) {
    return state.tasksInSlot(key.service(), key.key()).anyMatch(task -> isRelevant(task, state))
        ? SlotView.forEviction(state, observations, key)
            .map(slot -> view(state, observations, slot))
        : Optional.empty();
  }

  private static View view(ClusterState state, Observations observations, SlotView slot) {
    Map<Task, Reason> stopped = new LinkedHashMap<>();
    int timedOut = 0;
    for (PlacedTask placed : slot.tasks()) {
      Task task = placed.task();
      if (wasEvicted(task, state)) {
        stopped.put(task, state.waitReason(task.id()).orElseThrow());
      }
      timedOut += EvictionReason.exceededDeadline(task, state) ? 1 : 0;
    }
    return new View(slot, stopped, timedOut, observations.since(), observations.until());
  }

  @Override
  public Plan plan(View view, Instant now) {
    List<Mutation> mutations = new ArrayList<>();
    view.stopped().forEach((task, reason) -> mutations.addAll(markRejected(task, reason)));
    Optional<PlacedTask> starting =
        view.slot().newestDesired().filter(candidate -> canTimeOut(view, candidate));
    Optional<Duration> baseTimeout =
        starting.flatMap(
            candidate -> timeouts.forState(candidate.task().state(), view.slot().spec()));
    if (starting.isEmpty() || baseTimeout.isEmpty()) {
      return Plan.of(mutations);
    }
    Duration timeout =
        baseTimeout.get().multipliedBy(1L << Math.min(view.timedOut(), MAX_DOUBLINGS));
    Instant reportedAt = starting.get().task().status().at();
    // Start counting no earlier than the start of the observation period, because status reports
    // delayed by a manager outage might not have arrived yet.
    Instant since = reportedAt.isAfter(view.observingSince()) ? reportedAt : view.observingSince();
    Instant deadline = since.plus(timeout);
    if (now.isBefore(deadline)) {
      return Plan.of(mutations).withRequeueAt(Optional.of(deadline));
    }
    if (view.confirmedUntil().isBefore(deadline)) {
      return Plan.of(mutations).withRequeueAt(Optional.of(now.plus(QUORUM_RECHECK_DELAY)));
    }
    Eviction eviction =
        new Eviction(
            view.slot(),
            starting.get(),
            timeoutReason(starting.get(), timeout),
            new StopDecision.Now());
    mutations.addAll(eviction.begin());
    return Plan.of(eviction.preconditions(), mutations);
  }

  /**
   * Returns whether a task can be evicted for missing its deadline. Its node must be ready, because
   * otherwise its progress is unknown. A readiness check never stops a task.
   */
  private static boolean canTimeOut(View view, PlacedTask placed) {
    boolean nodeReady =
        placed.node().filter(node -> node.status().state() == Node.State.READY).isPresent();
    boolean nodeEligible =
        placed.task().slotNode() == null
            || placed
                .node()
                .filter(NodeEligibility.of(view.slot().spec())::canKeepTask)
                .isPresent();
    return nodeReady
        && !placed.task().status().awaitsReadiness()
        && nodeEligible
        && !placed.needsReplacement()
        && !view.slot().slot().isMoving()
        && !view.slot().isOfEarlierRun(placed.task());
  }

  private static EvictionReason timeoutReason(PlacedTask placed, Duration time) {
    String host = placed.node().map(node -> node.meta().name()).orElse("");
    return EvictionReason.deadlineExceeded(placed.task().state(), time, host);
  }

  private static List<Mutation> markRejected(Task task, Reason reason) {
    Task.Status status =
        task.status()
            .withState(TaskState.REJECTED)
            .withError(reason.message())
            .withRunningSince(null)
            .withCause(null);
    return List.of(
        new Mutation.ReportTask(task.id(), null, status),
        new Mutation.SetWaitReason(Kind.TASK, task.id(), null));
  }
}
