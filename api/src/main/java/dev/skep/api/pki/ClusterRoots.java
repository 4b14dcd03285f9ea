package dev.skep.api.pki;

import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The root certificates that a cluster accepts. This class determines how far a node has progressed
 * in a root rotation.
 */
public final class ClusterRoots {
  private final Cluster.Trust trust;

  /** The pins of the accepted roots, from the signing root to the trusted root. */
  private final List<String> accepted;

  /** The state of a node's certificates, compared with the cluster's roots. */
  public enum Status {
    /** The node has a certificate from the signing root, and trusts the trusted root. */
    CURRENT,
    /** A rotation is in progress, and the node has no certificate from the new root yet. */
    LAGGING,
    /** The node has a certificate from the new root, but still trusts a root that was replaced. */
    TRUSTS_REPLACED_ROOT,
    /** A rotation was finished without the node, so its certificate is no longer accepted. */
    EXCLUDED
  }

  /** Reads the roots of a cluster. This parses certificates, so reuse the result for all nodes. */
  public ClusterRoots(Cluster.Trust trust) {
    this.trust = trust;
    String trusted = pin(trust.caCertificate());
    Stream<String> newer =
        trust.crossCertificates().stream()
            .map(ClusterRoots::pin)
            .takeWhile(pin -> !pin.equals(trusted));
    this.accepted = Stream.concat(newer, Stream.of(trusted)).toList();
  }

  private static String pin(String pem) {
    return CertificateChains.parse(pem).map(CaPin::of).orElse("");
  }

  /** Returns the number of roots whose certificates are accepted, which is 1 outside a rotation. */
  public int acceptedCount() {
    return accepted.size();
  }

  /**
   * Returns the state of a node's certificates.
   *
   * @param tls the roots of the node's latest session, or null if it has never connected
   */
  public Status statusOf(Node.@Nullable Tls tls) {
    if (tls == null) {
      return trust.rotation() == null ? Status.CURRENT : Status.LAGGING;
    }
    if (!accepted.contains(tls.issuer())) {
      return Status.EXCLUDED;
    }
    if (!tls.issuer().equals(accepted.getFirst())) {
      return Status.LAGGING;
    }
    return tls.trustRoot().equals(accepted.getLast())
        ? Status.CURRENT
        : Status.TRUSTS_REPLACED_ROOT;
  }

  /** Returns the nodes that are in a state, sorted by hostname. */
  public List<Node> nodes(ClusterState state, Status status) {
    return state
        .nodes()
        .filter(node -> statusOf(node.description().tls()) == status)
        .sorted(Comparator.comparing(node -> node.meta().name()))
        .toList();
  }

  /** Returns the PEM-encoded certificate of a current or retained root, given its pin. */
  public Optional<String> certificateOf(String pin) {
    if (pin.equals(accepted.getLast())) {
      return Optional.of(trust.caCertificate());
    }
    return trust.crossCertificates().stream().filter(pem -> pin(pem).equals(pin)).findFirst();
  }
}
