package dev.skep.agent.transfer;

import dev.skep.net.netlink.FileHandle;
import dev.skep.net.netlink.FileHandle.Status;
import dev.skep.net.netlink.OpenFile;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Set;

/**
 * Makes one local file equal to another. It changes only what differs, so without reflinks, a copy
 * that is already equal keeps its ctime. Only the thread that created it may use it.
 */
final class FileCopier implements AutoCloseable {
  /** Two buffers of this size fit into the second-level cache of a processor. */
  private static final int BUFFER_BYTES = 256 * 1024;

  /** The unit in which differences are written. It is the page size of common databases. */
  private static final int BLOCK_BYTES = 8 * 1024;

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
   */
  void copyContent(FileHandle original, FileHandle copy, long size, boolean temporary)
      throws IOException {
    try (OpenFile from = original.open(false);
        OpenFile to = copy.open(true)) {
      // The first copy has nothing to compare with. The live pass must prepare a comparison.
      boolean clone = (!temporary && copy.status().size() == 0) || !isFragmented(from, size);
      if (clone && temporary && size >= BUFFER_BYTES && to.cloneFrom(from, BUFFER_BYTES)) {
        to.setSize(0);
        return;
      }
      // A clone cannot end in the middle of a longer file's block.
      resize(copy, to, size);
      if (clone && size > 0 && to.cloneFrom(from, 0)) {
        resize(copy, to, size);
        return;
      }
      for (long position = 0; position < size; ) {
        long data = Math.min(size, from.nextData(position));
        clear(to, position, data);
        position = Math.min(size, from.nextHole(data));
        copyRange(from, to, data, position);
        meter.add(0);
      }
    }
  }

  private static boolean isFragmented(OpenFile file, long size) {
    return size > FEW_EXTENTS * BLOCK_BYTES
        && file.countExtents() > Math.max(FEW_EXTENTS, size / MIN_BYTES_PER_EXTENT);
  }

  private static void resize(FileHandle copy, OpenFile opened, long size) {
    if (copy.status().size() != size) {
      opened.setSize(size);
    }
  }

  private void clear(OpenFile copy, long start, long end) throws IOException {
    if (start < end && copy.nextData(start) < end && !copy.punchHole(start, end - start)) {
      wanted.fill((byte) 0);
      for (long offset = start; offset < end; offset += BUFFER_BYTES) {
        long length = Math.min(BUFFER_BYTES, end - offset);
        meter.add(length);
        writeDifferences(copy, offset, length);
      }
    }
  }

  private void copyRange(OpenFile from, OpenFile to, long start, long end) throws IOException {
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
        to.write(wanted.asSlice(0, length), offset);
      } else {
        writeDifferences(to, offset, length);
      }
    }
  }

  /** Writes each run of blocks in which the copy differs from {@link #wanted}. */
  private void writeDifferences(OpenFile copy, long offset, long length) throws IOException {
    if (copy.read(present.asSlice(0, length), offset) != length) {
      throw new IOException("another process has shortened the copy");
    }
    for (long start = 0; start < length; start += BLOCK_BYTES) {
      long end = start;
      while (end < length && differs(end, Math.min(length, end + BLOCK_BYTES))) {
        end = Math.min(length, end + BLOCK_BYTES);
      }
      copy.write(wanted.asSlice(start, end - start), offset + start);
      start = end;
    }
  }

  private boolean differs(long start, long end) {
    return MemorySegment.mismatch(wanted, start, end, present, start, end) >= 0;
  }

  /** Copies the owner, extended attributes, ACLs, mode, and modification time of any file. */
  static void copyMetadata(FileHandle original, FileHandle copy) {
    Status wanted = original.status();
    Status present = copy.status();
    // Each step can undo a part of the later ones, but not of the earlier ones.
    if (present.user() != wanted.user() || present.group() != wanted.group()) {
      copy.setOwner(wanted.user(), wanted.group());
    }
    Set<String> names = new LinkedHashSet<>(copy.attributeNames());
    names.addAll(original.attributeNames());
    for (String name : names) {
      if (isCopied(name)) {
        String value = original.attribute(name);
        if (!Objects.equals(value, copy.attribute(name))) {
          copy.setAttribute(name, value);
        }
      }
    }
    if (!wanted.isSymbolicLink() && copy.status().mode() != wanted.mode()) {
      copy.setMode(wanted.mode());
    }
    if (!present.modified().equals(wanted.modified())) {
      copy.setModified(wanted.modified());
    }
  }

  /**
   * Selects the attributes that {@link Rsync} copies, and the SELinux label, which a container on
   * this host needs to read the copy. XFS shows each ACL a second time, as an SGI attribute.
   */
  private static boolean isCopied(String attribute) {
    return attribute.startsWith("system.")
        ? attribute.startsWith("system.posix_acl_")
        : !attribute.startsWith("trusted.SGI_ACL_");
  }

  @Override
  public void close() {
    arena.close();
  }
}
