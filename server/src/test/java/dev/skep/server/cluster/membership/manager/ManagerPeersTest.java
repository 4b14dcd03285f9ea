package dev.skep.server.cluster.membership.manager;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.state.Samples;
import dev.skep.api.store.Leadership;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ManagerPeersTest {
  @Test
  void stateIsUpToDateOnlyIfTermIsCurrentAndLeaderIsKnown() {
    Optional<Id> leader = Optional.of(Samples.id("a"));
    Leadership.View term3 = new Leadership.View(3, leader, false);
    assertThat(ManagerPeers.isUpToDate(term3, 2)).isFalse();
    assertThat(ManagerPeers.isUpToDate(term3, 3)).isTrue();
    assertThat(ManagerPeers.isUpToDate(new Leadership.View(3, Optional.empty(), false), 3))
        .isFalse();
  }
}
