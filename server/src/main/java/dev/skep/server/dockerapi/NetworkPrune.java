package dev.skep.server.dockerapi;

import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.httpclient.BufferedResponse;
import dev.skep.server.ops.access.OperationException;
import io.vertx.core.http.HttpMethod;
import java.time.Instant;
import java.time.InstantSource;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles {@code /networks/prune}, which removes the engine's unused local networks and, on a
 * manager, the unused cluster networks.
 *
 * <p>The request is never forwarded, because the engine would also remove the bridges of cluster
 * networks that have no container on this node. A negated label filter cannot protect them, because
 * it would weaken the client's own negated filters.
 */
record NetworkPrune(DockerRequest request, PruneFilters filters) {
  private static final Logger LOG = LoggerFactory.getLogger(NetworkPrune.class);

  static CompletionStage<DockerResponse> handle(DockerRequest request) {
    request.requireEngineAccess();
    Instant now = InstantSource.system().instant();
    NetworkPrune prune =
        new NetworkPrune(request, PruneFilters.of(request.filters(PruneFilters.KEYS), now));
    return NetworkHandlers.state(request).thenApplyAsync(prune::run, Thread::startVirtualThread);
  }

  private DockerResponse run(Optional<ClusterState> state) {
    BufferedResponse networks = sendToLocalEngine(HttpMethod.GET, "/networks");
    if (!networks.isOk()) {
      return DockerResponse.of(networks);
    }
    List<String> removed = new ArrayList<>();
    for (Network network : state.map(this::unusedClusterNetworks).orElse(List.of())) {
      if (remove(network)) {
        removed.add(network.meta().name());
      }
    }
    for (Tree network : DockerResponse.json(networks).items()) {
      // The engine rejects the removal of a network that has containers.
      if (isLocalCandidate(network)
          && sendToLocalEngine(HttpMethod.DELETE, "/networks/" + network.at("Id").text()).isOk()) {
        removed.add(network.at("Name").text());
      }
    }
    Tree names = removed.isEmpty() ? Scalar.NULL_VALUE : Tree.ofStrings(removed);
    return DockerResponse.ok(new JsonObjectBuilder().put("NetworksDeleted", names).build());
  }

  private BufferedResponse sendToLocalEngine(HttpMethod method, String uri) {
    return await(request.relay().call(method, uri));
  }

  private boolean isLocalCandidate(Tree network) {
    return !NetworkIdMap.isManaged(network)
        && !NetworkIdMap.isSwarmScoped(network)
        && !Network.PREDEFINED.contains(network.at("Name").text())
        && !network.at("ConfigOnly").isTrue()
        && filters.matches(
            network.at("Labels").stringMap(),
            OffsetDateTime.parse(network.at("Created").text()).toInstant());
  }

  private List<Network> unusedClusterNetworks(ClusterState state) {
    Set<String> used =
        state
            .activeSpecs()
            .flatMap(spec -> spec.addressedNetworks().stream())
            .collect(Collectors.toSet());
    List<Network> unused =
        state
            .resources(Kind.NETWORK)
            .map(Network.class::cast)
            .filter(network -> !network.meta().name().equals(Network.INGRESS))
            .filter(network -> !used.contains(network.meta().name()))
            .filter(network -> filters.matches(network.meta().labels(), network.meta().createdAt()))
            .sorted(Comparator.comparing(network -> network.meta().name()))
            .collect(Collectors.toCollection(ArrayList::new));
    // The cluster state does not record standalone containers, so each node must be checked.
    for (Node node : state.nodesById()) {
      if (unused.stream().anyMatch(NetworkPrune::isAttachable)) {
        keepNetworksWithContainers(node, unused);
      }
    }
    return unused;
  }

  private static boolean isAttachable(Network network) {
    return network.spec().attachable();
  }

  /** Drops the candidates that have a container on a node, or all attachable ones on failure. */
  private void keepNetworksWithContainers(Node node, List<Network> candidates) {
    try {
      EngineAddress engine = await(request.ops().containers().engineOf(node.id()));
      String networks = await(request.relay().versionPrefix(engine)) + "/networks";
      for (Tree local : get(engine, networks).items()) {
        candidates.removeIf(network ->
            isAttachable(network)
                && local instanceof Mapping bridge
                && NetworkIdMap.clusterId(bridge).equals(network.id().toString())
                && get(engine, networks + "/" + bridge.text("Id")).at("Containers").isPresent());
      }
    } catch (CompletionException | DockerException e) {
      LOG.warn(
          "network prune keeps all attachable networks, because node {} cannot be checked for containers: {}",
          node.meta().name(),
          e.getMessage());
      candidates.removeIf(NetworkPrune::isAttachable);
    }
  }

  private Tree get(EngineAddress engine, String uri) {
    BufferedResponse reply = await(request.relay().get(engine, uri));
    if (!reply.isOk()) {
      throw new DockerException(reply.status(), "GET " + uri + " returned " + reply.status());
    }
    return DockerResponse.json(reply);
  }

  /** Removes a cluster network. Returns false if it is in use, owned by manifests, or deleted. */
  private boolean remove(Network network) {
    try {
      var _ = await(request.ops().resources().remove(Kind.NETWORK, network.id().toString()));
      return true;
    } catch (CompletionException e) {
      OperationException cause = OperationException.of(e);
      return switch (cause.reason()) {
        case FAILED_PRECONDITION, NOT_FOUND, CONFLICT -> false;
        default -> throw cause;
      };
    }
  }

  private static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }
}
