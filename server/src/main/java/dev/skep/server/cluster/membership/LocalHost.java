package dev.skep.server.cluster.membership;

import dev.skep.agent.runtime.ImageStore.DiskUsage;
import dev.skep.api.model.Node;
import java.util.List;
import java.util.Optional;

/**
 * Provides information about the local host, whether or not it is part of a cluster. Calls return
 * quickly.
 */
public interface LocalHost {
  /** Returns the most recently collected description of the host. */
  Node.Description description();

  /** Returns the description with the current state of the host's networking. May block briefly. */
  default Node.Description descriptionWithNetwork() {
    return description();
  }

  /**
   * Returns the reason why the container engine is unavailable, or an empty string if it is
   * available.
   */
  String engineError();

  /** Returns the usage of the disk that holds the engine's images, or empty if it is unknown. */
  default Optional<DiskUsage> imageDisk() {
    return Optional.empty();
  }

  /**
   * Returns the known node addresses of the Docker Swarm cluster that the local Docker Engine
   * belongs to, or an empty list if the engine is not part of a swarm.
   */
  List<String> swarmNodeAddresses();
}
