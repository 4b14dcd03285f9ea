package dev.skep.store.atomix.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.atomix.protocols.raft.storage.RaftStorage;
import io.atomix.protocols.raft.storage.snapshot.Snapshot;
import io.atomix.protocols.raft.storage.snapshot.SnapshotReader;
import io.atomix.protocols.raft.storage.snapshot.SnapshotStore;
import io.atomix.protocols.raft.storage.snapshot.SnapshotWriter;
import io.atomix.utils.time.WallClockTimestamp;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Calls the store in the same order as Atomix does when it takes and receives snapshots. */
class WriteOnceSnapshotStoreTest {
  private static final int REPETITIONS = 1000;

  @TempDir Path directory;

  @Test
  void leadersSnapshotReplacesPendingLocalSnapshotAtSameIndex() {
    SnapshotStore store = open();
    Snapshot local = take(store, 7, "local").persist();
    take(store, 7, "leader").persist().complete();
    assertCurrent(store, 7, "leader");
    local.complete();
    assertCurrent(store, 7, "leader");
  }

  @Test
  void repeatedSnapshotAfterRestartKeepsExistingFile() {
    take(open(), 7, "first").persist().complete();
    SnapshotStore store = open();
    Snapshot repeated = take(store, 7, "second").persist();
    assertCurrent(store, 7, "first");
    repeated.complete();
    assertCurrent(store, 7, "first");
  }

  @Test
  void onlyNewestSnapshotIsKept() {
    SnapshotStore store = open();
    take(store, 5, "old").persist().complete();
    Snapshot local = take(store, 7, "local").persist();
    take(store, 9, "leader").persist().complete();
    local.complete();
    assertCurrent(store, 9, "leader");
  }

  @Test
  void incompleteFileFromFailedAttemptIsReplaced() {
    SnapshotStore store = open();
    try (SnapshotWriter writer = store.newSnapshot(7, new WallClockTimestamp()).openWriter()) {
      writer.writeString("incomplete");
    }
    take(store, 7, "retry").persist().complete();
    assertCurrent(store, 7, "retry");
  }

  private SnapshotStore open() {
    return new WriteOnceSnapshotStore(
        RaftStorage.builder().withPrefix("store").withDirectory(directory.toFile()).build());
  }

  private static Snapshot take(SnapshotStore store, long index, String content) {
    Snapshot snapshot = store.newTemporarySnapshot(index, new WallClockTimestamp());
    try (SnapshotWriter writer = snapshot.openWriter()) {
      writer.writeString(content.repeat(REPETITIONS));
    }
    return snapshot;
  }

  private void assertCurrent(SnapshotStore store, long index, String content) {
    assertThat(directory.toFile().list()).containsExactly("store-" + index + ".snapshot");
    for (SnapshotStore view : new SnapshotStore[] {store, open()}) {
      try (SnapshotReader reader = view.getCurrentSnapshot().openReader()) {
        assertThat(reader.readString()).isEqualTo(content.repeat(REPETITIONS));
        assertThat(reader.hasRemaining()).isFalse();
      }
    }
  }
}
