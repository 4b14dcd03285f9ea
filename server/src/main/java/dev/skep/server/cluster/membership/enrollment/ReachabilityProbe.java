package dev.skep.server.cluster.membership.enrollment;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.pki.CertificateChains;
import dev.skep.api.pki.ClusterTrustManager;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.state.ClusterState;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.LifecycleException.Reason;
import dev.skep.server.cluster.pki.ClusterCa;
import dev.skep.server.cluster.pki.SigningRequest;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;

/**
 * Verifies that a node is reachable at its advertised manager addresses before it becomes a
 * manager. A manager that is behind a firewall or NAT, or that advertises a wrong address, would
 * count toward the quorum without ever receiving the Raft log. The responding node is identified by
 * its certificate. All methods block.
 */
final class ReachabilityProbe {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

  /** Handshake timeout, which allows for a host that is under load during startup. */
  private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(4);

  private static final String ADVERTISE_ADDR_HINT =
      "use --advertise-addr to specify an address at which the other managers can reach this node";

  private ReachabilityProbe() {}

  /**
   * Probes the node's API address and Raft address.
   *
   * @param state the cluster state, used in the error message if a different node responds
   * @throws LifecycleException with a user-facing message if the node is not reachable at one of
   *     the addresses
   */
  static void check(ClusterState state, Id node, Node.Manager addresses) {
    for (String address : new String[] {addresses.apiAddress(), addresses.raftAddress()}) {
      X509Certificate presented;
      try {
        presented = fetchCertificate(HostPort.parse(address, 0));
      } catch (IOException | IllegalArgumentException e) {
        // The message starts with Docker Swarm's text and adds the details that Swarm omits.
        throw invalidAddress(
            "could not connect to prospective new cluster member using its advertised address: "
                + address
                + ": "
                + e.getMessage()
                + (e instanceof HandshakeTimeoutException
                    ? ". Check this host's CPU load and try again, or "
                    : ". Allow connections from the managers to this host, or ")
                + ADVERTISE_ADDR_HINT);
      }
      if (!belongsTo(state, node, presented)) {
        throw invalidAddress(
            "the advertised address "
                + address
                + " does not belong to the joining host but to "
                + describeOwner(state, presented)
                + ": "
                + ADVERTISE_ADDR_HINT);
      }
    }
  }

  private static LifecycleException invalidAddress(String message) {
    return new LifecycleException(Reason.BAD_ADDRESS, message);
  }

  /**
   * Returns whether a certificate belongs to the node. A new node has no cluster certificate yet,
   * so it is identified by the key from which its ID is derived.
   */
  private static boolean belongsTo(ClusterState state, Id node, X509Certificate presented) {
    return SigningRequest.nodeId(presented.getPublicKey()).equals(node)
        || findMemberId(state, presented).filter(node::equals).isPresent();
  }

  private static String describeOwner(ClusterState state, X509Certificate presented) {
    return findMemberId(state, presented)
        .map(id ->
            state.node(id).map(found -> found.meta().name() + " (" + id + ")").orElse("node " + id))
        .orElse("a host that is not part of this swarm");
  }

  /** Returns the node ID in a certificate, or empty if none of the cluster's roots signed it. */
  private static Optional<Id> findMemberId(ClusterState state, X509Certificate presented) {
    boolean issued =
        state.cluster().stream()
            .flatMap(cluster -> ClusterCa.issuerChain(cluster.trust()).stream())
            .anyMatch(root -> CertificateChains.isSignedBy(presented, root));
    try {
      return issued ? Optional.of(NodeIdentity.of(presented).node()) : Optional.empty();
    } catch (GeneralSecurityException e) {
      return Optional.empty();
    }
  }

  /**
   * Returns the certificate presented by the server at an address.
   *
   * @throws IOException if the connection fails or the server presents no certificate
   */
  static X509Certificate fetchCertificate(HostPort address) throws IOException {
    InetSocketAddress remote = new InetSocketAddress(address.host(), address.port());
    if (remote.isUnresolved()) {
      throw new UnknownHostException("no such host: " + address.host());
    }
    try (Socket socket = new Socket()) {
      socket.connect(remote, (int) CONNECT_TIMEOUT.toMillis());
      socket.setSoTimeout((int) HANDSHAKE_TIMEOUT.toMillis());
      SSLContext tls = SSLContext.getInstance("TLSv1.3");
      tls.init(null, new TrustManager[] {ClusterTrustManager.forInspectionOnly()}, null);
      try (SSLSocket tlsSocket =
          (SSLSocket)
              tls.getSocketFactory().createSocket(socket, address.host(), address.port(), true)) {
        tlsSocket.startHandshake();
        return (X509Certificate) tlsSocket.getSession().getPeerCertificates()[0];
      } catch (SocketTimeoutException e) {
        throw new HandshakeTimeoutException(e);
      }
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("TLS 1.3 is not available in this JVM", e);
    }
  }

  /** Indicates that the port is open, but the server is too slow or does not use TLS. */
  private static final class HandshakeTimeoutException extends IOException {
    HandshakeTimeoutException(SocketTimeoutException cause) {
      super("the port is open, but the TLS handshake timed out", cause);
    }
  }
}
