package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.controllers.runtime.DriverSettings;

/**
 * Checks that each kind of node failure gets its grace period, and no more. A reachable host whose
 * agent is silent gets 15 seconds, and an unavailable engine gets 10 seconds. All times are in
 * milliseconds on the simulation's reference clock.
 */
final class GracePeriodInvariant implements Invariant {
  private static final long REACHABLE_HOST_GRACE = 15_000;
  private static final long ENGINE_GRACE = 10_000;
  private static final long PLANNED_RESTART_GRACE = 300_000;

  /** The longest time that an unreachable host gets, which applies after its session has closed. */
  private static final long RESTART_GRACE = 10_000;

  /** Time allowed for delivering an observation to the driver and committing its decision. */
  private static final long DECISION_TIME = 3_000;

  /** Time for which the leader must have been undisturbed. It exceeds its maximum backoff. */
  private static final long CALM_TIME = 35_000;

  /** The time that a grace period can lose to two clock jumps that are too short to detect. */
  private static final long UNDETECTABLE_JUMPS =
      2
          * DriverSettings.defaults()
              .tickInterval()
              .plus(DriverSettings.defaults().stallThreshold())
              .toMillis();

  @Override
  public void onPlanned(SimManager manager, Transaction transaction) {
    for (Mutation mutation : transaction.mutations()) {
      if (mutation instanceof Mutation.ReportNode(var node, Node.Status status)
          && status.state() == Node.State.DOWN
          && !status.hasDeparture(Node.Departure.Kind.SHUTDOWN)
          && manager.store().state().node(node).filter(GracePeriodInvariant::isUp).isPresent()) {
        manager.dispatcher().ifPresent(dispatcher -> checkNotEarly(dispatcher, node, status));
      }
    }
  }

  private static boolean isUp(Node node) {
    return node.status().state() != Node.State.DOWN;
  }

  private static void checkNotEarly(SimDispatcher dispatcher, Id node, Node.Status status) {
    if (status.message().startsWith("engine")) {
      long outage = dispatcher.engineOutageAge(node).orElse(0L);
      require(
          outage >= ENGINE_GRACE - UNDETECTABLE_JUMPS,
          "a short engine outage replaces no tasks",
          node,
          outage);
    } else if (dispatcher.isKnownReachable(node)) {
      long silence = dispatcher.heartbeatAge(node);
      require(
          silence >= REACHABLE_HOST_GRACE - UNDETECTABLE_JUMPS,
          "a reachable host gets its grace period",
          node,
          silence);
    }
  }

  @Override
  public void checkProgress(SimWorld world, long stableMillis) {
    long undisturbed = world.eventQueue().millis() - world.faultSettings().leaderDisturbedUntil;
    if (Math.min(stableMillis, undisturbed) > CALM_TIME) {
      world
          .consensus()
          .leader()
          .flatMap(store -> world.managerAt(store.host().name()))
          .flatMap(SimManager::dispatcher)
          .ifPresent(dispatcher ->
              world.consensus().state().nodesById().stream()
                  .filter(GracePeriodInvariant::isUp)
                  .filter(node -> !node.isAwaited())
                  // A new node's grace period starts when it joins.
                  .filter(node -> !node.status().address().isEmpty())
                  .forEach(node -> checkNotLate(dispatcher, node)));
    }
  }

  private static void checkNotLate(SimDispatcher dispatcher, Node node) {
    Id id = node.id();
    long silence = dispatcher.heartbeatAge(id);
    long unreachable = Math.min(silence, dispatcher.replyAge(id));
    long outage = dispatcher.engineOutageAge(id).orElse(0L);
    boolean restarting = node.status().hasDeparture(Node.Departure.Kind.RESTART);
    require(
        silence <= (restarting ? PLANNED_RESTART_GRACE : REACHABLE_HOST_GRACE) + DECISION_TIME,
        "a silent node is marked down",
        id,
        silence);
    require(
        // A host that has never replied may only block pings.
        unreachable <= RESTART_GRACE + DECISION_TIME || (restarting && !dispatcher.isProbed(id)),
        "an unreachable host is marked down quickly",
        id,
        unreachable);
    require(
        outage <= DECISION_TIME || !node.acceptsTasks() || silence > DECISION_TIME,
        "a node without an engine gets no new tasks",
        id,
        outage);
    // The outage of a silent node may have ended.
    require(
        outage <= ENGINE_GRACE + DECISION_TIME
            || node.isShuttingDown()
            || !dispatcher.hasSentHeartbeatsFor(id, DECISION_TIME),
        "a node without an engine is marked down",
        id,
        outage);
  }

  private static void require(boolean condition, String invariant, Id node, long millis) {
    if (!condition) {
      throw new InvariantViolation(invariant, "node " + node + " after " + millis + " ms");
    }
  }
}
