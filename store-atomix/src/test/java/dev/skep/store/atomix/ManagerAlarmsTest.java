package dev.skep.store.atomix;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.state.Samples;
import dev.skep.api.store.ManagerAlarm;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ManagerAlarmsTest {
  private static final Id OTHER = Samples.id("other");
  private static final Duration SHORT_WAIT = Duration.ofSeconds(4);
  private static final Duration LONG_WAIT = Duration.ofSeconds(5);

  private Optional<String> localAlarm = Optional.empty();
  private long now;
  private final ManagerAlarms alarms =
      new ManagerAlarms(Samples.id("self"), "host-1", () -> localAlarm, () -> now);

  private void receivePeerAlarm(String name, String message) {
    ManagerAlarms peerAlarms =
        new ManagerAlarms(OTHER, name, () -> Optional.of(message), () -> now);
    alarms.recordPeerStatus(OTHER.toString(), peerAlarms.encodeLocalAlarm());
  }

  private boolean refresh() {
    return alarms.refresh(List.of(OTHER.toString()));
  }

  @Test
  void healthyManagerReportsNoAlarmAndBlocksNothing() {
    assertThat(alarms.encodeLocalAlarm()).isEmpty();
    assertThat(refresh()).isFalse();
    alarms.setHealthyQuorum(false);
    assertThat(alarms.blockingReason(Optional.of(OTHER), LONG_WAIT)).isEmpty();
  }

  @Test
  void localAlarmBlocksCommitsWithReasonThatIdentifiesManager() {
    localAlarm = Optional.of("the disk is full");
    assertThat(alarms.commitBlockingReason())
        .contains(
            "this manager currently cannot commit or confirm changes; manager host-1: the disk is"
                + " full");
    localAlarm = Optional.empty();
    assertThat(alarms.commitBlockingReason()).isEmpty();
  }

  @Test
  void peerAlarmDoesNotBlockWhileQuorumIsHealthy() {
    receivePeerAlarm("host-2", "the disk is full");
    assertThat(alarms.all()).containsExactly(new ManagerAlarm(OTHER, "host-2", "the disk is full"));
    alarms.setHealthyQuorum(true);
    assertThat(alarms.blockingReason(Optional.of(OTHER), SHORT_WAIT)).isEmpty();
  }

  @Test
  void blocksCommitsImmediatelyWithoutHealthyQuorum() {
    receivePeerAlarm("host-2", "the disk is full");
    alarms.setHealthyQuorum(false);
    assertThat(alarms.commitBlockingReason())
        .contains(
            "changes cannot be committed or confirmed until a majority of the managers is online"
                + " and healthy; manager host-2: the disk is full");
  }

  @Test
  void reportsAlarmWhenWaitForLeaderTimesOut() {
    receivePeerAlarm("host-2", "the disk is full");
    for (Optional<Id> leader : List.of(Optional.of(OTHER), Optional.<Id>empty())) {
      assertThat(alarms.blockingReason(leader, SHORT_WAIT)).isEmpty();
      assertThat(alarms.blockingReason(leader, LONG_WAIT))
          .hasValueSatisfying(text -> assertThat(text).contains("host-2"));
    }
  }

  @Test
  void doesNotReportFollowerAlarmWhenLeaderIsSlow() {
    receivePeerAlarm("host-2", "the disk is full");
    alarms.setHealthyQuorum(true);
    assertThat(alarms.blockingReason(Optional.of(Samples.id("leader")), LONG_WAIT)).isEmpty();
  }

  @Test
  void clearsAlarmWhenPeerReportsHealthy() {
    receivePeerAlarm("host-2", "the disk is full");
    alarms.setHealthyQuorum(false);
    alarms.recordPeerStatus(OTHER.toString(), new byte[0]);
    assertThat(alarms.all()).isEmpty();
    assertThat(alarms.blockingReason(Optional.of(OTHER), LONG_WAIT)).isEmpty();
  }

  @Test
  void dropsAlarmsOfUnresponsiveOrRemovedManagers() {
    receivePeerAlarm("host-2", "the disk is full");
    assertThat(refresh()).isTrue();
    now += Duration.ofSeconds(6).toNanos();
    assertThat(refresh()).isFalse();
    receivePeerAlarm("host-2", "the disk is full");
    assertThat(alarms.refresh(List.of())).isFalse();
    assertThat(alarms.all()).isEmpty();
  }

  @Test
  void reportsClearedAlarmOnce() {
    localAlarm = Optional.of("the disk is full");
    assertThat(refresh()).isTrue();
    localAlarm = Optional.empty();
    assertThat(refresh()).isTrue();
    assertThat(refresh()).isFalse();
  }
}
