package dev.skep.controllers.nodeavailability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.FloatingAddressStatus;
import dev.skep.api.model.FloatingAddressStatus.Readiness;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.state.Samples;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Observations.NodeObservation;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

class AddressReportStorageTest {
  private static final FloatingAddressStatus READY =
      FloatingAddressStatus.ready(Samples.id("x"), 1);

  private final ClusterFixture cluster =
      ClusterFixture.nodes("a", "b")
          .floatingAddress("x", it -> it.withConstraints(List.of("node.hostname==a")))
          .reportAddress("a", "x", it -> it.withHeldSince(Instant.EPOCH));

  private Optional<FloatingAddressStatus> report(
      String node, UnaryOperator<NodeObservation> change) {
    Node.Description description =
        cluster
            .node(node)
            .description()
            .withNetwork(NodeNetworkStatus.healthy(1500).withFloatingAddresses(List.of(READY)));
    cluster.observeNode(
        node,
        change.apply(
            new NodeObservation(cluster.now().plusSeconds(3), true, "10.0.0.9", description, 0)));
    return cluster
        .reconcile(new NodeAvailabilityController(), Samples.id(node))
        .node(node)
        .floatingAddress(READY.id());
  }

  @Test
  void nodeCannotReportOnAnAddressThatItWasNeverAssigned() {
    assertThat(report("b", it -> it)).isEmpty();
  }

  @Test
  void reportIsStoredDuringAnEngineOutage() {
    assertThat(report("a", it -> it.withEngineError("stopped", cluster.now()))).contains(READY);
  }

  @Test
  void reportIsStoredDuringAShutdown() {
    cluster.service("web", 1).tasks("web", "1 running@a").node("a", Node.Departure.Kind.SHUTDOWN);

    assertThat(report("a", it -> it.withDeparture(Node.Departure.Kind.SHUTDOWN))).contains(READY);
  }

  @Test
  void oldClaimDoesNotReturnWithItsNode() {
    cluster.node("a", Node.State.DOWN);

    assertThat(
            report("a", it -> it.withDescription(it.description().withNetwork(null))).orElseThrow())
        .matches(it -> !it.holding() && it.readiness() != Readiness.READY);
  }
}
