package dev.skep.admission.node;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.pki.CertificateChains;
import dev.skep.api.pki.ClusterRoots;
import dev.skep.api.state.ClusterState;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Admission rules for rotating the root CA. While a rotation is in progress, the new root signs
 * node certificates and the old root remains trusted. Finishing it removes the old root.
 */
public final class RotationAdmission {
  /** Number of retained roots. A chain also contains the node certificate and the trusted root. */
  static final int MAX_CROSS_CERTIFICATES = CertificateChains.MAX_LENGTH - 2;

  /** Maximum number of hostnames in a message. */
  private static final int MAX_NAMES = 10;

  private static final String SOURCE = "swarm ca";

  private RotationAdmission() {}

  /**
   * Starts a rotation. If one is in progress, it continues with this root instead.
   *
   * @param crossCertificate the PEM-encoded new root, signed by the current signing root
   * @param certificateExpiry the new validity period of node certificates, if it changes
   */
  public static AdmittedRequest start(
      ClusterState state,
      Request request,
      Cluster.Rotation rotation,
      String crossCertificate,
      Optional<Duration> certificateExpiry) {
    Cluster cluster = state.cluster().orElseThrow();
    Cluster.Spec spec =
        certificateExpiry.map(cluster.spec()::withCertificateExpiry).orElse(cluster.spec());
    ClusterAdmission.check(spec);
    Cluster.Trust trust = cluster.trust();
    if (new ClusterRoots(trust).acceptedCount() >= MAX_CROSS_CERTIFICATES) {
      throw Rejection.failedPrecondition(
          "too many unfinished root rotations; wait for the nodes that 'skep status' lists, or run"
              + " 'skep swarm ca --finish'");
    }
    List<String> earlier =
        trust.crossCertificates().isEmpty()
            ? List.of(trust.caCertificate())
            : trust.crossCertificates();
    List<String> retained =
        Stream.concat(Stream.of(crossCertificate), earlier.stream())
            .limit(MAX_CROSS_CERTIFICATES)
            .toList();
    TransactionBuilder tx = new TransactionBuilder(request, SOURCE);
    tx.update(
        cluster,
        cluster
            .withSpec(spec)
            .withTrust(trust.withCrossCertificates(retained).withRotation(rotation)));
    return tx.event(cluster, EventReason.ROOT_ROTATION_STARTED, "root CA rotation started").build();
  }

  /** Returns whether a rotation is in progress and waits for no node. */
  public static boolean isComplete(ClusterState state) {
    return isRotating(state) && lagging(state).isEmpty();
  }

  /**
   * Finishes the rotation if it {@linkplain #isComplete is complete}, and otherwise does nothing.
   */
  public static AdmittedRequest finishIfComplete(ClusterState state, Request request) {
    return isComplete(state)
        ? finish(state, request)
        : new TransactionBuilder(request, SOURCE).build();
  }

  /**
   * Finishes the rotation. The nodes that lag must be down, and can no longer connect afterward.
   */
  public static AdmittedRequest finish(ClusterState state, Request request) {
    if (!isRotating(state)) {
      throw Rejection.failedPrecondition("no root rotation is in progress");
    }
    List<Node> lagging = lagging(state);
    checkExclusion(state, lagging);
    Cluster cluster = state.cluster().orElseThrow();
    Cluster.Rotation next = Objects.requireNonNull(cluster.trust().rotation());
    Cluster.Trust trust =
        new Cluster.Trust(
            next.caCertificate(),
            next.caKey(),
            next.workerSecret(),
            next.managerSecret(),
            cluster.trust().crossCertificates(),
            null);
    TransactionBuilder tx = new TransactionBuilder(request, SOURCE);
    tx.update(cluster, cluster.withTrust(trust));
    String without = lagging.isEmpty() ? "" : " without " + names(lagging);
    return tx.event(
            cluster, EventReason.ROOT_ROTATION_FINISHED, "root CA rotation finished" + without)
        .build();
  }

  private static void checkExclusion(ClusterState state, List<Node> lagging) {
    List<Node> up = lagging.stream().filter(node -> !node.isDown()).toList();
    if (!up.isEmpty()) {
      throw Rejection.failedPrecondition(
          ("cannot finish the root rotation, because these nodes are not down and have no new"
                  + " certificate yet: %s; wait for them, or remove them with 'skep node rm --force'")
              .formatted(names(up)));
    }
    List<Node> managers = lagging.stream().filter(node -> node.manager() != null).toList();
    boolean includesLeader =
        managers.stream().anyMatch(node -> state.leader().equals(Optional.of(node.id())));
    long remaining =
        state
            .nodes()
            .filter(node -> node.manager() != null && !managers.contains(node))
            .filter(node -> ManagerAdmission.countsTowardQuorum(state, node))
            .count();
    long all = state.nodes().filter(node -> node.manager() != null).count();
    if (includesLeader || (!managers.isEmpty() && remaining <= all / 2)) {
      throw Rejection.failedPrecondition(
          ("cannot finish the root rotation, because the cluster would lose its leader or quorum"
                  + " without %s; wait for these managers, or demote them")
              .formatted(names(managers)));
    }
  }

  private static boolean isRotating(ClusterState state) {
    return state.cluster().filter(cluster -> cluster.trust().rotation() != null).isPresent();
  }

  private static List<Node> lagging(ClusterState state) {
    return new ClusterRoots(state.cluster().orElseThrow().trust())
        .nodes(state, ClusterRoots.Status.LAGGING);
  }

  private static String names(List<Node> nodes) {
    String listed =
        nodes.stream()
            .limit(MAX_NAMES)
            .map(node -> node.meta().name())
            .collect(Collectors.joining(", "));
    return nodes.size() > MAX_NAMES
        ? listed + " and " + (nodes.size() - MAX_NAMES) + " more"
        : listed;
  }
}
