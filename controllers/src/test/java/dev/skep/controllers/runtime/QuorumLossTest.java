package dev.skep.controllers.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Observations.NodeObservation;
import dev.skep.controllers.nodeavailability.NodeAvailabilityController;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that a leader without quorum does not mark nodes as down, because it cannot accept their
 * sessions.
 */
class QuorumLossTest {
  private static final Duration LEASE = Cluster.Spec.defaults().lease();
  private static final Duration GRACE_PERIOD =
      LEASE.multipliedBy(NodeAvailabilityController.GRACE_LEASES);
  private static final Duration ONE_SECOND = Duration.ofSeconds(1);
  private static final Node NODE = Samples.node("n");

  private final DriverFixture fixture =
      DriverFixture.with(DriverSettings.defaults(), new NodeAvailabilityController());

  @BeforeEach
  void createReadyNode() {
    List<Mutation> mutations = List.of(new Mutation.Put(Samples.cluster()), new Mutation.Put(NODE));
    fixture.store.commit(Transaction.of(Samples.id("nodes"), mutations));
    heartbeat();
    fixture.runFor(ONE_SECOND);
    heartbeat();
  }

  private void heartbeat() {
    NodeObservation observation =
        new NodeObservation(
            fixture.now().plus(LEASE), true, NODE.status().address(), NODE.description(), 0);
    fixture.driver.onObservations(Observations.of(Map.of(NODE.id(), observation)));
  }

  private Node.State nodeState() {
    return fixture.store.state().node(NODE.id()).orElseThrow().status().state();
  }

  @Test
  void unresponsiveNodeIsDownAfterLeaseExpires() {
    fixture.runFor(LEASE.plus(ONE_SECOND));
    assertThat(nodeState()).isEqualTo(Node.State.DOWN);
  }

  @Test
  void nodeIsNotMarkedDownWithoutQuorum() {
    fixture.store.loseQuorum();
    fixture.runFor(Duration.ofMinutes(1));
    assertThat(nodeState()).isNotEqualTo(Node.State.DOWN);
  }

  @Test
  void nodeGetsGracePeriodAfterQuorumIsRestored() {
    fixture.store.loseQuorum();
    fixture.runFor(Duration.ofMinutes(1));
    fixture.store.regainQuorum();

    fixture.runFor(GRACE_PERIOD.minus(ONE_SECOND));
    assertThat(nodeState()).isNotEqualTo(Node.State.DOWN);

    fixture.runFor(ONE_SECOND.multipliedBy(2));
    assertThat(nodeState()).isEqualTo(Node.State.DOWN);
  }
}
