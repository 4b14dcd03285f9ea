package dev.skep.simulation;

import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Departure;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.Switchovers;
import java.time.Duration;

/**
 * Checks announced shutdowns of hosts and restarts of skepd:
 *
 * <ul>
 *   <li>A node that is shutting down and sends heartbeats is down only after its tasks have stopped
 *       and its switchovers have ended.
 *   <li>All its tasks are stopped in bounded time.
 *   <li>Its return does not count as flapping.
 *   <li>A reachable node that restarts skepd is not marked down for five minutes.
 * </ul>
 */
final class DepartureInvariant implements Invariant {
  /** The grace period of a restart, less the error that a change of the clocks can cause. */
  private static final Duration MIN_RESTART_GRACE = Duration.ofSeconds(290);

  /** Time in milliseconds within which a heartbeat proves that a node is alive. */
  private static final long RECENT_HEARTBEAT = 1_000;

  /** The overlap of a {@code start-first} task, plus the time for a few slow commits. */
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(75);

  @Override
  public void onPlanned(SimManager manager, Transaction transaction) {
    ClusterState state = manager.store().state();
    for (Mutation mutation : transaction.mutations()) {
      if (mutation instanceof Mutation.ReportNode(var id, Node.Status status)
          && status.state() == Node.State.DOWN) {
        state
            .node(id)
            .filter(node -> !node.isDown())
            .ifPresent(node ->
                manager.dispatcher().ifPresent(dispatcher -> checkDown(node, state, dispatcher)));
      }
    }
  }

  private static void checkDown(Node node, ClusterState state, SimDispatcher dispatcher) {
    Departure departure = node.status().departure();
    if (departure == null || dispatcher.engineOutageAge(node.id()).isPresent()) {
      return;
    }
    if (node.isShuttingDown()) {
      require(
          dispatcher.heartbeatAge(node.id()) > RECENT_HEARTBEAT
              || state.tasksOnNode(node.id()).noneMatch(task -> task.state() == TaskState.RUNNING),
          "a shutdown waits for the node's tasks",
          node.id());
      require(
          dispatcher.heartbeatAge(node.id()) > RECENT_HEARTBEAT
              || state
                  .volumes()
                  .noneMatch(it -> node.id().equals(it.node()) && Switchovers.isInProgress(it)),
          "a shutdown waits for the node's switchovers",
          node.id());
    } else {
      require(
          !dispatcher.isKnownReachable(node.id())
              || dispatcher.now().isAfter(departure.since().plus(MIN_RESTART_GRACE)),
          "a planned restart keeps the node's tasks",
          node.id());
    }
  }

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      switch (change) {
        case Change.Updated(Node before, Node after)
            when before.isShuttingDown() && before.isDown() && !after.isDown() ->
            require(
                after.status().heldUntil() == null
                    && after.status().downTimes().size() < before.status().downTimes().size(),
                "a shutdown is not flapping",
                after.id());
        default -> {}
      }
    }
  }

  @Override
  public void checkProgress(SimWorld world, long stableMillis) {
    ClusterState state = world.consensus().state();
    for (Node node : state.nodesById()) {
      Departure departure = node.status().departure();
      if (departure != null
          && node.isShuttingDown()
          && stableMillis > STOP_TIMEOUT.toMillis()
          && state.time().isAfter(departure.since().plus(STOP_TIMEOUT))) {
        require(
            state
                .tasksOnNode(node.id())
                .noneMatch(task -> task.shouldRun() && task.state() == TaskState.RUNNING),
            "a shutdown stops all tasks of the node",
            node.id());
      }
    }
  }

  private static void require(boolean condition, String invariant, Object subject) {
    if (!condition) {
      throw new InvariantViolation(invariant, subject.toString());
    }
  }
}
