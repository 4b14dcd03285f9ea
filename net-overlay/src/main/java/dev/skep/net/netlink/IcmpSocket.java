package dev.skep.net.netlink;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.skep.api.value.Ipv4;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * A non-blocking raw socket (raw(7)) that sends ICMP echo requests (RFC 792) and receives all echo
 * replies in its network namespace. Requests are never fragmented. An open socket keeps its
 * namespace alive. Only the thread that opened the socket can use it.
 */
public final class IcmpSocket implements AutoCloseable {
  private static final short AF_INET = 2;

  /** SOCK_RAW, SOCK_NONBLOCK and SOCK_CLOEXEC. */
  private static final int SOCKET_TYPE = 3 | 0x800 | 0x80000;

  private static final int IPPROTO_ICMP = 1;
  private static final int SOL_IP = 0;
  private static final int IP_MTU_DISCOVER = 10;
  private static final int IP_PMTUDISC_PROBE = 3;
  private static final int SOL_RAW = 255;
  private static final int ICMP_FILTER = 1;
  private static final int SOL_SOCKET = 1;
  private static final int SO_SNDBUF = 7;
  private static final int SO_RCVBUF = 8;
  private static final int SO_SNDBUFFORCE = 32;
  private static final int SO_RCVBUFFORCE = 33;

  /** Enough for a few thousand packets. The kernel allocates only the memory that is in use. */
  private static final int BUFFER_BYTES = 8 << 20;

  private static final int SOCKADDR_BYTES = 16;
  private static final int IP_HEADER_BYTES = 20;
  private static final int IP_LENGTH_OFFSET = 2;
  private static final int IP_SOURCE_OFFSET = 12;
  private static final int ECHO_REPLY = 0;

  /** The type and code of an echo request. */
  private static final short ECHO_REQUEST = 0x0800;

  private static final short IDENTIFIER = 0x736b;

  private static final MethodHandle SOCKET =
      Libc.downcall("socket", JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT);
  private static final MethodHandle SENDTO =
      Libc.downcall("sendto", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT, ADDRESS, JAVA_INT);

  private final int fd;
  private final Arena arena = Arena.ofConfined();
  private final MemorySegment header = arena.allocate(IP_HEADER_BYTES);

  /**
   * An echo reply.
   *
   * @param size the size of the IP packet, in bytes
   */
  public record Reply(Ipv4 source, int size) {}

  private IcmpSocket(int fd) {
    this.fd = fd;
  }

  /**
   * Opens a socket in a namespace.
   *
   * @throws KernelException if the namespace does not exist or the process lacks CAP_NET_RAW
   */
  public static IcmpSocket open(NetworkNamespace namespace) {
    IcmpSocket socket =
        new IcmpSocket(namespace.call(() -> openRaw("open an ICMP socket", IPPROTO_ICMP)));
    try {
      socket.setOption(SOL_IP, IP_MTU_DISCOVER, IP_PMTUDISC_PROBE);
      socket.setOption(SOL_RAW, ICMP_FILTER, ~(1 << ECHO_REPLY));
      socket.enlargeBuffer(SO_SNDBUFFORCE, SO_SNDBUF);
      socket.enlargeBuffer(SO_RCVBUFFORCE, SO_RCVBUF);
      return socket;
    } catch (KernelException e) {
      socket.close();
      throw e;
    }
  }

  /** Opens a non-blocking raw socket for an IP protocol in the calling thread's namespace. */
  static int openRaw(String operation, int protocol) {
    return Libc.call(
        operation, errno -> (int) SOCKET.invokeExact(errno, (int) AF_INET, SOCKET_TYPE, protocol));
  }

  private void enlargeBuffer(int privilegedOption, int option) {
    try {
      setOption(SOL_SOCKET, privilegedOption, BUFFER_BYTES);
    } catch (KernelException e) {
      // In a user namespace, the host's limit applies.
      setOption(SOL_SOCKET, option, BUFFER_BYTES);
    }
  }

  private void setOption(int level, int option, int value) {
    Libc.setOption(fd, level, option, arena.allocateFrom(JAVA_INT, value));
  }

  /**
   * Sends an echo request. A request that the kernel rejects, for example because there is no
   * route, is treated like any other lost packet.
   *
   * @param size the size of the IP packet, in bytes; at least 28
   */
  public void send(Ipv4 target, int size) {
    try (Arena scope = Arena.ofConfined()) {
      MemorySegment request = scope.allocate(size - IP_HEADER_BYTES);
      // The remaining bytes are zero, so they do not affect the checksum.
      short checksum = (short) ~(ECHO_REQUEST + IDENTIFIER);
      request.asByteBuffer().putShort(ECHO_REQUEST).putShort(checksum).putShort(IDENTIFIER);
      sendRaw(fd, target, request);
    }
  }

  /** Sends a packet on a raw socket. A packet that the kernel rejects is lost. */
  static void sendRaw(int fd, Ipv4 target, MemorySegment request) {
    try (Arena scope = Arena.ofConfined()) {
      MemorySegment address = scope.allocate(SOCKADDR_BYTES, Integer.BYTES);
      address.set(JAVA_SHORT, 0, AF_INET);
      address.asByteBuffer().putInt(Integer.BYTES, target.bits());
      Libc.call(
          "send a packet",
          errno ->
              (long)
                  SENDTO.invokeExact(
                      errno, fd, request, request.byteSize(), 0, address, SOCKADDR_BYTES));
    } catch (KernelException e) {
      // Callers repeat their packets.
    }
  }

  /**
   * Returns the next reply, or empty if none is pending.
   *
   * @throws KernelException if the socket cannot be read
   */
  public Optional<Reply> receive() {
    try {
      Libc.receive("receive an echo reply", fd, header);
    } catch (KernelException e) {
      if (e.errno() == Errno.EAGAIN) {
        return Optional.empty();
      }
      throw e;
    }
    ByteBuffer fields = header.asByteBuffer();
    return Optional.of(
        new Reply(
            new Ipv4(fields.getInt(IP_SOURCE_OFFSET)),
            Short.toUnsignedInt(fields.getShort(IP_LENGTH_OFFSET))));
  }

  @Override
  public void close() {
    Libc.close(fd);
    arena.close();
  }
}
