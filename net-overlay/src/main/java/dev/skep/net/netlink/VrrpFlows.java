package dev.skep.net.netlink;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.skep.api.value.Ipv4;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.List;

/**
 * Creates the conntrack entries between this node and its VRRP peers. A VRRP backup sends nothing,
 * so the host's firewall would treat the holder's advertisements as new connections. With these
 * entries they are replies, also for firewalls to which skep cannot add its rule.
 */
public final class VrrpFlows {
  /** The IP protocol number of VRRP (RFC 5798). */
  public static final int PROTOCOL = 112;

  private static final int SOL_SOCKET = 1;
  private static final int SO_BINDTODEVICE = 25;
  private static final int HEADER_BYTES = 8;
  private static final byte VERSION_AND_TYPE = 0x31;

  private VrrpFlows() {}

  /**
   * Sends each peer a header with the unused router ID 0, from the calling thread's namespace.
   *
   * @throws KernelException if the device does not exist or the process lacks CAP_NET_RAW
   */
  public static void open(String device, List<Ipv4> peers) {
    int fd = IcmpSocket.openRaw("open a VRRP socket", PROTOCOL);
    try (Arena arena = Arena.ofConfined()) {
      Libc.setOption(fd, SOL_SOCKET, SO_BINDTODEVICE, arena.allocateFrom(device));
      MemorySegment header = arena.allocate(HEADER_BYTES);
      header.set(JAVA_BYTE, 0, VERSION_AND_TYPE);
      peers.forEach(peer -> IcmpSocket.sendRaw(fd, peer, header));
    } finally {
      Libc.close(fd);
    }
  }
}
