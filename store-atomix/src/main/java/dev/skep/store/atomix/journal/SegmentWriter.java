package dev.skep.store.atomix.journal;

import dev.skep.store.atomix.log.FileChannels;
import dev.skep.store.atomix.log.RaftSettings;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.storage.StorageException;
import io.atomix.storage.journal.Indexed;
import io.atomix.storage.journal.JournalReader;
import io.atomix.storage.journal.JournalSegment;
import io.atomix.storage.journal.JournalWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes a Raft log segment in the Atomix format, but preallocates disk blocks and skips redundant
 * syncs.
 *
 * <p>Atomix syncs whenever entries are committed, although they are already durable by then, which
 * would add a second sync to every commit. It also does not preallocate segments, so appends are
 * slower and a full disk can cause a torn write.
 *
 * <p>After a failed sync, the contents of the disk are unknown, even if a later sync appears to
 * succeed. All later flushes therefore fail as well.
 */
public final class SegmentWriter implements JournalWriter<RaftLogEntry> {
  /** Size of the header that precedes each entry and holds its length and checksum. */
  private static final int HEADER_BYTES = 2 * Integer.BYTES;

  /**
   * Number of bytes to preallocate at a time. A larger value would delay the commit that triggers
   * the preallocation.
   */
  private static final int PREALLOCATION_BYTES = 1 << 20;

  private final JournalWriter<RaftLogEntry> writer;
  private final FileChannel file;
  private final long limit;
  private final SyncAction sync;
  private final Consumer<IOException> onFailure;
  private final RecentEntries recent = new RecentEntries();

  /** File offset up to which blocks are known to be allocated. */
  private long allocatedBytes;

  /**
   * Whether the file may have unsynced data. Initially true, because data written before this
   * writer was installed may not be durable.
   */
  private boolean dirty = true;

  private @Nullable IOException failure;

  /** Blocks until all written data is durable. */
  interface SyncAction {
    void run() throws IOException;
  }

  /**
   * Wraps an Atomix writer.
   *
   * @param writer the original writer
   * @param file the channel of the same segment
   * @param limit the maximum file size in bytes
   * @param sync syncs the file's contents to disk
   * @param onFailure called once if a sync fails
   */
  SegmentWriter(
      JournalWriter<RaftLogEntry> writer,
      FileChannel file,
      long limit,
      SyncAction sync,
      Consumer<IOException> onFailure) {
    this.writer = writer;
    this.file = file;
    this.limit = limit;
    this.sync = sync;
    this.onFailure = onFailure;
  }

  /**
   * Returns the writer for a segment, and injects it into Atomix on first use.
   *
   * @param onFailure called once if a sync fails
   * @throws ReflectiveOperationException if the Atomix version is not 3.1.12
   */
  @SuppressWarnings("unchecked")
  public static SegmentWriter install(
      JournalSegment<RaftLogEntry> segment, Consumer<IOException> onFailure)
      throws ReflectiveOperationException {
    Object outer = segment.writer();
    Field inner = field(outer, "writer");
    if (inner.get(outer) instanceof SegmentWriter existing) {
      return existing;
    }
    FileChannel file = (FileChannel) field(outer, "channel").get(outer);
    // Sync only the contents. The file's timestamps need not be durable.
    SegmentWriter created =
        new SegmentWriter(
            (JournalWriter<RaftLogEntry>) inner.get(outer),
            file,
            segment.descriptor().maxSegmentSize(),
            () -> file.force(false),
            onFailure);
    inner.set(outer, created);
    return created;
  }

  private static Field field(Object owner, String name) throws NoSuchFieldException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }

  /**
   * Wraps the segment's readers so that they check this writer's cache before reading the file.
   *
   * @throws ReflectiveOperationException if the Atomix version is not 3.1.12
   */
  @SuppressWarnings("unchecked")
  public void wrapReaders(JournalSegment<RaftLogEntry> segment)
      throws ReflectiveOperationException {
    for (Object outer : (Set<?>) field(segment, "readers").get(segment)) {
      Field inner = field(outer, "reader");
      if (!(inner.get(outer) instanceof SegmentReader)) {
        inner.set(outer, new SegmentReader((JournalReader<RaftLogEntry>) inner.get(outer), this));
      }
    }
  }

  /** Returns a recently written entry, or null if it is not cached. */
  @Nullable Indexed<RaftLogEntry> recent(long index) {
    return recent.get(index);
  }

  /** Returns the file offset at which the next entry will be written. */
  public long position() throws IOException {
    return file.position();
  }

  /** Fills the file with zeros from the end of the last entry to the given offset. */
  public void zeroUpTo(long end) throws IOException {
    writeZeros(position(), end);
  }

  private void writeZeros(long begin, long end) throws IOException {
    dirty = true;
    ByteBuffer zeros = ByteBuffer.allocateDirect(PREALLOCATION_BYTES);
    for (long offset = begin; offset < end; offset += PREALLOCATION_BYTES) {
      zeros.clear().limit((int) Math.min(PREALLOCATION_BYTES, end - offset));
      FileChannels.writeFully(file, zeros, offset);
    }
  }

  /**
   * Ensures that disk blocks are allocated for the next entry.
   *
   * @throws StorageException if the disk is full, in which case no part of the entry has been
   *     written
   */
  public void preallocate() {
    try {
      long needed = Math.min(limit, position() + RaftSettings.MAX_ENTRY_BYTES + HEADER_BYTES);
      if (needed > allocatedBytes) {
        long begin = Math.max(allocatedBytes, position());
        long end = Math.min(limit, needed + PREALLOCATION_BYTES);
        writeZeros(begin, end);
        allocatedBytes = end;
      }
    } catch (IOException e) {
      throw new StorageException("failed to allocate disk space for the next Raft log entry", e);
    }
  }

  @Override
  public void flush() {
    if (failure != null) {
      throw new UncheckedIOException("an earlier sync of the Raft log failed", failure);
    }
    if (dirty && file.isOpen()) {
      try {
        sync.run();
      } catch (IOException e) {
        failure = e;
        onFailure.accept(e);
        throw new UncheckedIOException("failed to sync the Raft log", e);
      }
      dirty = false;
    }
  }

  @Override
  public <T extends RaftLogEntry> Indexed<T> append(T entry) {
    preallocate();
    dirty = true;
    Indexed<T> appended = writer.append(entry);
    recent.add(appended.cast());
    return appended;
  }

  @Override
  public void append(Indexed<RaftLogEntry> entry) {
    preallocate();
    dirty = true;
    writer.append(entry);
    recent.clear();
  }

  @Override
  public void reset(long index) {
    dirty = true;
    recent.clear();
    writer.reset(index);
  }

  @Override
  public void truncate(long index) {
    dirty = true;
    recent.clear();
    writer.truncate(index);
  }

  @Override
  public void commit(long index) {
    writer.commit(index);
  }

  @Override
  public long getLastIndex() {
    return writer.getLastIndex();
  }

  @Override
  public Indexed<RaftLogEntry> getLastEntry() {
    return writer.getLastEntry();
  }

  @Override
  public long getNextIndex() {
    return writer.getNextIndex();
  }

  /** Closes the underlying Atomix writer, which also flushes the segment. */
  @Override
  public void close() {
    writer.close();
  }
}
