package dev.skep.server.dockerapi;

import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Handles the requests that create or protect volumes. All volumes are local to one host's engine.
 */
final class VolumeHandlers {
  private VolumeHandlers() {}

  static List<DockerRoute> routes() {
    return List.of(
        DockerRoute.post("/volumes/create", VolumeHandlers::create),
        DockerRoute.post("/containers/prune", ContainerPrune::handle));
  }

  /**
   * Rejects requests for cluster volumes and forwards all others to the engine. The engine's own
   * error would be misleading, because it reports that the node is not in a swarm and suggests
   * creating one.
   */
  private static CompletionStage<DockerResponse> create(DockerRequest request) {
    if (request.body("volume.CreateOptions").at("ClusterVolumeSpec").isPresent()) {
      throw DockerException.unsupported(
          "cluster volumes are not supported; create a local volume on each host, or use a"
              + " volume driver with external storage");
    }
    return request.forward(request.uri(), request.bodyBytes());
  }
}
