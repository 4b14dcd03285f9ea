package dev.skep.server.ops.logs;

import dev.skep.api.Id;
import io.vertx.core.net.SocketAddress;
import java.util.concurrent.CompletionStage;

/** Locates the Docker Engines of the cluster's nodes. */
@FunctionalInterface
public interface EngineSocketResolver {
  /**
   * Returns the socket address of a node's engine.
   *
   * @return a stage that fails with a user-facing message if the engine is unreachable
   */
  CompletionStage<SocketAddress> addressOf(Id node);
}
