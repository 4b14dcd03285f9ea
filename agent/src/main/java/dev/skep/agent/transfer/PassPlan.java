package dev.skep.agent.transfer;

import dev.skep.agent.transfer.TransferMessage.Listing;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ProtocolException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Applies the rule for changed files to one pass. It merges sorted lists on disk, so its memory
 * does not grow with the number of files.
 */
final class PassPlan {
  /** The key that precedes those of all files. */
  static final String NO_KEY = "";

  /**
   * The key that follows those of all files. It represents a {@link MirrorPass}, which rejects each
   * file that it skips, and does not touch a copy that is already equal.
   */
  static final String ALL_KEYS = "~";

  /** A bit in the first character of the key of a file that has hard links on either node. */
  static final int LINKED = 1;

  /** A bit in the first character of the key of a sparse file. */
  static final int SPARSE = 2;

  private static final int INODE_DIGITS = 20;

  /** With 2 MiB, a million changed inodes with hard links make 6% of the others be read again. */
  private static final int FILTER_BITS = 1 << 24;

  /** A smaller file is compared about as fast as its changes are tracked. */
  private static final long MIN_PATCHED_BYTES = 64 * 1024;

  /** The minimum size doubles after this many files, which leaves room for the large ones. */
  private static final int PATCHED_FILES_PER_SIZE = 2048;

  /** Limits the memory for the files of a {@link RedoLog}. */
  private static final int MAX_PATCHED_FILES = 12 * PATCHED_FILES_PER_SIZE;

  /** Limits the path of such a file, and the other strings that the source has listed for it. */
  private static final int MAX_PATCHED_TEXT_BYTES = 512;

  private final Listing listing;
  private final Path originals;
  private final Path copies;
  private final Path checkpoint;
  private final Map<String, String> patched;

  /** The hashes of the source's inodes that have hard links, one of which must be copied. */
  private final BitSet changedInodes = new BitSet();

  /** The hashes of the paths whose content could not be verified after they were copied. */
  private final BitSet rejectedPaths = new BitSet();

  /**
   * The work of a pass.
   *
   * @param files the number of files to copy
   * @param changedBytes the number of bytes that must be read of those files
   * @param neededBytes the disk usage of the original minus that of the copy
   */
  record Totals(long files, long changedBytes, long neededBytes) {}

  /**
   * A copy that equals a known version of an original. Both are regular files with one name.
   *
   * @param version the {@link ListedFile#version} that the original had
   */
  record Base(ListedFile original, String version, ListedFile copy) {
    boolean isRenamed() {
      return !original.path().equals(copy.path());
    }
  }

  interface Visitor {
    void visit(ListedFile original, @Nullable ListedFile copy, boolean unchanged)
        throws IOException;

    /** Visits a file that only the copy has. */
    default void visitExtra(ListedFile copy) throws IOException {}
  }

  /**
   * Creates a plan.
   *
   * @param originals the list of the source's files
   * @param copies the list of the target's files before the pass
   * @param patched the version of each copy that a {@link RedoLog} has made equal to its original,
   *     by path
   */
  PassPlan(
      Listing listing, Path originals, Path copies, Path checkpoint, Map<String, String> patched) {
    this.patched = patched;
    this.listing = listing;
    this.originals = originals;
    this.copies = copies;
    this.checkpoint = checkpoint;
  }

  /**
   * Selects the work. Must be called once, before the other methods.
   *
   * @param deletions receives the paths to delete first
   * @param queue receives the key, size, and path of each file to copy. Files with the same key
   *     must be in the same batch.
   */
  Totals select(OutputStream deletions, OutputStream queue) throws IOException {
    try (FileCursor cursor = new FileCursor(originals)) {
      ListedFile root = cursor.peek();
      if (root == null || !root.isDirectory() || !root.path().equals(ListedFile.ROOT)) {
        throw new ProtocolException("the source did not list the volume's directory");
      }
    }
    var selection =
        new Visitor() {
          long files;
          long changedBytes;
          long neededBytes;

          @Override
          public void visit(ListedFile original, @Nullable ListedFile copy, boolean unchanged)
              throws IOException {
            neededBytes += original.usedBytes() - (copy == null ? 0 : copy.usedBytes());
            if (unchanged) {
              return;
            }
            // rsync keeps a matching symbolic link or special file, even with the wrong hard links.
            if (copy != null
                && (copy.type() != original.type() || !(copy.isRegular() || copy.isDirectory()))) {
              NulLines.write(deletions, copy.path());
            }
            if (original.isLinked()) {
              changedInodes.set(hash(original.inode()));
            }
            enqueue(original, copy);
          }

          @Override
          public void visitExtra(ListedFile copy) throws IOException {
            neededBytes -= copy.usedBytes();
            NulLines.write(deletions, copy.path());
          }

          void enqueue(ListedFile original, @Nullable ListedFile copy) throws IOException {
            files++;
            long bytes = listing.sendsPages() ? original.dataBytes() : original.contentBytes();
            changedBytes += bytes;
            NulLines.write(queue, key(original, copy) + " " + bytes + " " + original.path());
          }
        };
    merge(selection);
    if (!changedInodes.isEmpty()) {
      merge((original, copy, unchanged) -> {
        if (unchanged && isLinkedToChange(original)) {
          selection.enqueue(original, copy);
        }
      });
    }
    return new Totals(selection.files, selection.changedBytes, selection.neededBytes);
  }

  /** Visits the originals in order. A file is unchanged unless {@link #select} has queued it. */
  void visit(Visitor visitor) throws IOException {
    merge((original, copy, unchanged) ->
        visitor.visit(original, copy, unchanged && !isLinkedToChange(original)));
  }

  /** Returns whether to track the blocks of a file, in addition to a number of other files. */
  static boolean isWorthPatching(String path, long size, int others) {
    return others < MAX_PATCHED_FILES
        && path.length() <= MAX_PATCHED_TEXT_BYTES
        && size >= MIN_PATCHED_BYTES << (others / PATCHED_FILES_PER_SIZE);
  }

  /**
   * Returns the bases of the originals that were changed or renamed.
   *
   * @param include selects unchanged originals in addition
   */
  List<Base> findBases(Predicate<ListedFile> include) throws IOException {
    record Known(String version, ListedFile copy) {}
    Map<String, Known> byInode = new HashMap<>();
    try (FileCursor source = new FileCursor(originals);
        FileCursor target = new FileCursor(copies);
        Checkpoint copied = Checkpoint.open(checkpoint, listing)) {
      for (ListedFile copy = target.take(); copy != null; copy = target.take()) {
        String version =
            canPatch(copy, copy.size(), byInode.size()) ? copied.originalOf(copy) : null;
        if (version != null && version.length() <= MAX_PATCHED_TEXT_BYTES) {
          ListedFile original = source.seek(copy.path());
          String inode = version.split("@", 2)[0];
          // A copy whose path now belongs to another original keeps that path.
          if (original == null
              || (original.inode().equals(inode)
                  && (!original.version().equals(version) || include.test(original)))) {
            byInode.put(inode, new Known(version, copy));
          }
        }
      }
    }
    List<Base> bases = new ArrayList<>();
    try (FileCursor source = new FileCursor(originals)) {
      for (ListedFile file = source.take();
          file != null && !byInode.isEmpty();
          file = source.take()) {
        Known known = byInode.remove(file.inode());
        if (known != null && canPatch(file, known.copy().size(), 0)) {
          bases.add(new Base(file, known.version(), known.copy()));
        }
      }
    }
    return bases;
  }

  private static boolean canPatch(ListedFile file, long size, int others) {
    return file.isRegular()
        && !file.isLinked()
        && isWorthPatching(file.path(), size, others)
        && file.version().length() + file.attributes().length() <= MAX_PATCHED_TEXT_BYTES;
  }

  /** Returns whether an original with hard links must be copied. */
  boolean hasLinkedChanges() {
    return !changedInodes.isEmpty();
  }

  /** Leaves a file that this pass has copied out of the checkpoint. */
  void reject(String path) {
    rejectedPaths.set(hash(path));
  }

  /** Returns the inode number of the original that has a key. */
  static String inodeOf(String key) {
    int start = 1;
    while (start < key.length() - 1 && key.charAt(start) == '0') {
      start++;
    }
    return key.substring(start);
  }

  /**
   * Writes the next checkpoint.
   *
   * @param results the list of the target's files after the pass
   * @param lastKey the highest key of the batches that have succeeded, or {@link #NO_KEY}
   */
  void writeCheckpoint(Path results, String lastKey, OutputStream output) throws IOException {
    Checkpoint.writeHeader(output, listing);
    try (FileCursor cursor = new FileCursor(results)) {
      merge((original, copy, unchanged) -> {
        ListedFile result = cursor.seek(original.path());
        if (result != null
            && original.changedBefore(listing.settledSeconds())
            && isCopied(original, copy, unchanged, result, lastKey)) {
          Checkpoint.writeEntry(output, original, result);
        }
      });
    }
  }

  /**
   * Fails unless the copy has exactly the files of the original, after all batches have succeeded.
   *
   * @param results the list of the target's files after the pass
   */
  void verify(Path results, String lastKey) throws IOException {
    try (FileCursor cursor = new FileCursor(results)) {
      merge((original, copy, unchanged) -> {
        rejectExtra(cursor.takeBefore(original.path()));
        ListedFile result = cursor.seek(original.path());
        if (result == null || !isCopied(original, copy, unchanged, result, lastKey)) {
          throw difference(original);
        }
      });
      rejectExtra(cursor.take());
    }
  }

  private static void rejectExtra(@Nullable ListedFile extra) throws IOException {
    if (extra != null) {
      throw difference(extra);
    }
  }

  private static IOException difference(ListedFile file) {
    return new IOException(
        ("the copy differs from the original at %s; make sure that no other process writes to the"
                + " volume, and that the target's file system stores times with nanoseconds")
            .formatted(file.name()));
  }

  private boolean isCopied(
      ListedFile original,
      @Nullable ListedFile copy,
      boolean unchanged,
      ListedFile result,
      String lastKey) {
    boolean touched = copy == null || !copy.version().equals(result.version());
    if (!result.resembles(original)) {
      return false;
    } else if (unchanged && !isLinkedToChange(original)) {
      // The pass changes the ctime of a directory or inode when it adds or removes another name.
      return !touched || original.isDirectory() || (copy != null && copy.isLinked());
    }
    // rsync skips a file that has vanished, and it may have returned since.
    return key(original, copy).compareTo(lastKey) <= 0
        && (touched || !original.isRegular() || lastKey.equals(ALL_KEYS))
        && !rejectedPaths.get(hash(original.path()));
  }

  /** rsync recognizes hard links only among the files of one run, so it needs all their names. */
  private boolean isLinkedToChange(ListedFile original) {
    return original.isLinked() && changedInodes.get(hash(original.inode()));
  }

  /** Returns the index of a string in a bit set of bounded size. */
  static int hash(String text) {
    return Math.floorMod(text.hashCode() * 0x9E3779B1 >>> 8, FILTER_BITS);
  }

  private static String key(ListedFile original, @Nullable ListedFile copy) {
    boolean linked = original.isLinked() || (copy != null && copy.isLinked());
    return (char) ('0' | (linked ? LINKED : 0) | (original.isSparse() ? SPARSE : 0))
        + "0".repeat(Math.max(0, INODE_DIGITS - original.inode().length()))
        + original.inode();
  }

  private boolean isPatched(ListedFile copy) {
    return !patched.isEmpty() && copy.version().equals(patched.get(copy.path()));
  }

  private void merge(Visitor visitor) throws IOException {
    try (FileCursor source = new FileCursor(originals);
        FileCursor target = new FileCursor(copies);
        Checkpoint copied = Checkpoint.open(checkpoint, listing)) {
      for (ListedFile original = source.take(); original != null; original = source.take()) {
        for (ListedFile extra = target.takeBefore(original.path());
            extra != null;
            extra = target.takeBefore(original.path())) {
          visitor.visitExtra(extra);
        }
        ListedFile copy = target.seek(original.path());
        visitor.visit(
            original, copy, copy != null && (copied.contains(original, copy) || isPatched(copy)));
      }
      for (ListedFile extra = target.take(); extra != null; extra = target.take()) {
        visitor.visitExtra(extra);
      }
    }
  }
}
