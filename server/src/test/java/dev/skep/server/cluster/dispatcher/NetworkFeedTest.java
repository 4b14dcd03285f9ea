package dev.skep.server.cluster.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Role;
import dev.skep.api.model.Task;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.NetworkEdit;
import dev.skep.api.wire.agent.NetworkStateLine;
import dev.skep.api.wire.agent.SessionMessage.Networks;
import dev.skep.api.wire.codec.NetworkSegments;
import dev.skep.api.wire.codec.SessionCodec;
import dev.skep.controllers.network.ClusterNetworks;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class NetworkFeedTest {
  @Test
  void doesNotComputeNetworksWhileChannelIsFull() {
    FakeChannel channel = new FakeChannel(ClusterFixture.M2, Role.WORKER);
    channel.full = true;

    boolean pending =
        new NetworkFeed(channel, List.of())
            .send(
                0,
                () -> {
                  throw new AssertionError(
                      "networks must not be computed while the channel is full");
                },
                NetworkSegments::new);

    assertThat(pending).isTrue();
  }

  /** A node keeps the networks that it received in its previous session. */
  @Test
  void assumesNodeHasNetworksUntilEmptySetIsSent() {
    NetworkFeed feed = new NetworkFeed(new FakeChannel(ClusterFixture.M2, Role.WORKER), List.of());
    assertThat(feed.mayHaveNetworks()).isTrue();

    boolean pending =
        feed.send(
            0, () -> ClusterNetworks.of(new ClusterFixture().store.state()), NetworkSegments::new);

    assertThat(pending).isFalse();
    assertThat(feed.mayHaveNetworks()).isFalse();
  }

  @Test
  void nodeThatReturnsIsNotToldThatItsTasksAreUnavailable() {
    ClusterFixture fixture = new ClusterFixture();
    fixture.assignOnNetwork("front", ClusterFixture.M2);
    FakeChannel channel = new FakeChannel(ClusterFixture.M2, Role.WORKER);
    NetworkFeed feed = new NetworkFeed(channel, List.of());

    for (Node.State state : List.of(Node.State.DOWN, Node.State.READY)) {
      assertThat(channel.sent(Networks.class)).isEmpty();
      fixture.commit(
          new Mutation.ReportNode(ClusterFixture.M2, new Node.Status(state, "", "10.0.0.2")));
      boolean pending =
          feed.send(0, () -> ClusterNetworks.of(fixture.store.state()), NetworkSegments::new);
      assertThat(pending).isEqualTo(state == Node.State.DOWN);
    }
    assertThat(channel.sent(Networks.class)).hasSize(1);
  }

  @Test
  void newSessionSendsOnlyTheNetworksThatChanged() {
    ClusterFixture fixture = new ClusterFixture();
    Id task = fixture.assignOnNetwork("front", ClusterFixture.M2);
    Networks initial = firstMessage(fixture, List.of());
    Map<String, List<NetworkStateLine>> known =
        new NetworkSegments().split(NetworkEdit.apply(List.of(), initial.edits()));
    List<String> digests = List.copyOf(known.keySet());

    Networks unchanged = firstMessage(fixture, digests);
    assertThat(unchanged.reusedSegments()).hasSize(2).isEqualTo(digests);
    assertThat(unchanged.edits()).isEmpty();

    fixture.commit(
        new Mutation.ReportTask(
            task, ClusterFixture.M2, Task.Status.of(TaskState.RUNNING, "started")));
    Networks changed = firstMessage(fixture, digests);
    List<NetworkStateLine> reused =
        changed.reusedSegments().stream().map(known::get).flatMap(List::stream).toList();
    assertThat(changed.reusedSegments()).as("the members").containsExactly(digests.getFirst());
    assertThat(NetworkEdit.apply(reused, changed.edits()))
        .isEqualTo(NetworkEdit.apply(List.of(), firstMessage(fixture, List.of()).edits()));
  }

  /** Returns a session's first message as the node decodes it. */
  private static Networks firstMessage(ClusterFixture fixture, List<String> knownSegments) {
    FakeChannel channel = new FakeChannel(ClusterFixture.M2, Role.WORKER);
    new NetworkFeed(channel, knownSegments)
        .send(0, () -> ClusterNetworks.of(fixture.store.state()), NetworkSegments::new);
    return (Networks)
        SessionCodec.decode(SessionCodec.encode(channel.sent(Networks.class).getFirst()));
  }

  @Test
  void nodeIsLaggingWhileItDoesNotApplyAnUpdate() {
    ClusterFixture fixture = new ClusterFixture();
    fixture.assignOnNetwork("front", ClusterFixture.M2);
    ClusterNetworks networks = ClusterNetworks.of(fixture.store.state());
    NetworkFeed feed = new NetworkFeed(new FakeChannel(ClusterFixture.M2, Role.WORKER), List.of());
    feed.send(networks.revision(), () -> networks, NetworkSegments::new);

    for (int i = 0; i < NetworkFeed.CHECKS_UNTIL_LAGGING; i++) {
      assertThat(feed.checkLag(0)).isFalse();
    }

    assertThat(feed.checkLag(0)).isTrue();
    assertThat(feed.checkLag(networks.revision())).isFalse();
  }
}
