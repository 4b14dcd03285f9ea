package dev.skep.server.ops.network;

import dev.skep.api.wire.rest.NetworkCheckView;
import dev.skep.api.wire.rest.NetworkProbeView;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.Permission;
import java.util.concurrent.CompletionStage;

/** Tests the paths that carry container traffic between nodes. */
public final class NetworkCheckOperations {
  private final Authorizer authorizer;
  private final NetworkChecker checker;

  public NetworkCheckOperations(Authorizer authorizer, NetworkChecker checker) {
    this.authorizer = authorizer;
    this.checker = checker;
  }

  /** Tests the paths between all nodes, and returns the problems with their fixes. */
  public CompletionStage<NetworkCheckView> ofCluster() {
    return checker.check(authorizer.cluster(Permission.CLUSTER_READ).store().state());
  }

  /** Tests the paths from this node to all other nodes. */
  public CompletionStage<NetworkProbeView> ofLocalNode() {
    return authorizer.node(Permission.NODE_READ).probePeers();
  }
}
