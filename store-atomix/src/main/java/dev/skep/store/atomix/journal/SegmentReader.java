package dev.skep.store.atomix.journal;

import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.storage.journal.Indexed;
import io.atomix.storage.journal.JournalReader;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/**
 * Reads the Raft log segment that is currently being written. The Atomix reader reads 512 KiB from
 * the file just to check for the next entry, so it is used only for entries that are not in the
 * writer's cache.
 */
final class SegmentReader implements JournalReader<RaftLogEntry> {
  private final JournalReader<RaftLogEntry> delegate;
  private final SegmentWriter writer;
  private @Nullable Indexed<RaftLogEntry> current;
  private long next;

  /**
   * Whether the file reader must be reset before use, because it may be at the wrong position or
   * may have buffered entries that were since replaced.
   */
  private boolean delegateIsStale;

  /**
   * Wraps an Atomix reader.
   *
   * @param delegate the original reader, whose current position this reader starts from
   */
  SegmentReader(JournalReader<RaftLogEntry> delegate, SegmentWriter writer) {
    this.delegate = delegate;
    this.writer = writer;
    copyDelegatePosition();
  }

  private void copyDelegatePosition() {
    current = delegate.getCurrentEntry();
    next = delegate.getNextIndex();
  }

  @Override
  public boolean hasNext() {
    return next < writer.getNextIndex();
  }

  @Override
  public Indexed<RaftLogEntry> next() {
    if (!hasNext()) {
      throw new NoSuchElementException("the segment ends before entry " + next);
    }
    Indexed<RaftLogEntry> recent = writer.recent(next);
    if (recent == null) {
      if (delegateIsStale) {
        delegate.reset(next);
        delegateIsStale = false;
      }
      recent = delegate.next();
    } else {
      delegateIsStale = true;
    }
    current = recent;
    next = recent.index() + 1;
    return recent;
  }

  @Override
  public void reset(long index) {
    Indexed<RaftLogEntry> previous = writer.recent(index - 1);
    delegateIsStale = previous != null;
    if (previous == null) {
      delegate.reset(index);
      copyDelegatePosition();
    } else {
      current = previous;
      next = index;
    }
  }

  @Override
  public void reset() {
    delegate.reset();
    delegateIsStale = false;
    copyDelegatePosition();
  }

  @Override
  public long getFirstIndex() {
    return delegate.getFirstIndex();
  }

  @Override
  public long getCurrentIndex() {
    return current == null ? 0 : current.index();
  }

  @Override
  public @Nullable Indexed<RaftLogEntry> getCurrentEntry() {
    return current;
  }

  @Override
  public long getNextIndex() {
    return next;
  }

  @Override
  public void close() {
    delegate.close();
  }
}
