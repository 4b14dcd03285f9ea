package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HostPathHistory;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.TaskState;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Checks that tasks are eventually moved off nodes that are down or drained. {@link
 * ConstraintEnforcementInvariant} checks the tasks that outlast a drain until they are replaced.
 */
final class LostNodeInvariant implements Invariant {
  /**
   * Time limit for moving a task off a down or drained node, in milliseconds. It allows for the
   * maximum backoff, a few slow or lost commits and a safety margin.
   */
  static final long TIMEOUT = 60_000;

  /** How long a simulated node must be down before its tasks are orphaned. */
  static final Duration ORPHANED_AFTER = Duration.ofSeconds(30);

  /** The drain timeout of the simulated cluster, which about half of the jobs exceed. */
  static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(4);

  private final EventQueue eventQueue;
  private final Map<Id, Long> lostSince = new TreeMap<>();
  private final Map<Id, Long> downSince = new TreeMap<>();

  LostNodeInvariant(EventQueue eventQueue) {
    this.eventQueue = eventQueue;
  }

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      if (change.resource() instanceof Node node) {
        boolean isDown = node.status().state() == Node.State.DOWN;
        if (isDown && !(change instanceof Change.Deleted)) {
          downSince.putIfAbsent(node.id(), eventQueue.millis());
        } else {
          downSince.remove(node.id());
        }
      }
      if (change instanceof Change.Updated(Task before, Task after)
          && before.state() != after.state()
          && after.state() == TaskState.ORPHANED) {
        checkOrphaned(after, commit);
      }
      switch (change) {
        case Change.Updated(Node before, Node after) when after.evictsTasks() ->
            lostSince.putIfAbsent(after.id(), eventQueue.millis());
        case Change.Updated(Node before, Node after) -> lostSince.remove(after.id());
        case Change.Deleted(Node deleted) -> lostSince.remove(deleted.id());
        default -> {}
      }
    }
  }

  /**
   * Checks that a task is orphaned only if its node was removed or has been down for long enough.
   */
  private static void checkOrphaned(Task task, Commit commit) {
    Optional<Node> node = Optional.ofNullable(task.node()).flatMap(commit.before()::node);
    if (node.isEmpty()) {
      return;
    }
    Optional<Instant> since = node.flatMap(n -> Optional.ofNullable(n.status().downSince()));
    Instant now = commit.committed().at();
    if (since.filter(down -> !now.isBefore(down.plus(ORPHANED_AFTER))).isEmpty()) {
      throw new InvariantViolation(
          "tasks are orphaned only after their node's timeout", TraceFormatter.describe(task));
    }
  }

  @Override
  public void checkProgress(SimWorld world, long stableMillis) {
    if (stableMillis <= TIMEOUT) {
      return;
    }
    ClusterState state = world.consensus().state();
    // The time starts when a task must stop, which can be long after its node was drained.
    lostSince.replaceAll(
        (node, since) -> findRemaining(state, node).isPresent() ? since : eventQueue.millis());
    lostSince.forEach((node, since) -> {
      Optional<Task> remaining = findRemaining(state, node);
      if (remaining.isPresent() && eventQueue.millis() - since > TIMEOUT) {
        throw new InvariantViolation(
            "tasks are moved off down or drained nodes", TraceFormatter.describe(remaining.get()));
      }
    });
    long orphanTimeout = ORPHANED_AFTER.toMillis() + TIMEOUT;
    downSince.forEach((node, since) -> {
      // A task that is or was pinned to the node guards its volume instead.
      Optional<Task> occupying =
          state
              .tasksOnNode(node)
              .filter(Task::occupiesNode)
              .filter(task -> VolumeUse.of(state, task).isEmpty() && !writesToHost(state, task))
              .findFirst();
      if (occupying.isPresent() && eventQueue.millis() - since > orphanTimeout) {
        throw new InvariantViolation(
            "tasks on down nodes eventually release their resources",
            TraceFormatter.describe(occupying.get()));
      }
    });
  }

  private static boolean writesToHost(ClusterState state, Task task) {
    return !HostPathHistory.writtenPaths(
            state.serviceRevision(task.revision()).orElseThrow().spec())
        .isEmpty();
  }

  private static Optional<Task> findRemaining(ClusterState state, Id node) {
    return state
        .tasksOnNode(node)
        .filter(task -> task.shouldRun() && !task.state().isTerminal())
        .filter(task -> !GlobalTaskInvariant.mustBeKept(state, task))
        .filter(task -> !TaskOracle.mayOutlastDrain(state, task))
        .filter(task -> TaskOracle.isDrained(state, task) || !TaskOracle.isPinned(state, task))
        .findFirst();
  }
}
