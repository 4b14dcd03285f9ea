package dev.skep.server.cluster.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Node.Role;
import dev.skep.controllers.network.ClusterNetworks;
import org.junit.jupiter.api.Test;

class NetworkFeedTest {
  @Test
  void doesNotComputeNetworksWhileChannelIsFull() {
    FakeChannel channel = new FakeChannel(ClusterFixture.M2, Role.WORKER);
    channel.full = true;

    boolean pending =
        new NetworkFeed(channel)
            .send(
                0,
                () -> {
                  throw new AssertionError(
                      "networks must not be computed while the channel is full");
                });

    assertThat(pending).isTrue();
  }

  /** A node keeps the networks that it received in its previous session. */
  @Test
  void assumesNodeHasNetworksUntilEmptySetIsSent() {
    NetworkFeed feed = new NetworkFeed(new FakeChannel(ClusterFixture.M2, Role.WORKER));
    assertThat(feed.mayHaveNetworks()).isTrue();

    boolean pending = feed.send(0, () -> ClusterNetworks.of(new ClusterFixture().store.state()));

    assertThat(pending).isFalse();
    assertThat(feed.mayHaveNetworks()).isFalse();
  }
}
