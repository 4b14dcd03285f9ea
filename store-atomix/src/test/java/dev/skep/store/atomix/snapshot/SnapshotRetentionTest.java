package dev.skep.store.atomix.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.store.atomix.snapshot.files.SnapshotChain;
import dev.skep.store.atomix.snapshot.files.StateFile;
import dev.skep.store.atomix.snapshot.files.StateFiles;
import io.atomix.primitive.service.impl.DefaultBackupOutput;
import io.atomix.storage.buffer.HeapBuffer;
import io.atomix.utils.serializer.Namespaces;
import io.atomix.utils.serializer.Serializer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

public class SnapshotRetentionTest {
  @TempDir Path directory;
  private Path raft;
  private StateFiles stateFiles;
  private SnapshotRetention retention;

  @BeforeEach
  void open() throws IOException {
    raft = directory.resolve("raft");
    stateFiles = new StateFiles(directory.resolve("state"));
    retention = new SnapshotRetention(raft, directory.resolve("retained"), stateFiles);
  }

  private void writeSnapshot(long index) throws IOException {
    writeSnapshot(raft, stateFiles, index);
  }

  /**
   * Writes a snapshot in the Atomix file format, in which the state comes at the end of the
   * content.
   */
  public static void writeSnapshot(Path raft, StateFiles stateFiles, long index)
      throws IOException {
    StateFile stateFile = stateFiles.writeFullSnapshot(index, out -> out.write((int) index));
    HeapBuffer state = HeapBuffer.allocate();
    new SnapshotContent(index, new SnapshotChain(List.of(stateFile)), List.of())
        .writeTo(new DefaultBackupOutput(state, Serializer.using(Namespaces.BASIC)));
    byte[] content = state.flip().readBytes(state.remaining());
    byte[] sessions = {1, 2, 3};
    ByteBuffer bytes = ByteBuffer.allocate(200);
    bytes.putLong(index).putLong(0).putInt(1).put((byte) 1);
    bytes.putInt(64, sessions.length + content.length).position(68);
    bytes.put(sessions).put(content);
    Files.write(raft.resolve("store-" + index + ".snapshot"), bytes.array());
  }

  @Test
  void discardIgnoresSegmentThatDisappears() throws IOException {
    writeSegment(2, 50);
    retention.refresh();
    // Like a file that was just deleted, a dangling link is listed but cannot be opened.
    Files.createSymbolicLink(directory.resolve("retained/store-1.log"), directory.resolve("gone"));
    retention.discardSegmentsAfter(10);
    assertThat(directory.resolve("retained/store-2.log")).doesNotExist();
  }

  private void writeSegment(int id, long first) throws IOException {
    ByteBuffer header = ByteBuffer.allocate(64).putInt(1).putLong(id).putLong(first);
    Files.write(raft.resolve("store-" + id + ".log"), header.array());
  }

  /** Deletes files as Atomix does when a snapshot is completed. */
  private void deleteRaftFiles(String... names) throws IOException {
    for (String name : names) {
      Files.delete(raft.resolve(name));
    }
  }

  public static void damage(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length / 2] ^= 1;
    Files.write(file, bytes);
  }

  private List<String> names() throws IOException {
    try (Stream<Path> files = Files.list(raft)) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }

  private void writeTwoSnapshots() throws IOException {
    writeSegment(1, 1);
    writeSegment(2, 50);
    writeSnapshot(60);
    retention.refresh();
    writeSegment(3, 90);
    writeSnapshot(100);
    retention.refresh();
    deleteRaftFiles("store-60.snapshot", "store-1.log", "store-2.log");
  }

  @Test
  void usesNewestSnapshotWhenIntact() throws Exception {
    writeTwoSnapshots();
    assertThat(retention.restore()).isEqualTo(100);
    assertThat(names()).containsExactly("store-100.snapshot", "store-3.log");
  }

  @Test
  void restoresPreviousSnapshotAndItsLogWhenNewestIsCorrupt() throws Exception {
    writeTwoSnapshots();
    damage(raft.resolve("store-100.snapshot"));
    assertThat(retention.restore()).isEqualTo(60);
    retention.restoreLog();
    assertThat(names()).containsExactly("store-2.log", "store-3.log", "store-60.snapshot");
  }

  @Test
  void fallsBackToPreviousSnapshotWhenStateFileIsCorrupt() throws Exception {
    writeTwoSnapshots();
    damage(directory.resolve("state").resolve("snapshot-100.skep"));
    assertThat(retention.restore()).isEqualTo(60);
  }

  @Test
  void restoresMissingSnapshotFromRetainedDirectory() throws Exception {
    writeTwoSnapshots();
    deleteRaftFiles("store-100.snapshot");
    assertThat(retention.restore()).isEqualTo(100);
    assertThat(names()).contains("store-100.snapshot");
  }

  @Test
  void deletesOldSnapshotOnlyAfterTwoNewerOnesAreVerified() throws Exception {
    writeTwoSnapshots();
    writeSegment(4, 130);
    writeSnapshot(140);
    damage(raft.resolve("store-140.snapshot"));
    damage(directory.resolve("state").resolve("snapshot-140.skep"));
    retention.refresh();
    assertThat(directory.resolve("retained").resolve("store-60.snapshot")).exists();

    writeSnapshot(150);
    retention.refresh();
    assertThat(directory.resolve("retained").resolve("store-60.snapshot")).doesNotExist();
    assertThat(directory.resolve("retained").resolve("store-2.log")).doesNotExist();
    assertThat(directory.resolve("retained").resolve("store-100.snapshot")).exists();
    assertThat(directory.resolve("retained").resolve("store-3.log")).exists();
  }

  @Test
  void verifiesLeadersSnapshotAfterItsStateFilesArrive() throws Exception {
    Path leader = directory.resolve("leader");
    writeSnapshot(raft, new StateFiles(leader), 60);
    Path checksum = directory.resolve("retained/store-60.checksum");
    retention.refresh();
    assertThat(checksum).doesNotExist();

    Files.copy(leader.resolve("snapshot-60.skep"), directory.resolve("state/snapshot-60.skep"));
    retention.refresh();
    assertThat(checksum).exists();
  }

  @Test
  void keepsSoleSnapshotEvenIfItsStateFileIsCorrupt() throws Exception {
    writeSegment(1, 1);
    writeSnapshot(60);
    retention.refresh();
    damage(directory.resolve("state").resolve("snapshot-60.skep"));
    assertThat(retention.restore()).isEqualTo(60);
  }
}
