package dev.skep.api.state;

import static dev.skep.api.state.Samples.id;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.codec.StoreCodec;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class VolumeRulesTest {
  private ClusterState state = ClusterState.EMPTY;
  private int transactions;

  @BeforeEach
  void createTwoServicesThatShareAVolume() {
    for (String name : List.of("db", "backup")) {
      Samples.create(SpecModifier.volume("data").apply(Samples.spec(name, 1))).forEach(this::apply);
      apply(new Mutation.Put(Samples.task(name, 1)));
    }
    List.of("a", "b", "c").forEach(name -> apply(new Mutation.Put(Samples.node(name))));
  }

  /** Applies a mutation. Returns the reason for its rejection, or an empty string. */
  private String apply(Mutation mutation) {
    Transaction transaction = Transaction.of(id("tx" + transactions++), List.of(mutation));
    LogEntry entry = new LogEntry(transaction, Instant.EPOCH.plusSeconds(transactions));
    ApplyResult applied = state.apply(StoreCodec.decodeEntry(StoreCodec.encode(entry)));
    state = applied.state();
    return applied.outcome() instanceof TransactionOutcome.Rejected(String reason) ? reason : "";
  }

  private String assign(String service, String node) {
    return apply(new Mutation.AssignTask(id(service + ".1"), id(node), "", List.of("data")));
  }

  private void report(String service, TaskState reported) {
    apply(new Mutation.ReportTask(id(service + ".1"), id("a"), Task.Status.of(reported, "")));
  }

  private Volume data() {
    return state.volumeByName("data").orElseThrow();
  }

  @Test
  void firstAssignmentBindsTheVolumeAndOtherNodesAreRejected() {
    assign("db", "a");

    assertThat(data().node()).isEqualTo(id("a"));
    assertThat(assign("backup", "b")).isEqualTo("volume data is bound to node a");
    assertThat(assign("backup", "a")).isEmpty();
  }

  @Test
  void assignmentOfAnAbandonedTaskBindsNothing() {
    apply(new Mutation.SetDesiredState(id("db.1"), TaskState.SHUTDOWN));
    assign("db", "a");

    assertThat(state.volumes()).isEmpty();
  }

  @Test
  void bindingIsDroppedWhenAllItsTasksTerminateWithoutAContainer() {
    assign("db", "a");
    assign("backup", "a");

    report("db", TaskState.REJECTED);
    assertThat(data().provisional()).isTrue();

    apply(new Mutation.SetDesiredState(id("backup.1"), TaskState.SHUTDOWN));
    report("backup", TaskState.SHUTDOWN);
    assertThat(state.volumes()).isEmpty();
  }

  @Test
  void bindingRemainsAfterAContainerExisted() {
    assign("db", "a");
    report("db", TaskState.RUNNING);
    report("db", TaskState.SHUTDOWN);
    apply(new Mutation.Delete(Kind.TASK, id("db.1")));
    apply(new Mutation.Delete(Kind.NODE, id("a")));

    assertThat(data().provisional()).isFalse();
    assertThat(data().hostname()).isEqualTo("a");
  }

  @Test
  void bindingRemainsIfTheOnlyReportIsThatTheNodeFencedTheTask() {
    assign("db", "a");
    report("db", TaskState.SHUTDOWN);

    assertThat(data().provisional()).isFalse();
  }

  @Test
  void bindingRemainsIfTheNodeHasTheVolume() {
    assign("db", "a");
    list(VolumeInventory.of(List.of("data"), List.of()));
    report("db", TaskState.REJECTED);

    assertThat(data().provisional()).isFalse();
  }

  @Test
  void bindingRemainsIfTheTaskMayHaveRunWhileItsNodeWasDown() {
    assign("db", "a");
    apply(new Mutation.ReportNode(id("a"), new Node.Status(Node.State.DOWN, "", "")));
    apply(new Mutation.ReportNode(id("a"), new Node.Status(Node.State.READY, "", "")));
    apply(new Mutation.SetDesiredState(id("db.1"), TaskState.SHUTDOWN));
    report("db", TaskState.SHUTDOWN);

    assertThat(data().provisional()).isFalse();
  }

  @Test
  void bindingRemainsIfTheNodeReportsBeforeItsInventoryIsCurrent() {
    assign("db", "a");
    apply(new Mutation.ReportNode(id("a"), Node.Status.unknown()));
    apply(new Mutation.SetDesiredState(id("db.1"), TaskState.SHUTDOWN));
    report("db", TaskState.SHUTDOWN);

    assertThat(data().provisional()).isFalse();
  }

  @Test
  void bindingRemainsIfTheTaskIsDeletedBeforeItsNodeReports() {
    assign("db", "a");
    apply(new Mutation.Delete(Kind.TASK, id("db.1")));

    assertThat(data().provisional()).isFalse();
  }

  private void list(VolumeInventory inventory) {
    apply(
        new Mutation.DescribeNode(id("a"), Samples.node("a").description().withVolumes(inventory)));
  }

  @Test
  void volumeIsMissingOnlyIfACompleteInventoryDropsIt() {
    VolumeInventory withData = VolumeInventory.of(List.of("data"), List.of());
    assign("db", "a");
    report("db", TaskState.RUNNING);

    list(VolumeInventory.of(List.of("other"), List.of()));
    assertThat(data().missing()).as("not listed yet").isFalse();

    list(withData);
    list(
        new VolumeInventory(
            List.of("other"), List.of(), Map.of(), Map.of(), Map.of(), Map.of(), true, Map.of()));
    assertThat(data().missing()).as("truncated").isFalse();

    list(withData);
    list(VolumeInventory.EMPTY);
    assertThat(data().missing()).isTrue();
  }

  @Test
  void volumeThatWasNeverListedIsMissingIfItsNodeHasAnIncompleteCopy() {
    int level = FeatureLevel.VOLUME_HISTORY;
    for (Node node : state.nodesById()) {
      apply(new Mutation.DescribeNode(node.id(), node.description().withFeatureLevel(level)));
    }
    apply(new Mutation.RaiseFeatureLevel(level));
    assign("db", "a");
    report("db", TaskState.RUNNING);

    VolumeInventory copy = VolumeInventory.EMPTY.withIncomplete(Map.of("data", "copy"));
    apply(
        new Mutation.DescribeNode(
            id("a"), state.node(id("a")).orElseThrow().description().withVolumes(copy)));

    assertThat(data().missing()).isTrue();
  }

  @Test
  void bindingOfADeletedVolumeIsDroppedIfNoServiceMountsIt() {
    apply(
        new Mutation.Put(Volume.bound(Metadata.of(id("old"), "old", Map.of()), Samples.node("a"))));
    list(VolumeInventory.of(List.of("old"), List.of()));
    assertThat(state.volumes()).hasSize(1);

    list(VolumeInventory.EMPTY);

    assertThat(state.volumes()).isEmpty();
  }

  private void list(String node, VolumeStamp... stamp) {
    VolumeInventory inventory =
        VolumeInventory.of(List.of("data"), List.of())
            .withStamps(stamp.length == 0 ? Map.of() : Map.of("data", stamp[0]));
    apply(
        new Mutation.DescribeNode(
            id(node), Samples.node(node).description().withVolumes(inventory)));
  }

  private void bindAndStamp() {
    assign("db", "a");
    report("db", TaskState.RUNNING);
    list("a", data().stamp());
  }

  /** Returns a stamp that a node has received after the cluster state was saved. */
  private VolumeStamp lostStamp(int later, String hostname, boolean bound) {
    return new VolumeStamp(data().id(), data().generation() + later, hostname, bound);
  }

  @Test
  void volumeWithoutTheStampIsMissingUntilTheBoundInstanceReturns() {
    bindAndStamp();
    assertThat(data().stamped()).isTrue();

    list("a");
    assertThat(data().missing()).isTrue();

    list("a", data().stamp());
    assertThat(data().missing()).isFalse();
  }

  @Test
  void unstampedVolumeStaysMissingWhenItsNameReturns() {
    assign("db", "a");
    list("a");
    list(VolumeInventory.EMPTY);

    list("a");

    assertThat(data().missing()).isTrue();
  }

  @Test
  void newBindingContinuesTheLineageUnlessTheVolumeWasReleased() {
    bindAndStamp();
    Volume first = data();

    apply(new Mutation.Put(data().boundTo(Samples.node("b"))));
    assertThat(data().generation()).isGreaterThan(first.generation());
    assertThat(data().stamped()).isFalse();
    assertThat(data().lineage()).isEqualTo(first.lineage()).isPositive();

    apply(new Mutation.Put(data().released(List.of(id("b")))));
    assertThat(data().lineage()).isZero();
    assign("backup", "c");
    assertThat(data().lineage()).isGreaterThan(first.lineage());
  }

  @Test
  void stampOfALostGenerationOutdatesTheBinding() {
    bindAndStamp();

    list("a", lostStamp(1, "b", false));
    assertThat(data().newer()).isEqualTo(lostStamp(1, "b", false));
    assertThat(data().missing()).isFalse();

    list("c", lostStamp(2, "c", true));
    list("b", lostStamp(1, "b", true));
    assertThat(data().newer()).as("the latest one").isEqualTo(lostStamp(2, "c", true));
  }

  @Test
  void bindingContinuesWithALostGenerationOnTheSameNode() {
    bindAndStamp();
    list("b", lostStamp(1, "b", true));
    VolumeStamp latest = lostStamp(2, "a", true);

    list("a", latest);

    assertThat(data().stamp()).isEqualTo(latest);
    assertThat(data().isMissingOrOutdated()).isFalse();
  }

  @Test
  void stampsOfOtherVolumesAndImpossibleGenerationsAreIgnored() {
    bindAndStamp();

    list("b", new VolumeStamp(id("other"), data().generation() + 1, "b", true));
    list("c", lostStamp(1_000, "c", true));

    assertThat(data().newer()).isNull();
  }

  @Test
  void takeoverRecordsAStampThatOnlyTheSuccessorHasReported() {
    bindAndStamp();
    list("c", data().stamp());

    assertThat(data().withStamped(false).takenOverBy(state.node(id("c")).orElseThrow()).stamped())
        .isTrue();
  }

  @Test
  void takeoverChecksTheInstance() {
    bindAndStamp();
    list("b");
    list("c", data().stamp());

    assertThat(data().takenOverBy(state.node(id("b")).orElseThrow()).missing()).isTrue();
    assertThat(data().takenOverBy(state.node(id("c")).orElseThrow()).missing()).isFalse();
  }

  @Test
  void releaseEndsWhenItsCopyIsDeleted() {
    bindAndStamp();
    apply(new Mutation.Put(data().released(List.of(id("a")))));

    list(VolumeInventory.EMPTY);

    assertThat(data().releasedNodes()).isEmpty();
  }

  @Test
  void droppedBindingKeepsTheReleasedNodes() {
    assign("backup", "b");
    apply(new Mutation.Put(data().released(List.of(id("b")))));
    assign("db", "a");
    report("db", TaskState.REJECTED);

    assertThat(data().node()).isNull();
    assertThat(data().releasedNodes()).containsExactly(id("b"));
  }

  @Test
  void moveBlocksAssignmentsAndEndsOnlyAtItsTarget() {
    assign("db", "a");
    assertThat(apply(new Mutation.Put(data().withMove(new Volume.Move(id("x"), id("1"))))))
        .endsWith("does not exist");
    assertThat(apply(new Mutation.Put(data().withMove(new Volume.Move(id("a"), id("1"))))))
        .contains("other than the move's target");
    apply(
        new Mutation.Put(
            data()
                .withMove(
                    new Volume.Move(id("b"), id("1")).withPhase(Volume.Move.Phase.STOPPING))));

    assertThat(assign("backup", "a")).isEqualTo("volume data is being moved");
    assertThat(apply(new Mutation.Put(data().boundTo(Samples.node("c")))))
        .isEqualTo("volume data is being moved to another node");
    assertThat(apply(new Mutation.Put(data().boundTo(Samples.node("b"))))).isEmpty();
    assertThat(assign("backup", "b")).isEmpty();
  }
}
