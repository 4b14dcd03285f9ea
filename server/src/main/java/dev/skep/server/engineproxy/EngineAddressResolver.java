package dev.skep.server.engineproxy;

import dev.skep.api.Id;
import java.util.concurrent.CompletionStage;

/** Gives a manager access to the Docker Engines of the cluster's nodes. */
@FunctionalInterface
public interface EngineAddressResolver {
  /**
   * Returns the address at which this manager can reach a node's engine. For a remote node, this is
   * a local socket that is tunneled to that engine.
   *
   * @return a stage that fails with an {@link dev.skep.server.cluster.tunnel.UnreachableException}
   *     if the node is unknown or down. Later failures are reported on the socket, as status 503 in
   *     the engine's error format.
   */
  CompletionStage<EngineAddress> addressOf(Id node);

  /**
   * Like {@link #addressOf}, for a request or response that may be large. Connections to this
   * address take longer to open, but their encryption does not occupy an event loop.
   */
  default CompletionStage<EngineAddress> bulkAddressOf(Id node) {
    return addressOf(node);
  }
}
