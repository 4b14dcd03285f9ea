package dev.skep.admission.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.admission.decision.Request;
import dev.skep.api.model.Node;
import dev.skep.api.model.Resource;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Revision;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Snapshot;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FeatureLevelAdmissionTest {
  private static final Request REQUEST = new Request(Samples.id("tx"), Instant.EPOCH, "ann");
  private static final Node.Status DOWN = new Node.Status(Node.State.DOWN, "", "");

  @Test
  void raisesLevelAndEmitsEvent() {
    assertThat(
            FeatureLevelAdmission.raise(state(1, node("a", 3), node("b", 3)), REQUEST)
                .transaction()
                .mutations())
        .contains(new Mutation.RaiseFeatureLevel(3))
        .hasAtLeastOneElementOfType(Mutation.EmitEvent.class);
  }

  @Test
  void repeatedRequestChangesNothingEvenIfNodeIsDown() {
    assertThat(
            FeatureLevelAdmission.raise(state(2, node("a", 2).withStatus(DOWN)), REQUEST)
                .changesNothing())
        .isTrue();
  }

  @Test
  void namesOutdatedAndDownNodes() {
    ClusterState state = state(1, node("a", 2), node("b", 1), node("c", 2).withStatus(DOWN));
    assertThatThrownBy(() -> FeatureLevelAdmission.raise(state, REQUEST))
        .hasMessageContaining("to 2: node b still runs skep 0.1.0, node c is down");
  }

  @Test
  void waitsForTheRestartWithAnInstalledPackage() {
    Node node = node("a", 2).withRole(Node.Role.MANAGER);
    Map<String, String> labels = Map.of(Node.MAINTENANCE_LABEL, "pending,,skepd-upgrade@a,,,");
    ClusterState state = state(1, node.withMeta(node.meta().withLabels(labels)));
    assertThatThrownBy(() -> FeatureLevelAdmission.raise(state, REQUEST))
        .hasMessageContaining("node a has not finished its restart");
  }

  @Test
  void outdatedWorkerCannotBePromoted() {
    ClusterState state = state(2, node("a", 1).withRole(Node.Role.WORKER).withManager(null));
    assertThatThrownBy(
            () -> NodeAdmission.update(state, REQUEST, "a", NodeUpdate.role(Node.Role.MANAGER)))
        .hasMessageContaining("does not support feature level 2");
  }

  private static Node node(String name, int level) {
    Node node = Samples.node(name);
    return node.withDescription(node.description().withFeatureLevel(level));
  }

  private static ClusterState state(int level, Node... nodes) {
    return Snapshot.restore(
        new Snapshot.Header(
            Revision.ZERO,
            0,
            null,
            level,
            Instant.EPOCH,
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            List.of()),
        Stream.<Resource>concat(Stream.of(Samples.cluster()), Stream.of(nodes)).toList());
  }
}
