package dev.skep.store.atomix.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.store.atomix.log.RecoveredState.StartupAction;
import org.junit.jupiter.api.Test;

class RecoveredStateTest {
  private static final HardState INITIAL = HardState.initial("me");
  private static final LogPosition END = new LogPosition(5, 40);

  private static final RecoveredState NEW = new RecoveredState(false, INITIAL, LogPosition.NONE, 0);
  private static final RecoveredState INTACT =
      new RecoveredState(true, INITIAL.withAcknowledged(END), END, 0);
  private static final RecoveredState TRUNCATED =
      new RecoveredState(
          true,
          INITIAL.withAcknowledged(END).withDataLoss(new LogPosition(5, 7)),
          new LogPosition(5, 7),
          0);
  private static final RecoveredState WITHOUT_HARD_STATE =
      new RecoveredState(false, INITIAL, END, 0);

  @Test
  void managerWithPeersAwaitsReadmissionOnlyIfHardStateIsMissing() {
    assertThat(NEW.startupAction(false, false)).isEqualTo(StartupAction.AWAIT_READMISSION);
    assertThat(WITHOUT_HARD_STATE.startupAction(false, false))
        .isEqualTo(StartupAction.AWAIT_READMISSION);
    assertThat(INTACT.startupAction(false, false)).isEqualTo(StartupAction.RESUME);
    assertThat(TRUNCATED.startupAction(false, false)).isEqualTo(StartupAction.RESUME);
  }

  @Test
  void singleManagerResumesOnlyIfStateIsIntact() {
    assertThat(NEW.startupAction(false, true)).isEqualTo(StartupAction.FAIL);
    assertThat(WITHOUT_HARD_STATE.startupAction(false, true)).isEqualTo(StartupAction.FAIL);
    assertThat(INTACT.startupAction(false, true)).isEqualTo(StartupAction.RESUME);
    assertThat(TRUNCATED.startupAction(false, true)).isEqualTo(StartupAction.FAIL);
  }

  @Test
  void bootstrapsOnlyIfNoStateExists() {
    assertThat(NEW.startupAction(true, true)).isEqualTo(StartupAction.BOOTSTRAP);
    assertThat(INTACT.startupAction(true, true)).isEqualTo(StartupAction.RESUME);
    assertThat(WITHOUT_HARD_STATE.startupAction(true, true)).isEqualTo(StartupAction.FAIL);
  }

  @Test
  void termIsHighestTermInHardState() {
    assertThat(INTACT.term()).isEqualTo(5);
    assertThat(new RecoveredState(true, INITIAL.withVote(9, "a"), END, 0).term()).isEqualTo(9);
    assertThat(TRUNCATED.term()).isEqualTo(5);
  }

  /** An uncommitted configuration may be replaced by one in which the manager is a voter again. */
  @Test
  void readmitsManagerOnlyAfterItsRemovalIsCommitted() {
    assertThat(Readmission.of(false, false)).isEqualTo(Readmission.RETRY_LATER);
    assertThat(Readmission.of(false, true)).isEqualTo(Readmission.RETRY_LATER);
    assertThat(Readmission.of(true, true)).isEqualTo(Readmission.AFTER_REMOVAL);
    assertThat(Readmission.of(true, false)).isEqualTo(Readmission.IMMEDIATE);
  }

  @Test
  void readmittedManagerRejectsEarlierTerms() {
    HardState admitted = INITIAL.withAdmission(7);
    assertThat(admitted.canVoteFor(6, "a")).isFalse();
    assertThat(admitted.canVoteFor(7, "a")).isTrue();
    assertThat(admitted.withVote(8, "a").withAdmission(7).term()).isEqualTo(8);
  }
}
