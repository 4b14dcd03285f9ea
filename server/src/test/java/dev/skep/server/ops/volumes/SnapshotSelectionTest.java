package dev.skep.server.ops.volumes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.volume.BackupTargets;
import dev.skep.api.wire.rest.BackupSnapshotView;
import dev.skep.api.wire.rest.VolumeRestoreRequest;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SnapshotSelectionTest {
  private static final String CLUSTER = Samples.cluster().id().toString();

  private final List<BackupSnapshotView> snapshots = new ArrayList<>();
  private ClusterState state = ClusterState.EMPTY;
  private final String current;

  SnapshotSelectionTest() {
    Node node = Samples.node("a");
    commit(new Mutation.Put(Samples.cluster()));
    commit(new Mutation.Put(node));
    setNode(Node.State.READY);
    commit(new Mutation.Put(Volume.bound(Metadata.of(Samples.id("data"), "data", Map.of()), node)));
    current = BackupTargets.instanceOf(state, "data", node.id());
  }

  private void commit(Mutation mutation) {
    Transaction transaction =
        Transaction.of(Samples.id("tx" + state.revision()), List.of(mutation));
    state = state.apply(new LogEntry(transaction, Instant.EPOCH)).state();
  }

  private void setNode(Node.State status) {
    commit(new Mutation.ReportNode(Samples.id("a"), new Node.Status(status, "", "")));
  }

  private void add(String id, String cluster, String instance, boolean restored, boolean complete) {
    snapshots.add(
        new BackupSnapshotView(
            id,
            Instant.ofEpochSecond(snapshots.size()),
            "data",
            "nightly",
            cluster,
            instance,
            restored,
            complete,
            true));
  }

  private String select(String volume, String id, boolean force) {
    return SnapshotSelection.select(
            state,
            "nightly",
            volume,
            new VolumeRestoreRequest("", id, "data", "", force),
            snapshots)
        .id();
  }

  private void addMixedSnapshots() {
    add("11111111", CLUSTER, current, false, true);
    add("22222222", CLUSTER, current, false, true);
    add("33333333", CLUSTER, current, false, false);
    snapshots.add(
        new BackupSnapshotView(
            "44444444", Instant.EPOCH, "data", "other", CLUSTER, current, false, true, true));
    snapshots.add(
        new BackupSnapshotView(
            "55555555", Instant.EPOCH, "logs", "nightly", CLUSTER, current, false, true, true));
  }

  @ParameterizedTest
  @CsvSource({
    "'', false, 22222222",
    "'', true, 22222222",
    "latest, false, 22222222",
    "33333333, true, 33333333",
    "44444444abcdef, false, 44444444"
  })
  void selectsTheRequestedOrLatestCompleteSnapshot(
      String requested, boolean force, String expected) {
    addMixedSnapshots();
    assertThat(select("data", requested, force)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "33333333, is incomplete",
    "55555555, no snapshot 55555555 of volume data; that snapshot contains logs",
    "66666666, only the snapshots that it has saved"
  })
  void rejectsAnIncompleteOrUnrelatedSnapshot(String requested, String message) {
    addMixedSnapshots();
    assertThatThrownBy(() -> select("data", requested, false)).hasMessageContaining(message);
  }

  @Test
  void snapshotOfAnotherClusterReplacesDataOnlyIfForced() {
    add("11111111", "other", "1", false, true);
    assertThatThrownBy(() -> select("data", "", false))
        .hasMessageContaining("saved by another cluster");
    assertThat(select("data", "", true)).isEqualTo("11111111");
    assertThat(select("new", "", false)).isEqualTo("11111111");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void defaultIsNotTheSnapshotOfAnEmptySuccessor(boolean inNewCluster) {
    add("11111111", inNewCluster ? "lost" : CLUSTER, "1", false, true);
    add("22222222", CLUSTER, current, false, true);
    assertThatThrownBy(() -> select("data", "", true))
        .hasMessageContainingAll("was replaced", "11111111", "22222222");
    assertThat(select("data", "latest", false)).isEqualTo("22222222");
  }

  @Test
  void defaultIsTheLatestSnapshotOfARestoredInstance() {
    add("11111111", "lost", "1", false, true);
    add("22222222", CLUSTER, current, true, true);
    assertThat(select("data", "", false)).isEqualTo("22222222");
    add("33333333", "later", "1", true, true);
    assertThatThrownBy(() -> select("data", "", false)).hasMessageContaining("another cluster");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void lostVolumeGetsTheLatestSnapshotAsAdvised(boolean ofLostInstance) {
    add("11111111", CLUSTER, "1", false, true);
    add("22222222", CLUSTER, ofLostInstance ? current : "2", false, true);
    setNode(Node.State.DOWN);
    assertThat(select("data", "", false)).isEqualTo("22222222");
  }
}
