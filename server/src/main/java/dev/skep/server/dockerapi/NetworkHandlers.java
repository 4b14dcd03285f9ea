package dev.skep.server.dockerapi;

import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.model.Network;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.docker.ListFilters;
import dev.skep.api.wire.docker.NetworkResponse;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.ops.OperationException;
import dev.skep.server.ops.view.ObjectViews;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * Handles {@code /networks}, which covers both cluster networks and the local engine's networks.
 * Requests that do not refer to a cluster network are forwarded to the engine.
 */
final class NetworkHandlers {
  private static final String OVERLAY = "overlay";
  private static final Set<String> FILTERS =
      Set.of("dangling", "driver", "id", "label", "name", "scope", "type");

  private NetworkHandlers() {}

  static List<DockerRoute> routes() {
    return List.of(
        DockerRoute.get("/networks", NetworkHandlers::list),
        DockerRoute.get("/networks/{ref}", NetworkHandlers::inspect),
        DockerRoute.post("/networks/create", NetworkHandlers::create),
        DockerRoute.delete("/networks/{ref}", NetworkHandlers::remove));
  }

  /**
   * Returns the cluster state, or empty if it is not available on this node. Requests for the
   * engine's local networks do not need it. If the cluster has no quorum, the last locally known
   * state is returned so that standalone containers can still start.
   */
  static CompletionStage<Optional<ClusterState>> state(DockerRequest httpRequest) {
    if (!httpRequest.status().controlAvailable()) {
      return CompletableFuture.completedStage(Optional.empty());
    }
    return httpRequest.reader().latestOrLocal().thenApply(Optional::of);
  }

  private static CompletionStage<DockerResponse> list(DockerRequest httpRequest) {
    ListFilters filters = httpRequest.filters(FILTERS);
    // Clients use the unfiltered list to resolve the network IDs in service specs, so they need
    // cluster IDs. Clients that filter usually want to connect a container, so they need engine
    // IDs.
    boolean useClusterIds =
        filters.valuesByKey().isEmpty()
            || filters.has("scope") && filters.matchesExactly("scope", "swarm");
    return state(httpRequest)
        .thenCompose(state ->
            httpRequest
                .engine()
                .thenCombine(
                    httpRequest.fetchNetworkIds(),
                    (reply, networkIds) -> {
                      if (!reply.isOk()) {
                        return DockerResponse.of(reply);
                      }
                      List<Tree> networks = new ArrayList<>();
                      DockerResponse.json(reply).items().stream()
                          .filter(network -> !NetworkIdMap.isManaged(network))
                          .filter(network -> !NetworkIdMap.isSwarmScoped(network))
                          .forEach(networks::add);
                      clusterNetworks(httpRequest, state, networkIds)
                          .filter(network -> matchesFilters(network, filters))
                          .map(
                              network -> useClusterIds ? network : networkIds.withEngineId(network))
                          .forEach(networks::add);
                      return DockerResponse.ok(Tree.of(networks));
                    }));
  }

  private static Stream<Mapping> clusterNetworks(
      DockerRequest httpRequest, Optional<ClusterState> state, NetworkIdMap networkIds) {
    return state
        .map(it ->
            PredefinedNetworks.of(it)
                .map(network -> NetworkResponse.of(ObjectViews.of(it, network))))
        .or(() ->
            httpRequest
                .status()
                .cluster()
                .map(cluster -> PredefinedNetworks.onWorker(cluster, networkIds.managedNetworks())))
        .orElse(Stream.empty());
  }

  private static boolean matchesFilters(Mapping network, ListFilters filters) {
    return filters.matches("id", network.text("Id")::contains)
        && filters.matches("name", network.text("Name")::contains)
        && filters.matchesLabels("label", network.at("Labels").stringMap())
        && filters.matchesExactly("driver", network.text("Driver"))
        && filters.matchesExactly("scope", "swarm")
        && filters.matchesExactly("type", "custom")
        && !filters.has("dangling");
  }

  private static CompletionStage<DockerResponse> inspect(DockerRequest httpRequest) {
    boolean useClusterIds = httpRequest.query("scope").equals("swarm");
    return state(httpRequest)
        .thenCombine(
            httpRequest.fetchNetworkIds(),
            (state, networkIds) ->
                state
                    .flatMap(it ->
                        find(it, networkIds, httpRequest.ref())
                            .map(network -> NetworkResponse.of(ObjectViews.of(it, network)))
                            .map(network ->
                                useClusterIds ? network : networkIds.withEngineId(network))
                            .or(() ->
                                useClusterIds
                                    ? findPredefined(it, httpRequest.ref())
                                    : Optional.empty()))
                    .or(() ->
                        state.isPresent() || networkIds.isKnownToEngine(httpRequest.ref())
                            ? Optional.empty()
                            : PredefinedNetworks.find(
                                clusterNetworks(httpRequest, state, networkIds),
                                httpRequest.ref())))
        .thenCompose(found -> {
          if (found.isEmpty() && useClusterIds) {
            throw DockerException.notFound("network " + httpRequest.ref() + " not found");
          }
          return found.isPresent()
              ? CompletableFuture.completedStage(DockerResponse.ok(found.get()))
              : httpRequest.engine().thenApply(DockerResponse::of);
        });
  }

  private static Optional<Mapping> findPredefined(ClusterState state, String name) {
    return Network.PREDEFINED.contains(name)
        ? Optional.of(PredefinedNetworks.predefined(state, name))
        : Optional.empty();
  }

  /**
   * Finds a cluster network by name, ID or ID prefix. An exact match with a local engine network
   * takes precedence over a match by ID prefix.
   */
  static Optional<Network> find(ClusterState state, NetworkIdMap networkIds, String ref) {
    Optional<Network> byName =
        PredefinedNetworks.of(state)
            .filter(network -> network.meta().name().equals(ref))
            .findFirst();
    if (byName.isPresent() || networkIds.isLocal(ref)) {
      return byName;
    }
    String id = networkIds.clusterId(ref);
    List<Network> prefixMatches =
        PredefinedNetworks.of(state)
            .filter(network -> network.id().toString().startsWith(id))
            .limit(2)
            .toList();
    return prefixMatches.size() == 1 ? Optional.of(prefixMatches.getFirst()) : Optional.empty();
  }

  private static CompletionStage<DockerResponse> create(DockerRequest httpRequest) {
    Mapping body = httpRequest.body("network.CreateRequest");
    String driver = body.text("Driver");
    if (!driver.equals(OVERLAY) && !body.text("Scope").equals("swarm")) {
      return httpRequest.engine().thenApply(DockerResponse::of);
    }
    requireManager(httpRequest);
    if (body.get("EnableIPv4").filter(flag -> flag.text().equals("false")).isPresent()) {
      throw DockerException.invalid("IPv4 cannot be disabled in a Swarm scoped network");
    }
    DesiredNetwork desired =
        new DesiredNetwork(
            body.text("Ingress").equals("true") ? Network.INGRESS : body.text("Name"),
            body.at("Labels").stringMap(),
            false,
            spec(body, driver));
    return httpRequest
        .ops()
        .resources()
        .createNetwork(httpRequest.principal(), desired)
        .thenApply(report -> {
          String id = report.changes().getFirst().id();
          return DockerResponse.created(
              new JsonObjectBuilder().put("Id", Tree.of(id)).put("Warning", Tree.of("")));
        });
  }

  /**
   * Checks that this node is a manager. Otherwise, fails with Swarm's error message and status 403,
   * which Docker uses only for this endpoint.
   */
  private static void requireManager(DockerRequest httpRequest) {
    try {
      httpRequest.reader();
    } catch (RuntimeException e) {
      OperationException cause = OperationException.of(e);
      throw switch (cause.reason()) {
        case NOT_MANAGER, LOADING -> new DockerException(403, cause.dockerMessage());
        default -> cause;
      };
    }
  }

  private static Network.Spec spec(Mapping body, String driver) {
    List<Mapping> pools = body.mappingOrEmpty("IPAM").mappings("Config");
    return new Network.Spec(
        driver.isEmpty() ? OVERLAY : driver,
        body.text("Attachable").equals("true"),
        body.text("Internal").equals("true"),
        body.text("EnableIPv6").equals("true"),
        body.at("Options").stringMap(),
        valuesOf(pools, "Subnet"),
        valuesOf(pools, "Gateway"),
        valuesOf(pools, "IPRange"));
  }

  private static List<String> valuesOf(List<Mapping> pools, String key) {
    return pools.stream().map(pool -> pool.text(key)).filter(text -> !text.isEmpty()).toList();
  }

  private static CompletionStage<DockerResponse> remove(DockerRequest httpRequest) {
    return state(httpRequest)
        .thenCombine(
            httpRequest.fetchNetworkIds(),
            (state, networkIds) -> state.flatMap(it -> find(it, networkIds, httpRequest.ref())))
        .thenCompose(found ->
            found.isPresent()
                ? httpRequest
                    .ops()
                    .resources()
                    .removeWhenReleased(
                        httpRequest.principal(), Kind.NETWORK, found.get().id().toString())
                    .thenApply(_ -> DockerResponse.noContent())
                : httpRequest.engine().thenApply(DockerResponse::of));
  }
}
