package dev.skep.net.netlink;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.DatagramChannel;
import java.util.Optional;

/**
 * A UDP socket that responds to an IPv6 client from the address that the client has used (RFC 3542,
 * section 6). The JDK lets the kernel select the source, which is wrong on a host with several
 * addresses. This class is thread-safe and never blocks.
 */
public final class UdpSocket implements Closeable {
  private static final int SOL_IPV6 = 41;
  private static final int IPV6_RECVPKTINFO = 49;
  private static final int IPV6_PKTINFO = 50;
  private static final int MSG_DONTWAIT = 0x40;
  private static final int SOCKADDR_BYTES = 28;
  private static final int ADDRESS_BYTES = 16;

  /** Size of struct cmsghdr without and with struct in6_pktinfo, which starts with the address. */
  private static final int CONTROL_HEADER_BYTES = 16;

  private static final int CONTROL_BYTES = 36;

  private static final MethodHandle RECVMSG =
      Libc.downcall("recvmsg", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_INT);
  private static final MethodHandle SENDMSG =
      Libc.downcall("sendmsg", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_INT);

  private final DatagramChannel channel;
  private final int fd;

  /**
   * The two ends of a client's datagrams.
   *
   * @param client the client's struct sockaddr_in6
   * @param local the destination of the client's datagrams
   */
  public record Flow(ByteBuffer client, InetAddress local) {}

  /** Takes ownership of a bound channel that has the given descriptor. */
  public UdpSocket(DatagramChannel channel, int fd) {
    this.channel = channel;
    this.fd = fd;
    try (Arena arena = Arena.ofConfined()) {
      Libc.setOption(fd, SOL_IPV6, IPV6_RECVPKTINFO, arena.allocateFrom(JAVA_INT, 1));
    } catch (KernelException _) {
      // An IPv4 socket does not have the option, and only reserves its port.
    }
  }

  /**
   * Receives a datagram into a direct buffer, and advances the buffer's position.
   *
   * @return the datagram's flow, or empty if none is pending or it is an IPv4 datagram
   * @throws IOException if the socket is closed or cannot be read
   */
  public Optional<Flow> receive(ByteBuffer datagram) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment client = arena.allocate(SOCKADDR_BYTES);
      MemorySegment control = arena.allocate(CONTROL_BYTES, Long.BYTES);
      int length = transfer(RECVMSG, arena, client, MemorySegment.ofBuffer(datagram), control);
      datagram.position(datagram.position() + length);
      InetAddress local =
          Links.address(control.asSlice(CONTROL_HEADER_BYTES, ADDRESS_BYTES).toArray(JAVA_BYTE));
      return local instanceof Inet6Address && !local.isAnyLocalAddress()
          ? Optional.of(new Flow(ByteBuffer.wrap(client.toArray(JAVA_BYTE)), local))
          : Optional.empty();
    }
  }

  /**
   * Sends a response, or drops it if the socket's buffer is full.
   *
   * @throws IOException if the socket is closed, or the host no longer has the flow's address
   */
  public void send(ByteBuffer datagram, Flow flow) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment control = arena.allocate(CONTROL_BYTES, Long.BYTES);
      ByteBuffer fields = control.asByteBuffer().order(ByteOrder.nativeOrder());
      fields.putLong(CONTROL_BYTES).putInt(SOL_IPV6).putInt(IPV6_PKTINFO);
      if (!flow.local().isMulticastAddress()) {
        fields.put(flow.local().getAddress());
      }
      transfer(SENDMSG, arena, copy(arena, flow.client()), copy(arena, datagram), control);
    }
  }

  private static MemorySegment copy(Arena arena, ByteBuffer bytes) {
    return arena.allocate(bytes.remaining()).copyFrom(MemorySegment.ofBuffer(bytes));
  }

  /** The lock keeps the descriptor from being closed and reused during the call. */
  private synchronized int transfer(
      MethodHandle function,
      Arena arena,
      MemorySegment peer,
      MemorySegment data,
      MemorySegment control)
      throws IOException {
    if (!channel.isOpen()) {
      throw new ClosedChannelException();
    }
    // These are struct iovec and struct msghdr, whose fields are all padded to 8 bytes.
    MemorySegment vector = arena.allocateFrom(JAVA_LONG, data.address(), data.byteSize());
    MemorySegment message =
        arena.allocateFrom(
            JAVA_LONG,
            peer.address(),
            peer.byteSize(),
            vector.address(),
            1,
            control.address(),
            control.byteSize(),
            0);
    try {
      return Libc.call(
          "relay a datagram",
          errno -> (long) function.invokeExact(errno, fd, message, MSG_DONTWAIT));
    } catch (KernelException e) {
      if (e.errno() == Errno.EAGAIN) {
        return 0;
      }
      throw new IOException(e.getMessage(), e);
    }
  }

  @Override
  public synchronized void close() throws IOException {
    channel.close();
  }
}
