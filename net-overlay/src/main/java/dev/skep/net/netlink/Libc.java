package dev.skep.net.netlink;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemoryLayout.PathElement;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.VarHandle;

/**
 * Bindings for system calls that the JDK does not expose. Names follow section 2 of the man pages.
 * Constants have the values for Linux on x86-64 and AArch64.
 */
@SuppressWarnings("restricted") // Calling native code is the purpose of this class.
public final class Libc {
  private static final int AF_NETLINK = 16;
  private static final int SOCK_RAW = 3;
  private static final int CLOSE_ON_EXEC = 0x80000;
  private static final int CLONE_NEWNET = 0x40000000;
  private static final int CLONE_NEWNS = 0x20000;
  private static final int CLONE_FS = 0x200;
  private static final int AT_FDCWD = -100;
  private static final long SYS_OPEN_TREE = 428;
  private static final long SYS_MOVE_MOUNT = 429;
  private static final int OPEN_TREE_CLONE = 1;
  private static final int MOVE_MOUNT_F_EMPTY_PATH = 4;
  private static final int MS_RDONLY = 1;
  private static final int MS_REMOUNT = 0x20;
  private static final int MS_BIND = 0x1000;
  private static final int MNT_DETACH = 2;

  private static final Linker LINKER = Linker.nativeLinker();
  private static final StructLayout STATE = Linker.Option.captureStateLayout();
  private static final VarHandle ERRNO = STATE.varHandle(PathElement.groupElement("errno"));

  private static final MethodHandle SOCKET =
      downcall("socket", JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT);
  private static final MethodHandle SETSOCKOPT =
      downcall("setsockopt", JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT);
  private static final MethodHandle SEND =
      downcall("send", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT);
  private static final MethodHandle RECV =
      downcall("recv", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT);
  private static final MethodHandle KILL = downcall("kill", JAVA_INT, JAVA_INT, JAVA_INT);
  private static final MethodHandle CLOSE = downcall("close", JAVA_INT, JAVA_INT);
  private static final MethodHandle SYNCFS = downcall("syncfs", JAVA_INT, JAVA_INT);
  private static final MethodHandle SETNS = downcall("setns", JAVA_INT, JAVA_INT, JAVA_INT);
  private static final MethodHandle UNSHARE = downcall("unshare", JAVA_INT, JAVA_INT);
  private static final MethodHandle MOUNT =
      downcall("mount", JAVA_INT, ADDRESS, ADDRESS, ADDRESS, JAVA_LONG, ADDRESS);
  private static final MethodHandle UMOUNT = downcall("umount2", JAVA_INT, ADDRESS, JAVA_INT);
  private static final MethodHandle OPEN =
      LINKER.downcallHandle(
          LINKER.defaultLookup().findOrThrow("open"),
          FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT, JAVA_INT),
          Linker.Option.firstVariadicArg(2),
          Linker.Option.captureCallState("errno"));

  /** Calls open_tree(2) and move_mount(2), for which glibc before 2.36 has no wrappers. */
  private static final class MountApi {
    static final MethodHandle SYSCALL =
        LINKER.downcallHandle(
            LINKER.defaultLookup().findOrThrow("syscall"),
            FunctionDescriptor.of(
                JAVA_LONG, JAVA_LONG, JAVA_LONG, ADDRESS, JAVA_LONG, ADDRESS, JAVA_LONG),
            Linker.Option.firstVariadicArg(1),
            Linker.Option.captureCallState("errno"));
  }

  private Libc() {}

  static MethodHandle downcall(String name, MemoryLayout result, MemoryLayout... parameters) {
    return LINKER.downcallHandle(
        LINKER.defaultLookup().findOrThrow(name),
        FunctionDescriptor.of(result, parameters),
        Linker.Option.captureCallState("errno"));
  }

  /** Links a function whose parameters are variadic from an index on. */
  static MethodHandle variadic(
      String name, int firstVariadic, MemoryLayout result, MemoryLayout... parameters) {
    return LINKER.downcallHandle(
        LINKER.defaultLookup().findOrThrow(name),
        FunctionDescriptor.of(result, parameters),
        Linker.Option.firstVariadicArg(firstVariadic),
        Linker.Option.captureCallState("errno"));
  }

  /** A native function call. It receives the memory segment in which errno is captured. */
  interface Call {
    long invoke(MemorySegment errno) throws Throwable;
  }

  /**
   * Invokes a native function, and retries if it is interrupted by a signal.
   *
   * @throws KernelException if the function returns a negative value
   */
  static int call(String operation, Call call) {
    return (int) callLong(operation, call);
  }

  /** Like {@link #call}, for a result that can exceed 32 bits. */
  static long callLong(String operation, Call call) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment errno = arena.allocate(STATE);
      while (true) {
        long result = call.invoke(errno);
        if (result >= 0) {
          return result;
        }
        int number = (int) ERRNO.get(errno, 0L);
        if (Errno.of(number) != Errno.EINTR) {
          throw new KernelException(operation, number, "");
        }
      }
    } catch (RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new IllegalStateException(operation, e);
    }
  }

  /**
   * Sends a signal (signal(7)) to a local process.
   *
   * @throws KernelException if the process does not exist
   */
  public static void kill(int pid, int signal) {
    call("send a signal", errno -> (int) KILL.invokeExact(errno, pid, signal));
  }

  /**
   * Opens a netlink socket of the given family (linux/netlink.h) in the calling thread's network
   * namespace.
   */
  static int openNetlinkSocket(int family) {
    return call(
        "open a netlink socket",
        errno -> (int) SOCKET.invokeExact(errno, AF_NETLINK, SOCK_RAW | CLOSE_ON_EXEC, family));
  }

  static void setOption(int socket, int level, int option, MemorySegment value) {
    call(
        "set option " + option + " on a socket",
        errno ->
            (int)
                SETSOCKOPT.invokeExact(
                    errno, socket, level, option, value, (int) value.byteSize()));
  }

  static void send(String operation, int socket, MemorySegment message) {
    call(
        operation, errno -> (long) SEND.invokeExact(errno, socket, message, message.byteSize(), 0));
  }

  /** Receives data into the buffer and returns the number of bytes received. */
  static int receive(String operation, int socket, MemorySegment buffer) {
    return call(
        operation, errno -> (long) RECV.invokeExact(errno, socket, buffer, buffer.byteSize(), 0));
  }

  static int open(String path) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment name = arena.allocateFrom(path);
      return call("open " + path, errno -> (int) OPEN.invokeExact(errno, name, CLOSE_ON_EXEC, 0));
    }
  }

  /**
   * Closes a file descriptor. Errors are ignored because the descriptor is always released
   * (close(2)).
   */
  static void close(int fd) {
    try (Arena arena = Arena.ofConfined()) {
      int ignored = (int) CLOSE.invokeExact(arena.allocate(STATE), fd);
    } catch (Throwable e) {
      throw new IllegalStateException("close", e);
    }
  }

  /**
   * Writes all cached changes of the file system that contains a path to disk (syncfs(2)).
   *
   * @throws KernelException if the path cannot be opened or a write fails
   */
  public static void syncFileSystem(String path) {
    int fd = open(path);
    try {
      call("flush " + path, errno -> (int) SYNCFS.invokeExact(errno, fd));
    } finally {
      close(fd);
    }
  }

  /** Moves the calling thread into a network namespace. */
  static void enterNamespace(String path, int fd) {
    call(
        "enter network namespace " + path,
        errno -> (int) SETNS.invokeExact(errno, fd, CLONE_NEWNET));
  }

  /** Moves the calling thread into a copy of its mount namespace. */
  static void unshareMountNamespace() {
    call("create a mount namespace", errno -> (int) UNSHARE.invokeExact(errno, CLONE_NEWNS));
  }

  /** Moves the calling thread into a new network namespace. */
  static void unshareNetworkNamespace() {
    call("create a network namespace", errno -> (int) UNSHARE.invokeExact(errno, CLONE_NEWNET));
  }

  /**
   * Moves the calling thread into a mount namespace. The thread first gets its own root and working
   * directory, which setns(2) requires in a multithreaded process.
   */
  static void enterMountNamespace(int fd) {
    call("unshare file system attributes", errno -> (int) UNSHARE.invokeExact(errno, CLONE_FS));
    call("enter a mount namespace", errno -> (int) SETNS.invokeExact(errno, fd, CLONE_NEWNS));
  }

  /** Returns a file descriptor for a bind mount of the path that is not attached anywhere yet. */
  static int openDetachedMount(String path) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment name = arena.allocateFrom(path);
      long flags = OPEN_TREE_CLONE | CLOSE_ON_EXEC;
      return call(
          "clone the mount of " + path,
          errno ->
              (long)
                  MountApi.SYSCALL.invokeExact(
                      errno, SYS_OPEN_TREE, (long) AT_FDCWD, name, flags, MemorySegment.NULL, 0L));
    }
  }

  /** Attaches a mount from {@link #openDetachedMount} in the calling thread's mount namespace. */
  static void attachMount(int fd, String target, boolean readOnly) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment empty = arena.allocateFrom("");
      MemorySegment to = arena.allocateFrom(target);
      call(
          "attach a mount at " + target,
          errno ->
              (long)
                  MountApi.SYSCALL.invokeExact(
                      errno,
                      SYS_MOVE_MOUNT,
                      (long) fd,
                      empty,
                      (long) AT_FDCWD,
                      to,
                      (long) MOVE_MOUNT_F_EMPTY_PATH));
    }
    if (readOnly) {
      mount("none", target, "none", MS_REMOUNT | MS_BIND | MS_RDONLY, "");
    }
  }

  static void bindMount(String source, String target) {
    mount(source, target, "none", MS_BIND, "");
  }

  /**
   * Calls mount(2).
   *
   * @throws KernelException if the call fails
   */
  public static void mount(String source, String target, String type, long flags, String options) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment from = arena.allocateFrom(source);
      MemorySegment to = arena.allocateFrom(target);
      MemorySegment kind = arena.allocateFrom(type);
      MemorySegment data = arena.allocateFrom(options);
      call(
          "mount " + source + " at " + target,
          errno -> (int) MOUNT.invokeExact(errno, from, to, kind, flags, data));
    }
  }

  /**
   * Detaches the mount at a path. Does nothing if the path is missing or is not a mount point.
   *
   * @throws KernelException if the operation is not permitted
   */
  public static void unmountIfMounted(String path) {
    try {
      unmount(path);
    } catch (KernelException e) {
      if (e.errno() != Errno.EINVAL && e.errno() != Errno.ENOENT) {
        throw e;
      }
    }
  }

  static void unmount(String path) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment name = arena.allocateFrom(path);
      call("unmount " + path, errno -> (int) UMOUNT.invokeExact(errno, name, MNT_DETACH));
    }
  }
}
