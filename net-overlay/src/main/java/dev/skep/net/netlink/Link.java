package dev.skep.net.netlink;

import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * A network device.
 *
 * @param index the interface index, which is unique in the namespace
 * @param name the device name, which is unique in the namespace and at most 15 bytes long
 * @param kind the device type, such as {@code bridge}, {@code vxlan} or {@code veth}; empty for a
 *     physical device
 * @param master the index of the bridge that the device is attached to, or 0 if there is none
 * @param mtu the MTU in bytes
 * @param up whether the device is administratively up
 * @param macAddress the MAC address, or null if the device has no six-byte hardware address
 * @param tunnel the VXLAN settings, or null for other device types
 * @param peer the location of a veth device's other end or of a tunnel's socket, or null if that is
 *     in the device's own namespace
 */
public record Link(
    int index,
    String name,
    String kind,
    int master,
    int mtu,
    boolean up,
    @Nullable MacAddress macAddress,
    @Nullable Tunnel tunnel,
    @Nullable Peer peer) {
  /**
   * A place in another network namespace.
   *
   * @param namespace the ID by which the device's namespace refers to the other namespace
   * @param index the interface index of a veth device's other end
   */
  public record Peer(int namespace, int index) {}

  /** The kernel's link type name for VXLAN devices. */
  public static final String VXLAN = "vxlan";

  /**
   * The settings of a VXLAN tunnel endpoint (RFC 7348).
   *
   * @param vni the VXLAN network identifier, from 1 to 16777215
   * @param local the source address on this host, or null if the kernel selects it
   * @param port the UDP port used by both endpoints
   */
  public record Tunnel(int vni, @Nullable InetAddress local, int port) {}
}
