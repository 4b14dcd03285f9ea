package dev.skep.net.netlink;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Builds netlink requests for network devices (linux/if_link.h, rtnetlink(7)). */
public final class Links {
  private static final int RTM_NEWLINK = 16;
  private static final int RTM_DELLINK = 17;
  private static final int RTM_GETLINK = 18;

  private static final int IFLA_ADDRESS = 1;
  private static final int IFLA_IFNAME = 3;
  private static final int IFLA_MTU = 4;
  private static final int IFLA_LINK = 5;
  private static final int IFLA_MASTER = 10;
  private static final int IFLA_LINKINFO = 18;
  private static final int IFLA_NET_NS_FD = 28;
  private static final int IFLA_LINK_NETNSID = 37;
  private static final int IFLA_INFO_KIND = 1;
  private static final int IFLA_INFO_DATA = 2;
  private static final int VETH_INFO_PEER = 1;
  private static final int IFLA_VXLAN_ID = 1;
  private static final int IFLA_VXLAN_LOCAL = 4;
  private static final int IFLA_VXLAN_LEARNING = 7;
  private static final int IFLA_VXLAN_PROXY = 11;
  private static final int IFLA_VXLAN_PORT = 15;
  private static final int IFLA_VXLAN_LOCAL6 = 17;

  private static final int IFF_UP = 1;
  private static final int IFF_LOWER_UP = 0x10000;

  /** Size of struct ifinfomsg, and the offsets of its index and flags fields. */
  private static final int HEADER_BYTES = 16;

  private static final int INDEX_OFFSET = 4;
  private static final int FLAGS_OFFSET = 8;

  private Links() {}

  /** Returns a query for all devices in the namespace. */
  public static NetlinkQuery<Link> list() {
    return NetlinkQuery.of("list network devices", RTM_GETLINK, header(0, 0), Links::parse);
  }

  /**
   * A device and its operational state.
   *
   * @param running whether the device is up and has a carrier
   */
  public record LinkState(Link link, boolean running) {}

  /** Returns a query for all devices in the namespace and their states. */
  public static NetlinkQuery<LinkState> listStates() {
    return NetlinkQuery.of(
        "list network devices",
        RTM_GETLINK,
        header(0, 0),
        body ->
            parse(body)
                .map(link -> new LinkState(link, (body.getInt(FLAGS_OFFSET) & IFF_LOWER_UP) != 0)));
  }

  static Optional<Link> parse(ByteBuffer body) {
    Attributes attributes = new Attributes(body, HEADER_BYTES);
    Attributes info = attributes.nested(IFLA_LINKINFO);
    String kind = info.string(IFLA_INFO_KIND);
    return Optional.of(
        new Link(
            body.getInt(INDEX_OFFSET),
            attributes.string(IFLA_IFNAME),
            kind,
            attributes.integer(IFLA_MASTER),
            attributes.integer(IFLA_MTU),
            (body.getInt(FLAGS_OFFSET) & IFF_UP) != 0,
            attributes
                .bytes(IFLA_ADDRESS)
                .filter(bytes -> bytes.length == MacAddress.LENGTH)
                .map(MacAddress::of)
                .orElse(null),
            kind.equals(Link.VXLAN) ? tunnel(info.nested(IFLA_INFO_DATA)) : null,
            attributes.bytes(IFLA_LINK_NETNSID).isEmpty()
                ? null
                : new Link.Peer(
                    attributes.integer(IFLA_LINK_NETNSID), attributes.integer(IFLA_LINK))));
  }

  private static Link.Tunnel tunnel(Attributes data) {
    @Nullable InetAddress local =
        data.bytes(IFLA_VXLAN_LOCAL)
            .or(() -> data.bytes(IFLA_VXLAN_LOCAL6))
            .map(Links::address)
            .orElse(null);
    return new Link.Tunnel(data.integer(IFLA_VXLAN_ID), local, data.port(IFLA_VXLAN_PORT));
  }

  static InetAddress address(byte[] bytes) {
    try {
      return InetAddress.getByAddress(bytes);
    } catch (UnknownHostException e) {
      throw new IllegalArgumentException(
          "an IP address must be 4 or 16 bytes long, but got " + bytes.length, e);
    }
  }

  /**
   * Returns a request that creates a bridge and brings it up. Without a fixed MAC address, the
   * bridge would change its address when ports are added and removed.
   */
  public static NetlinkRequest createBridge(String name, int mtuBytes, MacAddress macAddress) {
    NetlinkBody body =
        header(0, IFF_UP)
            .attribute(IFLA_IFNAME, name)
            .attribute(IFLA_MTU, mtuBytes)
            .attribute(IFLA_ADDRESS, macAddress.toBytes());
    body.nested(IFLA_LINKINFO, info -> info.attribute(IFLA_INFO_KIND, "bridge"));
    return NetlinkRequest.create("create bridge " + name, RTM_NEWLINK, body).ignoreExisting();
  }

  /**
   * Returns a request that creates a WireGuard device in another namespace. Its UDP socket stays in
   * the namespace in which the request is sent.
   */
  public static NetlinkRequest createWireGuard(
      String name, int mtuBytes, NetworkNamespace.Handle target) {
    NetlinkBody body =
        header(0, 0)
            .attribute(IFLA_IFNAME, name)
            .attribute(IFLA_MTU, mtuBytes)
            .attribute(IFLA_NET_NS_FD, target.fd());
    body.nested(IFLA_LINKINFO, info -> info.attribute(IFLA_INFO_KIND, "wireguard"));
    return NetlinkRequest.create("create WireGuard device " + name, RTM_NEWLINK, body);
  }

  /** Returns a request that moves a device to another namespace, which also brings it down. */
  public static NetlinkRequest move(Link link, NetworkNamespace.Handle target) {
    return NetlinkRequest.change(
        "move " + link.name() + " to its namespace",
        RTM_NEWLINK,
        header(link.index(), 0).attribute(IFLA_NET_NS_FD, target.fd()));
  }

  /**
   * Returns a request that creates a VXLAN device, attaches it to a bridge and brings it up. The
   * device does not learn addresses or flood frames. It forwards according to the entries added
   * with {@link Neighbors}, and answers ARP requests from those entries. The request is atomic: if
   * it fails, no device is created.
   *
   * @param bridgeIndex the index of the bridge, or 0 for none
   */
  public static NetlinkRequest createVxlan(
      String name, Link.Tunnel tunnel, int mtuBytes, int bridgeIndex) {
    return createVxlan(
        name, tunnel, mtuBytes, header(0, IFF_UP).attribute(IFLA_MASTER, bridgeIndex));
  }

  /**
   * Returns a request that creates a VXLAN device in another namespace and brings it up. Its UDP
   * socket stays in the namespace in which the request is sent.
   */
  public static NetlinkRequest createVxlan(
      String name, Link.Tunnel tunnel, int mtuBytes, NetworkNamespace.Handle target) {
    return createVxlan(
        name, tunnel, mtuBytes, header(0, IFF_UP).attribute(IFLA_NET_NS_FD, target.fd()));
  }

  private static NetlinkRequest createVxlan(
      String name, Link.Tunnel tunnel, int mtuBytes, NetlinkBody body) {
    body.attribute(IFLA_IFNAME, name).attribute(IFLA_MTU, mtuBytes);
    body.nested(
        IFLA_LINKINFO,
        info ->
            info.attribute(IFLA_INFO_KIND, Link.VXLAN)
                .nested(IFLA_INFO_DATA, data -> write(tunnel, data)));
    return NetlinkRequest.create(
        "create VXLAN device "
            + name
            + " with VNI "
            + tunnel.vni()
            + " on UDP port "
            + tunnel.port(),
        RTM_NEWLINK,
        body);
  }

  private static void write(Link.Tunnel tunnel, NetlinkBody data) {
    data.attribute(IFLA_VXLAN_ID, tunnel.vni());
    InetAddress local = tunnel.local();
    if (local != null) {
      int type = local instanceof Inet4Address ? IFLA_VXLAN_LOCAL : IFLA_VXLAN_LOCAL6;
      data.attribute(type, local.getAddress());
    }
    data.attribute(IFLA_VXLAN_LEARNING, false)
        .attribute(IFLA_VXLAN_PROXY, true)
        .port(IFLA_VXLAN_PORT, tunnel.port());
  }

  /**
   * The end of a veth pair that is placed in another namespace.
   *
   * @param name the device name in that namespace
   * @param macAddress the MAC address, or null to let the kernel generate one
   * @param namespace the target namespace, which must stay open until the request completes
   */
  public record VethPeer(
      String name, @Nullable MacAddress macAddress, NetworkNamespace.Handle namespace) {}

  /**
   * Returns a request that creates a veth pair (veth(4)) and brings up the local end.
   *
   * @param name the name of the local end
   * @param mtuBytes the MTU of both ends
   * @param bridgeIndex the index of the bridge to attach the local end to, or 0 for none
   */
  public static NetlinkRequest createVethPair(
      String name, int mtuBytes, int bridgeIndex, VethPeer peer) {
    NetlinkBody body = header(0, IFF_UP).attribute(IFLA_IFNAME, name).attribute(IFLA_MTU, mtuBytes);
    if (bridgeIndex != 0) {
      body.attribute(IFLA_MASTER, bridgeIndex);
    }
    body.nested(
        IFLA_LINKINFO,
        info ->
            info.attribute(IFLA_INFO_KIND, "veth")
                .nested(
                    IFLA_INFO_DATA,
                    data ->
                        data.nested(VETH_INFO_PEER, peerBody -> write(peer, mtuBytes, peerBody))));
    return NetlinkRequest.create(
        "create veth pair " + name + " and " + peer.name(), RTM_NEWLINK, body);
  }

  private static void write(VethPeer peer, int mtuBytes, NetlinkBody peerBody) {
    writeHeader(peerBody, 0, 0).attribute(IFLA_IFNAME, peer.name()).attribute(IFLA_MTU, mtuBytes);
    peerBody.attribute(IFLA_NET_NS_FD, peer.namespace().fd());
    MacAddress macAddress = peer.macAddress();
    if (macAddress != null) {
      peerBody.attribute(IFLA_ADDRESS, macAddress.toBytes());
    }
  }

  /**
   * Returns a request that attaches a device to the bridge with the given index. Index 0 detaches
   * the device.
   */
  public static NetlinkRequest setMaster(Link link, int bridgeIndex) {
    NetlinkBody body = header(link.index(), 0).attribute(IFLA_MASTER, bridgeIndex);
    return NetlinkRequest.change("attach " + link.name() + " to its bridge", RTM_NEWLINK, body);
  }

  /** Returns a request that sets the MTU of a device, in bytes. */
  public static NetlinkRequest setMtu(Link link, int mtuBytes) {
    return NetlinkRequest.change(
        "set the MTU of " + link.name() + " to " + mtuBytes,
        RTM_NEWLINK,
        header(link.index(), 0).attribute(IFLA_MTU, mtuBytes));
  }

  /**
   * Returns a request that sets the MAC address of a device. Neighbors that have cached the old
   * address are not notified.
   */
  public static NetlinkRequest setMacAddress(Link link, MacAddress address) {
    return NetlinkRequest.change(
        "set the MAC address of " + link.name() + " to " + address,
        RTM_NEWLINK,
        header(link.index(), 0).attribute(IFLA_ADDRESS, address.toBytes()));
  }

  /** Returns a request that brings a device up. */
  public static NetlinkRequest setUp(Link link) {
    return NetlinkRequest.change(
        "bring " + link.name() + " up", RTM_NEWLINK, header(link.index(), IFF_UP));
  }

  /** Returns a request that brings a device down. */
  public static NetlinkRequest setDown(Link link) {
    return NetlinkRequest.change(
        "bring " + link.name() + " down",
        RTM_NEWLINK,
        new NetlinkBody().int32(0).int32(link.index()).int32(0).int32(IFF_UP));
  }

  /**
   * Returns a request that deletes a device, including the peer of a veth device. It also succeeds
   * if the device does not exist.
   */
  public static NetlinkRequest delete(Link link) {
    return NetlinkRequest.delete("delete " + link.name(), RTM_DELLINK, header(link.index(), 0));
  }

  /** Returns a struct ifinfomsg with the given device index and the flags to set. */
  private static NetlinkBody header(int index, int flags) {
    return writeHeader(new NetlinkBody(), index, flags);
  }

  private static NetlinkBody writeHeader(NetlinkBody body, int index, int flags) {
    return body.int32(0).int32(index).int32(flags).int32(flags);
  }
}
