package dev.skep.cli.command.migration;

import dev.skep.api.wire.json.Tree;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.EngineClient;
import dev.skep.manifests.swarmimport.SwarmSnapshot;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Reads all user-created objects from a Docker Swarm manager. */
final class SwarmExporter {
  private SwarmExporter() {}

  static SwarmSnapshot export(EngineClient engine) {
    // Request this first, because it fails with a clear error on an engine that is not a manager.
    Tree cluster = engine.get("/swarm");
    List<Tree> services = engine.get("/services").items();
    List<Tree> networks = new ArrayList<>(engine.get("/networks").items());
    Set<String> knownIds = new HashSet<>();
    networks.forEach(network -> knownIds.add(network.at("Id").text()));
    // Predefined networks are not listed under the IDs that services use for them, so fetch those
    // individually.
    services.stream()
        .flatMap(service -> service.at("Spec").at("TaskTemplate").at("Networks").items().stream())
        .map(network -> network.at("Target").text())
        .filter(knownIds::add)
        .forEach(id -> networks.add(engine.get("/networks/" + DaemonClient.encode(id))));
    return new SwarmSnapshot(
        services,
        networks,
        engine.get("/configs").items(),
        engine.get("/secrets").items(),
        engine.get("/nodes").items(),
        engine.get("/tasks").items(),
        cluster);
  }
}
