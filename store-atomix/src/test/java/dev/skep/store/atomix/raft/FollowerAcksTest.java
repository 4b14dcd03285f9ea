package dev.skep.store.atomix.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class FollowerAcksTest {
  private long seconds = 100;
  private final FollowerAcks acks =
      new FollowerAcks(() -> TimeUnit.SECONDS.toNanos(seconds), Duration.ofSeconds(3));

  @Test
  void followerIsReachableWhileItAcknowledges() {
    acks.onRoleChanged(7);
    for (int i = 0; i < 5; i++) {
      seconds += 2;
      acks.recordAck("a", 7);
      assertThat(acks.reachabilityOf("a")).isEqualTo(PeerReachability.REACHABLE);
    }
    seconds += 4;
    assertThat(acks.reachabilityOf("a")).isEqualTo(PeerReachability.UNREACHABLE);
    acks.recordAck("a", 7);
    assertThat(acks.reachabilityOf("a")).isEqualTo(PeerReachability.REACHABLE);
  }

  @Test
  void newLeaderWaitsBeforeMarkingFollowersUnreachable() {
    acks.onRoleChanged(7);
    acks.recordAck("a", 7);
    seconds += 100;
    acks.onRoleChanged(8);
    assertThat(acks.reachabilityOf("a")).isEqualTo(PeerReachability.UNKNOWN);
    seconds += 1;
    acks.onRoleChanged(8);
    seconds += 3;
    assertThat(acks.reachabilityOf("a"))
        .as("a repeated role notification does not restart the grace period")
        .isEqualTo(PeerReachability.UNREACHABLE);
  }

  @Test
  void ignoresAcksFromEarlierTerm() {
    acks.onRoleChanged(8);
    acks.recordAck("a", 7);
    assertThat(acks.reachabilityOf("a")).isEqualTo(PeerReachability.UNKNOWN);
  }

  @Test
  void stopsTrackingRemovedMembers() {
    acks.onRoleChanged(7);
    acks.recordAck("a", 7);
    acks.recordAck("b", 7);
    acks.retainOnly(List.of("b"));
    assertThat(acks.reachabilityOf("a")).isEqualTo(PeerReachability.UNKNOWN);
    assertThat(acks.reachabilityOf("b")).isEqualTo(PeerReachability.REACHABLE);
  }
}
