package dev.skep.agent.docker;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.tree.Tree;
import java.util.List;

/**
 * The swarm of its own that an engine is in.
 *
 * @param info what its {@code /info} has under {@code Swarm}
 */
record EngineSwarm(Tree info) {
  /** As the engine tells it now. */
  static EngineSwarm of(DockerEngine engine) throws RuntimeFailure {
    return new EngineSwarm(engine.ask(EngineRequest.get("/info")).at("Swarm"));
  }

  boolean isThere() {
    String state = info.at("LocalNodeState").text();
    return !state.isEmpty() && !state.equals("inactive");
  }

  /** Of its nodes; a worker knows only the managers. */
  List<String> addresses(DockerEngine engine) throws RuntimeFailure {
    if (!isThere()) {
      return List.of();
    }
    if (info.at("ControlAvailable").isTrue()) {
      return engine.ask(EngineRequest.get("/nodes")).items().stream()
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
