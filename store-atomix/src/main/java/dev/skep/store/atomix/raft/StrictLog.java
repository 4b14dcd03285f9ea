package dev.skep.store.atomix.raft;

import dev.skep.store.atomix.journal.SegmentWriter;
import dev.skep.store.atomix.log.Durable;
import dev.skep.store.atomix.log.LogPosition;
import dev.skep.store.atomix.snapshot.OlderSnapshot;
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
 * Makes Atomix's log keep its promises, for the Raft thread. Only this class, {@link Heartbeats}
 * and {@link SegmentWriter} reach into Atomix by reflection; the fields are those of 3.1.12.
 *
 * <p>Atomix has a switch to flush what is committed, and loses it on the way to the journal. Its
 * readers do not notice when entries that they have read ahead are replaced. And when writing a
 * snapshot fails, it waits for that snapshot for ever.
 */
final class StrictLog {
  private final RaftContext raft;
  private final OlderSnapshot older;
  private final SegmentedJournal<RaftLogEntry> journal;
  private final Field currentSegment;
  private final Field compaction;
  private final RaftLogReader applied;
  private final Consumer<Throwable> failed;
  private @Nullable SegmentWriter prepared;
  private volatile boolean broken;

  /**
   * @param failed told when nobody knows any more what is on the disk: the member must not go on
   */
  @SuppressWarnings("unchecked")
  StrictLog(RaftContext raft, OlderSnapshot older, Consumer<Throwable> failed) {
    this.raft = raft;
    this.older = older;
    this.failed = failed;
    try {
      this.journal =
          (SegmentedJournal<RaftLogEntry>) field(RaftLog.class, "journal").get(raft.getLog());
      this.currentSegment = field(SegmentedJournal.class, "currentSegment");
      this.compaction = field(RaftServiceManager.class, "compactFuture");
      this.applied =
          (RaftLogReader) field(RaftServiceManager.class, "reader").get(raft.getServiceManager());
      field(SegmentedJournal.class, "flushOnCommit").set(journal, true);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this is not Atomix 3.1.12", e);
    }
  }

  private static Field field(Class<?> type, String name) throws NoSuchFieldException {
    Field field = type.getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }

  /** Puts everything that was appended on the disk. */
  void flush() {
    prepareSegment();
    raft.getLogWriter().flush();
    serveReaders();
  }

  /** A reader that has come to another segment has begun to read its file. */
  private void serveReaders() {
    JournalSegment<RaftLogEntry> segment = current();
    try {
      writer(segment).serveReaders(segment);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this is not Atomix 3.1.12", e);
    }
  }

  /** Makes a new segment ready for its entries, if that was not done yet. */
  void prepareSegment() {
    JournalSegment<RaftLogEntry> segment = current();
    SegmentWriter writer = writer(segment);
    if (writer != prepared) {
      try {
        writer.makeReady();
        Durable.syncDirectoryOf(segment.file().file().toPath());
      } catch (IOException e) {
        throw new IllegalStateException(
            "a segment of the log in " + journal.directory() + " cannot be prepared", e);
      }
      prepared = writer;
    }
  }

  /** Whether a part of the log may not be on the disk and never will be; for any thread. */
  boolean isBroken() {
    return broken;
  }

  private void broke(IOException cause) {
    broken = true;
    failed.accept(new UncheckedIOException("it cannot be written up to where the log goes", cause));
  }

  /**
   * Makes the readers read from the file what comes next. They read ahead, and when the end of the
   * log is replaced by a new leader's entries, Atomix tells only those that have passed that point:
   * the others would go on with what they have read, apply entries that do not exist any more, and
   * then find nothing at the place where they think the next one begins.
   */
  void forgetReadAhead() {
    applied.reset(applied.getNextIndex());
    raft.getLogReader().reset(raft.getLogReader().getNextIndex());
  }

  /** Where the next entry is written: in which segment, and where in it. */
  record Place(JournalSegment<RaftLogEntry> segment, long position) {}

  Place place() {
    JournalSegment<RaftLogEntry> segment = current();
    try {
      return new Place(segment, writer(segment).position());
    } catch (IOException e) {
      throw new UncheckedIOException("the end of " + segment.file().file() + " is not known", e);
    }
  }

  /**
   * Makes zeros of what is left behind the end of a log that became shorter. Atomix does so for
   * half a megabyte only, and an old entry that begins where a new one ends counts as the next.
   *
   * @param former where the log ended before
   */
  void clearBehind(Place former) {
    JournalSegment<RaftLogEntry> segment = current();
    try {
      if (segment == former.segment) {
        writer(segment).clear(former.position);
      } else if (segment.index() < former.segment.index()) {
        writer(segment).clear(segment.descriptor().maxSegmentSize());
      }
    } catch (IOException e) {
      throw new UncheckedIOException("the end of " + segment.file().file() + " is not cleared", e);
    }
  }

  /**
   * Where a leader's log parts from this one.
   *
   * @return the last entry that both have; empty if nothing here differs from what the leader
   *     sends, or if it does not fit
   */
  Optional<LogPosition> fork(AppendRequest request) {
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

  /** The term of an entry; zero if it is not in the log. */
  private long term(long index) {
    RaftLogReader reader = raft.getLogReader();
    if (reader.getNextIndex() != index) {
      reader.reset(index);
    }
    return reader.getNextIndex() == index && reader.hasNext() ? reader.next().entry().term() : 0;
  }

  /** Makes the log end earlier; that is on the disk when this returns. */
  void truncate(long end) throws IOException {
    Place former = place();
    raft.getLogWriter().truncate(end);
    clearBehind(former);
    forgetReadAhead();
    flush();
    Durable.syncDirectoryOf(current().file().file().toPath());
    older.giveUpLog(end);
  }

  /** Atomix has given up the whole log, and begins another behind a snapshot. */
  void begunAnew() {
    try {
      older.giveUpLog(0);
    } catch (IOException e) {
      throw new UncheckedIOException("the former log in " + journal.directory() + " stays", e);
    }
  }

  /** The last entry of the log. */
  LogPosition end() {
    Indexed<RaftLogEntry> last = raft.getLogWriter().getLastEntry();
    return last == null ? LogPosition.NONE : new LogPosition(last.entry().term(), last.index());
  }

  @SuppressWarnings("unchecked")
  private JournalSegment<RaftLogEntry> current() {
    try {
      return (JournalSegment<RaftLogEntry>) currentSegment.get(journal);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this is not Atomix 3.1.12", e);
    }
  }

  private SegmentWriter writer(JournalSegment<RaftLogEntry> segment) {
    try {
      return SegmentWriter.of(segment, this::broke);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this is not Atomix 3.1.12", e);
    }
  }

  /**
   * Stands for the snapshot that is being made or waits to come into force; null if there is none.
   */
  @Nullable Object compaction() {
    try {
      return compaction.get(raft.getServiceManager());
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this is not Atomix 3.1.12", e);
    }
  }

  /** Forgets a snapshot that will never come into force, so that the next one can be made. */
  void abandonCompaction() {
    try {
      if (compaction.get(raft.getServiceManager()) instanceof CompletableFuture<?> stuck) {
        compaction.set(raft.getServiceManager(), null);
        stuck.complete(null);
      }
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this is not Atomix 3.1.12", e);
    }
  }
}
