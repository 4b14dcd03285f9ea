package dev.skep.net.netlink;

import static dev.skep.net.netlink.GenericNetlink.header;

import dev.skep.api.value.Ipv4;
import dev.skep.net.netlink.NetlinkSocket.Family;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** The kernel's WireGuard implementation (linux/wireguard.h). */
public final class KernelWireGuard implements WireGuard {
  private static final int GET_DEVICE = 0;
  private static final int SET_DEVICE = 1;
  private static final int DEVICE_IFNAME = 2;
  private static final int DEVICE_PRIVATE_KEY = 3;
  private static final int DEVICE_PUBLIC_KEY = 4;
  private static final int DEVICE_LISTEN_PORT = 6;
  private static final int DEVICE_PEERS = 8;
  private static final int PEER_PUBLIC_KEY = 1;
  private static final int PEER_FLAGS = 3;
  private static final int PEER_ENDPOINT = 4;
  private static final int PEER_KEEPALIVE = 5;
  private static final int PEER_ALLOWED_IPS = 9;
  private static final int FLAG_REMOVE = 1;
  private static final int FLAG_REPLACE_ALLOWED_IPS = 2;
  private static final int IP_FAMILY = 1;
  private static final int IP_ADDRESS = 2;
  private static final int IP_PREFIX = 3;
  private static final int AF_INET6 = 10;
  private static final int SOCKADDR_IN_BYTES = 16;
  private static final int SOCKADDR_IN6_BYTES = 28;

  private final int family;

  private KernelWireGuard(int family) {
    this.family = family;
  }

  /** Loads the kernel module, and returns empty if the kernel does not have it. */
  public static Optional<WireGuard> detect() {
    try (NetlinkSocket socket = NetlinkSocket.open(Family.GENERIC)) {
      return Optional.of(new KernelWireGuard(GenericNetlink.lookUp(socket, "wireguard")));
    } catch (KernelException e) {
      return Optional.empty();
    }
  }

  @Override
  public void create(String device, int mtuBytes, NetworkNamespace target) {
    try (NetlinkSocket socket = NetlinkSocket.open(Family.ROUTE);
        NetworkNamespace.Handle handle = target.open()) {
      socket.run(Links.createWireGuard(device, mtuBytes, handle));
    }
  }

  @Override
  public boolean canReuse(Link device, int mtuBytes) {
    return device.kind().equals("wireguard");
  }

  @Override
  public Device read(String device) {
    List<Attributes> parts;
    try (NetlinkSocket socket = NetlinkSocket.open(Family.GENERIC)) {
      parts =
          socket.query(
              NetlinkQuery.of(
                  "read WireGuard device " + device,
                  family,
                  header(GET_DEVICE).attribute(DEVICE_IFNAME, device),
                  body -> Optional.of(new Attributes(body, GenericNetlink.HEADER_BYTES))));
    }
    // A long list of peers spans several messages.
    Map<String, Set<Ipv4>> peers = new HashMap<>();
    for (Attributes part : parts) {
      for (Attributes peer : part.list(DEVICE_PEERS)) {
        Set<Ipv4> allowed = peers.computeIfAbsent(key(peer, PEER_PUBLIC_KEY), _ -> new HashSet<>());
        peer.list(PEER_ALLOWED_IPS)
            .forEach(range ->
                range.bytes(IP_ADDRESS).map(InterfaceAddresses::ipv4).ifPresent(allowed::add));
      }
    }
    Attributes first = parts.getFirst();
    return new Device(key(first, DEVICE_PUBLIC_KEY), first.integer(DEVICE_LISTEN_PORT), peers);
  }

  private static String key(Attributes attributes, int type) {
    return attributes.bytes(type).map(Base64.getEncoder()::encodeToString).orElse("");
  }

  @Override
  public void setPrivateKey(String device, byte[] key) {
    run(
        List.of(
            change(
                "set the WireGuard key", device, body -> body.attribute(DEVICE_PRIVATE_KEY, key))));
  }

  @Override
  public void setPort(String device, int port) {
    run(
        List.of(
            change(
                "listen on UDP port " + port,
                device,
                body -> body.attribute(DEVICE_LISTEN_PORT, (short) port))));
  }

  @Override
  public void updatePeers(String device, Set<String> removed, List<Peer> updated) {
    List<NetlinkRequest> requests = new ArrayList<>();
    removed.forEach(key ->
        requests.add(changePeer(device, key, body -> body.attribute(PEER_FLAGS, FLAG_REMOVE))));
    updated.forEach(
        peer -> requests.add(changePeer(device, peer.publicKey(), body -> write(peer, body))));
    run(requests);
  }

  private NetlinkRequest changePeer(String device, String key, Consumer<NetlinkBody> content) {
    byte[] bytes = Base64.getDecoder().decode(key);
    return change(
        "update a WireGuard peer",
        device,
        body ->
            body.nested(
                DEVICE_PEERS,
                list ->
                    list.nested(
                        0, peer -> content.accept(peer.attribute(PEER_PUBLIC_KEY, bytes)))));
  }

  private static void write(Peer peer, NetlinkBody body) {
    body.attribute(PEER_FLAGS, FLAG_REPLACE_ALLOWED_IPS)
        .attribute(PEER_ENDPOINT, socketAddress(peer.endpoint()))
        .attribute(PEER_KEEPALIVE, (short) KEEPALIVE_SECONDS)
        .nested(
            PEER_ALLOWED_IPS,
            list ->
                list.nested(
                    0,
                    range ->
                        range
                            .attribute(IP_FAMILY, (short) InterfaceAddresses.AF_INET)
                            .attribute(IP_ADDRESS, InterfaceAddresses.bytes(peer.address()))
                            .attribute(IP_PREFIX, new byte[] {Integer.SIZE})));
  }

  /** Encodes a struct sockaddr_in or sockaddr_in6. */
  private static byte[] socketAddress(InetSocketAddress address) {
    boolean ipv4 = address.getAddress() instanceof Inet4Address;
    byte[] bytes = new byte[ipv4 ? SOCKADDR_IN_BYTES : SOCKADDR_IN6_BYTES];
    ByteBuffer out = ByteBuffer.wrap(bytes).order(ByteOrder.nativeOrder());
    out.putShort((short) (ipv4 ? InterfaceAddresses.AF_INET : AF_INET6));
    out.order(ByteOrder.BIG_ENDIAN).putShort((short) address.getPort());
    if (!ipv4) {
      out.putInt(0);
    }
    out.put(address.getAddress().getAddress());
    return bytes;
  }

  private NetlinkRequest change(String operation, String device, Consumer<NetlinkBody> content) {
    NetlinkBody body = header(SET_DEVICE).attribute(DEVICE_IFNAME, device);
    content.accept(body);
    return NetlinkRequest.change(operation, family, body);
  }

  private static void run(List<NetlinkRequest> requests) {
    try (NetlinkSocket socket = NetlinkSocket.open(Family.GENERIC)) {
      socket.run(requests);
    }
  }
}
