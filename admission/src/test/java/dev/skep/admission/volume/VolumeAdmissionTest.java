package dev.skep.admission.volume;

import static dev.skep.api.state.Samples.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.AdmissionFixture.Operation;
import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.rest.VolumeRestoreRequest;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the requests for a volume named {@code data}, which initially exists on node a. */
class VolumeAdmissionTest {
  private static final Operation RELEASE =
      (state, request) -> VolumeAdmission.release(state, request, "data");

  private final AdmissionFixture cluster = AdmissionFixture.empty();

  @BeforeEach
  void createNodes() {
    for (String node : List.of("a", "b", "c")) {
      apply(new Mutation.Put(Samples.node(node)));
      report(node, Node.State.READY);
      hold(node);
    }
    hold("a", "data");
  }

  private void apply(Mutation... mutations) {
    cluster.and(List.of(mutations));
  }

  private void report(String node, Node.State state) {
    apply(new Mutation.ReportNode(id(node), new Node.Status(state, "", "")));
  }

  private void hold(String node, String... volumes) {
    VolumeInventory inventory = VolumeInventory.of(List.of(volumes), List.of());
    apply(
        new Mutation.DescribeNode(
            id(node), Samples.node(node).description().withVolumes(inventory)));
  }

  /** Runs a task that mounts the volume. A single replica binds the volume to the node. */
  private void run(String service, int replicas, String node) {
    cluster.and(Samples.create(SpecModifier.volume("data").apply(Samples.spec(service, replicas))));
    Task task = Samples.task(service, 1);
    apply(
        new Mutation.Put(task),
        new Mutation.AssignTask(
            task.id(), id(node), "", replicas == 1 ? List.of("data") : List.of()),
        new Mutation.ReportTask(task.id(), id(node), Task.Status.of(TaskState.RUNNING, "")));
  }

  private void stop(String service, String node) {
    apply(
        new Mutation.ReportTask(
            id(service + ".1"), id(node), Task.Status.of(TaskState.SHUTDOWN, "")));
  }

  private static Operation move(String node, boolean replace) {
    return (state, request) -> MoveAdmission.start(state, request, "data", node, replace);
  }

  private String rejection(Operation operation) {
    return cluster.rejection(operation).message();
  }

  @Test
  void moveIsRejectedWhileANodeIsAwaitedAfterAClusterRestore() {
    apply(new Mutation.ReportNode(id("c"), Node.Status.unknown().withReconnectBy(Instant.MAX)));

    assertThat(rejection(move("b", false))).contains("node c has not reconnected");
  }

  private Volume data() {
    return cluster.state().volumeByName("data").orElseThrow();
  }

  private Volume.Move startMove(String node) {
    cluster.request(move(node, false));
    return Objects.requireNonNull(data().move());
  }

  private void verify(Volume.Move move) {
    cluster.request((state, request) -> MoveAdmission.stop(state, request, move.attempt()));
    cluster.request((state, request) ->
        MoveAdmission.recordVerified(state, request, move.attempt(), Map.of("data", "copy")));
  }

  private List<Node> select(String node, boolean all) {
    return VolumeAdmission.selectForRemoval(cluster.state(), "data", node, all, true);
  }

  @Test
  void bindingChangesOnlyWhenTheMoveCompletes() {
    run("db", 1, "a");
    Volume.Move move = startMove("b");
    assertThat(data().node()).isEqualTo(id("a"));

    Operation complete = (state, request) -> MoveAdmission.complete(state, request, move.attempt());
    assertThat(cluster.evaluate(complete).changesNothing()).isTrue();

    verify(move);
    assertThat(data().node()).isEqualTo(id("a"));
    cluster.request(complete);

    assertThat(data().node()).isEqualTo(id("b"));
    assertThat(data().move()).isNull();
    assertThat(cluster.evaluate(move("b", false)).changesNothing()).isTrue();
  }

  /** Binds data and wal of one service to node a, and reports newer copies on node b. */
  private void outdate(String... names) {
    hold("a", "data", "wal");
    cluster.and(
        Samples.create(
            SpecModifier.volume("wal")
                .apply(SpecModifier.volume("data").apply(Samples.spec("db", 1)))));
    Task task = Samples.task("db", 1);
    apply(
        new Mutation.Put(task),
        new Mutation.AssignTask(task.id(), id("a"), "", List.of("data", "wal")));
    Map<String, VolumeStamp> stamps = new HashMap<>();
    for (String name : names) {
      Volume volume = cluster.state().volumeByName(name).orElseThrow();
      stamps.put(name, new VolumeStamp(volume.id(), volume.generation() + 1, "b", true));
    }
    VolumeInventory inventory = VolumeInventory.of(List.of(names), List.of()).withStamps(stamps);
    apply(
        new Mutation.DescribeNode(id("b"), Samples.node("b").description().withVolumes(inventory)));
  }

  @Test
  void outdatedVolumesOfAServiceAreBoundToTheirNewerCopiesTogether() {
    outdate("data", "wal");

    cluster.request(move("b", false));

    assertThat(cluster.state().volumes())
        .hasSize(2)
        .allMatch(volume ->
            id("b").equals(volume.node()) && volume.newer() == null && volume.move() == null);
  }

  @Test
  void moveDoesNotLeaveAnOutdatedCompanionBehind() {
    outdate("wal");
    Operation moveWal = (state, request) -> MoveAdmission.start(state, request, "wal", "c", false);

    assertThat(cluster.rejection(move("c", false)).hint())
        .contains("Run 'skep volume move wal b' first");
    assertThat(cluster.rejection(moveWal).hint()).contains("Run 'skep volume move wal b' first");
    report("b", Node.State.DOWN);
    assertThat(cluster.rejection(moveWal).hint()).contains("When node b is connected, run");
  }

  @Test
  void moveDoesNotStopTheTasksWhileABackupHoldsTheVolume() {
    Volume.Move move = startMove("b");
    apply(new Mutation.Put(data().withHold(new Volume.Hold(id("run"), null))));

    Operation stop = (state, request) -> MoveAdmission.stop(state, request, move.attempt());

    assertThat(cluster.evaluate(stop).changesNothing()).isTrue();
  }

  @Test
  void canceledMoveCannotCompleteALaterMoveToTheSameNode() {
    Volume.Move canceled = startMove("b");
    cluster.request((state, request) -> MoveAdmission.cancel(state, request, "data"));
    assertThat(data().moveFailure())
        .isNotNull()
        .extracting(Reason::message)
        .isEqualTo("the move to node b failed: it was canceled");
    verify(startMove("b"));

    cluster.request((state, request) -> MoveAdmission.complete(state, request, canceled.attempt()));

    assertThat(data().node()).isEqualTo(id("a"));
    assertThat(data().moveFailure()).isNull();
  }

  @Test
  void moveInProgressCanBeRepeatedAndBlocksOtherChanges() {
    startMove("b");
    String moving = "volume data is being moved to node b";

    assertThat(cluster.evaluate(move("b", false)).changesNothing()).isTrue();
    assertThat(rejection(move("c", false))).isEqualTo(moving);
    assertThat(rejection(move("a", false))).isEqualTo(moving);
    assertThat(rejection(RELEASE)).isEqualTo(moving);
    assertThatThrownBy(() -> select("a", false)).hasMessage(moving);
  }

  @Test
  void moveRequiresTwoUsableNodes() {
    run("db", 1, "a");
    assertThat(rejection(move("nowhere", false))).contains("nowhere", "not found");

    report("b", Node.State.DOWN);
    assertThat(rejection(move("b", false))).endsWith("node b: its status is down");

    Node paused = cluster.state().node(id("c")).orElseThrow();
    apply(new Mutation.Put(paused.withAvailability(Node.Availability.PAUSE)));
    assertThat(rejection(move("c", false))).endsWith("node c: it does not accept tasks");

    report("b", Node.State.READY);
    hold("a");
    assertThat(rejection(move("b", false))).endsWith("but does not exist there");

    report("a", Node.State.DOWN);
    assertThat(cluster.rejection(move("b", false)).hint())
        .contains("skep volume release --force data");
  }

  @Test
  void moveReplacesAnExistingCopyOnlyOnRequestAndIfItIsUnused() {
    run("db", 1, "a");
    hold("b", "data");
    assertThat(cluster.rejection(move("b", false)).hint()).contains("--replace");
    assertThat(cluster.admits(move("b", true))).isTrue();

    run("cache", 2, "b");

    assertThat(rejection(move("b", true))).endsWith("on node b is in use by service cache");
  }

  @Test
  void moveIsRejectedWhileAnUnpinnedTaskUsesTheSource() {
    run("cache", 2, "a");

    assertThat(rejection(move("b", false))).contains("service cache, which is not pinned");
  }

  @Test
  void moveOfAnUnboundVolumeChoosesOneOfItsCopies() {
    hold("b", "data");
    assertThat(rejection(move("c", false))).endsWith("several nodes have a copy: a, b");

    cluster.request(move("b", false));

    assertThat(data().node()).isEqualTo(id("b"));
    assertThat(data().move()).isNull();
  }

  @Test
  void releaseRequiresALostNode() {
    run("db", 1, "a");
    assertThat(rejection(RELEASE)).isEqualTo("volume data on node a is in use by service db");

    report("a", Node.State.DOWN);
    cluster.request(RELEASE);

    assertThat(data().node()).isNull();
    assertThat(data().releasedNodes()).containsExactly(id("a"));
    assertThat(cluster.evaluate(RELEASE).changesNothing()).isTrue();
  }

  @Test
  void releaseOnALiveNodeRequiresThatTheVolumeIsGone() {
    run("db", 1, "a");
    stop("db", "a");
    assertThat(rejection(RELEASE)).isEqualTo("volume data is on node a, which is not down");

    hold("a");
    cluster.request(RELEASE);

    assertThat(data().node()).isNull();
  }

  @Test
  void releaseOfADeletedVolumeNeedsForceWhileANodeHasNotReportedSinceARestore() {
    run("db", 1, "a");
    stop("db", "a");
    hold("a");
    assertThat(cluster.evaluate(RELEASE).warnings()).noneMatch(AdmissionWarning::requiresForce);

    Node.Status awaited = new Node.Status(Node.State.DOWN, "", "").withReconnectBy(Instant.EPOCH);
    apply(new Mutation.ReportNode(id("b"), awaited));

    assertThat(cluster.evaluate(RELEASE).warnings()).anyMatch(AdmissionWarning::requiresForce);
  }

  @Test
  void releaseGivesUpAnUnboundCopyOnADownNode() {
    report("a", Node.State.DOWN);

    cluster.request(RELEASE);

    assertThat(data().releasedNodes()).containsExactly(id("a"));
  }

  @Test
  void removalNeedsAnUnambiguousUnusedCopyOnALiveNode() {
    run("db", 1, "a");
    hold("b", "data");

    assertThatThrownBy(() -> select("", false)).hasMessageEndingWith("several nodes: a, b");
    assertThatThrownBy(() -> select("", true)).hasMessageEndingWith("in use by service db");
    assertThat(select("b", false)).extracting(Node::id).containsExactly(id("b"));

    stop("db", "a");
    report("b", Node.State.DOWN);
    assertThatThrownBy(() -> select("", true)).hasMessageContaining("node b, which is down");
  }

  @Test
  void removalIsRejectedWhileATaskWaitsForTheVolume() {
    run("db", 1, "a");
    stop("db", "a");
    apply(new Mutation.Delete(Kind.TASK, id("db.1")));
    apply(new Mutation.Put(Samples.task("db", 1)));

    assertThatThrownBy(() -> select("a", false)).hasMessageEndingWith("needed by service db");
  }

  @Test
  void onlyTheRemovalOfTheBoundCopyDeletesTheBinding() {
    run("db", 1, "a");
    stop("db", "a");

    cluster.request((state, request) ->
        VolumeAdmission.recordRemoval(state, request, "data", Samples.node("b")));
    assertThat(data().node()).isEqualTo(id("a"));

    cluster.request((state, request) ->
        VolumeAdmission.recordRemoval(state, request, "data", Samples.node("a")));
    assertThat(cluster.state().volumes()).isEmpty();
  }

  @Test
  void removalKeepsTheBindingOfATaskThatIsAssignedBeforeItCommits() {
    run("db", 1, "a");
    stop("db", "a");
    Operation removal =
        (state, request) ->
            VolumeAdmission.recordRemoval(state, request, "data", Samples.node("a"));
    AdmittedRequest admitted = cluster.evaluate(removal);
    Instant updatedAt = data().meta().updatedAt();

    run("other", 1, "a");

    assertThat(cluster.commit(admitted.transaction()))
        .isInstanceOf(TransactionOutcome.Conflicted.class);
    cluster.request(removal);
    assertThat(data().node()).isEqualTo(id("a"));
    assertThat(data().meta().updatedAt()).isEqualTo(updatedAt);
  }

  @Test
  void onlyCopyOfAnUnboundVolumeOnADownNodeIsAbandonedOnlyWithForce() {
    apply(new Mutation.Put(Samples.backup("nightly", "data")));
    Operation restore =
        (state, request) ->
            VolumeRestoreAdmission.start(
                state, request, "data", new VolumeRestoreRequest("nightly", "1a2b", "data", "b"));
    assertThat(cluster.evaluate(restore).warnings()).isEmpty();

    report("a", Node.State.DOWN);

    assertThat(List.of(restore, RELEASE))
        .allSatisfy(operation ->
            assertThat(cluster.evaluate(operation).warnings())
                .singleElement()
                .matches(warning -> warning.requiresForce() && warning.message().contains("lost")));
  }

  @Test
  void moveWarnsAboutARunningJob() {
    cluster.and(
        Samples.create(
            SpecModifier.volume("data")
                .apply(Samples.spec("report", 1).withMode(new Mode.ReplicatedJob(1, 1)))));
    Task task = Samples.task("report", 1);
    apply(new Mutation.Put(task), new Mutation.AssignTask(task.id(), id("a"), "", List.of("data")));

    assertThat(cluster.evaluate(move("b", false)).warnings())
        .singleElement()
        .asString()
        .contains("job report is using volume data, and the move waits");
  }

  @Test
  void replacingACopyRequiresForceUnlessTheBoundCopySupersedesIt() {
    hold("b", "data");
    assertThat(cluster.evaluate(move("b", true)).warnings())
        .anyMatch(AdmissionWarning::requiresForce);

    run("db", 1, "a");
    assertThat(cluster.evaluate(move("b", true)).warnings())
        .anyMatch(AdmissionWarning::requiresForce);

    VolumeInventory previous =
        VolumeInventory.of(List.of("data"), List.of())
            .withStamps(Map.of("data", new VolumeStamp(data().id(), 1, "b", true)));
    apply(
        new Mutation.DescribeNode(id("b"), Samples.node("b").description().withVolumes(previous)));
    assertThat(cluster.evaluate(move("b", true)).warnings()).isEmpty();
  }
}
