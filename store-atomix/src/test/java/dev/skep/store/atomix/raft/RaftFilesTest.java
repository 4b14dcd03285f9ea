package dev.skep.store.atomix.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.store.atomix.log.CorruptLogException;
import dev.skep.store.atomix.log.LogPosition;
import dev.skep.store.atomix.log.RaftSettings;
import dev.skep.store.atomix.snapshot.SnapshotRetentionTest;
import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.DefaultRaftMember;
import io.atomix.protocols.raft.storage.log.RaftLog;
import io.atomix.protocols.raft.storage.log.entry.InitializeEntry;
import io.atomix.protocols.raft.storage.system.Configuration;
import io.atomix.protocols.raft.storage.system.MetaStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RaftFilesTest {
  @TempDir Path directory;

  private RaftSettings settings() {
    return RaftSettings.defaults("a", directory);
  }

  private static Configuration members(long index, String... ids) {
    List<RaftMember> members = new ArrayList<>();
    for (String id : ids) {
      members.add(new DefaultRaftMember(MemberId.from(id), RaftMember.Type.ACTIVE, Instant.EPOCH));
    }
    return new Configuration(index, 3, 1, members);
  }

  private void store(Configuration configuration) throws IOException {
    try (RaftFiles files = RaftFiles.open(settings());
        MetaStore meta = files.storage().openMetaStore()) {
      meta.storeConfiguration(configuration);
      meta.storeTerm(3);
      files.configuration().save(configuration);
      files.hardStateStore().initialize(0);
    }
  }

  /** Starts a new log with one acknowledged entry at the given index. */
  private void startLogAt(long index) throws IOException {
    try (RaftFiles files = RaftFiles.open(settings());
        RaftLog log = files.storage().openLog()) {
      log.writer().reset(index);
      log.writer().append(new InitializeEntry(3, 1));
      log.writer().flush();
      files.hardStateStore().recordAcknowledged(new LogPosition(3, index));
    }
  }

  /** Leaves the files of a member that received a snapshot from the leader and one more entry. */
  private void installSnapshot(long index) throws IOException {
    try (RaftFiles files = RaftFiles.open(settings())) {
      SnapshotRetentionTest.writeSnapshot(directory.resolve("raft"), files.stateFiles(), index);
      files.snapshotRetention().refresh();
      files.snapshotRetention().discardSegmentsAfter(0);
    }
    startLogAt(index + 1);
  }

  private void assertForceNewClusterIsRejected(String message) throws IOException {
    assertThatThrownBy(() -> RaftNode.forceNewCluster(settings()))
        .isInstanceOf(CorruptLogException.class)
        .hasMessageContaining(message);
    try (RaftFiles files = RaftFiles.open(settings())) {
      assertThat(storedMembers(files)).containsExactly("a", "b", "c");
      assertThat(files.isForceNewClusterPending()).isFalse();
    }
  }

  private static List<String> storedMembers(RaftFiles files) {
    try (MetaStore meta = files.storage().openMetaStore()) {
      return meta.loadConfiguration().members().stream().map(m -> m.memberId().id()).toList();
    }
  }

  @Test
  void restoresCorruptConfigurationFromBackup() throws Exception {
    store(members(7, "a", "b", "c"));
    Path configurationFile = directory.resolve("raft").resolve("store.conf");
    byte[] torn = Files.readAllBytes(configurationFile);
    for (int i = 5; i < torn.length; i++) {
      torn[i] = 0;
    }
    Files.write(configurationFile, torn);
    try (RaftFiles files = RaftFiles.open(settings())) {
      assertThat(storedMembers(files)).containsExactly("a", "b", "c");
    }
  }

  @Test
  void leavesIntactConfigurationUnchanged() throws Exception {
    store(members(7, "a", "b", "c"));
    try (RaftFiles files = RaftFiles.open(settings());
        MetaStore meta = files.storage().openMetaStore()) {
      meta.storeConfiguration(members(9, "a", "b"));
    }
    try (RaftFiles files = RaftFiles.open(settings())) {
      assertThat(storedMembers(files)).containsExactly("a", "b");
    }
  }

  @Test
  void restoresTermAndVoteFromHardState() throws Exception {
    store(members(7, "a", "b", "c"));
    try (RaftFiles files = RaftFiles.open(settings())) {
      files.hardStateStore().recordVote(12, "b");
    }
    try (RaftFiles files = RaftFiles.open(settings());
        MetaStore meta = files.storage().openMetaStore()) {
      assertThat(meta.loadTerm()).isEqualTo(12);
      assertThat(meta.loadVote()).isEqualTo(MemberId.from("b"));
    }
  }

  @Test
  void ignoresEmptyLockFileLeftByCrash() throws Exception {
    Files.createDirectories(directory.resolve("raft"));
    Files.createFile(directory.resolve("raft").resolve(".store.lock"));
    try (RaftFiles files = RaftFiles.open(settings())) {
      assertThat(files.storage().lock("a")).isTrue();
    }
  }

  @Test
  void rejectsDirectoryOfAnotherNode() throws Exception {
    try (RaftFiles files = RaftFiles.open(settings())) {
      files.hardStateStore().recordVote(1, "a");
    }
    assertThatThrownBy(() -> RaftFiles.open(RaftSettings.defaults("b", directory)))
        .isInstanceOf(CorruptLogException.class)
        .hasMessageContaining("belongs to node a");
  }

  @Test
  void forceNewClusterKeepsOneMemberAndStaysPendingUntilCommitted() throws Exception {
    store(members(7, "a", "b", "c"));
    startLogAt(1);
    try (RaftFiles files = RaftFiles.open(settings())) {
      files.forceNewCluster("a");
    }
    try (RaftFiles files = RaftFiles.open(settings())) {
      assertThat(storedMembers(files)).containsExactly("a");
      assertThat(files.isForceNewClusterPending()).isTrue();
      files.completeForceNewCluster();
      assertThat(files.isForceNewClusterPending()).isFalse();
    }
  }

  @Test
  void discardsConfigurationWhenHardStateIsMissing() throws Exception {
    store(members(7, "a", "b", "c"));
    Files.delete(directory.resolve("hard-state"));
    Files.delete(directory.resolve("hard-state.copy"));
    try (RaftFiles files = RaftFiles.open(settings());
        MetaStore meta = files.storage().openMetaStore()) {
      assertThat(meta.loadConfiguration()).isNull();
    }
  }

  /**
   * The log may be incomplete, but it is the only remaining copy if the other managers are lost.
   */
  @Test
  void quarantinesLogWithoutHardStateAndRestoresItOnForceNewCluster() throws Exception {
    store(members(7, "a", "b", "c"));
    startLogAt(1);
    Files.delete(directory.resolve("hard-state"));
    Files.delete(directory.resolve("hard-state.copy"));
    for (int start = 0; start < 2; start++) {
      try (RaftFiles files = RaftFiles.open(settings())) {
        assertThat(files.recoveredState().isNew()).isTrue();
      }
    }
    try (RaftFiles files = RaftFiles.openForRecovery(settings())) {
      assertThat(files.recoveredState().logEnd()).isEqualTo(new LogPosition(3, 1));
      files.forceNewCluster("a");
    }
    try (RaftFiles files = RaftFiles.open(settings())) {
      assertThat(storedMembers(files)).containsExactly("a");
      assertThat(files.recoveredState().logEnd()).isEqualTo(new LogPosition(3, 1));
    }
    assertThat(directory.resolve("quarantine")).doesNotExist();
  }

  @Test
  void forceNewClusterFailsWhenOnlySnapshotIsCorrupt() throws Exception {
    store(members(7, "a", "b", "c"));
    installSnapshot(100);
    SnapshotRetentionTest.damage(directory.resolve("raft/store-100.snapshot"));

    assertForceNewClusterIsRejected("no usable cluster state");
    assertForceNewClusterIsRejected("no usable cluster state");
    assertThat(directory.resolve("state/snapshot-100.skep")).exists();
    try (RaftFiles files = RaftFiles.open(settings())) {
      assertThat(files.unrecoverableLossError()).hasMessageNotContaining("force-new-cluster");
    }
  }

  @Test
  void forceNewClusterFailsWhenStateFileOfOnlySnapshotIsCorrupt() throws Exception {
    store(members(7, "a", "b", "c"));
    installSnapshot(100);
    SnapshotRetentionTest.damage(directory.resolve("state/snapshot-100.skep"));

    assertForceNewClusterIsRejected("no usable cluster state");
  }

  @Test
  void forceNewClusterReportsNewDataLossBeforeAcceptingIt() throws Exception {
    store(members(7, "a", "b", "c"));
    installSnapshot(60);
    installSnapshot(100);
    SnapshotRetentionTest.damage(directory.resolve("raft/store-100.snapshot"));

    assertForceNewClusterIsRejected("committed changes are missing from the disk");
    assertThat(directory.resolve("state/snapshot-100.skep")).exists();

    RaftNode.forceNewCluster(settings());
    try (RaftFiles files = RaftFiles.open(settings())) {
      assertThat(storedMembers(files)).containsExactly("a");
      assertThat(files.recoveredState().snapshotIndex()).isEqualTo(60);
      assertThat(files.recoveredState().isDamaged()).isFalse();
    }
  }

  @Test
  void forceNewClusterFailsWhenStateIsAheadOfLog() throws Exception {
    store(members(7, "a", "b", "c"));
    try (RaftFiles files = RaftFiles.open(settings())) {
      files.stateFiles().writeFullSnapshot(100, out -> out.write(1));
      assertThatThrownBy(() -> files.forceNewCluster("a"))
          .isInstanceOf(CorruptLogException.class)
          .hasMessageContaining("run --force-new-cluster on another manager");
    }
  }
}
