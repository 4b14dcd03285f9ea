package dev.skep.agent.transfer;

import static dev.skep.agent.transfer.ChangeHistory.BLOCK_BYTES;

import dev.skep.agent.transfer.ChangeTracker.Changes;
import dev.skep.net.netlink.FileHandle;
import dev.skep.net.netlink.OpenFile;
import dev.skep.net.netlink.OpenFile.Extent;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.BitSet;
import java.util.Iterator;

/**
 * Makes one local file equal to another. It changes only what differs, so without reflinks, a copy
 * that is already equal keeps its ctime. Only the thread that created it may use it.
 */
final class FileCopier implements AutoCloseable {
  /** Two buffers of this size fit into the second-level cache of a processor. */
  private static final int BUFFER_BYTES = 256 * 1024;

  /**
   * Cloning an extent takes about as long as comparing this many bytes. Each clone makes the later
   * writes of a database split more extents, so the pauses would otherwise keep growing.
   */
  private static final long MIN_BYTES_PER_EXTENT = 128 * 1024;

  /** Cloning this many extents is fast, whatever the file's size. */
  private static final long FEW_EXTENTS = 256;

  private final Arena arena = Arena.ofConfined();
  private final MemorySegment wanted = arena.allocate(BUFFER_BYTES, BLOCK_BYTES);
  private final MemorySegment present = arena.allocate(BUFFER_BYTES, BLOCK_BYTES);
  private final Meter meter;

  /** Receives the length of each part of a file before it is copied, and can end the copy. */
  interface Meter {
    void add(long bytes) throws IOException;
  }

  FileCopier(Meter meter) {
    this.meter = meter;
  }

  /**
   * Copies the content of a regular file, and its holes.
   *
   * @param size the size that the copy gets, even if the original has grown since it was listed
   * @param temporary whether the file will be copied again soon. If the file system has reflinks,
   *     the copy is then left empty, because that makes the next clone faster.
   * @param changes records what changes in the copy
   */
  void copyContent(
      FileHandle original, FileHandle copy, long size, boolean temporary, Changes changes)
      throws IOException {
    try (OpenFile from = original.open(false);
        OpenFile to = copy.open(true)) {
      // The first copy has nothing to compare with. The live pass must prepare a comparison.
      boolean clone = (!temporary && copy.status().size() == 0) || !isFragmented(from, size);
      if (clone
          && temporary
          && size >= BUFFER_BYTES
          && changes.cloneInto(copy, to, from, BUFFER_BYTES)) {
        to.setSize(0);
        return;
      }
      // A clone cannot end in the middle of a longer file's block.
      resize(copy, to, size, changes);
      if (clone && size > 0 && changes.cloneInto(copy, to, from, 0)) {
        resize(copy, to, size, changes);
        return;
      }
      for (long position = 0; position < size; ) {
        long data = Math.min(size, from.nextData(position));
        clear(to, position, data, changes);
        position = Math.min(size, from.nextHole(data));
        copyRange(from, to, data, position, changes);
        meter.add(0);
      }
    }
  }

  private static boolean isFragmented(OpenFile file, long size) {
    return size > FEW_EXTENTS * BLOCK_BYTES
        && file.countExtents() > Math.max(FEW_EXTENTS, size / MIN_BYTES_PER_EXTENT);
  }

  private static void resize(FileHandle copy, OpenFile opened, long size, Changes changes) {
    long present = copy.status().size();
    if (present != size) {
      changes.add(Math.min(present, size), Math.max(present, size));
      opened.setSize(size);
    }
  }

  private void clear(OpenFile copy, long start, long end, Changes changes) throws IOException {
    if (start >= end || copy.nextData(start) >= end) {
      return;
    }
    changes.add(start, end);
    if (!copy.punchHole(start, end - start)) {
      wanted.fill((byte) 0);
      for (long offset = start; offset < end; offset += BUFFER_BYTES) {
        long length = Math.min(BUFFER_BYTES, end - offset);
        meter.add(length);
        writeDifferences(copy, offset, length, changes);
      }
    }
  }

  private void copyRange(OpenFile from, OpenFile to, long start, long end, Changes changes)
      throws IOException {
    long hole = -1;
    for (long offset = start; offset < end; offset += BUFFER_BYTES) {
      long length = from.read(wanted.asSlice(0, Math.min(BUFFER_BYTES, end - offset)), offset);
      if (length == 0) {
        return;
      }
      meter.add(length);
      if (hole < offset) {
        hole = to.nextHole(offset);
      }
      if (hole < offset + length) {
        // A hole equals a block of zeros, but the original has reserved that space.
        changes.add(offset, offset + length);
        to.write(wanted.asSlice(0, length), offset);
      } else {
        writeDifferences(to, offset, length, changes);
      }
    }
  }

  /** Writes each run of blocks in which the copy differs from {@link #wanted}. */
  private void writeDifferences(OpenFile copy, long offset, long length, Changes changes)
      throws IOException {
    if (copy.read(present.asSlice(0, length), offset) != length) {
      throw new IOException("another process has shortened the copy");
    }
    for (long start = 0; start < length; ) {
      long equal = MemorySegment.mismatch(wanted, start, length, present, start, length);
      if (equal < 0) {
        return;
      }
      start += equal - equal % BLOCK_BYTES;
      long end = start;
      do {
        end = Math.min(length, end + BLOCK_BYTES);
      } while (end < length && differs(end, Math.min(length, end + BLOCK_BYTES)));
      changes.add(offset + start, offset + end);
      copy.write(wanted.asSlice(start, end - start), offset + start);
      start = end;
    }
  }

  private boolean differs(long start, long end) {
    return MemorySegment.mismatch(wanted, start, end, present, start, end) >= 0;
  }

  /** Returns the blocks in which two files differ. It does not read the extents that they share. */
  BitSet compareClones(FileHandle previous, FileHandle current) throws IOException {
    long size = Math.min(previous.status().size(), current.status().size());
    BitSet blocks = new BitSet();
    try (OpenFile first = previous.open(false);
        OpenFile second = current.open(false)) {
      markData(first, size, blocks);
      markData(second, size, blocks);
      clearShared(first.sharedExtents(), second.sharedExtents(), size, blocks);
      for (int block = blocks.nextSetBit(0); block >= 0; block = blocks.nextSetBit(block)) {
        long offset = (long) block * BLOCK_BYTES;
        long run = blocks.get(block, block + BUFFER_BYTES / BLOCK_BYTES).nextClearBit(0);
        long length = Math.min(run * BLOCK_BYTES, size - offset);
        meter.add(length);
        if (first.read(present.asSlice(0, length), offset) != length
            || second.read(wanted.asSlice(0, length), offset) != length) {
          throw new IOException("another process has shortened the copy");
        }
        for (long start = 0; start < length; start += BLOCK_BYTES) {
          blocks.set(block++, differs(start, Math.min(length, start + BLOCK_BYTES)));
        }
      }
    }
    ChangeTracker.mark(blocks, size, Math.max(previous.status().size(), current.status().size()));
    return blocks;
  }

  private static void markData(OpenFile file, long size, BitSet blocks) {
    for (long data = file.nextData(0); data < size; ) {
      long hole = Math.min(size, file.nextHole(data));
      ChangeTracker.mark(blocks, data, hole);
      data = file.nextData(hole);
    }
  }

  private static void clearShared(
      Iterator<Extent> firsts, Iterator<Extent> seconds, long size, BitSet blocks) {
    Extent first = new Extent(0, 0, 0);
    Extent second = first;
    while (first.end() <= second.end() ? firsts.hasNext() : seconds.hasNext()) {
      if (first.end() <= second.end()) {
        first = firsts.next();
      } else {
        second = seconds.next();
      }
      long start = Math.ceilDiv(Math.max(first.start(), second.start()), BLOCK_BYTES);
      long end = Math.min(size, Math.min(first.end(), second.end())) / BLOCK_BYTES;
      if (start < end && first.physical() - first.start() == second.physical() - second.start()) {
        blocks.clear((int) start, (int) end);
      }
    }
  }

  @Override
  public void close() {
    arena.close();
  }
}
