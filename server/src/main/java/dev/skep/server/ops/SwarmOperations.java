package dev.skep.server.ops;

import dev.skep.admission.node.ClusterAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.api.wire.rest.JoinToken;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.cluster.membership.JoinRequest;
import dev.skep.server.cluster.membership.NodeInfo;
import dev.skep.server.cluster.membership.NodeLifecycle;
import dev.skep.server.ops.view.InfoViews;
import dev.skep.server.ops.view.NodeViews;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Manages this node's membership and the cluster settings. */
public final class SwarmOperations {
  private final Authorizer authorizer;

  SwarmOperations(Authorizer authorizer) {
    this.authorizer = authorizer;
  }

  /** Returns this node's membership status. */
  public NodeInfo status(Principal principal) {
    return authorizer.node(principal, Permission.NODE_READ).info();
  }

  /**
   * Returns this node's status and, on a manager, a summary of the cluster.
   *
   * @param error selects the wording of the last membership error
   */
  public DaemonInfo info(Principal principal, Function<NodeInfo, String> error) {
    NodeInfo info = status(principal);
    Optional<ClusterState> state =
        info.controlAvailable()
            ? Optional.of(authorizer.cluster(principal, Permission.CLUSTER_READ).store().state())
            : Optional.empty();
    return InfoViews.of(info, error.apply(info), state);
  }

  /** Creates a cluster with this node as its first manager, and returns this node's ID. */
  public CompletionStage<Id> init(Principal principal, InitRequest request) {
    return authorizer.node(principal, Permission.NODE_WRITE).init(request);
  }

  /** Joins a cluster, and returns the role that the token grants. */
  public CompletionStage<Node.Role> join(Principal principal, JoinRequest request) {
    return authorizer.node(principal, Permission.NODE_WRITE).join(request);
  }

  /** Leaves the cluster. Without {@code force}, fails if that would break the quorum. */
  public CompletionStage<Void> leave(Principal principal, boolean force) {
    return authorizer.node(principal, Permission.NODE_WRITE).leave(force);
  }

  /** Returns the join token for a role, after replacing it if {@code rotate} is set. */
  public CompletionStage<JoinToken> joinToken(Principal principal, Node.Role role, boolean rotate) {
    NodeLifecycle node = authorizer.node(principal, Permission.CLUSTER_CREDENTIALS);
    return node.joinToken(role, rotate)
        .thenApply(token -> new JoinToken(NodeViews.apiName(role), token, address(node.info())));
  }

  /** Returns the address at which this manager accepts agent sessions. */
  private static String address(NodeInfo info) {
    return info.managers().stream()
        .filter(manager -> info.node().filter(manager.node()::equals).isPresent())
        .map(ManagerAddress::address)
        .findFirst()
        .orElse(info.address());
  }

  /** Changes the cluster's labels and settings, provided that it still has the given version. */
  public CompletionStage<?> update(
      Principal principal,
      long version,
      Map<String, String> labels,
      UnaryOperator<Cluster.Spec> edit) {
    return authorizer
        .change(principal)
        .submit((state, request) ->
            ClusterAdmission.update(
                state,
                request,
                cluster -> {
                  OperationException.requireVersion(cluster, version);
                  return cluster
                      .withMeta(cluster.meta().withLabels(labels))
                      .withSpec(edit.apply(cluster.spec()));
                }));
  }
}
