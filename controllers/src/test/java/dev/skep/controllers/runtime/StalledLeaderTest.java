package dev.skep.controllers.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.InMemoryStore;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Observations.NodeObservation;
import dev.skep.controllers.nodeavailability.NodeAvailabilityController;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that a leader that was stalled does not mistake its own stall for missed node heartbeats.
 */
class StalledLeaderTest {
  private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
  private static final Duration LEASE = Duration.ofSeconds(3);
  private static final Node NODE = Samples.node("n");

  private final InMemoryStore store =
      new InMemoryStore(Samples.id("self"), InstantSource.fixed(START), Runnable::run);
  private final ControllerDriver driver =
      new ControllerDriver(
          store,
          List.of(new NodeAvailabilityController()),
          DriverSettings.defaults(),
          (context, cause) -> {
            throw new AssertionError(context, cause);
          },
          () -> {});

  @BeforeEach
  void createReadyNode() {
    List<Mutation> mutations = List.of(new Mutation.Put(Samples.cluster()), new Mutation.Put(NODE));
    Id id = Samples.id("nodes");
    store.commit(Transaction.of(id, mutations)).toCompletableFuture().join();
    driver.onLeadershipChange(store.leadership().view());
    NodeObservation observation =
        new NodeObservation(
            START.plus(LEASE), true, NODE.status().address(), NODE.description(), 0);
    driver.onObservations(Observations.of(Map.of(NODE.id(), observation)));
  }

  private Node.State nodeState() {
    return store.state().node(NODE.id()).orElseThrow().status().state();
  }

  private Instant runUntil(Instant end) {
    return run(START, end);
  }

  /**
   * Runs the driver whenever it is due within the interval, and returns the time of the last run.
   */
  private Instant run(Instant from, Instant end) {
    Instant now = from;
    Instant next = driver.run(now).orElseThrow();
    while (!next.isAfter(end)) {
      now = next.isAfter(now) ? next : now;
      next = driver.run(now).orElseThrow();
    }
    return now;
  }

  @Test
  void nodeIsDownWhenLeaseExpiresWithoutLeaderStall() {
    runUntil(START.plus(LEASE).plusMillis(1));
    assertThat(nodeState()).isEqualTo(Node.State.DOWN);
  }

  @Test
  void nodeIsUnknownWhenLeaderStallsPastLeaseExpiry() {
    Instant stalledAt = runUntil(START.plusSeconds(1));
    driver.run(stalledAt.plusMillis(2_100));
    assertThat(nodeState()).isEqualTo(Node.State.UNKNOWN);
  }

  @Test
  void nodeIsUnknownWhenLeaderStallsDuringLease() {
    Instant stalledAt = runUntil(START.plusSeconds(1));
    Instant resumedAt = stalledAt.plusMillis(1_800);
    run(resumedAt, START.plus(LEASE).plusMillis(100));
    assertThat(nodeState()).isEqualTo(Node.State.UNKNOWN);
  }
}
