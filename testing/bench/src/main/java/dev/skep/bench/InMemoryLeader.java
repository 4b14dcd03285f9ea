package dev.skep.bench;

import dev.skep.admission.decision.Request;
import dev.skep.api.Id;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.InMemoryStore;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Observations.NodeObservation;
import dev.skep.controllers.runtime.ControllerDriver;
import dev.skep.controllers.runtime.DriverSettings;
import dev.skep.controllers.runtime.StandardControllers;
import java.time.Duration;
import java.time.Instant;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Runs the real controller driver with all controllers against an in-memory store. All work happens
 * synchronously on the calling thread.
 */
final class InMemoryLeader {
  private static final Id SELF = new Id(1, 1);

  private final InMemoryStore store;
  private final ControllerDriver driver;
  private final Instant now;

  /** Creates a leader that has received a heartbeat from every node and has no pending work. */
  InMemoryLeader(ClusterState state) {
    now = state.time();
    store = new InMemoryStore(SELF, state, () -> now, Runnable::run);
    driver =
        new ControllerDriver(
            store,
            StandardControllers.all(),
            DriverSettings.defaults(),
            (source, cause) -> {
              throw new IllegalStateException(source, cause);
            },
            () -> {});
    store.watch(state.revision(), (CommitResult committed) -> driver.onCommit(committed));
    driver.onLeadershipChange(store.leadership().view());
    runUntilIdle();
    driver.onObservations(liveNodes(state));
    runUntilIdle();
  }

  /** Returns observations in which every node has just sent a heartbeat. */
  private Observations liveNodes(ClusterState state) {
    SortedMap<Id, NodeObservation> liveNodes = new TreeMap<>();
    Instant leaseExpiry = now.plus(Duration.ofMinutes(1));
    state
        .nodes()
        .forEach(node ->
            liveNodes.put(
                node.id(),
                new NodeObservation(
                    leaseExpiry, true, node.status().address(), node.description(), 0)));
    return Observations.of(liveNodes);
  }

  /** Runs the controllers until only work scheduled for a later time remains. */
  private void runUntilIdle() {
    while (driver.run(now).filter(at -> !at.isAfter(now)).isPresent()) {
      // The work is done by the call in the loop condition.
    }
  }

  ClusterState state() {
    return store.state();
  }

  Request request(String operation, int number) {
    return new Request(Id.derive(SELF, operation, number), now, "bench");
  }

  /** Commits a transaction and runs the controllers until they are idle. */
  void commit(Transaction transaction) {
    store.commit(transaction).toCompletableFuture().join();
    runUntilIdle();
  }
}
