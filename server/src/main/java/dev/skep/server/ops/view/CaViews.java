package dev.skep.server.ops.view;

import dev.skep.api.model.Cluster;
import dev.skep.api.pki.ClusterRoots;
import dev.skep.api.pki.ClusterRoots.Status;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.rest.CaView;
import java.util.List;

/** Builds the API view of the cluster's root CA. */
public final class CaViews {
  private CaViews() {}

  /** Returns the root CA of an initialized cluster and the progress of its rotation. */
  public static CaView of(ClusterState state) {
    Cluster.Trust trust = state.cluster().orElseThrow().trust();
    ClusterRoots roots = new ClusterRoots(trust);
    List<CaView.Member> excluded = members(state, roots, Status.EXCLUDED);
    return new CaView(
        trust.caCertificate(),
        trust.rotation() != null,
        trust.signingCertificate(),
        (int) state.nodes().count() - excluded.size(),
        members(state, roots, Status.LAGGING),
        members(state, roots, Status.TRUSTS_REPLACED_ROOT),
        excluded);
  }

  private static List<CaView.Member> members(
      ClusterState state, ClusterRoots roots, Status status) {
    return roots.nodes(state, status).stream()
        .map(node -> new CaView.Member(node.id().toString(), node.meta().name(), node.isDown()))
        .toList();
  }
}
