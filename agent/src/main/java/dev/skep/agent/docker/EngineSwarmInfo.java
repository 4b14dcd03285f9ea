package dev.skep.agent.docker;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.wire.json.Tree;
import java.util.List;

/**
 * Information about the Docker Swarm cluster that an engine belongs to.
 *
 * @param info the {@code Swarm} object of the engine's {@code /info} response
 */
record EngineSwarmInfo(Tree info) {
  /** Queries the engine for its current Swarm state. */
  static EngineSwarmInfo of(DockerEngine engine) throws RuntimeFailure {
    return new EngineSwarmInfo(engine.query(EngineRequest.get("/info")).at("Swarm"));
  }

  boolean isActive() {
    String state = info.at("LocalNodeState").text();
    return !state.isEmpty() && !state.equals("inactive");
  }

  /**
   * Returns the addresses of the Swarm nodes. On a worker, only the managers' addresses are
   * available.
   */
  List<String> addresses(DockerEngine engine) throws RuntimeFailure {
    if (!isActive()) {
      return List.of();
    }
    if (info.at("ControlAvailable").isTrue()) {
      return engine.query(EngineRequest.get("/nodes")).items().stream()
          .map(node -> node.at("Status").at("Addr").text())
          .filter(address -> !address.isEmpty())
          .toList();
    }
    return info.at("RemoteManagers").items().stream()
        .map(manager -> manager.at("Addr").text())
        .filter(address -> !address.isEmpty())
        .map(address -> address.replaceAll(":\\d+$", ""))
        .toList();
  }
}
