package dev.skep.agent.transfer;

import static dev.skep.agent.transfer.ChangeHistory.BLOCK_BYTES;

import dev.skep.api.util.AtomicFile;
import dev.skep.net.netlink.FileHandle;
import dev.skep.net.netlink.FileHandle.Status;
import dev.skep.net.netlink.OpenFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Collects the blocks that one {@link LocalMirror} changes, and adds them to the {@link
 * ChangeHistory}. It tracks nothing until it is started.
 */
final class ChangeTracker implements AutoCloseable {
  /** The file systems on which a physical offset identifies the data of an extent. */
  private static final Set<String> REFLINK_FILE_SYSTEMS = Set.of("xfs", "btrfs");

  /** Has the previous content of each file that was replaced with a clone. */
  private final Path clones;

  private final Map<Long, Changes> byInode = new HashMap<>();
  private @Nullable Path historyFile;
  private @Nullable ChangeHistory history;
  private boolean hasReflinks;
  private int maxBytes;
  private long bitmapBytes;

  /** Creates a tracker that keeps its temporary files in the mirror's state directory. */
  ChangeTracker(Path state) {
    this.clones = state.resolve("previous");
  }

  /**
   * Removes the history durably, because a crash can keep a write and lose its ctime. This must
   * precede any change of the files.
   *
   * @param maxBytes this volume's share of {@link ChangeHistory#MAX_BYTES}
   */
  void start(Path file, int maxBytes) throws IOException {
    this.maxBytes = maxBytes;
    historyFile = file;
    history = ChangeHistory.read(file);
    if (Files.deleteIfExists(file)) {
      AtomicFile.syncParent(file);
    }
    AtomicFile.deleteTree(clones);
    hasReflinks = REFLINK_FILE_SYSTEMS.contains(Files.getFileStore(file.resolveSibling("")).type());
  }

  /**
   * Returns the record of a regular file that is about to change.
   *
   * @param path the path that the file will have
   * @param size the size that the file will have
   */
  Changes track(String path, Status before, long size) {
    Changes changes = byInode.get(before.inode());
    if (changes == null) {
      changes = new Changes(path, ListedFile.versionOf(before));
      if (history != null && PassPlan.isWorthPatching(path, before.size(), byInode.size())) {
        changes.complete = true;
        byInode.put(before.inode(), changes);
      }
    }
    changes.reserve(Math.max(size, before.size()));
    return changes;
  }

  /**
   * Writes the history, after the files have been flushed.
   *
   * @param verified whether all files equal their originals. Only that can begin a new history.
   */
  void save(FileTree files, boolean verified, FileCopier.Meter meter) throws IOException {
    if (historyFile == null || (history == null && !verified)) {
      return;
    }
    List<ChangeHistory.Entry> entries = new ArrayList<>();
    files.reset();
    try (FileCopier copier = new FileCopier(meter)) {
      for (Changes changes : byInode.values()) {
        try (FileHandle file = files.find(changes.path)) {
          if (file != null && changes.describes(file.status())) {
            entries.add(changes.finish(file, copier));
          }
        }
      }
    }
    entries.removeIf(entry -> entry.from().equals(entry.to()));
    Objects.requireNonNullElseGet(history, ChangeHistory::new)
        .write(historyFile, entries, maxBytes);
  }

  @Override
  public void close() throws IOException {
    AtomicFile.deleteTree(clones);
  }

  /** Sets the bits of the blocks that overlap a range of bytes. */
  static void mark(BitSet blocks, long start, long end) {
    if (start < end) {
      blocks.set(
          Math.toIntExact(start / BLOCK_BYTES), Math.toIntExact(Math.ceilDiv(end, BLOCK_BYTES)));
    }
  }

  /** The changes of one file. */
  final class Changes {
    private final String path;
    private final String version;
    private final BitSet blocks = new BitSet();
    private long reservedBytes;

    /** Whether all changes since the version are known. */
    private boolean complete;

    /** Whether the changes are found later, by a comparison with a clone. */
    private boolean hasClone;

    private Changes(String path, String version) {
      this.path = path;
      this.version = version;
    }

    private void reserve(long size) {
      long more = Math.max(0, size / BLOCK_BYTES / Byte.SIZE - reservedBytes);
      complete &= bitmapBytes + more <= maxBytes;
      if (complete) {
        reservedBytes += more;
        bitmapBytes += more;
      }
    }

    /** Records a range of bytes that is about to change. */
    void add(long start, long end) {
      if (complete && !hasClone) {
        mark(blocks, start, end);
      }
    }

    /** Calls {@link OpenFile#cloneFrom}, which does not report what it changes. */
    boolean cloneInto(FileHandle file, OpenFile copy, OpenFile original, long length)
        throws IOException {
      if (complete && !hasClone && hasReflinks) {
        Path clone = Files.createFile(AtomicFile.directory(clones).resolve(version));
        try (FileHandle handle = FileHandle.of(clone);
            OpenFile previous = handle.open(true)) {
          hasClone = previous.cloneFrom(copy, 0);
          hasReflinks = hasClone;
        }
      }
      if (!complete || hasClone) {
        return copy.cloneFrom(original, length);
      }
      // Even a clone that fails can have replaced a part of the file, which changes its ctime.
      FileHandle.Time before = file.status().changed();
      boolean cloned = copy.cloneFrom(original, length);
      complete = !cloned && file.status().changed().equals(before);
      return cloned;
    }

    /** A skipped capture leaves a cloned file empty, and all of its blocks would seem changed. */
    private boolean describes(Status file) {
      return complete && equals(byInode.get(file.inode())) && file.isRegular() && file.size() > 0;
    }

    private ChangeHistory.Entry finish(FileHandle file, FileCopier copier) throws IOException {
      if (hasClone) {
        try (FileHandle previous = FileHandle.of(clones.resolve(version))) {
          blocks.or(copier.compareClones(previous, file));
        }
      }
      return new ChangeHistory.Entry(version, ListedFile.versionOf(file.status()), blocks, 0);
    }
  }
}
