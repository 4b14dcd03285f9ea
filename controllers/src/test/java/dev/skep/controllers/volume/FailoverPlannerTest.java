package dev.skep.controllers.volume;

import static dev.skep.controllers.volume.FailoverCluster.ROUND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Failover;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Samples;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.volume.FailoverProgress.Observation;
import dev.skep.controllers.volume.FailoverProgress.Round;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class FailoverPlannerTest {
  private static final Round OLDER =
      new Round(Samples.id("older"), ClusterFixture.START.minusSeconds(60));
  private static final Round RECORDED = new Round(ROUND, ClusterFixture.START);
  private static final Round NEWER =
      new Round(Samples.id("newer"), ClusterFixture.START.plusSeconds(60));
  private static final Round NEWEST =
      new Round(Samples.id("newest"), ClusterFixture.START.plusSeconds(120));

  private final FailoverCluster db =
      new FailoverCluster(
          FailoverCluster.SINGLETON, FailoverCluster.standby(StandbySpec.Failover.AUTOMATIC));
  private FailoverProgress progress;

  @BeforeEach
  void startFailover() {
    db.setState("a", Node.State.DOWN);
    progress =
        FailoverProgress.start(
            Objects.requireNonNull(db.volume("data").move()).attempt(), db.fixture.state().term());
    assertThat(next()).isEqualTo(new FailoverStep.Wait());
    db.cluster.settleAfter(FailoverCluster.FENCE);
    assertThat(next()).isEqualTo(new FailoverStep.Inspect());
  }

  private FailoverStep next() {
    return FailoverPlanner.next(db.fixture.state(), progress);
  }

  private static Observation copy(String name, String description, Round... rounds) {
    return new Observation(name, StoredVolumes.parse(description, "copy-" + name), List.of(rounds));
  }

  private FailoverStep after(Observation data, Observation wal) {
    progress = progress.afterInspection(List.of(data, wal));
    return next();
  }

  /** Returns the round that is committed if the copies hold the given ones. */
  private Optional<Id> promoted(List<Round> data, List<Round> wal) {
    FailoverStep step =
        after(
            copy("data", "incomplete ID", data.toArray(Round[]::new)),
            copy("wal", "incomplete ID", wal.toArray(Round[]::new)));
    if (!(step instanceof FailoverStep.Promote promote)) {
      assertAborts(step, ReasonCode.VOLUME_ROUND_MISSING);
      return Optional.empty();
    }
    progress = progress.after(step);
    assertThat(next())
        .isEqualTo(
            new FailoverStep.RecordPromoted(
                promote.capture(),
                promote.capture().equals(OLDER.capture()) ? OLDER.capturedAt() : null));
    return Optional.of(promote.capture());
  }

  private static void assertAborts(FailoverStep step, ReasonCode code) {
    assertThat(step)
        .isInstanceOfSatisfying(
            FailoverStep.Abort.class, it -> assertThat(it.cause().is(code)).isTrue());
  }

  @Test
  void promotesTheNewestRoundThatAllVolumesHave() {
    assertThat(promoted(List.of(NEWER, RECORDED), List.of(RECORDED, OLDER)))
        .contains(RECORDED.capture());
    assertThat(promoted(List.of(NEWER, RECORDED), List.of(NEWER, RECORDED)))
        .contains(NEWER.capture());
    assertThat(promoted(List.of(NEWEST, NEWER), List.of(NEWER)))
        .as("after a restore")
        .contains(NEWER.capture());
  }

  @Test
  void unchangedRoundIsPromotedDespiteItsEarlierLabel() {
    List<Round> held = List.of(new Round(ROUND, OLDER.capturedAt()));

    assertThat(promoted(held, held)).contains(RECORDED.capture());
  }

  @Test
  void neverPromotesAnOlderRoundOrDifferentRounds() {
    assertThat(promoted(List.of(RECORDED, OLDER), List.of(OLDER))).isEmpty();
    assertThat(promoted(List.of(NEWER), List.of(RECORDED))).isEmpty();
    assertThat(promoted(List.of(RECORDED), List.of())).isEmpty();
  }

  @Test
  void neverPromotesAnotherVolume() {
    for (String other : List.of("none", "complete ID", "complete", "incomplete other")) {
      assertAborts(
          after(copy("data", "incomplete ID", RECORDED), copy("wal", other, RECORDED)),
          ReasonCode.VOLUME_ROUND_MISSING);
    }
  }

  @Test
  void newLeaderFinishesASwitchThatHasMarkedOneCopy() {
    db.beginSwitch();

    FailoverStep step =
        after(copy("data", "complete ID"), copy("wal", "incomplete ID", NEWER, RECORDED));
    assertThat(step).isEqualTo(new FailoverStep.Promote(List.of(db.volume("wal")), ROUND));
    progress = progress.after(step);
    assertThat(next()).isEqualTo(new FailoverStep.MarkComplete(List.of("copy-wal")));
    assertThat(after(copy("data", "complete ID"), copy("wal", "complete ID")))
        .as("a copy that is deleted before its report is noticed by the next inspection")
        .isEqualTo(new FailoverStep.Retry());
    db.cluster.hasVolumes("b", "data", "wal");
    assertThat(next()).isEqualTo(new FailoverStep.Complete());
  }

  @Test
  void switchFailsIfACopyIsReplacedOrLosesItsRound() {
    db.beginSwitch();

    assertAborts(
        after(copy("data", "complete ID"), copy("wal", "complete")),
        ReasonCode.VOLUME_COPY_DELETED);
    assertAborts(
        after(copy("data", "complete ID"), copy("wal", "incomplete ID")),
        ReasonCode.VOLUME_ROUND_MISSING);
  }

  @Test
  void onlyRepeatedRejectionsBeforeTheSwitchEndTheFailover() {
    for (int i = 0; i < FailoverPlanner.MAX_REJECTIONS; i++) {
      progress = progress.afterFailure(new StepFailure("timeout", true));
      assertThat(next()).isEqualTo(new FailoverStep.Retry());
      progress = progress.afterFailure(new StepFailure("I/O error", false));
    }
    assertAborts(next(), ReasonCode.VOLUME_STEP_FAILED);

    db.beginSwitch();
    assertThat(next()).isEqualTo(new FailoverStep.Retry());
  }

  @Test
  void causeOfAStepThatKeepsFailingIsStoredOnce() {
    db.beginSwitch();
    for (int i = 0; i <= FailoverPlanner.MAX_QUIET_FAILURES; i++) {
      progress = progress.afterFailure(new StepFailure("no space left on device", false));
    }
    Reason cause = ((FailoverStep.RecordFailure) next()).cause();
    assertThat(cause.message()).contains("no space left on device", "skep node rm --force b");

    db.fixture.put(db.volume("data").withMoveFailure(cause));
    assertThat(next()).isEqualTo(new FailoverStep.Retry());
  }

  @Test
  void userCanAcceptAnOlderRoundOrAChangedCopy() {
    for (String name : FailoverCluster.VOLUMES) {
      Volume volume = db.volume(name);
      Failover accepted = volume.failover().orElseThrow().withAnyRound(true);
      db.fixture.put(volume.withMove(Objects.requireNonNull(volume.move()).withFailover(accepted)));
    }
    assertThat(promoted(List.of(RECORDED, OLDER), List.of(OLDER))).contains(OLDER.capture());
    assertThat(promoted(List.of(RECORDED), List.of())).contains(RECORDED.capture());
  }

  @Test
  void failureNamesAChangedCopy() {
    db.fixture.finalizeUpgrade();
    assertAborts(
        after(copy("data", "incomplete ID"), copy("wal", "incomplete ID", RECORDED)),
        ReasonCode.VOLUME_COPY_CHANGED);
  }
}
