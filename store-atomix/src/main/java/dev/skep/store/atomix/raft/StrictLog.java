package dev.skep.store.atomix.raft;

import dev.skep.api.util.AtomicFile;
import dev.skep.store.atomix.journal.SegmentWriter;
import dev.skep.store.atomix.log.LogPosition;
import dev.skep.store.atomix.snapshot.SnapshotRetention;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.impl.RaftServiceManager;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.storage.log.RaftLog;
import io.atomix.protocols.raft.storage.log.RaftLogReader;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.storage.journal.Indexed;
import io.atomix.storage.journal.JournalSegment;
import io.atomix.storage.journal.SegmentedJournal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Works around durability and consistency bugs in the Atomix log. This class is confined to the
 * Raft thread. Only this class, {@link HeartbeatSender} and {@link SegmentWriter} access Atomix by
 * reflection, and they depend on the fields of version 3.1.12.
 *
 * <p>Atomix has a flush-on-commit option but does not pass it to the journal. Its readers do not
 * detect when entries that they have buffered are replaced. If writing a snapshot fails, it waits
 * for that snapshot forever.
 */
final class StrictLog {
  private final RaftContext raft;
  private final SnapshotRetention snapshotRetention;
  private final SegmentedJournal<RaftLogEntry> journal;
  private final Field currentSegment;
  private final Field compaction;
  private final RaftLogReader applyReader;
  private final Consumer<Throwable> onFatalError;
  private @Nullable SegmentWriter prepared;
  private volatile boolean syncFailed;

  /**
   * Wraps the log of a Raft context.
   *
   * @param onFatalError called when a sync fails and the contents of the disk are unknown; the
   *     member must then stop
   */
  @SuppressWarnings("unchecked")
  StrictLog(
      RaftContext raft, SnapshotRetention snapshotRetention, Consumer<Throwable> onFatalError) {
    this.raft = raft;
    this.snapshotRetention = snapshotRetention;
    this.onFatalError = onFatalError;
    try {
      this.journal =
          (SegmentedJournal<RaftLogEntry>) field(RaftLog.class, "journal").get(raft.getLog());
      this.currentSegment = field(SegmentedJournal.class, "currentSegment");
      this.compaction = field(RaftServiceManager.class, "compactFuture");
      this.applyReader =
          (RaftLogReader) field(RaftServiceManager.class, "reader").get(raft.getServiceManager());
      field(SegmentedJournal.class, "flushOnCommit").set(journal, true);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("unsupported Atomix version: expected 3.1.12", e);
    }
  }

  private static Field field(Class<?> type, String name) throws NoSuchFieldException {
    Field field = type.getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }

  /** Syncs all appended entries to disk. */
  void flush() {
    prepareSegment();
    raft.getLogWriter().flush();
    wrapReaders();
  }

  /**
   * Wraps the current segment's readers. A reader that has moved to a new segment initially reads
   * directly from the file.
   */
  private void wrapReaders() {
    JournalSegment<RaftLogEntry> segment = current();
    try {
      writer(segment).wrapReaders(segment);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("unsupported Atomix version: expected 3.1.12", e);
    }
  }

  /**
   * Preallocates the current segment and syncs its directory, unless this has already been done.
   */
  void prepareSegment() {
    JournalSegment<RaftLogEntry> segment = current();
    SegmentWriter writer = writer(segment);
    if (writer != prepared) {
      try {
        writer.preallocate();
        AtomicFile.syncParent(segment.file().file().toPath());
      } catch (IOException e) {
        throw new IllegalStateException(
            "failed to prepare a Raft log segment in " + journal.directory(), e);
      }
      prepared = writer;
    }
  }

  /**
   * Returns whether a disk sync has failed, in which case part of the log may never become durable.
   * May be called from any thread.
   */
  boolean hasFailed() {
    return syncFailed;
  }

  private void onSyncFailed(IOException cause) {
    syncFailed = true;
    onFatalError.accept(new UncheckedIOException("failed to sync the Raft log", cause));
  }

  /**
   * Discards the readers' read-ahead buffers. When a new leader's entries replace the end of the
   * log, Atomix resets only the readers that are past the truncation point. The other readers would
   * apply buffered entries that no longer exist, and then look for the next entry at the wrong
   * offset.
   */
  void discardReadAhead() {
    applyReader.reset(applyReader.getNextIndex());
    raft.getLogReader().reset(raft.getLogReader().getNextIndex());
  }

  /** The segment and file offset at which the next entry will be written. */
  record WritePosition(JournalSegment<RaftLogEntry> segment, long position) {}

  WritePosition writePosition() {
    JournalSegment<RaftLogEntry> segment = current();
    try {
      return new WritePosition(segment, writer(segment).position());
    } catch (IOException e) {
      throw new UncheckedIOException(
          "failed to determine the write position in " + segment.file().file(), e);
    }
  }

  /**
   * Overwrites the stale data after the end of a truncated log with zeros. Atomix clears only 512
   * KiB, and a stale entry that starts exactly where a new one ends would be read as the next
   * entry.
   *
   * @param previousEnd the write position before the truncation
   */
  @SuppressWarnings("ReferenceEquality") // Compares instances, not values.
  void zeroTruncatedTail(WritePosition previousEnd) {
    JournalSegment<RaftLogEntry> segment = current();
    try {
      if (segment == previousEnd.segment) {
        writer(segment).zeroUpTo(previousEnd.position);
      } else if (segment.index() < previousEnd.segment.index()) {
        writer(segment).zeroUpTo(segment.descriptor().maxSegmentSize());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(
          "failed to clear the truncated entries in " + segment.file().file(), e);
    }
  }

  /**
   * Finds the point at which the leader's log diverges from the local log.
   *
   * @return the last entry that both logs share, or empty if no local entry conflicts with the
   *     request or if the request's previous entry does not match
   */
  Optional<LogPosition> findDivergence(AppendRequest request) {
    long last = raft.getLogWriter().getLastIndex();
    LogPosition common = new LogPosition(request.prevLogTerm(), request.prevLogIndex());
    if (common.index() > 0 && term(common.index()) != common.term()) {
      return Optional.empty();
    }
    for (RaftLogEntry entry : request.entries()) {
      long index = common.index() + 1;
      if (index > last) {
        return Optional.empty();
      }
      if (term(index) != entry.term()) {
        return Optional.of(common);
      }
      common = new LogPosition(entry.term(), index);
    }
    return Optional.empty();
  }

  /** Returns the term of the entry at the given index, or zero if the entry is not in the log. */
  private long term(long index) {
    RaftLogReader reader = raft.getLogReader();
    if (reader.getNextIndex() != index) {
      reader.reset(index);
    }
    return reader.getNextIndex() == index && reader.hasNext() ? reader.next().entry().term() : 0;
  }

  /** Truncates the log after the given index. The change is durable when this method returns. */
  void truncate(long end) throws IOException {
    WritePosition previousEnd = writePosition();
    raft.getLogWriter().truncate(end);
    zeroTruncatedTail(previousEnd);
    discardReadAhead();
    flush();
    AtomicFile.syncParent(current().file().file().toPath());
    snapshotRetention.discardSegmentsAfter(end);
  }

  /**
   * Deletes the retained segments after Atomix has discarded the entire log and started a new one
   * after a snapshot.
   */
  void onLogReset() {
    try {
      snapshotRetention.discardSegmentsAfter(0);
    } catch (IOException e) {
      throw new UncheckedIOException(
          "failed to delete the retained segments of the Raft log in " + journal.directory(), e);
    }
  }

  /** Returns the position of the last entry in the log. */
  LogPosition end() {
    Indexed<RaftLogEntry> last = raft.getLogWriter().getLastEntry();
    return last == null ? LogPosition.NONE : new LogPosition(last.entry().term(), last.index());
  }

  @SuppressWarnings("unchecked")
  private JournalSegment<RaftLogEntry> current() {
    try {
      return (JournalSegment<RaftLogEntry>) currentSegment.get(journal);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("unsupported Atomix version: expected 3.1.12", e);
    }
  }

  private SegmentWriter writer(JournalSegment<RaftLogEntry> segment) {
    try {
      return SegmentWriter.install(segment, this::onSyncFailed);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("unsupported Atomix version: expected 3.1.12", e);
    }
  }

  /** Returns an object that identifies the snapshot in progress, or null if there is none. */
  @Nullable Object compaction() {
    try {
      return compaction.get(raft.getServiceManager());
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("unsupported Atomix version: expected 3.1.12", e);
    }
  }

  /** Abandons a stuck snapshot so that the next one can start. */
  void abandonCompaction() {
    try {
      if (compaction.get(raft.getServiceManager()) instanceof CompletableFuture<?> stuck) {
        compaction.set(raft.getServiceManager(), null);
        stuck.complete(null);
      }
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("unsupported Atomix version: expected 3.1.12", e);
    }
  }
}
