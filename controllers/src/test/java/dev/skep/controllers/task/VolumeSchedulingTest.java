package dev.skep.controllers.task;

import static dev.skep.api.state.SpecModifier.constraints;
import static dev.skep.api.state.SpecModifier.mode;
import static dev.skep.api.state.SpecModifier.mount;
import static dev.skep.api.state.SpecModifier.replicas;
import static dev.skep.api.state.SpecModifier.volume;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.DivergedCopy;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.RemovedStack;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.Change;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.VolumeRecovery;
import dev.skep.api.wire.agent.AssignedVolume;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.slots.Slot;
import dev.skep.controllers.slots.TaskIds;
import dev.skep.controllers.volume.VolumeAssignments;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests where volumes are bound, and which tasks follow them. */
class VolumeSchedulingTest {
  private static final Mount DATA = Mount.of(Mount.Type.VOLUME, "data", "/data", false);

  private final ClusterFixture fixture = ClusterFixture.nodes("a", "b", "c");
  private final VolumeCluster cluster = new VolumeCluster(fixture);

  @Test
  void volumeIsBoundToTheOnlyNodeThatHasIt() {
    cluster.hasVolumes("b", "data");
    fixture.service("other", 1, constraints("node.hostname == b")).service("db", 1, volume("data"));
    cluster.settle();

    assertThat(cluster.running("db")).containsExactly("1@b");
    assertThat(fixture.events())
        .contains("TaskAssigned db.1: assigned to node b, to which volume data is bound");
  }

  @Test
  void taskWaitsIfTheOnlyNodeThatHasItsVolumeIsDown() {
    cluster.hasVolumes("b", "data");
    fixture.node("b", Node.State.DOWN).service("db", 1, volume("data"));
    cluster.settle();

    assertThat(cluster.waitReason("db"))
        .startsWith("waiting for volume data on node b, which is down");
  }

  /** Runs a service with its volume on node b, and then drains that node. */
  private void runAndDrain() {
    cluster.hasVolumes("b", "data");
    fixture.service("db", 1, volume("data"));
    cluster.settle();
    fixture.node("b", Node.Availability.DRAIN);
    cluster.settle();
  }

  @Test
  void drainOfADownNodeTriggersItsPinnedTask() {
    cluster.hasVolumes("b", "data");
    fixture.service("db", 1, volume("data"));
    cluster.settle();
    Node down = fixture.node("b", Node.State.DOWN).node("b");

    Change drain = new Change.Updated(down, down.withAvailability(Node.Availability.DRAIN));

    assertThat(new RestartController().affectedKeys(drain, fixture.state())).hasSize(1);
  }

  @Test
  void taskWaitsUntilItsDeletedVolumeIsRestored() {
    runAndDrain();

    cluster.hasVolumes("b");
    fixture.node("b", Node.Availability.ACTIVE);
    cluster.settle();
    assertThat(cluster.waitReason("db"))
        .contains("volume data, which was deleted on node b", "userns-remap");

    cluster.hasStamp("b", "data", cluster.volume("data").stamp());
    cluster.settle();
    assertThat(cluster.running("db")).containsExactly("1@b");
  }

  private VolumeStamp runAndStamp() {
    cluster.hasVolumes("b", "data");
    fixture.service("db", 1, volume("data"));
    cluster.settle();
    cluster.hasStamp("b", "data", cluster.volume("data").stamp());
    return cluster.volume("data").stamp();
  }

  private List<AssignedVolume> assignedTo(String node) {
    return VolumeAssignments.of(fixture.state(), Samples.id(node));
  }

  @Test
  void volumeIsProtectedWhileItsRemovedStackCanBeRestored() {
    runAndStamp();
    RemovedStack copy =
        new RemovedStack(
            Metadata.of(Samples.id("shop"), "shop", Map.of()),
            "services: {db: {}}",
            List.of(),
            List.of(fixture.state().spec(fixture.service("db").id()).orElseThrow()),
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            "admin",
            0,
            null,
            null);
    fixture.removeService("db").put(copy);
    cluster.settleAfter(Duration.ofMinutes(1));
    assertThat(assignedTo("b")).singleElement().matches(AssignedVolume::protect);

    fixture.put(copy.withManifest(""));
    assertThat(assignedTo("b")).as("deployed by Docker").noneMatch(AssignedVolume::protect);

    fixture.put(copy).apply(new Mutation.Delete(copy.kind(), copy.id()));
    assertThat(VolumeAssignments.isAffectedBy(List.of(new Change.Deleted(copy)), fixture.state()))
        .isTrue();
    assertThat(assignedTo("b")).noneMatch(AssignedVolume::protect);
  }

  @Test
  void dataThatARestoreReplacedIsProtected() {
    runAndStamp();
    cluster.hasVolumes("a", "data-pre-restore-k3v9x2ab", "unused-pre-restore-k3v9x2ab");

    assertThat(assignedTo("a"))
        .filteredOn(AssignedVolume::protect)
        .extracting(AssignedVolume::name)
        .containsExactly("data-pre-restore-k3v9x2ab");
  }

  @Test
  void taskWaitsIfItsVolumeWasRecreated() {
    runAndStamp();
    fixture.node("b", Node.Availability.DRAIN);
    cluster.settleAfter(Duration.ofMinutes(1));
    assertThat(assignedTo("b"))
        .as("while drained")
        .singleElement()
        .matches(AssignedVolume::protect);

    cluster.hasVolumes("b", "data");
    fixture.node("b", Node.Availability.ACTIVE);
    cluster.settleAfter(Duration.ofMinutes(1));

    assertThat(cluster.running("db")).isEmpty();
    assertThat(cluster.waitReason("db"))
        .contains("deleted on node b", "does not have its data", "'skep volume release data'");
  }

  @Test
  void taskOnAnOutdatedCopyIsReplacedByOneThatWaits() {
    VolumeStamp old = runAndStamp();

    cluster.hasStamp("a", "data", new VolumeStamp(old.volume(), old.generation() + 1, "a", true));
    cluster.settleAfter(Duration.ofMinutes(1));

    assertThat(cluster.running("db")).isEmpty();
    assertThat(cluster.waitReason("db"))
        .contains("copy on node b is older than the copy on node a; run 'skep volume move data a'");
    assertThat(Stream.of("a", "b").flatMap(node -> assignedTo(node).stream()))
        .hasSize(2)
        .allMatch(AssignedVolume::protect);
  }

  @Test
  void noTaskStartsWhileANodeIsAwaitedAfterAClusterRestore() {
    runAndStamp();
    Node.Status awaited =
        Node.Status.unknown().withReconnectBy(fixture.state().time().plus(Duration.ofHours(1)));
    fixture.apply(new Mutation.ReportNode(Samples.id("a"), awaited));
    cluster.settle();
    assertThat(cluster.running("db")).containsExactly("1@b");
    assertThat(assignedTo("b").getFirst().waitFor()).startsWith("node a to reconnect");

    fixture.reportTask(fixture.newestTask("db", 1), TaskState.FAILED);
    cluster.settleAfter(Duration.ofMinutes(1));
    assertThat(cluster.waitReason("db")).contains("node a may have a newer copy");

    fixture.apply(new Mutation.ReportNode(Samples.id("a"), fixture.node("b").status()));
    cluster.settleAfter(Duration.ofMinutes(1));
    assertThat(cluster.running("db")).containsExactly("1@b");
  }

  @Test
  void previousCopyIsStampedAsOutdatedAndNoLongerProtected() {
    runAndStamp();

    fixture.put(cluster.volume("data").boundTo(fixture.node("a")));

    Volume moved = cluster.volume("data");
    assertThat(assignedTo("b"))
        .singleElement()
        .matches(volume -> !volume.protect())
        .extracting(AssignedVolume::stamp)
        .isEqualTo(new VolumeStamp(moved.id(), moved.generation(), "a", false));
  }

  @Test
  void newServiceWaitsIfOnlyACopyThatWasLeftBehindExists() {
    cluster.hasStamp("b", "data", new VolumeStamp(Samples.id("dropped"), 1, "a", false));

    fixture.service("db", 1, volume("data"));
    cluster.settle();

    assertThat(cluster.waitReason("db"))
        .contains("copy on node b has been outdated since the volume was bound to node a");
  }

  @Test
  void taskStartsAfterItsDeletedVolumeIsReleased() {
    runAndDrain();
    cluster.hasVolumes("b");

    fixture.apply(new Mutation.Put(cluster.volume("data").released(List.of())));
    cluster.settle();

    assertThat(cluster.running("db")).hasSize(1);
  }

  @Test
  void taskWaitsUntilAConstraintSelectsOneOfSeveralCopies() {
    cluster.hasVolumes("a", "data");
    cluster.hasVolumes("c", "data");
    fixture.service("db", 1, volume("data"));
    cluster.settle();
    assertThat(cluster.waitReason("db")).contains("volume data, which exists on nodes a, c;");

    fixture.updateService("db", constraints("node.hostname != a"));
    cluster.settle();
    assertThat(cluster.running("db")).containsExactly("1@c");
  }

  @ParameterizedTest
  @CsvSource({"1, true", "2, false"})
  void constraintDoesNotSelectACopyThatAnotherOneHasReplaced(long generation, boolean bound) {
    cluster.hasStamp("a", "data", new VolumeStamp(Samples.id("data"), 2, "a", true));
    cluster.hasStamp("c", "data", new VolumeStamp(Samples.id("data"), generation, "c", bound));

    fixture.service("db", 1, volume("data"), constraints("node.hostname == c"));
    cluster.settle();

    assertThat(cluster.waitReason("db")).contains("volume data, which exists on nodes a, c;");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void nodeThatIsDownStaysAwaitedForAVolumeOfWhichItReceivesACopy(boolean isStandby) {
    runAndStamp();
    Id a = Samples.id("a");
    Node.Status down = new Node.Status(Node.State.DOWN, "", "").withReconnectBy(fixture.now());
    fixture.apply(new Mutation.ReportNode(a, down));
    assertThat(assignedTo("b").getFirst().waitFor()).as("without a copy").isEmpty();

    if (isStandby) {
      Standby standby = Standby.NONE.withTarget(new Standby.Copy(a, "a", "copy"));
      fixture.put(cluster.volume("data").withStandby(standby));
    } else {
      cluster.reports("a", VolumeInventory.EMPTY.withIncomplete(Map.of("data", "copy")));
    }
    assertThat(assignedTo("b").getFirst().waitFor()).contains("skep node rm --force a");
    fixture.reportTask(fixture.newestTask("db", 1), TaskState.FAILED);
    cluster.settleAfter(Duration.ofMinutes(1));
    assertThat(cluster.waitReason("db")).contains("skep node rm --force a");

    Node awaited = fixture.node("a");
    Change reconnected =
        new Change.Updated(awaited, awaited.withStatus(fixture.node("b").status()));
    assertThat(VolumeAssignments.isAffectedBy(List.of(reconnected), fixture.state())).isTrue();

    fixture.apply(new Mutation.Delete(Kind.NODE, a));
    cluster.settleAfter(Duration.ofMinutes(1));
    assertThat(cluster.running("db")).containsExactly("1@b");
  }

  @Test
  void volumeOfARunningTaskIsNotBoundWhileANodeIsAwaited() {
    runAndStamp();
    Node.Status awaited = Node.Status.unknown().withReconnectBy(fixture.now().plusSeconds(3600));
    fixture.apply(new Mutation.ReportNode(Samples.id("a"), awaited));
    fixture.put(cluster.volume("data").released(List.of()));
    cluster.settle();
    assertThat(cluster.volume("data").node()).isNull();

    fixture.apply(new Mutation.ReportNode(Samples.id("a"), fixture.node("b").status()));
    cluster.settle();
    assertThat(cluster.volume("data").hostname()).isEqualTo("b");
  }

  @Test
  void releasedCopyIsUsedIfALostHistoryHasBoundItAgain() {
    fixture.finalizeUpgrade();
    fixture.put(
        Volume.unbound(Metadata.of(Samples.id("data"), "data", Map.of()))
            .released(List.of(Samples.id("c"))));
    long later = fixture.state().revision().value() + 1;
    cluster.hasStamp("c", "data", new VolumeStamp(Samples.id("data"), later, "c", true));
    // A restore updates the record of a volume whose binding was provisional.
    fixture.put(cluster.volume("data").released(List.of()));
    cluster.settle();
    assertThat(cluster.volume("data").releasedNodes()).isEmpty();

    fixture.service("db", 1, volume("data"));
    cluster.settle();

    assertThat(cluster.running("db")).containsExactly("1@c");
  }

  @Test
  void waitReasonForSeveralCopiesAlsoNamesAReleasedCopy() {
    runAndDrain();
    cluster.hasVolumes("a", "data");
    cluster.hasVolumes("c", "data");

    Volume bound = cluster.volume("data");
    fixture.apply(new Mutation.Put(bound.released(List.of(Objects.requireNonNull(bound.node())))));
    cluster.settle();

    assertThat(cluster.waitReason("db"))
        .contains("on nodes a, c (and as a released copy, which may be newer, on b);");
    assertThat(assignedTo("b")).singleElement().matches(AssignedVolume::protect);
  }

  @Test
  void firstBindingWaitsForTheInventoriesOfAllReachableNodes() {
    cluster.reports("b", null);
    fixture.service("db", 1, volume("data"));
    cluster.settle();
    assertThat(cluster.waitReason("db")).contains("may exist on node b");

    fixture.node("b", Node.State.DOWN);
    cluster.settle();
    assertThat(cluster.running("db")).hasSize(1);
  }

  @Test
  void newVolumeWaitsAfterARestoreUntilEachNodeHasReconnectedOrIsRemoved() {
    Node.Status awaited =
        new Node.Status(Node.State.UNKNOWN, "", "10.0.0.2").withReconnectBy(Instant.MAX);
    fixture.apply(new Mutation.ReportNode(Samples.id("b"), awaited));
    cluster.hasVolumes("c", "queue");
    fixture.service("db", 1, volume("data")).service("mq", 1, volume("queue"));
    cluster.settle();
    assertThat(cluster.waitReason("db")).contains("may exist on node b");

    fixture.apply(new Mutation.ReportNode(Samples.id("b"), awaited.withState(Node.State.DOWN)));
    cluster.settle();
    assertThat(cluster.running("db")).isEmpty();
    assertThat(cluster.waitReason("db")).contains("node b may have", "skep node rm --force b");
    assertThat(cluster.running("mq")).containsExactly("1@c");

    fixture.apply(new Mutation.Delete(Kind.NODE, Samples.id("b")));
    cluster.settle();
    assertThat(cluster.running("db")).hasSize(1);
  }

  @Test
  void servicesThatShareAVolumeRunOnANodeThatSuitsThemAll() {
    fixture
        .service("backup", 1, mount(DATA.withReadOnly(true)), constraints("node.hostname != a"))
        .service("app", 1, volume("data"))
        .service("db", 1, volume("data"), constraints("node.hostname != b"));
    cluster.settle();

    assertThat(List.of("backup", "app", "db"))
        .allSatisfy(service -> assertThat(cluster.running(service)).containsExactly("1@c"));
  }

  @Test
  void globalAndMultiReplicaServicesAreNotConfinedByABoundVolume() {
    fixture.service("db", 1, volume("data"));
    cluster.settle();
    fixture
        .service("web", 3, volume("data"))
        .service("logs", 1, volume("data"), mode(new Mode.Global()));
    cluster.settle();

    assertThat(cluster.running("web").stream().map(task -> task.substring(2)))
        .containsExactlyInAnyOrder("a", "b", "c");
    assertThat(cluster.running("logs")).hasSize(3);
  }

  @Test
  void readOnlyOptedOutAndNetworkVolumesAreNotBound() {
    cluster.reports("a", VolumeInventory.of(List.of(), List.of("external-nfs")));
    fixture
        .service("reader", 1, mount(DATA.withReadOnly(true)))
        .service("cache", 1, mount(DATA.withVolumeLabels(Map.of(Volume.PIN_LABEL, "false"))))
        .service("nfs", 1, mount(DATA.withVolumeOptions(Map.of("type", "nfs"))))
        .service("external", 1, volume("external-nfs"), constraints("node.hostname == a"));
    cluster.settle();

    assertThat(fixture.state().tasks()).hasSize(4).allMatch(t -> t.state() == TaskState.RUNNING);
    assertThat(fixture.state().volumes()).isEmpty();
  }

  @Test
  void failedPullDoesNotTieTheServiceToANode() {
    fixture.service("db", 1, volume("data"), constraints("node.hostname == a"));
    cluster.runControllers();
    fixture.reportTask(fixture.newestTask("db", 1), TaskState.REJECTED);
    fixture.updateService("db", constraints("node.hostname == b"));
    cluster.settleAfter(Duration.ofMinutes(1));

    assertThat(cluster.running("db")).containsExactly("1@b");
  }

  @Test
  void eachSlotReturnsToItsOwnVolumeAfterScaling() {
    fixture.service("db", 3, volume("db-{{.Task.Slot}}"));
    cluster.settle();
    List<String> before = cluster.running("db");
    fixture
        .reportTask(fixture.newestTask("db", 1), TaskState.FAILED)
        .updateService("db", replicas(1));
    cluster.settleAfter(Duration.ofMinutes(1));
    assertThat(cluster.running("db")).containsExactly(before.getFirst());

    fixture.node("d", node -> node).node("e", node -> node).updateService("db", replicas(3));
    cluster.settle();
    assertThat(cluster.running("db")).isEqualTo(before);
  }

  @Test
  void scalingBackToOneReplicaKeepsTheTaskOnTheBoundNode() {
    cluster.hasVolumes("b", "data");
    fixture.service("db", 1, volume("data"));
    cluster.settle();
    fixture.node("b", Node.Availability.DRAIN).updateService("db", replicas(2));
    cluster.settle();
    fixture.node("b", Node.Availability.ACTIVE).updateService("db", replicas(3));
    cluster.settle();

    fixture.updateService("db", replicas(1));
    cluster.settle();
    assertThat(cluster.running("db")).singleElement().asString().endsWith("@b");
  }

  @Test
  void copyOfARunningTaskIsBoundWhileItsReplacementIsPending() {
    fixture.service("db", 1, volume("data")).tasks("db", "1 running@b");
    Task old = fixture.newestTask("db", 1);
    fixture.apply(
        new Mutation.Put(Slot.replacement(TaskIds.INITIAL, old, old.revision(), TaskState.READY)));

    fixture.reconcile(new VolumeAdoptionController(), old.service());

    assertThat(cluster.volume("data").hostname()).isEqualTo("b");
  }

  @Test
  void lastReplicaReturnsToTheBoundNode() {
    cluster.hasVolumes("b", "data");
    fixture.service("db", 1, volume("data"));
    cluster.settle();
    fixture.node("b", Node.Availability.DRAIN).updateService("db", replicas(2));
    cluster.settle();

    fixture.node("b", Node.Availability.ACTIVE).updateService("db", replicas(1));
    cluster.settleAfter(Duration.ofMinutes(1));
    assertThat(cluster.running("db")).singleElement().asString().endsWith("@b");
  }

  @Test
  void scalingDownToOneReplicaBindsTheCopyThatRemainsInUse() {
    fixture.service("db", 3, volume("data"));
    cluster.settle();
    List.of("a", "b", "c").forEach(node -> cluster.hasVolumes(node, "data"));
    String first = cluster.running("db").getFirst();

    fixture.updateService("db", replicas(1));
    cluster.settle();
    assertThat(cluster.running("db")).containsExactly(first);
    assertThat(first).endsWith("@" + cluster.volume("data").hostname());
  }

  @Test
  void scalingDownBindsTheVolumeOfATaskWhoseUpdateIsBlocked() {
    fixture.service("db", 2, volume("data"));
    cluster.settle();

    fixture.service("plain", 1, constraints("node.hostname == unknown"));
    TaskSpec withoutVolume = fixture.state().spec(Samples.id("plain")).orElseThrow().task();
    fixture.updateService("db", replicas(1), spec -> spec.withTask(withoutVolume));
    cluster.settle();

    assertThat(cluster.running("db")).containsExactly("1@" + cluster.volume("data").hostname());
  }

  @Test
  void taskWithAReadOnlyBindMountPrefersItsPreviousNodeButIsNotConfinedToIt() {
    fixture
        .service("other", 2, constraints("node.hostname == b"))
        .service("web", 1, mount(Mount.of(Mount.Type.BIND, "/srv", "/srv", true)))
        .tasks("web", "1 failed@b");
    cluster.settleAfter(Duration.ofMinutes(1));
    assertThat(cluster.running("web")).containsExactly("1@b");

    fixture.node("b", Node.Availability.DRAIN);
    cluster.settle();
    assertThat(cluster.running("web")).singleElement().isNotEqualTo("1@b");
  }

  @Test
  void secondVolumeOnALostNodeIsNotReportedAsOneToMove() {
    cluster.hasVolumes("a", "data");
    cluster.hasVolumes("b", "logs");
    fixture
        .node("b", Node.State.DOWN)
        .service("db", 1, mount(DATA), mount(Mount.of(Mount.Type.VOLUME, "logs", "/logs", false)));

    cluster.settle();

    assertThat(cluster.waitReason("db"))
        .startsWith("waiting for volume logs on node b, which is down")
        .doesNotContain("volume move");
  }

  @Test
  void divergedCopyIsOfferedUntilASnapshotIsNewer() {
    runAndStamp();
    Node before = fixture.node("b", Node.State.DOWN).node("c");
    String diverged = DivergedCopy.nameAt("data", fixture.now());
    fixture.advanceTime(Duration.ofMinutes(1));
    cluster.settle();

    cluster.hasVolumes("c", diverged);
    Change report = new Change.Updated(before, fixture.node("c"));
    assertThat(new RestartController().affectedKeys(report, fixture.state())).hasSize(1);
    assertThat(VolumeRecovery.options(fixture.state(), "data").message())
        .containsSubsequence(diverged, "power off", "last resort");

    SavedSnapshot saved =
        new SavedSnapshot("data", "1a2b3c4d", Samples.id("b"), fixture.now(), false);
    fixture.put(Samples.backup("nightly", "data").addLastSnapshot(saved));
    assertThat(VolumeRecovery.options(fixture.state(), "data").message())
        .contains("'skep volume restore --force data'")
        .doesNotContain(diverged);
  }

  @Test
  void snapshotIsOfferedBeforeACopyThatWasLeftBehind() {
    cluster.hasStamp("b", "data", new VolumeStamp(Samples.id("dropped"), 1, "a", false));
    SavedSnapshot saved =
        new SavedSnapshot("data", "1a2b3c4d", Samples.id("a"), fixture.now(), false);
    fixture.put(Samples.backup("nightly", "data").addLastSnapshot(saved));

    fixture.service("db", 1, volume("data"));
    cluster.settle();

    assertThat(cluster.waitReason("db"))
        .containsSubsequence("'skep volume restore data'", "'skep volume move data b'");
  }
}
