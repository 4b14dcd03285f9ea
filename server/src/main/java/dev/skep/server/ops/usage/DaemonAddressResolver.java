package dev.skep.server.ops.usage;

import dev.skep.api.Id;
import dev.skep.server.engineproxy.EngineAddress;
import java.util.concurrent.CompletionStage;

/** Resolves the addresses at which a manager can reach the daemons of the cluster's nodes. */
@FunctionalInterface
public interface DaemonAddressResolver {
  /**
   * Returns the address of a node's API.
   *
   * @return a stage that fails with an {@link dev.skep.server.cluster.tunnel.UnreachableException}
   *     if the node is unknown or down
   */
  CompletionStage<EngineAddress> addressOf(Id node);
}
