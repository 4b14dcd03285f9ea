package dev.skep.net.netlink;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HashSet;
import java.util.Set;

/**
 * A non-blocking socket that finds the machines on a link that use one IP address. It is a
 * packet(7) socket for ARP, or a raw ICMPv6 socket. Only the thread that opened it can use it.
 */
public final class NeighborSocket implements AutoCloseable {
  private static final int AF_INET6 = 10;
  private static final int AF_PACKET = 17;

  /** SOCK_NONBLOCK and SOCK_CLOEXEC. */
  private static final int SOCKET_FLAGS = 0x800 | 0x80000;

  private static final int SOCK_DGRAM = 2;
  private static final int SOCK_RAW = 3;
  private static final short ETH_P_ARP = 0x0806;
  private static final int IPPROTO_ICMPV6 = 58;
  private static final int SOL_SOCKET = 1;
  private static final int SO_BINDTODEVICE = 25;
  private static final int SOL_IPV6 = 41;
  private static final int IPV6_MULTICAST_HOPS = 18;
  private static final int IPV6_MULTICAST_LOOP = 19;
  private static final int SO_ATTACH_FILTER = 26;

  /** Shows that no router has forwarded a message (RFC 4861, section 7.1). */
  private static final int HOP_LIMIT = 255;

  /** Enough for struct sockaddr_ll and struct sockaddr_in6. */
  private static final int SOCKADDR_BYTES = 28;

  private static final int MAX_MESSAGE_BYTES = 256;

  /** Ends a read during a flood. The socket's default buffer holds fewer messages. */
  private static final int MAX_MESSAGES = 512;

  private static final MethodHandle SOCKET =
      Libc.downcall("socket", JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT);
  private static final MethodHandle BIND =
      Libc.downcall("bind", JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT);
  private static final MethodHandle SENDTO =
      Libc.downcall("sendto", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT, ADDRESS, JAVA_INT);

  private final int fd;
  private final InetAddress target;
  private final Arena arena = Arena.ofConfined();
  private final MemorySegment destination = arena.allocate(SOCKADDR_BYTES);
  private final MemorySegment buffer = arena.allocate(MAX_MESSAGE_BYTES);

  private NeighborSocket(int fd, InetAddress target) {
    this.fd = fd;
    this.target = target;
  }

  /**
   * Opens a socket on an Ethernet device.
   *
   * @throws KernelException if the device does not exist or the process lacks CAP_NET_RAW
   */
  public static NeighborSocket open(NetworkNamespace namespace, Link link, InetAddress target) {
    boolean ipv4 = target instanceof Inet4Address;
    int fd =
        namespace.call(() ->
            ipv4 ? socket(AF_PACKET, SOCK_DGRAM, 0) : socket(AF_INET6, SOCK_RAW, IPPROTO_ICMPV6));
    NeighborSocket socket = new NeighborSocket(fd, target);
    try {
      if (ipv4) {
        socket.bindArp(link);
      } else {
        socket.bindNdp(link);
      }
      return socket;
    } catch (KernelException e) {
      socket.close();
      throw e;
    }
  }

  private static int socket(int family, int type, int protocol) {
    return Libc.call(
        "open a socket for address probes",
        errno -> (int) SOCKET.invokeExact(errno, family, type | SOCKET_FLAGS, protocol));
  }

  private void bindArp(Link link) {
    ByteBuffer address = destination.asByteBuffer();
    address.order(ByteOrder.nativeOrder()).putShort((short) AF_PACKET);
    address.order(ByteOrder.BIG_ENDIAN).putShort(ETH_P_ARP);
    address.order(ByteOrder.nativeOrder()).putInt(link.index()).putShort((short) 0).put((byte) 0);
    // All bits are set in the broadcast address.
    address.put((byte) MacAddress.LENGTH).putLong(-1);
    Libc.call(
        "receive ARP messages on " + link.name(),
        errno -> (int) BIND.invokeExact(errno, fd, destination, SOCKADDR_BYTES));
  }

  private void bindNdp(Link link) {
    ByteBuffer address = destination.asByteBuffer().order(ByteOrder.nativeOrder());
    address.putShort((short) AF_INET6).putShort((short) 0).putInt(0);
    address.put(NeighborMessages.solicitedNodeAddress(target)).putInt(link.index());
    Libc.setOption(fd, SOL_SOCKET, SO_BINDTODEVICE, arena.allocateFrom(link.name()));
    Libc.setOption(fd, SOL_IPV6, IPV6_MULTICAST_HOPS, arena.allocateFrom(JAVA_INT, HOP_LIMIT));
    Libc.setOption(fd, SOL_IPV6, IPV6_MULTICAST_LOOP, arena.allocateFrom(JAVA_INT, 0));
    dropRoutedMessages();
  }

  /**
   * Attaches a classic BPF program (linux/filter.h) that checks the hop limit. Any machine on the
   * internet could otherwise claim the address.
   */
  private void dropRoutedMessages() {
    int[][] instructions = {
      // Load the hop limit, which is at SKF_NET_OFF + 7.
      {0x30, 0, -0x100000 + 7},
      // Skip the next instruction if it differs.
      {0x15, 1, HOP_LIMIT},
      {0x06, 0, MAX_MESSAGE_BYTES},
      {0x06, 0, 0}
    };
    MemorySegment code = arena.allocate(JAVA_LONG, instructions.length);
    ByteBuffer out = code.asByteBuffer().order(ByteOrder.nativeOrder());
    for (int[] fields : instructions) {
      out.putShort((short) fields[0]).put((byte) 0).put((byte) fields[1]).putInt(fields[2]);
    }
    MemorySegment program = arena.allocateFrom(JAVA_LONG, instructions.length, code.address());
    Libc.setOption(fd, SOL_SOCKET, SO_ATTACH_FILTER, program);
    // Discard the messages that arrived before the filter.
    Set<MacAddress> _ = receive();
  }

  /**
   * Sends a probe, which does not change any neighbor's entry for the address.
   *
   * @param sender the hardware address of the device
   * @throws KernelException if the device is down, or has no usable IPv6 address for an IPv6 probe
   */
  public void send(MacAddress sender) {
    MemorySegment probe = arena.allocateFrom(JAVA_BYTE, NeighborMessages.probe(sender, target));
    Libc.call(
        "send a probe for " + target.getHostAddress(),
        errno ->
            (long)
                SENDTO.invokeExact(
                    errno, fd, probe, probe.byteSize(), 0, destination, SOCKADDR_BYTES));
  }

  /**
   * Returns the hardware addresses that have claimed the address since the last call.
   *
   * @throws KernelException if the socket cannot be read
   */
  public Set<MacAddress> receive() {
    Set<MacAddress> owners = new HashSet<>();
    try {
      for (int i = 0; i < MAX_MESSAGES; i++) {
        int length = Libc.receive("receive the response to a probe", fd, buffer);
        NeighborMessages.owner(buffer.asSlice(0, length).toArray(JAVA_BYTE), target)
            .ifPresent(owners::add);
      }
    } catch (KernelException e) {
      if (e.errno() != Errno.EAGAIN) {
        throw e;
      }
    }
    return owners;
  }

  @Override
  public void close() {
    Libc.close(fd);
    arena.close();
  }
}
