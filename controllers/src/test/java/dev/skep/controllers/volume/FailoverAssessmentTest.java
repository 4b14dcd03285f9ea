package dev.skep.controllers.volume;

import static dev.skep.api.model.StandbySpec.Failover.AUTOMATIC;
import static dev.skep.api.model.StandbySpec.Failover.MANUAL;
import static dev.skep.controllers.volume.FailoverCluster.SINGLETON;
import static dev.skep.controllers.volume.FailoverCluster.standby;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.FailoverAssessment;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.VolumeRecovery;
import dev.skep.controllers.placement.FailoverTargets;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Each case changes one condition of a singleton whose primary then goes down. */
class FailoverAssessmentTest {
  private static final String PLAIN = "skep volume failover data";
  private static final String FORCED = "skep volume failover --force data";
  private static final String NONE = "";

  static Stream<Arguments> cases() {
    return Stream.of(
        row("no change", "", "Start", PLAIN, _ -> {}),
        row(
            "manual standby",
            "",
            "Wait",
            PLAIN,
            db -> db.fixture.updateService("db", standby(MANUAL))),
        row(
            "primary is up",
            "PrimaryAvailable",
            "NotNeeded",
            NONE,
            db -> db.fixture.node("a", Node.State.READY)),
        row(
            "host has joined again",
            "PrimaryRejoined",
            "NotNeeded",
            PLAIN,
            FailoverAssessmentTest::rejoin),
        row(
            "newer stamp",
            "NewerBinding",
            "Refuse",
            NONE,
            FailoverAssessmentTest::reportNewerStamp),
        row(
            "volume without a round",
            "NoCopy",
            "Refuse",
            NONE,
            db -> db.fixture.put(db.volume("wal").withStandby(Standby.NONE))),
        row("move is copying", "", "Start", PLAIN, db -> move(db, Volume.Move.Phase.COPYING)),
        row(
            "move is stopping",
            "Conflict",
            "Wait",
            PLAIN,
            db -> move(db, Volume.Move.Phase.STOPPING)),
        row(
            "standby is down",
            "StandbyNotReady StandbyUnsuitable",
            "Refuse",
            NONE,
            db -> db.fixture.node("b", Node.State.DOWN)),
        row(
            "standby is reconnecting",
            "StandbyNotReady StandbyUnsuitable",
            "Wait",
            PLAIN,
            db -> db.fixture.node("b", Node.State.UNKNOWN)),
        row(
            "standby is drained",
            "StandbyUnsuitable",
            "Refuse",
            PLAIN,
            db -> db.fixture.node("b", Node.Availability.DRAIN)),
        row(
            "companion was restored",
            "ReplacedCompanion",
            "Refuse",
            FORCED,
            db -> db.fixture.put(db.volume("wal").withStandby(null).withNode(Samples.id("b")))),
        row("copy exceeds max_age", "TooOld", "Refuse", PLAIN, FailoverAssessmentTest::ageCopy),
        row(
            "extended lease exceeds max_age",
            "TooOld",
            "Refuse",
            PLAIN,
            FailoverAssessmentTest::failInRestart),
        row(
            "writer without a lease",
            "UnfencedWriter",
            "Refuse",
            FORCED,
            FailoverAssessmentTest::addWriter),
        row(
            "image is missing",
            "StartProblem",
            "Refuse",
            FORCED,
            FailoverAssessmentTest::loseImage),
        row("copy was changed", "ChangedCopy", "Wait", FORCED, FailoverAssessmentTest::changeCopy),
        row(
            "snapshot is newer",
            "NewerSnapshot",
            "Start",
            FORCED,
            FailoverAssessmentTest::saveSnapshot));
  }

  private static Arguments row(
      String name,
      String findings,
      String automatic,
      String advice,
      Consumer<FailoverCluster> change) {
    return Arguments.of(Named.of(name, change), findings, automatic, advice);
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("cases")
  void findingsDetermineTheAutomaticFailoverAndTheAdvice(
      Consumer<FailoverCluster> change, String findings, String automatic, String advice) {
    FailoverCluster db = new FailoverCluster(SINGLETON, standby(AUTOMATIC));
    db.fixture.node("a", Node.State.DOWN);
    change.accept(db);

    FailoverAssessment assessment =
        FailoverTargets.assess(
            db.fixture.state(), Standbys.members(db.fixture.state(), db.volume("data")));

    assertThat(
            assessment.findings().stream()
                .map(it -> it.getClass().getSimpleName())
                .collect(Collectors.joining(" ")))
        .isEqualTo(findings);
    assertThat(assessment.decideAutomatic(db.fixture.now()).getClass().getSimpleName())
        .isEqualTo(automatic);
    assertThat(
            VolumeRecovery.failover(db.fixture.state(), "data")
                .flatMap(it -> it.remedies().stream().findFirst())
                .map(it -> it.command())
                .orElse(NONE))
        .isEqualTo(advice);
  }

  private static void rejoin(FailoverCluster db) {
    Node old = db.fixture.node("a");
    db.fixture.advanceTime(Duration.ofSeconds(1));
    db.fixture.put(
        Samples.node("a")
            .withMeta(old.meta().withId(Samples.id("a2")).withVersion(0))
            .withDescription(old.description()));
  }

  private static void reportNewerStamp(FailoverCluster db) {
    Volume data = db.volume("data");
    db.reportStamps(
        "c", Map.of("data", new VolumeStamp(data.id(), data.generation() + 1, "c", true)));
  }

  private static void move(FailoverCluster db, Volume.Move.Phase phase) {
    Volume.Move move = new Volume.Move(Samples.id("c"), Samples.id("move")).withPhase(phase);
    db.fixture.put(db.volume("data").withMove(move));
  }

  private static void ageCopy(FailoverCluster db) {
    db.fixture.node("a", Node.State.READY).advanceTime(Duration.ofMinutes(1));
    db.fixture.node("a", Node.State.DOWN);
  }

  private static void failInRestart(FailoverCluster db) {
    db.fixture.node("a", Node.State.READY).advanceTime(Duration.ofSeconds(1)).finalizeUpgrade();
    db.fixture.node("a", Node.Departure.Kind.RESTART).node("a", Node.State.DOWN);
  }

  private static void addWriter(FailoverCluster db) {
    db.fixture.node("a", Node.State.READY).service("vacuum", 1, SpecModifier.volume("wal"));
    db.cluster.settle();
    db.fixture.node("a", Node.State.DOWN);
  }

  private static void loseImage(FailoverCluster db) {
    Reason missing = ReasonCode.STANDBY_IMAGE_MISSING.of("b", "db", "not found");
    db.fixture.apply(new Mutation.SetWaitReason(Kind.VOLUME, db.volume("data").id(), missing));
  }

  private static void changeCopy(FailoverCluster db) {
    Reason cause = ReasonCode.VOLUME_COPY_CHANGED.of("b", db.fixture.now());
    db.fixture.put(
        db.volume("data").withMoveFailure(ReasonCode.VOLUME_FAILOVER_FAILED.of().causedBy(cause)));
  }

  private static void saveSnapshot(FailoverCluster db) {
    db.fixture.advanceTime(Duration.ofSeconds(1));
    db.fixture.put(
        Samples.backup("nightly", "data")
            .addLastSnapshot(
                new SavedSnapshot("data", "0123abcd", Samples.id("a"), db.fixture.now(), false)));
  }
}
