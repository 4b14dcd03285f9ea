package dev.skep.net.netlink;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Operations on raw file descriptors, which the JDK does not expose. Constants have the values for
 * Linux on x86-64 and AArch64.
 */
@SuppressWarnings("restricted") // Calling native code is the purpose of this class.
public final class FileDescriptors {
  private static final int AF_INET = 2;
  private static final int AF_INET6 = 10;
  private static final int SOCK_DGRAM = 2;
  private static final int SOL_SOCKET = 1;
  private static final int SO_TYPE = 3;
  private static final int SO_ACCEPTCONN = 30;
  private static final int SO_RCVBUFFORCE = 33;
  private static final long SYS_PIDFD_OPEN = 434;
  private static final long SYS_PIDFD_GETFD = 438;
  private static final int SOCKADDR_STORAGE_BYTES = 128;

  private static final MethodHandle GETDTABLESIZE = Libc.downcall("getdtablesize", JAVA_INT);
  private static final MethodHandle DUP2 = Libc.downcall("dup2", JAVA_INT, JAVA_INT, JAVA_INT);
  private static final MethodHandle GETSOCKNAME =
      Libc.downcall("getsockname", JAVA_INT, JAVA_INT, ADDRESS, ADDRESS);
  private static final MethodHandle GETSOCKOPT =
      Libc.downcall("getsockopt", JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT, ADDRESS, ADDRESS);

  /** Calls pidfd_open(2) and pidfd_getfd(2), for which glibc before 2.36 has no wrappers. */
  private static final MethodHandle SYSCALL =
      Linker.nativeLinker()
          .downcallHandle(
              Linker.nativeLinker().defaultLookup().findOrThrow("syscall"),
              FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG),
              Linker.Option.firstVariadicArg(1),
              Linker.Option.captureCallState("errno"));

  private FileDescriptors() {}

  /**
   * The protocol and local address of a UDP socket or a listening TCP socket.
   *
   * @param tcp true for TCP, false for UDP
   * @param address the local address; the IPv4 and IPv6 wildcard addresses are treated as equal
   */
  public record Binding(boolean tcp, InetSocketAddress address) {
    public Binding {
      if (address.getAddress().isAnyLocalAddress()) {
        address = new InetSocketAddress(address.getPort());
      }
    }
  }

  /**
   * Returns the open descriptors of a process in ascending order.
   *
   * @throws IOException if the process does not exist
   */
  public static List<Integer> list(long pid) throws IOException {
    try (Stream<Path> links = Files.list(Path.of("/proc/" + pid + "/fd"))) {
      return links.map(link -> Integer.valueOf(link.getFileName().toString())).sorted().toList();
    }
  }

  /** Returns the number of descriptors that this process can have (RLIMIT_NOFILE). */
  public static int limit() {
    return Libc.call(
        "read the limit on open files", errno -> (int) GETDTABLESIZE.invokeExact(errno));
  }

  /** Returns the number of the next descriptor that is opened, unless another thread interferes. */
  public static int lowestUnused() {
    int fd = Libc.open("/");
    Libc.close(fd);
    return fd;
  }

  /**
   * Copies a descriptor of another process into this process (pidfd_getfd(2)).
   *
   * @throws KernelException if the kernel is older than Linux 5.6, or if ptrace access is denied
   */
  public static int copyFrom(long pid, int fd) {
    int process =
        Libc.call(
            "open process " + pid,
            errno -> (long) SYSCALL.invokeExact(errno, SYS_PIDFD_OPEN, pid, 0L, 0L));
    try {
      return Libc.call(
          "copy a descriptor of process " + pid,
          errno ->
              (long) SYSCALL.invokeExact(errno, SYS_PIDFD_GETFD, (long) process, (long) fd, 0L));
    } finally {
      Libc.close(process);
    }
  }

  /** Makes the descriptor {@code target} refer to the same file as {@code source} (dup2(2)). */
  public static void replace(int target, int source) {
    Libc.call("duplicate a descriptor", errno -> (int) DUP2.invokeExact(errno, source, target));
  }

  /** Closes a descriptor. */
  public static void close(int fd) {
    Libc.close(fd);
  }

  /**
   * Sets the size of a socket's receive buffer in bytes, regardless of {@code net.core.rmem_max}.
   *
   * @throws KernelException if the process lacks CAP_NET_ADMIN
   */
  public static void forceReceiveBuffer(int socket, int bytes) {
    try (Arena arena = Arena.ofConfined()) {
      Libc.setOption(socket, SOL_SOCKET, SO_RCVBUFFORCE, arena.allocateFrom(JAVA_INT, bytes));
    }
  }

  /** Returns the binding of a descriptor, or empty if it is not a UDP or listening TCP socket. */
  public static Optional<Binding> binding(int fd) {
    try (Arena arena = Arena.ofConfined()) {
      boolean tcp = option(arena, fd, SO_ACCEPTCONN) != 0;
      return tcp || option(arena, fd, SO_TYPE) == SOCK_DGRAM
          ? localAddress(arena, fd).map(address -> new Binding(tcp, address))
          : Optional.empty();
    } catch (KernelException | UnknownHostException notASocket) {
      return Optional.empty();
    }
  }

  private static int option(Arena arena, int socket, int option) {
    MemorySegment value = arena.allocate(JAVA_INT);
    MemorySegment length = arena.allocateFrom(JAVA_INT, Integer.BYTES);
    Libc.call(
        "read a socket option",
        errno -> (int) GETSOCKOPT.invokeExact(errno, socket, SOL_SOCKET, option, value, length));
    return value.get(JAVA_INT, 0);
  }

  /** Decodes struct sockaddr_in (ip(7)) or struct sockaddr_in6 (ipv6(7)). */
  private static Optional<InetSocketAddress> localAddress(Arena arena, int socket)
      throws UnknownHostException {
    MemorySegment name = arena.allocate(SOCKADDR_STORAGE_BYTES, Long.BYTES);
    MemorySegment length = arena.allocateFrom(JAVA_INT, SOCKADDR_STORAGE_BYTES);
    Libc.call(
        "read a socket's address",
        errno -> (int) GETSOCKNAME.invokeExact(errno, socket, name, length));
    int family = name.get(JAVA_SHORT, 0);
    if (family != AF_INET && family != AF_INET6) {
      return Optional.empty();
    }
    int port = Short.toUnsignedInt(name.get(JAVA_SHORT.withOrder(ByteOrder.BIG_ENDIAN), 2));
    MemorySegment address = family == AF_INET ? name.asSlice(4, 4) : name.asSlice(8, 16);
    return Optional.of(
        new InetSocketAddress(InetAddress.getByAddress(address.toArray(JAVA_BYTE)), port));
  }
}
