package dev.skep.net.netlink;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A reference to a file of any type that does not open it (O_PATH in open(2)). No method follows a
 * symbolic link, waits for a FIFO, or opens a device, so root can use it in a directory that an
 * untrusted process changes at the same time.
 *
 * <p>Each character of a name or value is one byte. A name is a single path component. Methods
 * throw a {@link KernelException}, whose message does not contain the name.
 */
public final class FileHandle implements AutoCloseable {
  private static final int O_RDWR = 2;
  private static final int O_NOATIME = 0x40000;
  private static final int O_CLOEXEC = 0x80000;
  private static final int O_PATH = 0x200000;
  private static final int O_NOFOLLOW =
      System.getProperty("os.arch").equals("aarch64") ? 0x8000 : 0x20000;
  private static final int AT_FDCWD = -100;
  private static final int AT_EMPTY_PATH = 0x1000;
  private static final long UTIME_OMIT = (1L << 30) - 2;
  private static final int STATX_BASIC_STATS = 0x7ff;
  private static final int STATX_BYTES = 256;
  private static final int PATH_MAX = 4096;

  private static final int S_IFMT = 0170000;
  private static final int S_IFDIR = 0040000;
  private static final int S_IFREG = 0100000;
  private static final int S_IFLNK = 0120000;
  private static final int OWNER_ONLY = 0700;

  private static final MethodHandle OPENAT =
      Libc.variadic("openat", 3, JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT, JAVA_INT);
  private static final MethodHandle STATX =
      Libc.downcall("statx", JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT, JAVA_INT, ADDRESS);
  private static final MethodHandle MKDIRAT =
      Libc.downcall("mkdirat", JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT);
  private static final MethodHandle SYMLINKAT =
      Libc.downcall("symlinkat", JAVA_INT, ADDRESS, JAVA_INT, ADDRESS);
  private static final MethodHandle READLINKAT =
      Libc.downcall("readlinkat", JAVA_LONG, JAVA_INT, ADDRESS, ADDRESS, JAVA_LONG);
  private static final MethodHandle LINKAT =
      Libc.downcall("linkat", JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT, ADDRESS, JAVA_INT);
  private static final MethodHandle UNLINKAT =
      Libc.downcall("unlinkat", JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT);
  private static final MethodHandle CHOWN =
      Libc.downcall("chown", JAVA_INT, ADDRESS, JAVA_INT, JAVA_INT);
  private static final MethodHandle CHMOD = Libc.downcall("chmod", JAVA_INT, ADDRESS, JAVA_INT);
  private static final MethodHandle UTIMENSAT =
      Libc.downcall("utimensat", JAVA_INT, JAVA_INT, ADDRESS, ADDRESS, JAVA_INT);
  private static final MethodHandle LISTXATTR =
      Libc.downcall("listxattr", JAVA_LONG, ADDRESS, ADDRESS, JAVA_LONG);
  private static final MethodHandle GETXATTR =
      Libc.downcall("getxattr", JAVA_LONG, ADDRESS, ADDRESS, ADDRESS, JAVA_LONG);
  private static final MethodHandle SETXATTR =
      Libc.downcall("setxattr", JAVA_INT, ADDRESS, ADDRESS, ADDRESS, JAVA_LONG, JAVA_INT);
  private static final MethodHandle REMOVEXATTR =
      Libc.downcall("removexattr", JAVA_INT, ADDRESS, ADDRESS);

  /** Calls mknodat(2), for which glibc before 2.33 exports no function. */
  private static final MethodHandle SYSCALL =
      Libc.variadic("syscall", 1, JAVA_LONG, JAVA_LONG, JAVA_LONG, ADDRESS, JAVA_LONG, JAVA_LONG);

  private static final long SYS_MKNODAT =
      System.getProperty("os.arch").equals("aarch64") ? 33 : 259;

  /** The limit of a value, and of the list of names (xattr(7)). */
  private static final int XATTR_MAX_BYTES = 64 * 1024;

  private final int descriptor;

  private FileHandle(int descriptor) {
    this.descriptor = descriptor;
  }

  /**
   * A time of a file, since the epoch. It can be outside the range of {@link java.time.Instant}.
   */
  public record Time(long seconds, int nanos) {}

  /**
   * The result of statx(2).
   *
   * @param mode the type and the permissions
   * @param fileSystem the number of the device that contains the file
   * @param device the number of the device that a device node represents
   */
  public record Status(
      int mode,
      int user,
      int group,
      int links,
      long size,
      long fileSystem,
      long inode,
      long device,
      Time modified,
      Time changed) {
    /** Returns the bits of the mode that have the type. */
    public int type() {
      return mode & S_IFMT;
    }

    public boolean isDirectory() {
      return type() == S_IFDIR;
    }

    public boolean isRegular() {
      return type() == S_IFREG;
    }

    public boolean isSymbolicLink() {
      return type() == S_IFLNK;
    }
  }

  /** Returns a handle for a trusted path, in which symbolic links are followed. */
  public static FileHandle of(Path path) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment name = arena.allocateFrom(path.toString());
      return new FileHandle(open("open " + path, AT_FDCWD, name, O_PATH));
    }
  }

  private static int open(String operation, int directory, MemorySegment name, int flags) {
    return Libc.call(
        operation, errno -> (int) OPENAT.invokeExact(errno, directory, name, flags | O_CLOEXEC, 0));
  }

  /** Returns an entry of this directory, or null if it is missing or this is not a directory. */
  public @Nullable FileHandle find(String name) {
    try (Arena arena = Arena.ofConfined()) {
      return new FileHandle(
          open("find the file", descriptor, component(arena, name), O_PATH | O_NOFOLLOW));
    } catch (KernelException e) {
      if (e.errno() == Errno.ENOENT || e.errno() == Errno.ENOTDIR) {
        return null;
      }
      throw e;
    }
  }

  /** Returns the file's current status. */
  public Status status() {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment empty = arena.allocate(1);
      MemorySegment result = arena.allocate(STATX_BYTES, Long.BYTES);
      Libc.call(
          "read the file's status",
          errno ->
              (int)
                  STATX.invokeExact(
                      errno, descriptor, empty, AT_EMPTY_PATH, STATX_BASIC_STATS, result));
      // The offsets are those of struct statx, which is the same on all architectures.
      return new Status(
          Short.toUnsignedInt(result.get(JAVA_SHORT, 28)),
          result.get(JAVA_INT, 20),
          result.get(JAVA_INT, 24),
          result.get(JAVA_INT, 16),
          result.get(JAVA_LONG, 40),
          deviceNumber(result, 136),
          result.get(JAVA_LONG, 32),
          deviceNumber(result, 128),
          new Time(result.get(JAVA_LONG, 112), result.get(JAVA_INT, 120)),
          new Time(result.get(JAVA_LONG, 96), result.get(JAVA_INT, 104)));
    }
  }

  /** Combines a major and a minor number in the encoding that the kernel's mknodat(2) takes. */
  private static long deviceNumber(MemorySegment status, long offset) {
    long major = status.get(JAVA_INT, offset);
    long minor = status.get(JAVA_INT, offset + Integer.BYTES);
    return (minor & 0xff) | major << 8 | (minor & ~0xffL) << 12;
  }

  /**
   * Opens a regular file. Reading it does not change its access time.
   *
   * @throws IllegalStateException if the file has another type
   */
  public OpenFile open(boolean writable) {
    if (!status().isRegular()) {
      throw new IllegalStateException("only a regular file can be opened");
    }
    try (Arena arena = Arena.ofConfined()) {
      return new OpenFile(
          open("open the file", AT_FDCWD, self(arena), O_NOATIME | (writable ? O_RDWR : 0)));
    }
  }

  /**
   * Creates an entry in this directory that only its owner can access. It has the type of another
   * file, and its device number or link target, but no content.
   */
  public void createLike(String name, FileHandle model) {
    Status status = model.status();
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment entry = component(arena, name);
      if (status.isDirectory()) {
        Libc.call(
            "create the directory",
            errno -> (int) MKDIRAT.invokeExact(errno, descriptor, entry, OWNER_ONLY));
      } else if (status.isSymbolicLink()) {
        MemorySegment empty = arena.allocate(1);
        MemorySegment target = arena.allocate(PATH_MAX + 1L);
        Libc.call(
            "read the symbolic link",
            errno ->
                (long)
                    READLINKAT.invokeExact(
                        errno, model.descriptor, empty, target, (long) PATH_MAX));
        Libc.call(
            "create the symbolic link",
            errno -> (int) SYMLINKAT.invokeExact(errno, target, descriptor, entry));
      } else {
        createNode(entry, status.type(), status.device());
      }
    }
  }

  /** Creates an empty regular file in this directory that only its owner can access. */
  public void createFile(String name) {
    try (Arena arena = Arena.ofConfined()) {
      createNode(component(arena, name), S_IFREG, 0);
    }
  }

  private void createNode(MemorySegment entry, int type, long device) {
    long mode = type | OWNER_ONLY;
    Libc.call(
        "create the file",
        errno ->
            (long) SYSCALL.invokeExact(errno, SYS_MKNODAT, (long) descriptor, entry, mode, device));
  }

  /** Creates an entry in this directory that is a hard link to an entry of another directory. */
  public void link(String name, FileHandle directory, String existing) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment from = component(arena, existing);
      MemorySegment to = component(arena, name);
      Libc.call(
          "create the hard link",
          errno -> (int) LINKAT.invokeExact(errno, directory.descriptor, from, descriptor, to, 0));
    }
  }

  /** Removes an entry of this directory that is not a directory. */
  public void unlink(String name) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment entry = component(arena, name);
      Libc.call(
          "delete the file", errno -> (int) UNLINKAT.invokeExact(errno, descriptor, entry, 0));
    }
  }

  /** Sets the owner, which clears the set-user-ID bit and the file's capabilities. */
  public void setOwner(int user, int group) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment self = self(arena);
      Libc.call("set the owner", errno -> (int) CHOWN.invokeExact(errno, self, user, group));
    }
  }

  /** Sets the permissions of a file that is not a symbolic link. */
  public void setMode(int mode) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment self = self(arena);
      Libc.call("set the mode", errno -> (int) CHMOD.invokeExact(errno, self, mode & ~S_IFMT));
    }
  }

  /** Sets the modification time. */
  public void setModified(Time time) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment self = self(arena);
      MemorySegment times =
          arena.allocateFrom(JAVA_LONG, 0, UTIME_OMIT, time.seconds(), time.nanos());
      Libc.call(
          "set the time", errno -> (int) UTIMENSAT.invokeExact(errno, AT_FDCWD, self, times, 0));
    }
  }

  /** Returns the names of the extended attributes, which include the ACLs. */
  public List<String> attributeNames() {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment self = self(arena);
      String operation = "list the extended attributes";
      if (Libc.call(
              operation, errno -> (long) LISTXATTR.invokeExact(errno, self, MemorySegment.NULL, 0L))
          == 0) {
        return List.of();
      }
      MemorySegment names = arena.allocate(XATTR_MAX_BYTES);
      int length =
          Libc.call(
              operation,
              errno -> (long) LISTXATTR.invokeExact(errno, self, names, names.byteSize()));
      return Arrays.stream(text(names, length).split("\0")).filter(it -> !it.isEmpty()).toList();
    } catch (KernelException e) {
      if (e.errno() == Errno.EOPNOTSUPP) {
        return List.of();
      }
      throw e;
    }
  }

  /** Returns the value of an extended attribute, or null if the file does not have it. */
  public @Nullable String attribute(String name) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment self = self(arena);
      MemorySegment key = bytes(arena, name);
      MemorySegment value = arena.allocate(XATTR_MAX_BYTES);
      return text(
          value,
          Libc.call(
              "read an extended attribute",
              errno -> (long) GETXATTR.invokeExact(errno, self, key, value, value.byteSize())));
    } catch (KernelException e) {
      if (e.errno() == Errno.ENODATA) {
        return null;
      }
      throw e;
    }
  }

  /** Sets an extended attribute, or removes an existing one if the value is null. */
  public void setAttribute(String name, @Nullable String value) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment self = self(arena);
      MemorySegment key = bytes(arena, name);
      if (value == null) {
        Libc.call(
            "remove an extended attribute",
            errno -> (int) REMOVEXATTR.invokeExact(errno, self, key));
      } else {
        MemorySegment content = bytes(arena, value);
        long length = value.length();
        Libc.call(
            "set an extended attribute",
            errno -> (int) SETXATTR.invokeExact(errno, self, key, content, length, 0));
      }
    }
  }

  /** This path leads to the file itself, even if that is a symbolic link (proc_pid_fd(5)). */
  private MemorySegment self(Arena arena) {
    return bytes(arena, "/proc/self/fd/" + descriptor);
  }

  private static MemorySegment component(Arena arena, String name) {
    if (name.indexOf('/') >= 0 || name.indexOf(0) >= 0 || name.equals("..")) {
      throw new IllegalArgumentException("a name must be a single path component");
    }
    return bytes(arena, name);
  }

  private static MemorySegment bytes(Arena arena, String text) {
    return arena.allocateFrom(text, ISO_8859_1);
  }

  private static String text(MemorySegment bytes, int length) {
    return new String(bytes.asSlice(0, length).toArray(JAVA_BYTE), ISO_8859_1);
  }

  /** Releases the handle. Must be called only once. */
  @Override
  public void close() {
    Libc.close(descriptor);
  }
}
