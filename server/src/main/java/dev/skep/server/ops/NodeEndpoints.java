package dev.skep.server.ops;

import dev.skep.agent.docker.DockerImageArchiveStore;
import dev.skep.agent.docker.DockerVolumeStore;
import dev.skep.agent.runtime.ImageArchiveStore;
import dev.skep.api.Id;
import dev.skep.api.util.Futures;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.engineproxy.EngineAddressResolver;
import dev.skep.server.leader.volume.NodeVolumes;
import java.util.Optional;
import java.util.concurrent.CompletionException;

/**
 * The addresses at which this daemon reaches Docker Engines and other daemons.
 *
 * @param engines resolves the address of each node's engine
 * @param daemons resolves the address of each node's daemon API
 * @param localEngine the address of this host's engine, or empty if it has none
 * @param volumes connects to the volumes of each node
 */
public record NodeEndpoints(
    EngineAddressResolver engines,
    EngineAddressResolver daemons,
    Optional<EngineAddress> localEngine,
    NodeVolumes.Connector volumes) {

  /** Creates endpoints that reach each node's volumes through its engine. */
  public NodeEndpoints(
      EngineAddressResolver engines,
      EngineAddressResolver daemons,
      Optional<EngineAddress> localEngine) {
    this(engines, daemons, localEngine, node -> new DockerVolumeStore(engineUri(engines, node)));
  }

  /**
   * Connects to the images of a node. May block.
   *
   * @throws UnreachableException if the node is unknown, is down, or has no engine
   */
  public ImageArchiveStore images(Id node) {
    return new DockerImageArchiveStore(engineUri(engines, node));
  }

  private static String engineUri(EngineAddressResolver engines, Id node) {
    try {
      return engines.addressOf(node).toCompletableFuture().join().toUri();
    } catch (CompletionException e) {
      throw new UnreachableException(String.valueOf(Futures.unwrap(e).getMessage()));
    }
  }
}
