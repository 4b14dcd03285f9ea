package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.model.LocalNodeState;
import com.github.dockerjava.api.model.SwarmInfo;
import dev.skep.agent.runtime.RuntimeFailure;
import java.util.List;
import java.util.Objects;

/**
 * Information about the Docker Swarm cluster that an engine belongs to.
 *
 * @param info the {@code Swarm} object of the engine's {@code /info} response
 */
record EngineSwarmInfo(SwarmInfo info) {
  /** Queries the engine for its current Swarm state. */
  static EngineSwarmInfo of(DockerEngine engine) throws RuntimeFailure {
    return new EngineSwarmInfo(
        Objects.requireNonNullElseGet(EngineInfo.query(engine).getSwarm(), SwarmInfo::new));
  }

  boolean isActive() {
    // docker-java reads a state that it does not know as null.
    return info.getLocalNodeState() == null
        ? !orEmpty(info.getNodeID()).isEmpty()
        : info.getLocalNodeState() != LocalNodeState.INACTIVE;
  }

  /**
   * Returns the addresses of the Swarm nodes. On a worker, only the managers' addresses are
   * available.
   */
  List<String> addresses(DockerEngine engine) throws RuntimeFailure {
    if (!isActive()) {
      return List.of();
    }
    if (Boolean.TRUE.equals(info.getControlAvailable())) {
      return engine.query(DockerClient::listSwarmNodesCmd).stream()
          .map(node -> node.getStatus() == null ? "" : orEmpty(node.getStatus().getAddress()))
          .filter(address -> !address.isEmpty())
          .toList();
    }
    return orEmpty(info.getRemoteManagers()).stream()
        .map(manager -> orEmpty(manager.getAddr()))
        .filter(address -> !address.isEmpty())
        .map(address -> address.replaceAll(":\\d+$", ""))
        .toList();
  }
}
