package dev.skep.net.overlay;

import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.net.netlink.Link;
import dev.skep.net.netlink.Links;
import dev.skep.net.netlink.NetlinkSocket;
import dev.skep.net.netlink.NetlinkSocket.Family;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.netlink.WireGuard;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.spec.NamedParameterSpec;
import java.security.spec.XECPrivateKeySpec;
import java.security.spec.XECPublicKeySpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import javax.crypto.KeyAgreement;

/**
 * Runs {@code wireguard-go} for kernels without WireGuard, and configures it through its control
 * socket (see "Cross-platform Userspace Implementation" on wireguard.com). The process exits when
 * its device is deleted, and keeps running while skepd restarts.
 *
 * @param program the path of the executable
 */
record UserspaceWireGuard(Path program) implements WireGuard {
  private static final Path SOCKETS = Path.of("/var/run/wireguard");
  private static final Path TUN = Path.of("/dev/net/tun");
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

  /** The u-coordinate of the base point of Curve25519 (RFC 7748). */
  private static final BigInteger BASE_POINT = BigInteger.valueOf(9);

  /**
   * Returns the implementation, or empty if the program is not on the PATH or has no TUN device.
   */
  static Optional<WireGuard> detect() {
    return Stream.of(System.getenv().getOrDefault("PATH", "").split(":"))
        .map(directory -> Path.of(directory, "wireguard-go"))
        .filter(path -> path.isAbsolute() && Files.isExecutable(path) && Files.exists(TUN))
        .findFirst()
        .map(UserspaceWireGuard::new);
  }

  @Override
  public void create(String device, int mtuBytes, NetworkNamespace target) {
    start(device);
    try (NetlinkSocket socket = NetlinkSocket.open(Family.ROUTE);
        NetworkNamespace.Handle handle = target.open()) {
      Link link =
          socket.query(Links.list()).stream()
              .filter(found -> found.name().equals(device))
              .findFirst()
              .orElseThrow(() -> failure("did not create device " + device));
      try {
        // The process misses all changes to the device after the move. It has seen the MTU once it
        // has opened a port.
        request(device, "get=1");
        socket.run(Links.setMtu(link, mtuBytes), Links.setUp(link));
        awaitPort(device);
        socket.run(Links.move(link, handle));
      } catch (RuntimeException e) {
        socket.run(Links.delete(link));
        throw e;
      }
    }
  }

  private void start(String device) {
    try {
      Process launcher =
          new ProcessBuilder(program.toString(), device)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
      if (!launcher.waitFor(TIMEOUT)) {
        launcher.destroyForcibly();
        throw failure("did not start within " + TIMEOUT.toSeconds() + " s; check the CPU load");
      }
      if (launcher.exitValue() != 0) {
        throw failure(
            "failed to start; if /dev/net/tun was created after skepd started, restart skepd");
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot run " + program + ": " + e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw failure("was interrupted while starting");
    }
  }

  private void awaitPort(String device) {
    long start = System.nanoTime();
    while (read(device).port() == 0) {
      if (System.nanoTime() - start > TIMEOUT.toNanos()) {
        throw failure("did not open a UDP port");
      }
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
  }

  /** The process does not notice a change of the MTU. */
  @Override
  public boolean canReuse(Link device, int mtuBytes) {
    return device.kind().equals("tun") && device.mtu() == mtuBytes;
  }

  @Override
  public Device read(String device) {
    String publicKey = "";
    int port = 0;
    Map<String, Set<Ipv4>> peers = new HashMap<>();
    Set<Ipv4> allowed = new HashSet<>();
    for (String line : request(device, "get=1")) {
      String value = line.substring(line.indexOf('=') + 1);
      switch (line.substring(0, line.indexOf('='))) {
        case "private_key" -> publicKey = publicKeyOf(HexFormat.of().parseHex(value));
        case "listen_port" -> port = Integer.parseInt(value);
        case "public_key" ->
            allowed =
                peers.computeIfAbsent(
                    Base64.getEncoder().encodeToString(HexFormat.of().parseHex(value)),
                    _ -> new HashSet<>());
        case "allowed_ip" -> Cidr.tryParse(value).map(Cidr::first).ifPresent(allowed::add);
        default -> {}
      }
    }
    return new Device(publicKey, port, peers);
  }

  private static String publicKeyOf(byte[] privateKey) {
    try {
      KeyFactory keys = KeyFactory.getInstance("X25519");
      KeyAgreement agreement = KeyAgreement.getInstance("X25519");
      agreement.init(
          keys.generatePrivate(new XECPrivateKeySpec(NamedParameterSpec.X25519, privateKey)));
      agreement.doPhase(
          keys.generatePublic(new XECPublicKeySpec(NamedParameterSpec.X25519, BASE_POINT)), true);
      return Base64.getEncoder().encodeToString(agreement.generateSecret());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("X25519 is not available", e);
    }
  }

  @Override
  public void setPrivateKey(String device, byte[] key) {
    request(device, "set=1\nprivate_key=" + HexFormat.of().formatHex(key));
  }

  @Override
  public void setPort(String device, int port) {
    request(device, "set=1\nlisten_port=" + port);
  }

  @Override
  public void updatePeers(String device, Set<String> removed, List<Peer> updated) {
    List<String> lines = new ArrayList<>(List.of("set=1"));
    removed.forEach(key -> lines.addAll(List.of(peerLine(key), "remove=true")));
    for (Peer peer : updated) {
      InetAddress host = peer.endpoint().getAddress();
      String address =
          host instanceof Inet4Address ? host.getHostAddress() : "[" + host.getHostAddress() + "]";
      lines.addAll(
          List.of(
              peerLine(peer.publicKey()),
              "endpoint=" + address + ":" + peer.endpoint().getPort(),
              "persistent_keepalive_interval=" + KEEPALIVE_SECONDS,
              "replace_allowed_ips=true",
              "allowed_ip=" + peer.address() + "/32"));
    }
    request(device, String.join("\n", lines));
  }

  private static String peerLine(String publicKey) {
    return "public_key=" + HexFormat.of().formatHex(Base64.getDecoder().decode(publicKey));
  }

  /** Sends a request and returns the lines of the response. Errors never include the request. */
  private static List<String> request(String device, String request) {
    try (SocketChannel channel =
        SocketChannel.open(UnixDomainSocketAddress.of(SOCKETS.resolve(device + ".sock")))) {
      CompletableFuture.delayedExecutor(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS, Runnable::run)
          .execute(() -> close(channel));
      Channels.newOutputStream(channel)
          .write((request + "\n\n").getBytes(StandardCharsets.US_ASCII));
      List<String> response =
          new BufferedReader(Channels.newReader(channel, StandardCharsets.US_ASCII))
              .lines()
              .takeWhile(line -> !line.isEmpty())
              .toList();
      if (response.isEmpty() || !response.getLast().equals("errno=0")) {
        throw failure("rejected the configuration; check that no other process uses the UDP port");
      }
      return response;
    } catch (IOException e) {
      throw new UncheckedIOException("cannot configure wireguard-go: " + e.getMessage(), e);
    }
  }

  private static void close(SocketChannel channel) {
    try {
      channel.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static UncheckedIOException failure(String message) {
    return new UncheckedIOException("wireguard-go " + message, new IOException(message));
  }
}
