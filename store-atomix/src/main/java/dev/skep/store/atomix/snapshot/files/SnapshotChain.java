package dev.skep.store.atomix.snapshot.files;

import java.util.ArrayList;
import java.util.List;

/**
 * A full snapshot followed by a contiguous sequence of deltas. Together they contain the state up
 * to {@link #lastIndex()}. A chain without a full snapshot starts from the empty state.
 *
 * @param files the state files, in log order
 */
public record SnapshotChain(List<StateFile> files) {
  /** The chain that represents the empty state. */
  public static final SnapshotChain EMPTY = new SnapshotChain(List.of());

  public SnapshotChain {
    files = List.copyOf(files);
  }

  /** Returns the index of the last log entry in the chain, or zero for the empty state. */
  public long lastIndex() {
    return files.isEmpty() ? 0 : files.getLast().index();
  }

  /** Returns the log index of the full snapshot, or zero if the chain has none. */
  public long baseIndex() {
    return fullSnapshotBytes() == 0 ? 0 : files.getFirst().index();
  }

  /** Returns the size of the full snapshot in bytes, or zero if the chain has none. */
  public long fullSnapshotBytes() {
    return files.isEmpty() || !files.getFirst().isFullSnapshot() ? 0 : files.getFirst().bytes();
  }

  /** Returns the total size of the deltas in bytes. */
  public long deltaBytes() {
    return files.stream().mapToLong(StateFile::bytes).sum() - fullSnapshotBytes();
  }

  /**
   * Returns the result of adding a newer state file to this chain. A full snapshot replaces the
   * chain, and a delta extends it.
   */
  public SnapshotChain with(StateFile file) {
    if (file.isFullSnapshot()) {
      return new SnapshotChain(List.of(file));
    }
    if (file.previousIndex() != lastIndex()) {
      throw new IllegalArgumentException(
          file.name()
              + " does not continue the snapshot chain, which ends at index "
              + lastIndex());
    }
    List<StateFile> extended = new ArrayList<>(files);
    extended.add(file);
    return new SnapshotChain(extended);
  }
}
