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
import dev.skep.api.wire.rest.ManifestProblem;
import dev.skep.server.ops.access.OperationException;
import dev.skep.server.ops.view.ObjectViews;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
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
        DockerRoute.post("/networks/prune", NetworkPrune::handle),
        DockerRoute.delete("/networks/{ref}", NetworkHandlers::remove));
  }

  /**
   * Returns the cluster state, or empty if it is not available on this node. Requests for the
   * engine's local networks do not need it. If the cluster has no quorum, the last locally known
   * state is returned so that standalone containers can still start.
   */
  static CompletionStage<Optional<ClusterState>> state(DockerRequest request) {
    if (!request.status().controlAvailable()) {
      return CompletableFuture.completedStage(Optional.empty());
    }
    return request.reader().latestOrLocal().thenApply(Optional::of);
  }

  private static CompletionStage<DockerResponse> list(DockerRequest request) {
    ListFilters filters = request.filters(FILTERS);
    if (!request.hasEngineAccess()) {
      return state(request)
          .thenApply(state ->
              DockerResponse.ok(
                  Tree.of(
                      clusterNetworks(request, state, NetworkIdMap.EMPTY)
                          .filter(network -> matchesFilters(network, filters))
                          .toList())));
    }
    // Clients use the unfiltered list to resolve the network IDs in service specs, so they need
    // cluster IDs. Clients that filter usually want to connect a container, so they need engine
    // IDs.
    boolean useClusterIds =
        filters.valuesByKey().isEmpty()
            || filters.has("scope") && filters.matchesExactly("scope", "swarm");
    return state(request)
        .thenCompose(state ->
            request
                .engine()
                .thenCombine(
                    request.fetchNetworkIds(),
                    (reply, networkIds) -> {
                      if (!reply.isOk()) {
                        return DockerResponse.of(reply);
                      }
                      List<Tree> networks = new ArrayList<>();
                      DockerResponse.json(reply).items().stream()
                          .filter(network -> !NetworkIdMap.isManaged(network))
                          .filter(network -> !NetworkIdMap.isSwarmScoped(network))
                          .forEach(networks::add);
                      clusterNetworks(request, state, networkIds)
                          .filter(network -> matchesFilters(network, filters))
                          .map(
                              network -> useClusterIds ? network : networkIds.withEngineId(network))
                          .forEach(networks::add);
                      return DockerResponse.ok(Tree.of(networks));
                    }));
  }

  private static Stream<Mapping> clusterNetworks(
      DockerRequest request, Optional<ClusterState> state, NetworkIdMap networkIds) {
    return state
        .map(it ->
            PredefinedNetworks.of(it)
                .map(network -> NetworkResponse.of(ObjectViews.of(it, network))))
        .or(() ->
            request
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

  private static CompletionStage<DockerResponse> inspect(DockerRequest request) {
    return state(request)
        .thenCombine(request.fetchNetworkIds(), (state, ids) -> inspect(request, state, ids))
        .thenCompose(Function.identity());
  }

  private static CompletionStage<DockerResponse> inspect(
      DockerRequest request, Optional<ClusterState> state, NetworkIdMap ids) {
    Optional<Mapping> found = describe(request, state, ids);
    if (found.isEmpty() && (isSwarmScope(request) || !request.hasEngineAccess())) {
      throw DockerException.notFound("network " + request.ref() + " not found");
    }
    boolean useClusterId = state.isEmpty() || isSwarmScope(request);
    return found.isPresent()
        ? NetworkMembers.addTo(found.get(), request, state, ids)
            .thenApply(
                network -> DockerResponse.ok(useClusterId ? network : ids.withEngineId(network)))
        : request.forward();
  }

  /** Returns whether the client asks only for cluster networks, and expects cluster IDs. */
  private static boolean isSwarmScope(DockerRequest request) {
    return request.query("scope").equals("swarm");
  }

  /** Renders the cluster network that a request refers to, or returns empty if there is none. */
  private static Optional<Mapping> describe(
      DockerRequest request, Optional<ClusterState> state, NetworkIdMap networkIds) {
    String ref = request.ref();
    if (state.isEmpty()) {
      return networkIds.isKnownToEngine(ref)
          ? Optional.empty()
          : PredefinedNetworks.find(clusterNetworks(request, state, networkIds), ref);
    }
    Optional<Mapping> found =
        find(state.get(), networkIds, ref)
            .map(network -> NetworkResponse.of(ObjectViews.of(state.get(), network)));
    return isSwarmScope(request) || !request.hasEngineAccess()
        ? found.or(() -> findPredefined(state.get(), ref))
        : found;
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

  private static CompletionStage<DockerResponse> create(DockerRequest request) {
    Mapping body = request.body("network.CreateRequest");
    String driver = body.text("Driver");
    if (!driver.equals(OVERLAY) && !body.text("Scope").equals("swarm")) {
      return request.forward();
    }
    requireManager(request);
    if (body.get("EnableIPv4").filter(flag -> flag.text().equals("false")).isPresent()) {
      throw DockerException.invalid("IPv4 cannot be disabled in a Swarm scoped network");
    }
    DesiredNetwork desired =
        new DesiredNetwork(
            body.text("Ingress").equals("true") ? Network.INGRESS : body.text("Name"),
            body.at("Labels").stringMap(),
            false,
            spec(body, driver));
    return request
        .ops()
        .resources()
        .createNetwork(desired)
        .thenApply(report -> {
          String id = report.changes().getFirst().id();
          String warning =
              report.warnings().stream()
                  .map(ManifestProblem::message)
                  .collect(Collectors.joining("; "));
          return DockerResponse.created(
              new JsonObjectBuilder().put("Id", Tree.of(id)).put("Warning", Tree.of(warning)));
        });
  }

  /**
   * Checks that this node is a manager. Otherwise, fails with Swarm's error message and status 403,
   * which Docker uses only for this endpoint.
   */
  private static void requireManager(DockerRequest request) {
    try {
      request.reader();
    } catch (RuntimeException e) {
      OperationException cause = OperationException.of(e);
      throw switch (cause.reason()) {
        case NOT_MANAGER, MANAGER_UNAVAILABLE, LOADING, LOCKED ->
            new DockerException(403, cause.dockerMessage());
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

  private static CompletionStage<DockerResponse> remove(DockerRequest request) {
    return state(request)
        .thenCombine(
            request.fetchNetworkIds(),
            (state, networkIds) -> state.flatMap(it -> find(it, networkIds, request.ref())))
        .thenCompose(found ->
            found.isPresent()
                ? request
                    .ops()
                    .resources()
                    .removeWhenReleased(Kind.NETWORK, found.get().id().toString())
                    .thenApply(_ -> DockerResponse.noContent())
                : request.forward());
  }
}
