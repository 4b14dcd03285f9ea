package dev.skep.controllers.volume;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.DisruptionSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Availability;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.ServiceSpec.Dependency.Condition;
import dev.skep.api.model.Standby;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.model.Volume;
import dev.skep.api.model.Volume.Move.Phase;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.Switchovers;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.wire.agent.SessionMessage.PullResult;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Observations;
import dev.skep.controllers.health.StandbyHealth;
import dev.skep.controllers.health.Switchover;
import dev.skep.controllers.task.VolumeCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The service {@code db} has the volume {@code data} on node a, and its standby copy on node c. */
class SwitchoverTest {
  private static final Id B = Samples.id("b");
  private static final Id C = Samples.id("c");
  private static final Standby.Copy COPY = new Standby.Copy(C, "c", "standby");
  private static final Standby.Round ROUND =
      new Standby.Round(COPY, Samples.id("capture"), ClusterFixture.START, Duration.ZERO, 1);

  private final ClusterFixture fixture = ClusterFixture.nodes("a", "b", "c");
  private final VolumeCluster cluster = new VolumeCluster(fixture);

  SwitchoverTest() {
    cluster.hasVolumes("a", "data");
    fixture.service(
        "db",
        1,
        SpecModifier.volume("data"),
        it -> it.withStandby(StandbySpec.every(Duration.ofMinutes(1))));
    cluster.settle();
    fixture.put(data().withStandby(new Standby(COPY, ROUND, null, 0)));
  }

  private Volume data() {
    return cluster.volume("data");
  }

  private void set(String node, Availability availability) {
    fixture.node(node, availability);
    cluster.settle();
  }

  private MoveProgress start(Id target, Phase phase) {
    fixture.put(
        data()
            .withMove(
                new Volume.Move(target, Samples.id("attempt"))
                    .withPhase(phase)
                    .withCopy(phase == Phase.SWITCHING ? COPY.id() : "")));
    return MoveProgress.start(fixture.state(), data(), Instant.EPOCH)
        .orElseThrow()
        .withSpace(new MoveProgress.Space(1, 1));
  }

  private static MoveProgress observe(MoveProgress progress, String target) {
    return progress.afterInspection(
        List.of(
            new MoveProgress.Observation(
                "data",
                StoredVolumes.parse("complete", ""),
                null,
                StoredVolumes.parse(target, ""),
                List.of())));
  }

  private MoveStep next(MoveProgress progress) {
    return MovePlanner.next(fixture.state(), Observations.none(), progress, Instant.EPOCH);
  }

  private void reportIncomplete(String node) {
    VolumeInventory inventory = VolumeInventory.EMPTY.withIncomplete(Map.of("other", "copy"));
    fixture.apply(
        new Mutation.DescribeNode(
            Samples.id(node), fixture.node(node).description().withVolumes(inventory)));
  }

  @Test
  void drainDoesNotPutAMajorityOnTheNodeOfTheStandby() {
    SpecModifier member = it -> it.withDisruption(new DisruptionSpec(1, "quorum"));
    fixture.updateService("db", member);
    fixture.service("second", 1, member).tasks("second", "1 running@b");
    fixture.service("third", 1, member).tasks("third", "1 running@c");

    set("a", Availability.DRAIN);

    assertThat(data().move()).isNull();
    assertThat(Objects.requireNonNull(data().moveFailure()).message())
        .contains("c would have most members of group quorum");
    assertThat(cluster.running("db")).isEmpty();
    assertThat(Switchover.of(fixture.state(), data()).orElseThrow().obstacle())
        .as("the obstacle to an explicit switchover")
        .isNull();
  }

  @Test
  void standbyPrefersANodeWithoutAnotherMember() {
    SpecModifier member = it -> it.withDisruption(new DisruptionSpec(1, "quorum"));
    fixture.updateService("db", member).put(Samples.node("d"));
    fixture.service("second", 1, member).tasks("second", "1 running@b");
    fixture.service("third", 1, member).tasks("third", "1 running@c");
    Standbys.Group group = Standbys.groupOf(fixture.state(), "data").orElseThrow();

    assertThat(new StandbyPlacement(fixture.state(), group).rank())
        .extracting(node -> node.meta().name())
        .containsExactly("d", "c", "b");
  }

  @Test
  void shutdownStopsTheTaskAndWaitsForItsSwitchover() {
    fixture.node("a", Node.Departure.Kind.SHUTDOWN);
    assertThat(Switchover.isAwaitedBy(fixture.state(), fixture.node("a"))).isTrue();
    cluster.settle();

    assertThat(Objects.requireNonNull(data().move()).target()).isEqualTo(C);
    assertThat(cluster.running("db")).isEmpty();
    assertThat(Switchover.isAwaitedBy(fixture.state(), fixture.node("a"))).isTrue();
  }

  @Test
  void shutdownDoesNotWaitForAFirstCopy() {
    fixture.put(data().withStandby(Standby.NONE.withTarget(COPY)));
    fixture.node("a", Node.Departure.Kind.SHUTDOWN);
    cluster.settle();

    assertThat(data().move()).isNull();
    assertThat(Switchover.isAwaitedBy(fixture.state(), fixture.node("a"))).isFalse();

    fixture.node("a", Node.State.READY);
    cluster.settle();
    assertThat(data().moveFailure()).isNull();
    assertThat(cluster.running("db")).containsExactly("1@a");
  }

  @Test
  void shutdownOfBothNodesEndsTheSwitchover() {
    MoveProgress progress = start(C, Phase.COPYING);
    fixture.node("a", Node.Departure.Kind.SHUTDOWN).node("c", Node.Departure.Kind.SHUTDOWN);

    assertThat(next(progress)).isInstanceOf(MoveStep.Abort.class);
  }

  @Test
  void drainWaitsForANodeThatIsAwaitedAfterAClusterRestore() {
    Node.Status ready = fixture.node("b").status();
    fixture.apply(new Mutation.ReportNode(B, Node.Status.unknown().withReconnectBy(Instant.MAX)));
    set("a", Availability.DRAIN);
    assertThat(data().move()).isNull();

    fixture.apply(new Mutation.ReportNode(B, ready));
    cluster.settle();
    assertThat(data().move()).isNotNull();
  }

  @Test
  void drainStartsASwitchoverAndTheTaskRunsUntilItsStop() {
    set("a", Availability.DRAIN);
    Volume.Move move = Objects.requireNonNull(data().move());
    assertThat(move.target()).isEqualTo(C);
    assertThat(cluster.running("db")).containsExactly("1@a");

    fixture.put(data().withMove(move.withPhase(Phase.STOPPING)));
    cluster.settle();
    assertThat(cluster.running("db")).isEmpty();
  }

  @Test
  void dependentCopiesAtOnceAndStopsAfterItsDependency() {
    cluster.hasVolumes("a", "data", "files");
    fixture.service(
        "app",
        1,
        SpecModifier.volume("files"),
        SpecModifier.dependsOn(new Dependency("db", Condition.SERVICE_STARTED, true, false)),
        it -> it.withStandby(StandbySpec.every(Duration.ofMinutes(1))));
    cluster.settle();
    fixture.put(cluster.volume("files").withStandby(new Standby(COPY, ROUND, null, 0)));

    set("a", Availability.DRAIN);
    MoveProgress copied =
        MoveProgress.start(fixture.state(), cluster.volume("files"), Instant.EPOCH)
            .orElseThrow()
            .afterLivePass(new MoveProgress.Pass(0, 0, Instant.EPOCH));
    assertThat(next(copied)).isEqualTo(new MoveStep.Wait(MoveStep.Awaited.DEPENDENCY));
    assertThat(
            MovePlanner.next(
                fixture.state(), Observations.none(), copied, Instant.EPOCH.plusSeconds(540)))
        .isEqualTo(new MoveStep.Wait(MoveStep.Awaited.DEPENDENCY));
    assertThat(cluster.running("app")).containsExactly("1@a");

    fixture.put(data().withMove(Objects.requireNonNull(data().move()).withPhase(Phase.STOPPING)));
    cluster.settle();
    assertThat(next(copied)).isInstanceOf(MoveStep.Inspect.class);
  }

  @Test
  void drainWithoutAUsableStandbyStopsTheTaskAndSwitchesOverLater() {
    set("c", Availability.PAUSE);
    set("a", Availability.DRAIN);
    assertThat(data().moveFailure())
        .hasToString("volume data cannot switch over to its standby: node c is paused");
    assertThat(cluster.running("db")).isEmpty();

    set("c", Availability.ACTIVE);
    assertThat(Switchovers.isInProgress(data())).isTrue();
  }

  @Test
  void drainWaitsForAStandbyNodeThatIsReconnecting() {
    fixture.node("c", Node.State.UNKNOWN);
    set("a", Availability.DRAIN);
    assertThat(data().move()).isNull();
    assertThat(cluster.running("db")).containsExactly("1@a");

    fixture.node("c", Node.State.DOWN);
    cluster.settle();
    assertThat(cluster.running("db")).isEmpty();
  }

  @Test
  void failedSwitchoverIsRepeatedOnlyByTheNextDrain() {
    set("a", Availability.DRAIN);
    Reason cause = ReasonCode.VOLUME_OPERATION_CANCELED.of();
    fixture.put(
        data()
            .withMove(null)
            .withMoveFailure(ReasonCode.SWITCHOVER_FAILED.of("data").causedBy(cause)));
    cluster.settleAfter(Duration.ofHours(1));
    assertThat(data().move()).isNull();
    assertThat(cluster.running("db")).isEmpty();

    set("a", Availability.ACTIVE);
    assertThat(data().moveFailure()).isEqualTo(cause);
    set("a", Availability.DRAIN);
    assertThat(Switchovers.isInProgress(data())).isTrue();
    assertThat(cluster.running("db")).containsExactly("1@a");
  }

  @Test
  void drainPlanPrefersTheNodeOfTheStandby() {
    DrainPlan plan =
        DrainPlanner.plan(
            fixture.state(),
            fixture.node("a"),
            DrainPlanner.Replace.NONE,
            (_, _) -> DrainPlan.Space.UNMEASURED);
    assertThat(plan.moves()).singleElement().extracting(it -> it.target().id()).isEqualTo(C);
  }

  @Test
  void moveAdoptsTheStandbyCopyAndKeepsItsRound() {
    MoveProgress progress = observe(start(C, Phase.COPYING), "incomplete standby");
    assertThat(next(progress)).isEqualTo(new MoveStep.LivePass());
    assertThat(progress.copies()).containsEntry("data", COPY.id());
    assertThat(Switchovers.roundToKeep(data(), COPY.id())).contains(ROUND.capture());
  }

  @Test
  void moveNeverDeletesARetainedRound() {
    fixture.put(data().withRetiredStandby());
    assertThat(next(observe(start(C, Phase.COPYING), "incomplete standby")))
        .isInstanceOf(MoveStep.Abort.class);
  }

  @Test
  void moveNeverReplacesAStandbyCopyThatAFailedSwitchoverHasMarkedAsComplete() {
    MoveProgress progress = start(C, Phase.COPYING);
    fixture.put(data().withMove(Objects.requireNonNull(data().move()).withReplace(true)));

    assertThat(next(observe(progress, "complete other"))).isInstanceOf(MoveStep.Delete.class);
    assertThat(next(observe(progress, "complete standby"))).isInstanceOf(MoveStep.Abort.class);
  }

  @Test
  void moveReusesOnlyThePreviousCopyOfASwitchover() {
    cluster.hasStamp(
        "b", "data", new VolumeStamp(data().id(), data().generation() - 1, "a", false));
    assertThat(next(observe(start(B, Phase.COPYING), "complete")))
        .isInstanceOf(MoveStep.Abort.class);

    fixture.put(data().withStandby(Standbys.of(data()).withPreviousNodes(List.of(B))));
    assertThat(next(observe(start(B, Phase.COPYING), "complete")))
        .isInstanceOf(MoveStep.Reuse.class);
  }

  @Test
  void moveDoesNotWaitForASourceThatCanFailOver() {
    fixture.node("a", Node.State.DOWN);
    assertThat(next(start(C, Phase.COPYING))).isInstanceOf(MoveStep.Abort.class);
    assertThat(next(start(B, Phase.COPYING))).isInstanceOf(MoveStep.Abort.class);
    assertThat(next(start(C, Phase.STOPPING))).isInstanceOf(MoveStep.Abort.class);
  }

  @Test
  void verifiedSwitchoverFinishesWithoutItsSource() {
    fixture.node("a", Node.State.DOWN);
    MoveProgress progress = start(C, Phase.SWITCHING);
    assertThat(next(progress)).isEqualTo(new MoveStep.MarkComplete(List.of(COPY.id())));
    progress = progress.after(next(progress), Instant.EPOCH);
    assertThat(next(progress)).isEqualTo(new MoveStep.InspectCopies());
    cluster.hasVolumes("c", "data");
    assertThat(next(observe(progress, "complete standby"))).isEqualTo(new MoveStep.Complete());
  }

  private StandbyStep nextRound(StandbyProgress progress) {
    return StandbyPlanner.next(fixture.state(), progress, fixture.now());
  }

  @Test
  void copyThatAFailedSwitchoverHasCompletedIsReopenedEvenWithoutThePrimary() {
    cluster.hasVolumes("c", "data");
    fixture.node("a", Node.State.DOWN);
    StandbyProgress progress = new StandbyProgress("data", fixture.state().term());
    StandbyStep.Reopen reopen = new StandbyStep.Reopen("data", COPY);
    assertThat(nextRound(progress)).isEqualTo(reopen);
    progress.afterReopening(reopen, true, fixture.now());
    assertThat(nextRound(progress)).isInstanceOf(StandbyStep.Wait.class);
    progress.afterReopening(reopen, false, fixture.now());
    assertThat(nextRound(progress)).isInstanceOf(StandbyStep.Check.class);
  }

  @Test
  void copyThatAFailedSwitchoverMayHaveCompletedIsProtectedFromAPrune() {
    assertThat(VolumeAssignments.of(fixture.state(), C)).as("an incomplete copy").isEmpty();

    fixture.put(data().withMoveFailure(ReasonCode.VOLUME_OPERATION_CANCELED.of()));
    assertThat(VolumeAssignments.of(fixture.state(), C))
        .as("before the node's report")
        .anyMatch(volume -> volume.name().equals("data") && volume.protect());

    fixture.put(data().withMoveFailure(null));
    cluster.hasVolumes("c", "data");
    assertThat(VolumeAssignments.of(fixture.state(), C))
        .as("after the node's report")
        .anyMatch(volume -> volume.name().equals("data") && volume.protect());

    fixture.put(data().released(List.of()));
    assertThat(VolumeAssignments.of(fixture.state(), C))
        .as("after a release")
        .anyMatch(volume -> volume.name().equals("data") && volume.protect());
  }

  @Test
  void previousCopyIsReusedOnlyAfterTheServiceHasStarted() {
    cluster.hasStamp(
        "c", "data", new VolumeStamp(data().id(), data().generation() - 1, "a", false));
    fixture.put(data().withStandby(Standby.NONE.withTarget(COPY).withPreviousNodes(List.of(C))));
    fixture.reportTask(fixture.newestTask("db", 1), TaskState.FAILED);
    cluster.runControllers();
    StandbyProgress progress = new StandbyProgress("data", fixture.state().term());
    assertThat(nextRound(progress)).isInstanceOf(StandbyStep.Wait.class);
    cluster.settleAfter(Duration.ofMinutes(1));
    assertThat(nextRound(progress)).isInstanceOf(StandbyStep.Inspect.class);
  }

  @Test
  void newVolumeIsNeverBoundToAnIncompleteCopy() {
    List.of("a", "b", "c").forEach(this::reportIncomplete);
    fixture.service("mq", 1, SpecModifier.volume("other"));
    cluster.settle();
    assertThat(fixture.waitReason(fixture.newestTask("mq", 1).id()))
        .contains("has an incomplete copy", "skep volume rm --force --node");

    cluster.hasVolumes("c");
    cluster.settle();
    assertThat(cluster.running("mq")).containsExactly("1@c");
  }

  @Test
  void serviceWithoutAStandbyThatFailsDoesNotPreventTheRounds() {
    cluster.hasStamp(
        "c", "data", new VolumeStamp(data().id(), data().generation() - 1, "a", false));
    fixture.put(data().withStandby(Standby.NONE.withTarget(COPY).withPreviousNodes(List.of(C))));
    fixture.service("export", 1, SpecModifier.volume("data"));
    cluster.settle();
    fixture.reportTask(fixture.newestTask("export", 1), TaskState.FAILED);
    cluster.runControllers();

    assertThat(nextRound(new StandbyProgress("data", fixture.state().term())))
        .isInstanceOf(StandbyStep.Inspect.class);
  }

  private HealthView health() {
    return new StandbyHealth(fixture.state(), Standbys.groups(fixture.state()).getFirst())
        .at(ROUND.capturedAt());
  }

  private void reportPull(String error) {
    VolumeMoves.Pull pull = Standbys.pulls(fixture.state(), C).getFirst();
    fixture.observePull("c", new PullResult(pull.id(), pull.service().id(), error));
    cluster.settle();
  }

  @Test
  void standbyIsDegradedWhileItsNodeLacksTheImage() {
    reportPull("access denied");
    assertThat(health().state()).isEqualTo(HealthView.DEGRADED);
    assertThat(health().message()).contains("node c", "service db", "access denied");

    // A new leader has no results at first.
    fixture.observePull("c", new PullResult(B, B, ""));
    cluster.settle();
    assertThat(health().state()).isEqualTo(HealthView.DEGRADED);

    fixture.reportTask(fixture.newestTask("db", 1), TaskState.FAILED);
    reportPull("access denied");
    assertThat(health().state()).isEqualTo(HealthView.DEGRADED);

    reportPull("");
    assertThat(health().state()).isEqualTo(HealthView.HEALTHY);
    assertThat(fixture.events()).filteredOn(it -> it.startsWith("Standby")).hasSize(2);
  }

  @Test
  void standbyIsDegradedAsSoonAsNoNodeIsSuitable() {
    fixture.put(
        data().withStandby(new Standby(null, ROUND, ReasonCode.STANDBY_WITHOUT_NODE.of(), 0)));

    assertThat(health().reason()).isEqualTo("StandbyUnavailable");
  }

  @Test
  void volumesWithoutAStandbyAreNoKeys() {
    fixture.service("mq", 1, SpecModifier.volume("other"));
    cluster.settle();
    assertThat(new StandbyHealthController().allKeys(fixture.state(), Observations.none()))
        .containsExactly(data().id());

    fixture.updateService("db", spec -> spec.withStandby(null));
    fixture.put(data().withStandby(null)).node("a", Availability.DRAIN);
    assertThat(new SwitchoverController().allKeys(fixture.state(), Observations.none())).isEmpty();
  }

  @Test
  void drainDuringTheFirstCopyAdvisesWaitingForIt() {
    fixture.put(data().withStandby(Standby.NONE.withTarget(COPY)));
    cluster.hasVolumes("c", "data");
    set("a", Availability.DRAIN);
    assertThat(String.valueOf(data().moveFailure()))
        .contains("first copy to node c is in progress", "'skep wait volume data'");

    cluster.hasVolumes("c");
    cluster.settle();
    assertThat(Switchovers.isInProgress(data())).isTrue();
  }

  @Test
  void conditionWithoutARoundNamesTheFailedFailover() {
    fixture.node("a", Node.State.DOWN);
    Reason cause = ReasonCode.VOLUME_WITHOUT_STANDBY_COPY.of("data");
    fixture.put(
        data()
            .withStandby(Standby.NONE.withTarget(COPY))
            .withMoveFailure(ReasonCode.VOLUME_FAILOVER_FAILED.of().causedBy(cause)));

    assertThat(health().message()).contains("the failover failed: " + cause.message());
  }

  private String explainPlacement() {
    return new StandbyPlacement(fixture.state(), Standbys.groups(fixture.state()).getFirst())
        .explain(_ -> Optional.empty())
        .message();
  }

  @Test
  void placementNeverAdvisesDeletingCopiesWithTheLatestWrites() {
    cluster.hasVolumes("b", "data");
    cluster.hasVolumes("c", "data");
    fixture.put(data().ignoring(List.of(B)).withRetiredStandby());

    assertThat(explainPlacement())
        .contains("node b has a released copy", "node c keeps the diverged copy")
        .doesNotContain("volume rm");
  }

  @Test
  void placementDoesNotAdviseDeletingAVolumeOnADownNode() {
    cluster.hasVolumes("b", "data");
    fixture.node("b", Node.State.DOWN);

    assertThat(explainPlacement()).contains("node b is down").doesNotContain("volume rm");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # source             | read-only | unpinned       | possible
          /srv/uploads         | false     | ''             | false
          /srv/uploads         | false     | /logs          | false
          /srv/uploads         | false     | /logs, /files1 | true
          /srv/uploads         | true      | ''             | true
          /etc/localtime       | false     | ''             | true
          /var/run/docker.sock | false     | ''             | true
          /dev/dri             | false     | ''             | true
          """)
  void hostPathWithDataPreventsASwitchover(
      String source, boolean readOnly, String unpinned, boolean possible) {
    fixture.updateService(
        "db",
        SpecModifier.mount(Mount.of(Mount.Type.BIND, source, "/files", readOnly)),
        SpecModifier.labels(Map.of("dev.skep.unpinned-mounts", unpinned)),
        it -> it.withStandby(StandbySpec.every(Duration.ofMinutes(1))));
    cluster.settle();

    set("a", Availability.DRAIN);

    assertThat(data().move() != null).isEqualTo(possible);
    assertThat(data().moveFailure() == null).isEqualTo(possible);
  }
}
