package dev.skep.net.netlink;

import dev.skep.api.value.Ipv4;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * An implementation of WireGuard. Keys are 32 bytes long, and public keys are in Base64. The
 * methods throw {@link KernelException} or {@link java.io.UncheckedIOException} if they fail.
 */
public interface WireGuard {
  /**
   * The interval between keepalive packets, in seconds. It keeps NAT mappings open, and makes a
   * device contact a new peer immediately.
   */
  int KEEPALIVE_SECONDS = 25;

  /**
   * The configuration of a device.
   *
   * @param publicKey the device's public key, or empty if it has no private key
   * @param port the UDP port on which the device listens
   * @param peers the allowed source addresses of each peer, by public key
   */
  record Device(String publicKey, int port, Map<String, Set<Ipv4>> peers) {}

  /**
   * Another node's device.
   *
   * @param address the only address that the peer may use inside the tunnel
   */
  record Peer(String publicKey, InetSocketAddress endpoint, Ipv4 address) {}

  /**
   * Creates a device in another namespace. Its UDP socket is in the calling thread's namespace. All
   * other methods must be called in the device's namespace.
   */
  void create(String device, int mtuBytes, NetworkNamespace target);

  /** Returns whether this implementation can use an existing device with the given MTU. */
  boolean canReuse(Link device, int mtuBytes);

  /** Returns the configuration of a device. */
  Device read(String device);

  /** Sets the private key of a device. */
  void setPrivateKey(String device, byte[] key);

  /** Sets the UDP port of a device, which must be up. */
  void setPort(String device, int port);

  /** Removes the peers with the given public keys, and then adds or updates others. */
  void updatePeers(String device, Set<String> removed, List<Peer> updated);
}
