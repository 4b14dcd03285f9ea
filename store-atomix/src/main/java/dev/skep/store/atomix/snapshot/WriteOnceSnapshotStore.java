package dev.skep.store.atomix.snapshot;

import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.storage.RaftStorage;
import io.atomix.protocols.raft.storage.snapshot.Snapshot;
import io.atomix.protocols.raft.storage.snapshot.SnapshotDescriptor;
import io.atomix.protocols.raft.storage.snapshot.SnapshotReader;
import io.atomix.protocols.raft.storage.snapshot.SnapshotStore;
import io.atomix.protocols.raft.storage.snapshot.SnapshotWriter;
import io.atomix.utils.time.WallClockTimestamp;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A snapshot store that never overwrites a complete snapshot.
 *
 * <p>Atomix 3.1.12 names a snapshot file after its log index. A second snapshot at the same index
 * corrupts that file, and completing it deletes the file. This happens whenever the log stops
 * growing, for example during an election: a follower takes a snapshot while it receives the
 * leader's, or a restarted member repeats its last snapshot.
 *
 * <p>This store keeps a new snapshot in memory until it is completed, and then writes it only if it
 * is newer than the current one. It is thread-safe, because Atomix completes local snapshots on the
 * state machine thread and received snapshots on the Raft thread.
 */
public final class WriteOnceSnapshotStore extends SnapshotStore {
  private final Path directory;

  WriteOnceSnapshotStore(RaftStorage storage) {
    super(storage);
    this.directory = storage.directory().toPath();
  }

  /**
   * Replaces the snapshot store of a member that has not been started yet.
   *
   * @throws IllegalStateException if the Atomix version is not supported
   */
  public static void install(RaftContext raft) {
    try {
      Field field = RaftContext.class.getDeclaredField("snapshotStore");
      field.setAccessible(true);
      field.set(raft, new WriteOnceSnapshotStore(raft.getStorage()));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("unsupported Atomix version: expected 3.1.12", e);
    }
  }

  @Override
  public Snapshot newTemporarySnapshot(long index, WallClockTimestamp timestamp) {
    return new PendingSnapshot(super.newTemporarySnapshot(index, timestamp));
  }

  /** Writes an in-memory snapshot unless it is obsolete, and returns the current snapshot. */
  private synchronized Snapshot writeIfNewer(Snapshot content) {
    Snapshot current = getCurrentSnapshot();
    if (current != null && current.index() >= content.index()) {
      return current;
    }
    Path file = SnapshotFile.of(directory, content.index()).path();
    try {
      // An earlier attempt may have failed halfway, for example because the disk was full.
      Files.deleteIfExists(file);
    } catch (IOException e) {
      throw new UncheckedIOException("failed to delete the incomplete snapshot " + file, e);
    }
    return content.persist().complete();
  }

  /** An in-memory snapshot that ignores {@code persist} and is written by {@code complete}. */
  private final class PendingSnapshot extends Snapshot {
    private final Snapshot content;

    PendingSnapshot(Snapshot content) {
      super(
          SnapshotDescriptor.builder()
              .withIndex(content.index())
              .withTimestamp(content.timestamp().unixTimestamp())
              .build(),
          WriteOnceSnapshotStore.this);
      this.content = content;
    }

    @Override
    public SnapshotWriter openWriter() {
      return content.openWriter();
    }

    @Override
    public SnapshotReader openReader() {
      return content.openReader();
    }

    @Override
    public boolean isPersisted() {
      return false;
    }

    @Override
    public Snapshot complete() {
      return writeIfNewer(content);
    }
  }
}
