package dev.skep.net.netlink;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;

/** Bindings for file system calls that the JDK does not expose, for 64-bit Linux. */
public final class FileSystemCalls {
  private static final int STATVFS_BYTES = 112;
  private static final int F_FILES_OFFSET = 40;
  private static final int F_FFREE_OFFSET = 48;
  private static final int OWNER_READ_WRITE = 0600;

  private static final MethodHandle STATVFS = Libc.downcall("statvfs", JAVA_INT, ADDRESS, ADDRESS);
  private static final MethodHandle CREAT = Libc.downcall("creat", JAVA_INT, ADDRESS, JAVA_INT);
  private static final MethodHandle FALLOCATE =
      Libc.downcall("fallocate", JAVA_INT, JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_LONG);

  private FileSystemCalls() {}

  /** The inodes of a file system. Both numbers are 0 if it has no fixed number, as on Btrfs. */
  public record Inodes(long used, long free) {}

  /**
   * Returns the inodes of the file system that contains a path (statvfs(3)).
   *
   * @throws KernelException if the path is not accessible
   */
  public static Inodes inodes(String path) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment name = arena.allocateFrom(path);
      MemorySegment result = arena.allocate(STATVFS_BYTES, Long.BYTES);
      Libc.call("measure " + path, errno -> (int) STATVFS.invokeExact(errno, name, result));
      long total = result.get(JAVA_LONG, F_FILES_OFFSET);
      long free = result.get(JAVA_LONG, F_FFREE_OFFSET);
      return total <= 0 || free < 0 || free > total
          ? new Inodes(0, 0)
          : new Inodes(total - free, free);
    }
  }

  /**
   * Creates or truncates a file (creat(2)). Unlike the JDK, it reports the error number.
   *
   * @throws KernelException if the call fails
   */
  public static void create(String path) {
    Libc.close(open(path));
  }

  private static int open(String path) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment name = arena.allocateFrom(path);
      return Libc.call(
          "create " + path, errno -> (int) CREAT.invokeExact(errno, name, OWNER_READ_WRITE));
    }
  }

  /**
   * Creates or replaces a file, and allocates its blocks without writing them (fallocate(2)).
   *
   * @throws KernelException if the disk is full or the file system does not support allocation
   */
  public static void allocate(String path, long bytes) {
    int file = open(path);
    try {
      Libc.call(
          "allocate " + path, errno -> (int) FALLOCATE.invokeExact(errno, file, 0, 0L, bytes));
    } finally {
      Libc.close(file);
    }
  }
}
