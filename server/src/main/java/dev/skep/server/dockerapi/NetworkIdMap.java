package dev.skep.server.dockerapi;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.engineproxy.EngineRelay;
import dev.skep.server.httpclient.BufferedResponse;
import io.vertx.core.http.HttpMethod;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * Maps between cluster network IDs and the IDs of the corresponding networks in the local engine.
 * Standalone containers need the engine ID and services need the cluster ID, so the API accepts
 * both.
 *
 * @param managedNetworks the engine networks that implement cluster networks, as listed by the
 *     engine
 * @param engineIds the engine IDs, keyed by cluster ID
 * @param localNetworks the names of the engine's local networks, keyed by ID
 * @param clusterIds the cluster IDs, keyed by engine ID. This includes recently deleted engine
 *     networks, because clients often read the IDs, remove the services and only then remove the
 *     networks.
 */
record NetworkIdMap(
    List<Mapping> managedNetworks,
    Map<String, String> engineIds,
    Map<String, String> localNetworks,
    Map<String, String> clusterIds) {
  /**
   * The label that marks an engine network as the local instance of a cluster network. Its value is
   * the cluster network's ID.
   */
  private static final String LABEL = "dev.skep.network";

  private static final int ENGINE_ID_LENGTH = 64;

  /** The map of an engine that has no networks. */
  static final NetworkIdMap EMPTY = new NetworkIdMap(List.of(), Map.of(), Map.of(), Map.of());

  /** The engine IDs of recently seen cluster networks. */
  static final class History {
    /** Maximum number of retained IDs. This is far more than a host has at any one time. */
    private static final int MAX_IDS = 4_096;

    private final LinkedHashMap<String, String> clusterIds = new LinkedHashMap<>();

    /** Records engine IDs by cluster ID, and returns all retained cluster IDs by engine ID. */
    synchronized Map<String, String> add(Map<String, String> engineIds) {
      engineIds.forEach((cluster, engine) -> clusterIds.put(engine, cluster));
      while (clusterIds.size() > MAX_IDS) {
        clusterIds.pollFirstEntry();
      }
      return Map.copyOf(clusterIds);
    }
  }

  /** Returns whether an engine network implements a cluster network. */
  static boolean isManaged(Tree network) {
    return network.at("Labels").at(LABEL).isPresent();
  }

  /** Returns the ID of the cluster network that an engine network implements. */
  static String clusterId(Mapping managedNetwork) {
    return managedNetwork.at("Labels").at(LABEL).text();
  }

  /**
   * Returns whether an engine network belongs to the engine's own Docker Swarm cluster. Such
   * networks are managed through the engine's socket.
   */
  static boolean isSwarmScoped(Tree network) {
    return network.at("Scope").text().equals("swarm");
  }

  /**
   * Builds the map from the engine's current networks. It is empty if the engine does not respond.
   */
  static CompletionStage<NetworkIdMap> fetch(EngineRelay engine, History history) {
    return engine
        .call(HttpMethod.GET, "/networks")
        .thenApply(NetworkIdMap::parseNetworks)
        .exceptionally(_ -> List.of())
        .thenApply(networks -> {
          Map<String, String> engineIds = new HashMap<>();
          List<Mapping> managedNetworks = new ArrayList<>();
          Map<String, String> localNetworks = new HashMap<>();
          for (Tree network : networks) {
            String id = network.at("Id").text();
            if (isManaged(network) && network instanceof Mapping managedNetwork) {
              engineIds.put(clusterId(managedNetwork), id);
              managedNetworks.add(managedNetwork);
            } else if (!isSwarmScoped(network)) {
              localNetworks.put(id, network.at("Name").text());
            }
          }
          return new NetworkIdMap(
              managedNetworks, engineIds, localNetworks, history.add(engineIds));
        });
  }

  private static List<Tree> parseNetworks(BufferedResponse reply) {
    return reply.isOk() ? DockerResponse.json(reply).items() : List.of();
  }

  /**
   * Replaces the ID in a cluster network response with the engine ID, if the engine has the
   * network.
   */
  Mapping withEngineId(Mapping network) {
    String id = engineIds.get(network.text("Id"));
    return id == null ? network : network.with("Id", Tree.of(id));
  }

  /**
   * Translates an engine network ID to the ID of the corresponding cluster network. Any other
   * reference is returned unchanged.
   */
  String clusterId(String ref) {
    return clusterIds.getOrDefault(ref, ref);
  }

  /**
   * Returns whether the engine can resolve a network reference, either directly or after
   * translation by {@link #engineId}.
   */
  boolean isResolvable(String ref) {
    return isKnownToEngine(ref) || engineIds.containsValue(ref) || !engineId(ref).equals(ref);
  }

  /**
   * Returns whether the engine can resolve a reference directly, as a full name or an ID prefix.
   */
  boolean isKnownToEngine(String ref) {
    return managedNetworks.stream().anyMatch(it -> it.text("Name").equals(ref))
        || localNetworks.containsValue(ref)
        || localNetworks.keySet().stream().anyMatch(id -> id.startsWith(ref));
  }

  /** Returns whether one of the engine's local networks has this name or ID. */
  boolean isLocal(String ref) {
    return localNetworks.containsKey(ref) || localNetworks.containsValue(ref);
  }

  /**
   * Translates a cluster network's ID or ID prefix to the ID of the corresponding engine network.
   * Other references, and those that the engine can resolve directly, are returned unchanged.
   */
  String engineId(String ref) {
    if (isKnownToEngine(ref)) {
      return ref;
    }
    List<String> prefixMatches =
        engineIds.keySet().stream()
            .filter(id -> id.startsWith(ref))
            .limit(2)
            .map(engineIds::get)
            .toList();
    return prefixMatches.size() == 1 ? prefixMatches.getFirst() : ref;
  }

  /**
   * Replaces the engine network IDs in a service spec with the IDs of the corresponding cluster
   * networks.
   */
  static CompletionStage<Mapping> withClusterIds(DockerRequest request, Mapping spec) {
    Mapping task = spec.mappingOrEmpty("TaskTemplate");
    return Stream.of(spec, task)
            .flatMap(owner -> owner.mappings("Networks").stream())
            .noneMatch(it -> it.text("Target").length() == ENGINE_ID_LENGTH)
        ? CompletableFuture.completedStage(spec)
        : request
            .fetchNetworkIds()
            .thenApply(
                ids -> ids.withClusterIds(spec).with("TaskTemplate", ids.withClusterIds(task)));
  }

  private Mapping withClusterIds(Mapping owner) {
    List<Mapping> networks =
        owner.mappings("Networks").stream()
            .map(it -> it.with("Target", Tree.of(clusterId(it.text("Target")))))
            .toList();
    return networks.isEmpty() ? owner : owner.with("Networks", Tree.of(networks));
  }
}
