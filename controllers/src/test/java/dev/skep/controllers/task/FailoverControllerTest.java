package dev.skep.controllers.task;

import static dev.skep.api.model.StandbySpec.Failover.AUTOMATIC;
import static dev.skep.api.model.StandbySpec.Failover.MANUAL;
import static dev.skep.controllers.volume.FailoverCluster.FENCE;
import static dev.skep.controllers.volume.FailoverCluster.SINGLETON;
import static dev.skep.controllers.volume.FailoverCluster.standby;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.Failovers;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.volume.VolumeRecovery;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Plan;
import dev.skep.controllers.health.StandbyHealth;
import dev.skep.controllers.slots.SingletonFence;
import dev.skep.controllers.volume.FailoverCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FailoverControllerTest {
  private static final String REFUSED = "the automatic failover was refused because ";

  private final FailoverCluster db = new FailoverCluster(SINGLETON, standby(AUTOMATIC));
  private final ClusterFixture fixture = db.fixture;

  private String waitReason() {
    return db.cluster.waitReason("db");
  }

  private long events(String reason) {
    return fixture.events().stream().filter(it -> it.startsWith(reason + " data")).count();
  }

  @Test
  void stopsTheTaskAndPreparesTheStandbyUntilTheLeaseHasExpired() {
    Task old = fixture.newestTask("db", 1);

    db.setState("a", Node.State.DOWN);

    assertThat(db.volume("wal").failover()).isEqualTo(db.volume("data").failover());
    assertThat(SingletonFence.grantableLeases(fixture.state(), Samples.id("a"), List.of(old.id())))
        .isEmpty();
    assertThat(VolumeMoves.pulls(fixture.state(), Samples.id("b"))).hasSize(1);
    assertThat(waitReason())
        .contains("failing over from node a to the standby copy of 2026-01-01T12:00:00Z");
    db.cluster.settleAfter(FENCE.minusMillis(1));
    assertThat(db.status()).isEqualTo("fencing");
    db.cluster.settleAfter(Duration.ofMillis(1));
    assertThat(db.status()).isEqualTo("fenced");
    assertThat(events("VolumeFailoverStarted")).isOne();
  }

  @Test
  void isRefusedWhileTheStandbyCannotGetTheImage() {
    Reason missing = ReasonCode.STANDBY_IMAGE_MISSING.of("b", "db", "not found");
    fixture.apply(new Mutation.SetWaitReason(Kind.VOLUME, db.volume("data").id(), missing));

    db.setState("a", Node.State.DOWN);

    assertThat(db.status()).isEqualTo(REFUSED + missing.message());
  }

  @Test
  void newLeaderWaitsForTheWholeLeaseAgain() {
    db.setState("a", Node.State.DOWN);
    fixture.advanceTime(FENCE).newLeader();

    Plan plan = fixture.plan(new FailoverController(), db.volume("data").id());

    assertThat(plan).isEqualTo(Plan.requeueAt(fixture.now().plus(FENCE)));
  }

  @Test
  void waitsForTheLongestLeaseOfAnyServiceThatWrites() {
    fixture.service(
        "vacuum",
        1,
        SpecModifier.volume("wal"),
        spec ->
            spec.withTask(
                spec.task().withIsolation(new IsolationPolicy(null, Duration.ofSeconds(60)))));
    db.cluster.settle();
    db.setState("a", Node.State.DOWN);

    db.cluster.settleAfter(Duration.ofSeconds(69));
    assertThat(db.status()).isEqualTo("fencing");
    db.cluster.settleAfter(Duration.ofSeconds(1));
    assertThat(db.status()).isEqualTo("fenced");
  }

  @Test
  void primaryThatReturnsBeforeTheSwitchCancelsTheFailover() {
    db.setState("a", Node.State.DOWN);
    db.cluster.settleAfter(FENCE);

    db.setState("a", Node.State.READY);

    assertThat(db.status())
        .isEqualTo("the failover was canceled because node a has returned with all of the data");
    assertThat(db.cluster.running("db")).containsExactly("1@a");
    assertThat(Standbys.latest(List.of(db.volume("data")))).isPresent();

    db.setState("a", Node.State.DOWN);
    assertThat(db.status()).isEqualTo("fencing");
  }

  @Test
  void hostThatJoinsAgainTakesOverInsteadOfTheStandby() {
    db.setState("a", Node.State.DOWN);
    Node old = fixture.node("a");
    fixture.advanceTime(Duration.ofSeconds(1));

    fixture.put(
        Samples.node("a")
            .withMeta(old.meta().withId(Samples.id("a2")).withVersion(0))
            .withDescription(old.description()));
    db.cluster.settle();

    assertThat(db.volume("data").node()).isEqualTo(Samples.id("a2"));
    assertThat(db.volume("data").move()).isNull();
  }

  @Test
  void doesNotStartForAnElectionOrARestartOfTheDaemon() {
    db.setState("a", Node.State.UNKNOWN);
    assertThat(db.status()).isEmpty();

    fixture.node("a", Node.Departure.Kind.RESTART);
    db.cluster.settleAfter(Duration.ofMinutes(1));
    assertThat(db.status()).isEmpty();
  }

  @Test
  void waitsForAnAnnouncedRebootWithoutCountingItAsLostWrites() {
    fixture.node("a", Node.Departure.Kind.SHUTDOWN);
    db.cluster.settle();
    fixture.apply(
        new Mutation.ReportNode(
            Samples.id("a"), fixture.node("a").status().withState(Node.State.DOWN)));

    db.cluster.settleAfter(VolumeRecovery.MAX_REBOOT_TIME);
    assertThat(db.status()).isEmpty();
    db.cluster.settleAfter(Duration.ofMillis(1));
    assertThat(db.status()).isEqualTo("fenced");
  }

  @Test
  void refusesACopyThatWasOlderThanMaxAgeAndAdvisesTheCommand() {
    fixture.advanceTime(Duration.ofSeconds(46));

    db.setState("a", Node.State.DOWN);
    db.cluster.settleAfter(Duration.ofHours(1));

    assertThat(db.status())
        .isEqualTo(REFUSED + "it could lose the writes of 61 s, and max_age is 60 s");
    assertThat(events("VolumeFailoverRefused")).isOne();
    assertThat(waitReason())
        .containsSubsequence(
            "wait for the node",
            "'skep volume failover data'",
            "2026-01-01T12:00:00Z",
            "max_age is 60 s",
            "'skep volume release --force data'");
    db.setState("a", Node.State.READY);
    assertThat(db.status()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"45, fencing", "46, the writes of 61 s"})
  void maxAgeIncludesTheLeaseOfADisconnectedPrimary(int age, String status) {
    fixture.advanceTime(Duration.ofSeconds(age));
    db.setState("a", Node.State.DOWN);

    assertThat(db.status()).contains(status);
  }

  @Test
  void refusesWhileAnotherWriterIsNotASingleton() {
    fixture.service("vacuum", 1, SpecModifier.volume("wal"));
    db.cluster.settle();

    db.setState("a", Node.State.DOWN);

    assertThat(db.status()).startsWith(REFUSED + "service vacuum may still have a task on node a");
  }

  @Test
  void refusesWhileATaskOfAnEarlierRevisionHasNoLease() {
    FailoverCluster plain = new FailoverCluster(standby(MANUAL));
    plain.setState("a", Node.State.DOWN);
    assertThat(plain.status()).isEmpty();

    plain.fixture.updateService("db", SINGLETON, standby(AUTOMATIC));
    plain.cluster.settleAfter(Duration.ofMinutes(5));

    assertThat(plain.status()).startsWith(REFUSED + "service db may still have a task on node a");
  }

  @Test
  void refusesWithoutACopyOfEveryVolume() {
    fixture.put(db.volume("wal").withStandby(Standby.NONE));

    db.setState("a", Node.State.DOWN);

    assertThat(db.status()).isEqualTo(REFUSED + "volume wal has no complete standby copy");
    assertThat(waitReason()).doesNotContain("skep volume failover");
  }

  @Test
  void refusesIfANodeHasANewerBinding() {
    Volume data = db.volume("data");
    db.reportStamps(
        "c", Map.of("data", new VolumeStamp(data.id(), data.generation() + 1, "c", true)));

    db.setState("a", Node.State.DOWN);

    assertThat(db.status()).isEqualTo(REFUSED + "node c has a newer copy of volume data");
  }

  @Test
  void startsOnceTheStandbyCanRunTheService() {
    db.setState("a", Node.State.DOWN);
    db.setState("b", Node.State.DOWN);
    assertThat(db.status()).isEqualTo(REFUSED + "service db cannot run on node b, which is down");

    db.cluster.settleAfter(Duration.ofHours(1));
    db.setState("b", Node.State.READY);

    assertThat(db.status()).isEqualTo("fenced");
  }

  @Test
  void doesNotGiveUpWritesForAServiceWithoutReplicas() {
    fixture.updateService("db", SpecModifier.replicas(0));
    db.cluster.settle();

    db.setState("a", Node.State.DOWN);

    assertThat(db.status()).isEmpty();
  }

  @Test
  void failedFailoverIsNotRepeatedDuringTheSameOutage() {
    db.setState("a", Node.State.DOWN);
    Reason failure =
        ReasonCode.VOLUME_FAILOVER_FAILED.of().causedBy(ReasonCode.VOLUME_OPERATION_CANCELED.of());
    FailoverCluster.VOLUMES.forEach(
        name -> fixture.put(Failovers.aborted(db.volume(name), failure)));

    db.cluster.settleAfter(Duration.ofHours(1));
    assertThat(db.status()).isEqualTo(failure.message());

    db.setState("a", Node.State.READY);
    db.commitRound();
    db.setState("a", Node.State.DOWN);
    assertThat(db.status()).isEqualTo("fencing");
  }

  @Test
  void replacesAMoveThatIsStillCopying() {
    Volume.Move move = new Volume.Move(Samples.id("c"), Samples.id("move"));
    FailoverCluster.VOLUMES.forEach(name -> fixture.put(db.volume(name).withMove(move)));

    db.setState("a", Node.State.DOWN);

    assertThat(db.status()).isEqualTo("fencing");
  }

  @Test
  void switchWaitsForTheStandbyUnlessThePrimaryReturnsFirst() {
    db.setState("a", Node.State.DOWN);
    db.cluster.settleAfter(FENCE);
    db.beginSwitch();

    db.setState("b", Node.State.DOWN);
    assertThat(db.status()).isEqualTo("fenced");

    db.setState("a", Node.State.READY);
    assertThat(db.cluster.running("db")).containsExactly("1@a");
    assertThat(Standbys.of(db.volume("data")).copies())
        .as("a copy may be marked as complete")
        .isEmpty();
  }

  @Test
  void usesTheCopyOfAStandbyThatHasJoinedAgain() {
    db.setState("b", Node.State.DOWN);
    Node old = fixture.node("b");
    VolumeInventory copies =
        VolumeInventory.EMPTY.withIncomplete(Map.of("data", "copy-data", "wal", "copy-wal"));
    fixture.put(
        Samples.node("b")
            .withMeta(old.meta().withId(Samples.id("b2")).withVersion(0))
            .withDescription(old.description().withVolumes(copies)));

    db.setState("a", Node.State.DOWN);

    assertThat(Optional.ofNullable(db.volume("data").move()).map(Volume.Move::target))
        .contains(Samples.id("b2"));
  }

  /**
   * The time of an unchanged round can advance for one volume while the other is not in its group.
   */
  @Test
  void fencesAGroupWhoseRoundHasDifferentTimes() {
    Standby standby = Standbys.of(db.volume("wal"));
    Standby.Round earlier =
        Objects.requireNonNull(standby.latest()).withCapturedAt(fixture.now().minusSeconds(1));
    fixture.put(db.volume("wal").withStandby(standby.withLatest(earlier)));

    db.setState("a", Node.State.DOWN);
    db.cluster.settleAfter(FENCE);

    assertThat(db.status()).isEqualTo("fenced");
  }

  @Test
  void isCanceledIfTheStandbyLosesTheImageDuringTheFencing() {
    db.setState("a", Node.State.DOWN);
    Reason missing = ReasonCode.STANDBY_IMAGE_MISSING.of("b", "db", "not found");
    fixture.apply(new Mutation.SetWaitReason(Kind.VOLUME, db.volume("data").id(), missing));

    db.cluster.settle();

    assertThat(db.status()).isEqualTo(REFUSED + missing.message());
  }

  @Test
  void isRefusedWhileTheStandbyLacksAVolumeThatTheServiceOnlyReads() {
    db.cluster.hasVolumes("c", "keys");
    fixture.updateService(
        "db", SpecModifier.mount(Mount.of(Mount.Type.VOLUME, "keys", "/keys", true)));

    db.setState("a", Node.State.DOWN);
    assertThat(db.status()).startsWith(REFUSED + "node b lacks volume keys");

    db.cluster.hasVolumes("b", "keys");
    db.cluster.settle();
    assertThat(db.status()).isEqualTo("fencing");
  }

  @Test
  void isRefusedIfAnotherVolumeBringsATaskThatTakesTheRoom() {
    fixture.updateService("db", SpecModifier.hostPort(5432), standby(AUTOMATIC));
    db.cluster.hasVolumes("c", "other");
    fixture.service("other", 1, SpecModifier.volume("other"), SpecModifier.hostPort(5432));
    db.cluster.settle();
    fixture.put(db.volume("other").withMove(new Volume.Move(Samples.id("b"), Samples.id("move"))));

    db.setState("a", Node.State.DOWN);

    assertThat(db.status()).startsWith(REFUSED + "service db cannot run on node b");
  }

  @Test
  void isRefusedIfTheServiceWritesToAHostPath() {
    fixture.updateService(
        "db",
        SpecModifier.mount(Mount.of(Mount.Type.BIND, "/srv/logs", "/logs", false)),
        standby(AUTOMATIC));

    db.setState("a", Node.State.DOWN);

    assertThat(db.status())
        .contains("refused because service db writes to the host path /srv/logs");
    assertThat(
            new StandbyHealth(fixture.state(), Standbys.groups(fixture.state()).getFirst())
                .findFailoverObstacle())
        .hasValueSatisfying(it -> assertThat(it.is(ReasonCode.HOST_PATH_NOT_COPIED)).isTrue());
  }
}
