package dev.skep.server.cluster.membership.enrollment;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.value.UnlockKey;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.ManagerKeys;
import dev.skep.server.cluster.membership.MemberRecord.RaftPeer;
import dev.skep.server.cluster.pki.ClusterKey;
import dev.skep.server.cluster.pki.Credentials;
import dev.skep.server.cluster.pki.Pem;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The messages that a node and a manager exchange to issue and renew certificates. They are sent as
 * JSON over TLS.
 */
public final class EnrollmentProtocol {
  /** The endpoint for enrolling a new node. */
  public static final String ENROLL_PATH = "/skep/v1/enroll";

  /**
   * The endpoint for renewing a member's certificate when it is about to expire or has the wrong
   * role.
   */
  public static final String RENEW_PATH = "/skep/v1/certificate";

  /** The endpoint at which a member asks whether it may leave. It changes nothing. */
  public static final String LEAVE_CHECK_PATH = "/skep/v1/leave-check";

  /**
   * Maximum request size. A request contains little more than a certificate signing request and a
   * host description.
   */
  public static final int MAX_REQUEST_BYTES = 64 * 1024;

  private EnrollmentProtocol() {}

  /**
   * A node's request for a certificate.
   *
   * @param token the join token; empty for a renewal, which is authorized by the existing
   *     certificate
   * @param signingRequest the certificate signing request in PEM format
   * @param address the node's advertised address, without a port
   * @param manager the addresses that the node would use as a manager
   * @param availability the node's availability; ignored for a renewal
   * @param description the host description
   * @param readyForProbe whether the node is listening on its manager addresses for a reachability
   *     probe
   */
  public record Request(
      String token,
      String signingRequest,
      String address,
      Node.Manager manager,
      Node.Availability availability,
      Node.Description description,
      boolean readyForProbe) {
    /**
     * Validates the request. It comes from an untrusted client, and missing JSON fields are null
     * regardless of their declared type.
     *
     * @throws IllegalArgumentException if a field is missing; the message names the field
     */
    public Request {
      require("token", token);
      require("signingRequest", signingRequest);
      require("address", address);
      require("manager", manager);
      require("manager.apiAddress", manager.apiAddress());
      require("manager.raftAddress", manager.raftAddress());
      require("availability", availability);
      require("description", description);
    }

    private static void require(String name, @Nullable Object field) {
      if (field == null) {
        throw new IllegalArgumentException(name + " is missing");
      }
    }

    /** Returns a copy that indicates that the node is ready for the reachability probe. */
    Request asReadyForProbe() {
      return new Request(token, signingRequest, address, manager, availability, description, true);
    }

    /** Returns a description that omits the token. */
    @Override
    public String toString() {
      return "Request[" + address + "]";
    }
  }

  /**
   * A manager's response to a certificate request.
   *
   * @param leader the leader's host:port if the node must retry there, or an empty string otherwise
   * @param probeRequired whether the leader requires a reachability probe first; the node must then
   *     check that it can reach the leader (the only entry in {@link #peers}), listen on its
   *     manager addresses and repeat the request
   * @param node the node's ID
   * @param certificate the node's certificate in PEM format
   * @param root the rest of the node's certificate chain in PEM format, ending with the trusted
   *     root
   * @param clusterKey the encoded cluster key; empty for workers
   * @param unlockKey the unlock key; empty for workers, and if autolock is off
   * @param managers the managers' session addresses
   * @param peers the managers' Raft addresses; empty for workers
   */
  public record Response(
      String leader,
      boolean probeRequired,
      Id node,
      String certificate,
      String root,
      String clusterKey,
      String unlockKey,
      List<ManagerAddress> managers,
      List<RaftPeer> peers) {
    public Response {
      managers = List.copyOf(managers);
      peers = List.copyOf(peers);
    }

    /**
     * Returns the credentials that consist of the issued chain and the node's private key.
     *
     * @throws CertificateException if the chain is invalid
     * @throws IllegalArgumentException if a certificate cannot be parsed
     */
    public Credentials credentials(PrivateKey key) throws CertificateException {
      return Credentials.of(key, Pem.certificates(certificate + root));
    }

    /** Creates a response that accepts a request without issuing a certificate. */
    public static Response empty() {
      return redirectTo("");
    }

    /** Creates a response that redirects the node to the leader. */
    static Response redirectTo(String leader) {
      return new Response(leader, false, new Id(0, 0), "", "", "", "", List.of(), List.of());
    }

    /**
     * Creates a response that requires a reachability probe. The node must check that it can reach
     * the leader's Raft address, start listening for the probe, and repeat the request.
     */
    static Response requireProbe(Id node, RaftPeer leader) {
      return new Response("", true, node, "", "", "", "", List.of(), List.of(leader));
    }

    /**
     * Returns the keys that a manager receives.
     *
     * @throws IllegalArgumentException if a key is malformed
     */
    public ManagerKeys managerKeys() {
      return new ManagerKeys(
          ClusterKey.parse(clusterKey),
          Optional.ofNullable(unlockKey).filter(key -> !key.isEmpty()).map(UnlockKey::parse));
    }

    /** Returns a description that omits the keys. */
    @Override
    public String toString() {
      return "Response[" + (leader.isEmpty() ? node : leader) + "]";
    }
  }

  /**
   * The body of an error response.
   *
   * @param message the message for the native API and the daemon log
   * @param dockerMessage the message for clients of the Docker API
   */
  public record ErrorResponse(
      LifecycleException.Reason reason, String message, String dockerMessage) {}
}
