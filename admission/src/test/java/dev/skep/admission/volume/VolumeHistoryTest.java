package dev.skep.admission.volume;

import static dev.skep.api.state.Samples.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.AdmissionFixture.Operation;
import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.api.model.DivergedCopy;
import dev.skep.api.model.Node;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeMark;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.AbandonedVolumes;
import dev.skep.api.volume.BackupTargets;
import dev.skep.api.volume.HistoryPosition;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.VolumeCopy;
import dev.skep.api.volume.VolumeHistory;
import dev.skep.api.volume.VolumeOperation;
import dev.skep.api.volume.VolumeRecovery;
import dev.skep.api.wire.rest.VolumeRestoreRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the list of the copies of volume {@code data}, which is bound to node a, together with the
 * requests that depend on it.
 */
class VolumeHistoryTest {
  private static final ServiceSpec DB = SpecModifier.volume("data").apply(Samples.spec("db", 1));

  private final AdmissionFixture cluster = AdmissionFixture.empty();

  @BeforeEach
  void runDatabase() {
    for (String node : List.of("a", "b", "c", "d")) {
      apply(new Mutation.Put(Samples.node(node)));
      report(node, Node.State.READY);
      hold(node, null);
    }
    cluster.and(Samples.create(DB));
    Task task = Samples.task("db", 1);
    apply(new Mutation.Put(task), new Mutation.AssignTask(task.id(), id("a"), "", List.of("data")));
    reportTask(TaskState.RUNNING);
    hold("a", data().stamp(), "data");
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

  private void hold(String node, @Nullable VolumeStamp stamp, String... names) {
    VolumeInventory inventory =
        VolumeInventory.of(List.of(names), List.of())
            .withStamps(stamp == null ? Map.of() : Map.of("data", stamp));
    apply(
        new Mutation.DescribeNode(
            id(node), Samples.node(node).description().withVolumes(inventory)));
  }

  private Volume data() {
    return cluster.state().volumeByName("data").orElseThrow();
  }

  private Instant minute(int number) {
    return data().meta().createdAt().plus(Duration.ofMinutes(number));
  }

  private VolumeStamp earlierStamp() {
    return new VolumeStamp(data().id(), 1, "a", true);
  }

  private void commitRound(int minute) {
    Standby.Copy copy = new Standby.Copy(id("b"), "b", "copy");
    Standby.Round round = new Standby.Round(copy, id("round"), minute(minute), Duration.ZERO, 0);
    apply(new Mutation.Put(data().withStandby(Standby.NONE.withTarget(copy).withLatest(round))));
  }

  private void saveSnapshot(int minute) {
    SavedSnapshot snapshot = new SavedSnapshot("data", "1a2b", id("a"), minute(minute), false);
    apply(new Mutation.Put(Samples.backup("nightly", "data").addLastSnapshot(snapshot)));
  }

  private List<String> copies() {
    return VolumeHistory.of(cluster.state(), "data").stream()
        .map(copy ->
            copy.role() + ": " + VolumeRecovery.command(cluster.state(), "data", copy).orElse("-"))
        .toList();
  }

  private boolean requiresForce(Operation operation) {
    return cluster.evaluate(operation).warnings().stream()
        .anyMatch(AdmissionWarning::requiresForce);
  }

  @Test
  void listsAllCopiesNewestFirstWithTheirCommands() {
    String diverged = DivergedCopy.nameAt("data", minute(1));
    String staging = "data-pre-restore-0a1b2c3d";
    commitRound(2);
    saveSnapshot(3);
    hold("c", earlierStamp(), "data", diverged, "data-old", "other-diverged-20260101T000000Z");
    hold("d", null, "data", staging);
    report("a", Node.State.DOWN);

    String mount =
        "skep apply --abandon-volume data -f FILE  # first set 'name: %s' for the volume in FILE";
    String powerOff = "  # first power off node a";
    assertThat(copies())
        .containsExactly(
            "PRIMARY: -",
            "SNAPSHOT: skep volume restore --force data" + powerOff,
            "STANDBY: skep volume failover --force data" + powerOff,
            "DIVERGED: " + mount.formatted(diverged),
            "PRE_RESTORE: " + mount.formatted(staging),
            "PREVIOUS: skep volume release --force data && skep volume move data c" + powerOff,
            "UNKNOWN: skep volume release --force data && skep volume move data d" + powerOff);
  }

  @Test
  void newerCopyPrecedesTheBoundOneAndIsTheFirstRemedy() {
    hold("c", new VolumeStamp(data().id(), data().generation() + 1, "c", true), "data");
    saveSnapshot(1);

    assertThat(copies())
        .containsExactly(
            "NEWER: skep volume move data c",
            "OUTDATED: skep volume release --force data",
            "SNAPSHOT: skep volume restore --force data");
    assertThat(VolumeRecovery.options(cluster.state(), "data").message())
        .startsWith("run 'skep volume move data c'");
  }

  @Test
  void boundCopyThatWentBackInTimeIsOutdated() {
    reportTask(TaskState.SHUTDOWN);
    hold("a", earlierStamp(), "data");

    assertThat(copies()).containsExactly("OUTDATED: skep volume release --force data");
    assertThat(VolumeHistory.of(cluster.state(), "data"))
        .extracting(VolumeCopy::position)
        .containsExactly(new HistoryPosition.Abandoned());
    assertThat(requiresForce((state, request) -> VolumeAdmission.release(state, request, "data")))
        .isTrue();
  }

  @Test
  void hostThatWentBackToItsStandbyCopyIsNotReportedAsADeletion() {
    saveSnapshot(1);
    reportTask(TaskState.SHUTDOWN);
    String copy = Standbys.newCopy(data(), id("a"), "a", id("standby")).id();
    apply(
        new Mutation.DescribeNode(
            id("a"),
            Samples.node("a")
                .description()
                .withVolumes(VolumeInventory.EMPTY.withIncomplete(Map.of("data", copy)))));

    assertThat(
            List.of(
                VolumeRecovery.findDataProblem(cluster.state(), data()).orElseThrow().message(),
                BackupTargets.findProblem(cluster.state(), "data").orElseThrow(),
                warning((state, request) -> VolumeAdmission.release(state, request, "data"))))
        .allSatisfy(it -> assertThat(it).contains("gone back in time").doesNotContain("deleted"));
  }

  @Test
  void restoreNamesTheNewerStandbyCopyWithoutClaimingToDiscardIt() {
    saveSnapshot(1);
    commitRound(2);
    hold("a", null);
    VolumeRestoreRequest restore = new VolumeRestoreRequest("nightly", "1a2b", "data", "a");

    assertThat(
            warning(
                (state, request) -> VolumeRestoreAdmission.start(state, request, "data", restore)))
        .contains("does not use its standby copy", "skep volume failover");
  }

  private String warning(Operation operation) {
    return cluster.evaluate(operation).warnings().getFirst().message();
  }

  @Test
  void standbyOfAnIntactPrimaryIsUsedWithASwitchover() {
    commitRound(1);

    assertThat(copies()).containsExactly("PRIMARY: -", "STANDBY: skep volume switchover data");
  }

  @Test
  void divergedNameWithAnInvalidTimeIsListedWithoutOne() {
    hold("c", null, "data-diverged-99999999T999999Z");

    assertThat(VolumeHistory.of(cluster.state(), "data").getLast())
        .matches(copy -> copy.role() == VolumeCopy.Role.DIVERGED && copy.time() == null);
  }

  @Test
  void standbyCopyPrecedesADivergedCopyThatAWrongClockHasDatedLater() {
    commitRound(1);
    hold("c", null, "data-diverged-29990101T000000Z");
    report("a", Node.State.DOWN);

    assertThat(VolumeRecovery.options(cluster.state(), "data").message())
        .contains("skep volume failover")
        .doesNotContain("data-diverged");
  }

  @Test
  void adviceForADivergedCopyNamesASnapshotThatAnotherNodeSaved() {
    saveSnapshot(1);
    hold("c", null, "data-diverged-29990101T000000Z");
    report("a", Node.State.DOWN);

    assertThat(VolumeRecovery.options(cluster.state(), "data").message())
        .containsSubsequence("data-diverged", "first check snapshot 1a2b", "skep volume restore");
  }

  @Test
  void adviceForASnapshotNamesARewoundPrimaryThatHasReceivedItsTime() {
    saveSnapshot(1);
    hold("c", null, DivergedCopy.nameAt("data", minute(1)));
    report("a", Node.State.DOWN);

    assertThat(VolumeRecovery.options(cluster.state(), "data").message())
        .containsSubsequence("skep volume restore", "first check node c");
  }

  @Test
  void restoreGivesUpTheSourceOfALaterMoveOnlyWithForce() {
    saveSnapshot(1);
    reportTask(TaskState.SHUTDOWN);
    hold("c", earlierStamp().asOutdated(), "data");
    hold("a", null);
    VolumeRestoreRequest selection = new VolumeRestoreRequest("nightly", "1a2b", "data", "a");
    Operation start =
        (state, request) -> VolumeRestoreAdmission.start(state, request, "data", selection);
    assertRemediesAreAdmitted("a");
    assertThat(warning(start)).contains("The copies on c may have later writes");

    apply(cluster.evaluate(start).transaction().mutations().toArray(Mutation[]::new));
    VolumeRestore restore = VolumeOperation.findRestore(cluster.state(), "data").orElseThrow();
    apply(
        cluster
            .evaluate(
                (state, request) -> VolumeRestoreAdmission.complete(state, request, restore, false))
            .transaction()
            .mutations()
            .toArray(Mutation[]::new));

    assertThatThrownBy(() -> selectForRemoval("c")).hasMessageContaining("no other copy has");
  }

  @Test
  void sourceOfAMoveIsOlderThanASnapshotOfItsTarget() {
    SavedSnapshot snapshot =
        new SavedSnapshot("data", "1a2b", id("a"), minute(1), false)
            .withMark(new VolumeMark(data().generation(), 1));
    apply(new Mutation.Put(Samples.backup("nightly", "data").addLastSnapshot(snapshot)));
    reportTask(TaskState.SHUTDOWN);
    hold("c", earlierStamp().asOutdated(), "data");
    hold("a", null);

    assertThat(VolumeRecovery.options(cluster.state(), "data").message())
        .doesNotContain("--force", "first check");
  }

  @Test
  void releasedCopyIsRemovedOnlyWithForceEvenWithoutAService() {
    hold("c", earlierStamp(), "data");
    apply(new Mutation.Put(data().ignoring(List.of(id("c")))));
    apply(new Mutation.Put(cluster.state().serviceByName("db").orElseThrow().markRemoving()));

    assertThatThrownBy(() -> selectForRemoval("c")).hasMessageContaining("no other copy has");
  }

  @Test
  void dataThatARestoreReplacedIsRemovedOnlyWithForce() {
    String staging = "data-pre-restore-0a1b2c3d";
    hold("c", null, staging);

    assertThatThrownBy(
            () -> VolumeAdmission.selectForRemoval(cluster.state(), staging, "c", false, false))
        .hasMessageContaining("restore has left behind");
  }

  @Test
  void releasedCopyWithWhichATaskContinuesIsNoLongerReleased() {
    cluster
        .state()
        .nodesById()
        .forEach(node ->
            apply(
                new Mutation.DescribeNode(
                    node.id(), node.description().withFeatureLevel(FeatureLevel.VOLUME_HISTORY))));
    apply(new Mutation.RaiseFeatureLevel(FeatureLevel.VOLUME_HISTORY));
    hold("c", earlierStamp(), "data");
    apply(new Mutation.Put(data().ignoring(List.of(id("c")))));
    report("a", Node.State.DOWN);
    assertThat(warning((state, request) -> VolumeAdmission.release(state, request, "data")))
        .contains("with a released copy if it runs on node c");

    Task task = Samples.task("db", 2);
    apply(new Mutation.Put(data().released(List.of(id("a")))), new Mutation.Put(task));
    apply(new Mutation.AssignTask(task.id(), id("c"), "", List.of("data")));

    assertThat(data().releasedNodes()).containsExactly(id("a"));
  }

  /** The numbers are the minutes of the round and the snapshot, or 0 if there is none. */
  @ParameterizedTest
  @CsvSource({"0, 0", "1, 0", "0, 1", "1, 2", "2, 1"})
  void remediesHaveForceExactlyIfAdmissionRequiresIt(int round, int snapshot) {
    if (round > 0) {
      commitRound(round);
    }
    if (snapshot > 0) {
      saveSnapshot(snapshot);
    }
    report("a", Node.State.DOWN);
    assertRemediesAreAdmitted("c");
    reportTask(TaskState.SHUTDOWN);
    assertRemediesAreAdmitted("c");
    report("a", Node.State.READY);
    hold("a", null);
    assertRemediesAreAdmitted("a");
  }

  private void assertRemediesAreAdmitted(String restoreNode) {
    VolumeRestoreRequest restore = new VolumeRestoreRequest("nightly", "1a2b", "data", restoreNode);
    assertThat(VolumeRecovery.options(cluster.state(), "data").remedies())
        .isNotEmpty()
        .allSatisfy(remedy -> {
          Operation operation =
              (state, request) ->
                  switch (remedy.command().replace("--force ", "")) {
                    case "skep volume failover data" ->
                        FailoverAdmission.start(state, request, "data", null);
                    case "skep volume restore data" ->
                        VolumeRestoreAdmission.start(state, request, "data", restore);
                    case "skep volume release data" ->
                        VolumeAdmission.release(state, request, "data");
                    default -> throw new AssertionError(remedy);
                  };
          assertThat(remedy.command().contains("--force")).isEqualTo(requiresForce(operation));
        });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void unknownCopyIsRemovedOrReplacedOnlyWithForce(boolean stamped) {
    Operation replace = (state, request) -> MoveAdmission.start(state, request, "data", "c", true);
    hold("c", stamped ? new VolumeStamp(id("foreign"), 1, "c", true) : null, "data");

    assertThat(requiresForce(replace)).isTrue();
    assertThatThrownBy(() -> selectForRemoval("c")).hasMessageContaining("not known to be");

    hold("c", earlierStamp(), "data");

    assertThat(requiresForce(replace)).isFalse();
    assertThat(selectForRemoval("c")).hasSize(1);
  }

  @Test
  void copyWithTheStampOfAnotherClusterRequiresForceWithoutAService() {
    apply(new Mutation.Put(cluster.state().serviceByName("db").orElseThrow().markRemoving()));
    hold("c", new VolumeStamp(id("foreign"), 1, "c", true), "data");
    hold("d", null, "data");

    assertThatThrownBy(() -> selectForRemoval("c")).hasMessageContaining("not known to be");
    assertThat(selectForRemoval("d")).hasSize(1);
  }

  private List<Node> selectForRemoval(String node) {
    return VolumeAdmission.selectForRemoval(cluster.state(), "data", node, false, false);
  }

  @Test
  void changeFromADeletedVolumeRequiresForceUnlessItSelectsTheNewestCopy() {
    String diverged = DivergedCopy.nameAt("data", minute(1));
    ServiceSpec next = SpecModifier.volume(diverged).apply(Samples.spec("db", 1));
    hold("c", null, diverged);
    hold("a", null);
    assertThat(AbandonedVolumes.ofUpdate(cluster.state(), id("db"), DB, next)).isEmpty();

    commitRound(2);

    assertThat(AbandonedVolumes.ofUpdate(cluster.state(), id("db"), DB, next)).hasSize(1);
  }
}
