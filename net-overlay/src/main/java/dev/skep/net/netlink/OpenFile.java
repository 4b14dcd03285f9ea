package dev.skep.net.netlink;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.NoSuchElementException;

/**
 * An open regular file, with the operations on holes and shared blocks that the JDK does not
 * expose. Offsets and lengths are in bytes. Methods throw a {@link KernelException}.
 */
public final class OpenFile implements AutoCloseable {
  private static final int SEEK_DATA = 3;
  private static final int SEEK_HOLE = 4;
  private static final int PUNCH_HOLE_AND_KEEP_SIZE = 3;
  private static final long FICLONERANGE = 0x4020940dL;

  private static final long FS_IOC_FIEMAP = 0xc020660bL;
  private static final int FM_MAPPED_EXTENTS_OFFSET = 20;
  private static final int FM_FLAGS_OFFSET = 16;
  private static final int FM_EXTENT_COUNT_OFFSET = 24;
  private static final int FE_FLAGS_OFFSET = 40;
  private static final long FIEMAP_BYTES = 32;
  private static final long FIEMAP_EXTENT_BYTES = 56;
  private static final int FIEMAP_FLAG_SYNC = 1;
  private static final int FIEMAP_EXTENT_LAST = 1;
  private static final int FIEMAP_EXTENT_SHARED = 0x2000;

  /** Limits the memory for the extents of a fragmented file. */
  private static final int EXTENTS_PER_CALL = 256;

  private static final MethodHandle PREAD =
      Libc.downcall("pread", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_LONG);
  private static final MethodHandle PWRITE =
      Libc.downcall("pwrite", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_LONG);
  private static final MethodHandle LSEEK =
      Libc.downcall("lseek", JAVA_LONG, JAVA_INT, JAVA_LONG, JAVA_INT);
  private static final MethodHandle FTRUNCATE =
      Libc.downcall("ftruncate", JAVA_INT, JAVA_INT, JAVA_LONG);
  private static final MethodHandle FDATASYNC = Libc.downcall("fdatasync", JAVA_INT, JAVA_INT);
  private static final MethodHandle FALLOCATE =
      Libc.downcall("fallocate", JAVA_INT, JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_LONG);
  private static final MethodHandle IOCTL =
      Libc.variadic("ioctl", 2, JAVA_INT, JAVA_INT, JAVA_LONG, ADDRESS);

  private final int descriptor;

  OpenFile(int descriptor) {
    this.descriptor = descriptor;
  }

  /** Fills a native buffer, and returns the length, which is shorter only at the file's end. */
  public long read(MemorySegment buffer, long offset) {
    long done = 0;
    while (done < buffer.byteSize()) {
      MemorySegment rest = buffer.asSlice(done);
      long position = offset + done;
      int length =
          Libc.call(
              "read the file",
              errno ->
                  (long) PREAD.invokeExact(errno, descriptor, rest, rest.byteSize(), position));
      if (length == 0) {
        break;
      }
      done += length;
    }
    return done;
  }

  /** Writes all of a native buffer. */
  public void write(MemorySegment buffer, long offset) {
    for (long done = 0; done < buffer.byteSize(); ) {
      MemorySegment rest = buffer.asSlice(done);
      long position = offset + done;
      done +=
          Libc.call(
              "write the file",
              errno ->
                  (long) PWRITE.invokeExact(errno, descriptor, rest, rest.byteSize(), position));
    }
  }

  /** Returns the first offset from a given one that has data, or the maximum value if none has. */
  public long nextData(long offset) {
    return seek(offset, SEEK_DATA, Long.MAX_VALUE);
  }

  /** Returns the first offset from a given one that is in a hole or beyond the last byte. */
  public long nextHole(long offset) {
    return seek(offset, SEEK_HOLE, offset);
  }

  private long seek(long offset, int whence, long beyondEnd) {
    try {
      return Libc.callLong(
          "find the holes of the file",
          errno -> (long) LSEEK.invokeExact(errno, descriptor, offset, whence));
    } catch (KernelException e) {
      if (e.errno() == Errno.ENXIO) {
        return beyondEnd;
      }
      throw e;
    }
  }

  /** Writes the content to disk, and fails if any write has been lost since the file was opened. */
  public void flush() {
    Libc.call("flush the file", errno -> (int) FDATASYNC.invokeExact(errno, descriptor));
  }

  /** Shortens the file, or extends it with a hole. */
  public void setSize(long size) {
    Libc.call("resize the file", errno -> (int) FTRUNCATE.invokeExact(errno, descriptor, size));
  }

  /** Replaces a range with a hole, and returns false if the file system cannot do that. */
  public boolean punchHole(long offset, long length) {
    try {
      Libc.call(
          "create a hole in the file",
          errno ->
              (int)
                  FALLOCATE.invokeExact(
                      errno, descriptor, PUNCH_HOLE_AND_KEEP_SIZE, offset, length));
      return true;
    } catch (KernelException e) {
      if (e.errno() == Errno.EOPNOTSUPP) {
        return false;
      }
      throw e;
    }
  }

  /**
   * Makes the start of this file share the blocks of another file (ioctl_ficlonerange(2)).
   *
   * @param length a multiple of the block size, or 0 for the whole source
   * @return false if the file system cannot do that for these files
   */
  public boolean cloneFrom(OpenFile source, long length) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment range = arena.allocateFrom(JAVA_LONG, source.descriptor, 0, length, 0);
      Libc.call(
          "clone the file",
          errno -> (int) IOCTL.invokeExact(errno, descriptor, FICLONERANGE, range));
      return true;
    } catch (KernelException _) {
      // File systems use many codes for this. Any other cause also makes an ordinary copy fail.
      return false;
    }
  }

  /** Returns the number of extents, or 0 if the file system does not report it. */
  public long countExtents() {
    try (Arena arena = Arena.ofConfined()) {
      // A struct fiemap for the whole file. Without room for extents, the kernel only counts them.
      MemorySegment map = arena.allocateFrom(JAVA_LONG, 0, Long.MAX_VALUE, 0, 0);
      Libc.call(
          "count the extents of the file",
          errno -> (int) IOCTL.invokeExact(errno, descriptor, FS_IOC_FIEMAP, map));
      return Integer.toUnsignedLong(map.get(JAVA_INT, FM_MAPPED_EXTENTS_OFFSET));
    } catch (KernelException _) {
      return 0;
    }
  }

  /**
   * A range of a file that is contiguous on disk.
   *
   * @param physical the position of its first byte in the file system
   */
  public record Extent(long start, long end, long physical) {}

  /**
   * Flushes the file, and returns the extents that it shares with other files, in order. It omits
   * those whose position does not identify their content, such as compressed ones. The iterator is
   * valid until the file is closed.
   */
  public Iterator<Extent> sharedExtents() {
    return new Iterator<>() {
      private final Deque<Extent> extents = new ArrayDeque<>();
      private long offset;

      @Override
      public boolean hasNext() {
        while (extents.isEmpty() && offset >= 0) {
          offset = readSharedExtents(offset, extents);
        }
        return !extents.isEmpty();
      }

      @Override
      public Extent next() {
        if (!hasNext()) {
          throw new NoSuchElementException();
        }
        return extents.remove();
      }
    };
  }

  /** Returns the offset at which to continue, or -1 after the last extent. */
  private long readSharedExtents(long offset, Deque<Extent> extents) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment map =
          arena.allocate(FIEMAP_BYTES + EXTENTS_PER_CALL * FIEMAP_EXTENT_BYTES, Long.BYTES);
      map.setAtIndex(JAVA_LONG, 0, offset);
      map.setAtIndex(JAVA_LONG, 1, Long.MAX_VALUE - offset);
      map.set(JAVA_INT, FM_FLAGS_OFFSET, FIEMAP_FLAG_SYNC);
      map.set(JAVA_INT, FM_EXTENT_COUNT_OFFSET, EXTENTS_PER_CALL);
      Libc.call(
          "list the extents of the file",
          errno -> (int) IOCTL.invokeExact(errno, descriptor, FS_IOC_FIEMAP, map));
      int count = map.get(JAVA_INT, FM_MAPPED_EXTENTS_OFFSET);
      long end = -1;
      for (int index = 0; index < count; index++) {
        // A struct fiemap_extent begins with the logical offset, the physical one, and the length.
        MemorySegment extent = map.asSlice(FIEMAP_BYTES + index * FIEMAP_EXTENT_BYTES);
        long start = extent.getAtIndex(JAVA_LONG, 0);
        end = start + extent.getAtIndex(JAVA_LONG, 2);
        if ((extent.get(JAVA_INT, FE_FLAGS_OFFSET) & ~FIEMAP_EXTENT_LAST) == FIEMAP_EXTENT_SHARED) {
          extents.add(new Extent(start, end, extent.getAtIndex(JAVA_LONG, 1)));
        }
      }
      return count < EXTENTS_PER_CALL ? -1 : end;
    } catch (KernelException _) {
      // The caller then reads the file, which reports any problem of the disk.
      return -1;
    }
  }

  /** Closes the file. Must be called only once. */
  @Override
  public void close() {
    Libc.close(descriptor);
  }
}
