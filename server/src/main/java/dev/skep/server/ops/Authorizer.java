package dev.skep.server.ops;

import dev.skep.api.wire.json.Position;
import dev.skep.server.cluster.membership.NodeLifecycle;
import dev.skep.server.cluster.store.ClusterAccess;

/**
 * Makes all authorization decisions for a principal. Operations can reach the node and the cluster
 * only through this class, so they cannot omit the check.
 */
public final class Authorizer {
  private final NodeLifecycle lifecycle;
  private final Principal principal;

  Authorizer(NodeLifecycle lifecycle, Principal principal) {
    this.lifecycle = lifecycle;
    this.principal = principal;
  }

  Principal principal() {
    return principal;
  }

  /**
   * Checks a permission. Adapters also call this method to reject a client before they read its
   * request body.
   *
   * @throws OperationException with reason {@code DENIED} if the principal lacks the permission
   */
  public static void require(Principal principal, Permission permission) {
    boolean granted =
        switch (principal.access().role()) {
          case ADMIN -> true;
          case VIEWER, DEPLOYER ->
              permission == Permission.NODE_READ || permission == Permission.CLUSTER_READ;
          case NONE -> false;
        };
    if (!granted) {
      throw new OperationException(
          OperationException.Reason.DENIED,
          "this endpoint is only available on the local socket and to managers",
          "the Docker API is available only on the local socket and to managers");
    }
  }

  NodeLifecycle node(Permission permission) {
    require(principal, permission);
    return lifecycle;
  }

  /** Returns the cluster. Also fails if this node is not an active manager. */
  ClusterAccess cluster(Permission permission) {
    return node(permission).cluster();
  }

  /** Starts a request that changes the cluster's desired state. */
  ChangeRequest change() {
    return new ChangeRequest(
        cluster(Permission.CLUSTER_WRITE), principal.name(), "", "", _ -> Position.NONE, false);
  }
}
