package dev.skep.admission.volume;

import static dev.skep.api.state.Samples.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.AdmissionFixture.Operation;
import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.restore.RestoreAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.DivergedCopy;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Remedy;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.DivergedCopies;
import dev.skep.api.volume.Failbacks;
import dev.skep.api.volume.Failovers;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.VolumeOperation.FailingOver;
import dev.skep.api.volume.VolumeRecovery;
import dev.skep.api.wire.rest.VolumeRestoreRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the failover of volume {@code data} from node a to its standby copy on node b. */
class FailoverAdmissionTest {
  private static final Instant CAPTURED = Instant.parse("2025-12-31T23:59:00Z");
  private static final Operation START =
      (state, request) -> FailoverAdmission.start(state, request, "data", CAPTURED);
  private static final Operation CANCEL =
      (state, request) -> MoveAdmission.cancel(state, request, "data");
  private static final Operation RELEASE =
      (state, request) -> VolumeAdmission.release(state, request, "data");

  private final AdmissionFixture cluster = AdmissionFixture.empty();

  @BeforeEach
  void runDatabase() {
    for (String node : List.of("a", "b", "c")) {
      apply(new Mutation.Put(Samples.node(node)));
      report(node, Node.State.READY);
      hold(node, Map.of());
    }
    cluster.and(Samples.create(SpecModifier.volume("data").apply(Samples.spec("db", 1))));
    Task task = Samples.task("db", 1);
    apply(
        new Mutation.Put(Samples.backup("nightly", "data")),
        new Mutation.Put(task),
        new Mutation.AssignTask(task.id(), id("a"), "", List.of("data")));
    reportTask(TaskState.RUNNING);
    hold("a", Map.of("data", data().stamp()));
    Standby.Copy copy = new Standby.Copy(id("b"), "b", "copy");
    Standby.Round round = new Standby.Round(copy, id("round"), CAPTURED, Duration.ZERO, 0);
    apply(new Mutation.Put(data().withStandby(Standby.NONE.withTarget(copy).withLatest(round))));
  }

  private void apply(Mutation... mutations) {
    cluster.and(List.of(mutations));
  }

  private void report(String node, Node.State state) {
    apply(new Mutation.ReportNode(id(node), new Node.Status(state, "", "")));
  }

  private void reportTask(TaskState state) {
    apply(new Mutation.ReportTask(id("db.1"), id("a"), Task.Status.of(state, "")));
  }

  private void hold(String node, Map<String, VolumeStamp> stamps) {
    VolumeInventory inventory = VolumeInventory.of(stamps.keySet(), List.of()).withStamps(stamps);
    apply(
        new Mutation.DescribeNode(
            id(node), Samples.node(node).description().withVolumes(inventory)));
  }

  private Volume data() {
    return cluster.state().volumeByName("data").orElseThrow();
  }

  private Volume.Move move() {
    return Objects.requireNonNull(data().move());
  }

  private String rejection(Operation operation) {
    Rejection rejection = cluster.rejection(operation);
    return rejection.message() + " " + rejection.hint();
  }

  private List<String> harms(Operation operation) {
    return cluster.evaluate(operation).warnings().stream()
        .filter(AdmissionWarning::requiresForce)
        .map(AdmissionWarning::message)
        .toList();
  }

  private static Operation restoreOn(String node) {
    return (state, request) ->
        VolumeRestoreAdmission.start(
            state, request, "data", new VolumeRestoreRequest("nightly", "1a2b", "data", node));
  }

  private void startAndFence() {
    report("a", Node.State.DOWN);
    cluster.request(START);
    apply(
        new Mutation.Put(
            data()
                .withMove(move().withFailover(data().failover().orElseThrow().withFenced(true)))));
  }

  private void recordPromoted() {
    Id attempt = move().attempt();
    cluster.request((state, request) ->
        FailoverAdmission.recordPromoted(state, request, attempt, id("newer"), null));
  }

  private void complete() {
    Id attempt = move().attempt();
    cluster.request((state, request) -> FailoverAdmission.complete(state, request, attempt));
  }

  @Test
  void restoreNamesADivergedCopyIfThereIsNoStandby() {
    String diverged = DivergedCopy.nameAt("data", CAPTURED);
    apply(new Mutation.Put(data().withStandby(null)));
    hold("c", Map.of(diverged, data().stamp()));
    report("a", Node.State.DOWN);

    assertThat(harms(restoreOn("b"))).singleElement().asString().contains(diverged);
  }

  private void saveSnapshot(Instant time, boolean consistent) {
    ScheduledBackup backup = cluster.state().backups().findAny().orElseThrow();
    apply(
        new Mutation.Put(
            backup.addLastSnapshot(
                new SavedSnapshot("data", "1a2b", id("a"), time, false, consistent, ""))));
  }

  private List<String> remedies() {
    return VolumeRecovery.options(cluster.state(), "data").remedies().stream()
        .map(Remedy::command)
        .toList();
  }

  @Test
  void snapshotThatIsNewerThanTheStandbyCopyIsTheFirstRemedy() {
    reportTask(TaskState.SHUTDOWN);
    report("a", Node.State.DOWN);
    saveSnapshot(CAPTURED.minusSeconds(1), true);
    assertThat(remedies())
        .containsExactly("skep volume failover data", "skep volume restore --force data");
    assertThat(harms(START)).isEmpty();

    saveSnapshot(cluster.state().time().plusSeconds(1), true);

    assertThat(remedies())
        .containsExactly("skep volume restore --force data", "skep volume failover --force data");
    assertThat(harms(START))
        .singleElement()
        .asString()
        .contains("snapshot 1a2b", "'skep volume restore --force data'");
    assertThat(harms(restoreOn("c"))).singleElement().asString().doesNotContain("failover");
  }

  @Test
  void inconsistentSnapshotIsNamedButNotPreferred() {
    reportTask(TaskState.SHUTDOWN);
    report("a", Node.State.DOWN);
    saveSnapshot(cluster.state().time().plusSeconds(1), false);

    assertThat(remedies()).startsWith("skep volume failover --force data");
    assertThat(harms(START)).singleElement().asString().contains("snapshot 1a2b");
  }

  @ParameterizedTest
  @CsvSource({"data, is newer than the bound one", "other, is not known to be an earlier copy"})
  void copyIsDeletedWithoutForceOnlyIfItIsOlder(String volume, String warning) {
    hold(
        "c",
        Map.of(
            "data",
            new VolumeStamp(
                volume.equals("data") ? data().id() : id(volume), Long.MAX_VALUE, "c", true)));
    assertThatThrownBy(
            () -> VolumeAdmission.selectForRemoval(cluster.state(), "data", "c", false, false))
        .hasMessageContaining(warning);

    hold("c", Map.of("data", new VolumeStamp(data().id(), 1, "c", true)));
    assertThat(VolumeAdmission.selectForRemoval(cluster.state(), "data", "c", false, false))
        .hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "b"})
  void electionDoesNotMakeTheDataLookLost(String removed) {
    report("a", Node.State.UNKNOWN);

    assertThat(
            DataLossWarnings.ofNodeRemoval(
                cluster.state(), cluster.state().node(id(removed)).orElseThrow()))
        .singleElement()
        .extracting(AdmissionWarning::message)
        .asString()
        .contains("not connected")
        .doesNotContain("skep volume");
  }

  @Test
  void restoreDoesNotReplaceADivergedCopyThatAwaitsItsName() {
    startAndFence();
    recordPromoted();
    complete();
    report("a", Node.State.READY);

    assertThat(rejection(restoreOn("a"))).contains("had before a failover");
  }

  @Test
  void needsALostPrimaryAndAReadyStandby() {
    assertThat(rejection(START)).contains("'skep volume switchover data'");
    report("a", Node.State.DISCONNECTED);
    assertThat(rejection(START)).contains("only disconnected");
    report("a", Node.State.DOWN);
    report("b", Node.State.DOWN);
    assertThat(rejection(START)).contains("node b, which is not ready");
  }

  @Test
  void isRejectedIfTheStandbyIsDrainedEvenIfNoTaskNeedsIt() {
    report("a", Node.State.DOWN);
    apply(
        new Mutation.Put(
            cluster.state().node(id("b")).orElseThrow().withAvailability(Node.Availability.DRAIN)));
    assertThat(rejection(START)).contains("db cannot run on node b", "--availability active b");

    apply(new Mutation.SetDesiredState(id("db.1"), TaskState.SHUTDOWN, null));
    assertThat(rejection(START)).contains("--availability active b");
  }

  @Test
  void isRejectedIfTheHostOfThePrimaryHasJoinedAgain() {
    report("a", Node.State.DOWN);
    Node old = cluster.state().node(id("a")).orElseThrow();
    apply(
        new Mutation.Put(
            Samples.node("a")
                .withMeta(old.meta().withId(id("a2")).withVersion(0))
                .withDescription(old.description())));

    assertThat(rejection(START)).contains("node a has returned with all of the data");
  }

  @Test
  void needsForceUnlessTheTaskIsKnownToHaveStopped() {
    report("a", Node.State.DOWN);
    assertThat(harms(START))
        .singleElement()
        .asString()
        .contains("service db", CAPTURED.toString(), "lost");

    reportTask(TaskState.SHUTDOWN);
    assertThat(harms(START)).isEmpty();
  }

  @Test
  void orphanedTaskIsNotKnownToHaveStopped() {
    report("a", Node.State.DOWN);
    apply(new Mutation.ReportTask(id("db.1"), null, Task.Status.of(TaskState.ORPHANED, "")));

    assertThat(harms(START)).hasSize(1);
  }

  @Test
  void rejectsACopyThatIsOlderThanTheAnnouncedOne() {
    report("a", Node.State.DOWN);

    assertThat(
            rejection((state, request) ->
                FailoverAdmission.start(state, request, "data", CAPTURED.plusSeconds(1))))
        .contains("earlier than");
  }

  @Test
  void repeatedRequestChangesNothing() {
    startAndFence();

    assertThat(cluster.evaluate(START).changesNothing()).isTrue();
  }

  @Test
  void excludesRestoresAndMoves() {
    report("a", Node.State.DOWN);
    cluster.request(restoreOn("c"));
    assertThat(rejection(START)).contains("is being restored");
    cluster.request((state, request) -> VolumeRestoreAdmission.cancel(state, request, "data"));

    cluster.request(START);

    assertThat(
            List.of(
                restoreOn("c"),
                RELEASE,
                (state, request) -> MoveAdmission.start(state, request, "data", "b", false)))
        .allSatisfy(
            operation -> assertThat(rejection(operation)).contains("is failing over to node b"));
  }

  @Test
  void restoreConflictsWithAFailoverThatIsDecidedAtTheSameTime() {
    report("a", Node.State.DOWN);
    Transaction restore = cluster.evaluate(restoreOn("c")).transaction();
    cluster.request(START);
    assertThat(cluster.commit(restore)).isInstanceOf(TransactionOutcome.Conflicted.class);

    cluster.request(CANCEL);
    Transaction manual = cluster.evaluate(START).transaction();
    // The controller's plan depends only on the versions of the volumes.
    Transaction automatic =
        new Transaction(
            id("automatic"),
            List.of(Transaction.Precondition.unchanged(data())),
            List.of(
                new Mutation.Put(
                    Failovers.started(cluster.state(), data(), id("attempt"), true, List.of()))),
            Transaction.ANY_TERM);
    cluster.request(restoreOn("c"));
    assertThat(cluster.commit(manual)).isInstanceOf(TransactionOutcome.Conflicted.class);
    assertThat(cluster.commit(automatic)).isInstanceOf(TransactionOutcome.Conflicted.class);
  }

  /** A task's failure counts as a start error only if it is later than that time. */
  @Test
  void roundsAndRenamesKeepTheTimeAtWhichTheVolumeLastChanged() {
    startAndFence();
    recordPromoted();
    complete();
    Metadata bound = data().meta();

    Volume next = data().withStandby(Standby.NONE.withSkippedRounds(1));
    cluster.request((state, request) -> StandbyAdmission.update(state, request, List.of(next)));
    Node former = cluster.state().node(id("a")).orElseThrow();
    cluster.request((state, request) ->
        FailoverAdmission.recordRename(state, request, "data", next.diverged().getFirst(), former));

    assertThat(data().meta().updatedAt()).isEqualTo(bound.updatedAt());
    assertThat(data().meta().version()).isGreaterThan(bound.version());
  }

  @Test
  void bindsOnlyAfterTheFenceAndThePromotion() {
    report("a", Node.State.DOWN);
    cluster.request(START);
    recordPromoted();
    complete();
    assertThat(data().node()).isEqualTo(id("a"));

    startAndFence();
    recordPromoted();
    complete();

    assertThat(data().node()).isEqualTo(id("b"));
    assertThat(Standbys.of(data()).copies()).isEmpty();
    assertThat(cluster.lastEvent().message()).contains(CAPTURED.toString());
    assertThat(
            DivergedCopies.awaitsRename(
                cluster.state(), cluster.state().node(id("a")).orElseThrow(), "data"))
        .isTrue();
  }

  @Test
  void promotionIsNotRecordedOnceThePrimaryHasReturned() {
    startAndFence();
    report("a", Node.State.READY);

    recordPromoted();

    assertThat(FailingOver.of(data()).orElseThrow().isSwitching()).isFalse();
  }

  @Test
  void switchCanBeCanceledOnlyIfThePrimaryCanContinue() {
    startAndFence();
    recordPromoted();
    assertThat(rejection(CANCEL)).contains("already switching");

    report("a", Node.State.READY);
    cluster.request(CANCEL);

    assertThat(data().move()).isNull();
    assertThat(Standbys.of(data()).copies()).isEmpty();
  }

  @Test
  void deletionOfTheDivergedCopyEndsItsRecord() {
    startAndFence();
    recordPromoted();
    complete();

    cluster.request((state, request) ->
        VolumeAdmission.recordRemoval(state, request, "data", state.node(id("a")).orElseThrow()));

    assertThat(data().diverged()).isEmpty();
    assertThat(data().node()).isEqualTo(id("b"));
  }

  @Test
  void restoreAndReleaseNameTheStandbyCopyThatTheyDiscard() {
    assertThat(harms(restoreOn("a"))).isEmpty();
    reportTask(TaskState.SHUTDOWN);
    hold("a", Map.of());
    assertThat(List.of(restoreOn("a"), restoreOn("b"), RELEASE))
        .allSatisfy(this::assertAdvisesFailover);

    report("a", Node.State.DOWN);
    assertThat(List.of(restoreOn("b"), restoreOn("c"), RELEASE))
        .allSatisfy(this::assertAdvisesFailover);

    report("b", Node.State.DOWN);
    assertThat(harms(restoreOn("c")))
        .singleElement()
        .asString()
        .contains("wait for node b", CAPTURED.toString());
  }

  private void assertAdvisesFailover(Operation operation) {
    assertThat(harms(operation))
        .singleElement()
        .asString()
        .contains("'skep volume failover data'", CAPTURED.toString());
  }

  @Test
  void failoverThatARestoredClusterHasForgottenIsNotRepeatedAndKeepsTheOldData() {
    hold("b", Map.of("data", new VolumeStamp(data().id(), data().generation() + 1, "b", true)));
    report("a", Node.State.DOWN);
    assertThat(rejection(START)).contains("node b has a newer copy");

    cluster.request((state, request) -> MoveAdmission.start(state, request, "data", "b", false));

    assertThat(data().diverged()).extracting(DivergedCopy::node).containsExactly(id("a"));
  }

  @Test
  void retainedRoundIsReplacedByNeitherAMoveNorARestore() {
    apply(new Mutation.Put(data().withRetiredStandby()));
    Operation move = (state, request) -> MoveAdmission.start(state, request, "data", "b", true);

    assertThat(List.of(move, restoreOn("b")))
        .allSatisfy(it -> assertThat(rejection(it)).contains("which is being renamed"));
    cluster.request(restoreOn("c"));
  }

  @Test
  void moveDoesNotCompleteAfterANodeHasReportedANewerCopy() {
    Volume.Move move =
        new Volume.Move(id("b"), id("attempt"))
            .withPhase(Volume.Move.Phase.SWITCHING)
            .withCopy("c");
    VolumeStamp newer = new VolumeStamp(data().id(), data().generation() + 1, "c", true);
    apply(new Mutation.Put(data().withMove(move).withNewer(newer)));

    cluster.request((state, request) -> MoveAdmission.complete(state, request, id("attempt")));

    assertThat(data())
        .extracting(Volume::hostname, Volume::newer, Volume::move)
        .containsExactly("a", newer, null);
  }

  @Test
  void switchoverAlsoReversesAVolumeThatHadNoStandbyCopyYet() {
    Volume.Move move =
        new Volume.Move(id("b"), id("attempt"))
            .withPhase(Volume.Move.Phase.SWITCHING)
            .withCopy("c");
    Volume added = Volume.bound(Metadata.of(id("wal"), "wal", Map.of()), Samples.node("a"));
    apply(new Mutation.Put(data().withMove(move)), new Mutation.Put(added.withMove(move)));

    cluster.request((state, request) -> MoveAdmission.complete(state, request, id("attempt")));

    assertThat(cluster.state().volumes())
        .hasSize(2)
        .allSatisfy(it -> assertThat(Standbys.of(it).previousNodes()).containsExactly(id("a")));
  }

  @Test
  void moveIsRejectedIfAVolumeThatTheServiceOnlyReadsWouldStayBehind() {
    Mount keys = Mount.of(Mount.Type.VOLUME, "keys", "/keys", true);
    cluster.and(
        Samples.create(
            SpecModifier.applyAll(
                Samples.spec("reader", 1), SpecModifier.volume("data"), SpecModifier.mount(keys))));
    hold("a", Map.of("data", data().stamp(), "keys", data().stamp()));

    assertThat(
            rejection((state, request) -> MoveAdmission.start(state, request, "data", "c", false)))
        .contains("node c lacks volume keys");
  }

  @Test
  void moveIsRejectedIfTheServiceWritesToAHostPath() {
    Mount uploads = Mount.of(Mount.Type.BIND, "/srv/uploads", "/uploads", false);
    cluster.and(
        Samples.create(
            SpecModifier.applyAll(
                Samples.spec("app", 1), SpecModifier.volume("data"), SpecModifier.mount(uploads))));

    assertThat(
            rejection((state, request) -> MoveAdmission.start(state, request, "data", "c", false)))
        .contains("service app writes to the host path /srv/uploads");
  }

  @Test
  void changedCopyNeedsAnotherFailoverWithForce() {
    int level = FeatureLevel.supported();
    cluster
        .state()
        .nodesById()
        .forEach(it ->
            apply(new Mutation.DescribeNode(it.id(), it.description().withFeatureLevel(level))));
    apply(new Mutation.RaiseFeatureLevel(level));
    reportTask(TaskState.SHUTDOWN);
    report("a", Node.State.DOWN);
    assertThat(harms(START)).isEmpty();
    assertThat(Failbacks.formerPrimary(cluster.state(), data())).isNotNull();
    Reason failure =
        ReasonCode.VOLUME_FAILOVER_FAILED
            .of()
            .causedBy(ReasonCode.VOLUME_COPY_CHANGED.of("b", CAPTURED));
    apply(new Mutation.Put(data().withMoveFailure(failure)));

    assertThat(harms(START)).singleElement().asString().contains("was changed");
    cluster.and(cluster.evaluate(START).transaction().mutations());
    assertThat(data().failover().orElseThrow().anyRound()).isTrue();
    assertThat(Failbacks.formerPrimary(cluster.state(), data()))
        .as("the copy to return to")
        .isNull();
  }

  @Test
  void forcedClusterRulesOutAFailback() {
    apply(
        new Mutation.Put(Samples.cluster()),
        new Mutation.Put(data().withFormer(new Volume.FormerPrimary(1, 0))));
    Request request = new Request(id("force"), cluster.state().time(), "");

    ClusterState forced = RestoreAdmission.forceNewCluster(cluster.state(), request, id("a"));

    assertThat(data().former()).isNotNull();
    assertThat(forced.volumeByName("data").orElseThrow().former()).isNull();
  }
}
