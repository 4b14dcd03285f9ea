package dev.skep.net.overlay;

import dev.skep.api.util.Backoff;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Member;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.net.DataPlane.Drift;
import dev.skep.net.TunnelPath;
import dev.skep.net.netlink.KernelWireGuard;
import dev.skep.net.netlink.Link;
import dev.skep.net.netlink.Links;
import dev.skep.net.netlink.NamespaceDirectory;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.netlink.WireGuard;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * The WireGuard tunnel that carries the VXLAN traffic of encrypted networks.
 *
 * <p>The WireGuard device and the sockets of those VXLAN devices are in a namespace that has no
 * other route. If the device, its key or a peer is missing, packets are dropped and never sent
 * unencrypted. The private key is generated with the device and exists only in that device.
 */
final class EncryptedNetwork {
  static final String NAMESPACE = "wireguard";

  /**
   * Each device gets a new name, because a userspace process may still be releasing the old one.
   */
  private static final String DEVICE_PREFIX = "skep-wg";

  private static final int KEY_BYTES = 32;
  private static final Pattern PUBLIC_KEY = Pattern.compile("[A-Za-z0-9+/]{42}[AEIMQUYcgkosw048]=");
  private static final String UNSUPPORTED =
      "the kernel does not support WireGuard; run 'modprobe wireguard' or install wireguard-go on this node, which needs /dev/net/tun";

  private final NamespaceDirectory directory;
  private final Supplier<LocalKernel> kernels;
  private Optional<WireGuard> implementation = KernelWireGuard.detect();

  /**
   * The peers as they were last applied. The device's own endpoints cannot be compared, because
   * they follow a peer that is behind NAT.
   */
  private Set<WireGuard.Peer> appliedPeers = Set.of();

  private String publicKey = "";

  /** An attempt can start a process, and its kernel events trigger the next reconciliation. */
  private final RetryThrottle creation =
      new RetryThrottle(
          new Backoff(Duration.ofSeconds(1), Duration.ofSeconds(30)), System::nanoTime);

  /**
   * Creates an instance that changes nothing until it is reconciled.
   *
   * @param kernels opens the calling thread's namespace
   */
  EncryptedNetwork(NamespaceDirectory directory, Supplier<LocalKernel> kernels) {
    this.directory = directory;
    this.kernels = kernels;
  }

  /** Returns why this node cannot encrypt, or an empty string if it can. */
  String supportError() {
    implementation =
        implementation
            .or(() ->
                Files.exists(Path.of("/sys/module/wireguard"))
                    ? KernelWireGuard.detect()
                    : Optional.empty())
            .or(UserspaceWireGuard::detect);
    return implementation.isPresent() ? "" : UNSUPPORTED;
  }

  /** Returns the device's public key in Base64, or an empty string if there is no device. */
  String publicKey() {
    return publicKey;
  }

  /**
   * Configures the tunnel, or removes it if the node has no encrypted network. Must be called in
   * the host namespace.
   *
   * @return the path that the tunnel provides, or empty if it is not needed
   * @throws IllegalStateException if the node does not support WireGuard
   */
  Optional<TunnelPath> reconcile(NodeNetworks desired, Underlay underlay, RepairReport report) {
    if (desired.overlays().stream().noneMatch(Overlay::encrypted)) {
      directory
          .find(NAMESPACE)
          .ifPresent(namespace -> namespace.call(() -> keepDevice(_ -> false, report)));
      directory.remove(NAMESPACE);
      publicKey = "";
      return Optional.empty();
    }
    String error = supportError();
    WireGuard wireGuard = implementation.orElseThrow(() -> new IllegalStateException(error));
    Member self =
        desired
            .self()
            .orElseThrow(() -> new IllegalStateException("this node has no tunnel address yet"));
    NetworkNamespace namespace =
        directory.find(NAMESPACE).orElseGet(() -> directory.create(NAMESPACE));
    int mtu = underlay.wireGuardMtu();
    Optional<Link> device =
        namespace.call(() -> keepDevice(link -> wireGuard.canReuse(link, mtu), report));
    int port = desired.encryptionPort();
    if (device.isEmpty()) {
      createDevice(wireGuard, mtu, namespace, report);
      report.record(new Drift(1, 0, 0));
    } else {
      namespace.run(() -> {
        try (LocalKernel kernel = kernels.get()) {
          NamespaceState actual = kernel.readState(List.of(), false, Optional.empty());
          List<KernelOperation> operations =
              new ArrayList<>(
                  actual.routeRepairs(kernel.readRoutes(), device.get().name()::equals));
          LoadBalancerPlan.addRequests(
              operations,
              ProbeNetwork.deviceRepairs(actual, device.get(), mtu, self.tunnelAddress()));
          report.run(kernel, operations);
        }
        configure(wireGuard, device.get().name(), port, peers(desired, underlay, port), report);
      });
    }
    return Optional.of(new TunnelPath(namespace, true, port, mtu, underlay.pathMtu() - mtu));
  }

  private void createDevice(
      WireGuard wireGuard, int mtu, NetworkNamespace namespace, RepairReport report) {
    creation.run(() -> {
      // An interrupted attempt leaves its device in the host namespace, and its process running.
      keepDevice(_ -> false, report);
      wireGuard.create(
          DEVICE_PREFIX + HexFormat.of().toHexDigits(new SecureRandom().nextInt()), mtu, namespace);
    });
  }

  /** Returns the first WireGuard device that meets a condition, and deletes the others. */
  private Optional<Link> keepDevice(Predicate<Link> condition, RepairReport report) {
    try (LocalKernel kernel = kernels.get()) {
      List<Link> devices =
          kernel.readState(List.of(), false, Optional.empty()).links().stream()
              .filter(link -> link.name().startsWith(DEVICE_PREFIX))
              .toList();
      Optional<Link> kept = devices.stream().filter(condition).findFirst();
      List<KernelOperation> operations = new ArrayList<>();
      LoadBalancerPlan.addRequests(
          operations,
          devices.stream()
              .filter(link -> !kept.equals(Optional.of(link)))
              .map(Links::delete)
              .toList());
      report.run(kernel, operations);
      return kept;
    }
  }

  /** Returns the peers that have a valid key and address. A node that is up wins a shared key. */
  private static Map<String, WireGuard.Peer> peers(
      NodeNetworks desired, Underlay underlay, int port) {
    Map<String, WireGuard.Peer> peers = new HashMap<>();
    for (Member member :
        desired.peers().stream().sorted(Comparator.comparing(Member::state)).toList()) {
      underlay
          .parsePeer(member.host())
          .filter(_ -> PUBLIC_KEY.matcher(member.publicKey()).matches())
          .map(host ->
              new WireGuard.Peer(
                  member.publicKey(), new InetSocketAddress(host, port), member.tunnelAddress()))
          .ifPresent(peer -> peers.putIfAbsent(peer.publicKey(), peer));
    }
    return peers;
  }

  private static void listen(WireGuard wireGuard, String device, int port) {
    try {
      wireGuard.setPort(device, port);
    } catch (RuntimeException e) {
      throw new IllegalStateException(
          ("WireGuard cannot use UDP port %1$s (%2$s); find the program that has the port with 'ss"
                  + " -lunp sport = %1$s', and if it is dockerd, remove this host from its Docker"
                  + " Swarm cluster")
              .formatted(port, e.getMessage()),
          e);
    }
  }

  /** Applies only differences, because replacing a peer interrupts its traffic for many seconds. */
  private void configure(
      WireGuard wireGuard,
      String name,
      int port,
      Map<String, WireGuard.Peer> peers,
      RepairReport report) {
    WireGuard.Device device = wireGuard.read(name);
    if (device.publicKey().isEmpty()) {
      byte[] key = new byte[KEY_BYTES];
      new SecureRandom().nextBytes(key);
      wireGuard.setPrivateKey(name, key);
      Arrays.fill(key, (byte) 0);
      report.record(new Drift(1, 0, 0));
    }
    if (device.port() != port) {
      listen(wireGuard, name, port);
      report.record(new Drift(1, 0, 0));
    }
    publicKey = device.publicKey();
    // A node that has joined again on the same host can still have this device's key.
    peers.remove(publicKey);
    Set<String> removed = new HashSet<>(device.peers().keySet());
    removed.removeAll(peers.keySet());
    List<WireGuard.Peer> missing =
        peers.values().stream()
            .filter(peer -> !Set.of(peer.address()).equals(device.peers().get(peer.publicKey())))
            .toList();
    List<WireGuard.Peer> updated =
        peers.values().stream()
            .filter(peer -> missing.contains(peer) || !appliedPeers.contains(peer))
            .toList();
    if (!removed.isEmpty() || !updated.isEmpty()) {
      wireGuard.updatePeers(name, removed, updated);
      report.record(new Drift(0, removed.size() + missing.size(), 0));
    }
    appliedPeers = Set.copyOf(peers.values());
  }
}
