package dev.skep.server.dockerapi;

import dev.skep.api.model.Network;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Handles the requests that connect standalone containers to networks. The engine does the work,
 * but it does not know the cluster network IDs that {@code docker network ls} shows, so these
 * handlers translate them.
 */
final class NetworkConnectHandlers {
  /**
   * How long to wait for a newly created network to become available on this host. This usually
   * takes about a second.
   */
  private static final Duration NETWORK_WAIT_TIMEOUT = Duration.ofSeconds(20);

  private static final Executor POLL_DELAY =
      CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS);

  private NetworkConnectHandlers() {}

  static List<DockerRoute> routes() {
    return List.of(
        DockerRoute.post("/containers/create", NetworkConnectHandlers::create),
        DockerRoute.post("/networks/{ref}/connect", NetworkConnectHandlers::connectOrDisconnect),
        DockerRoute.post(
            "/networks/{ref}/disconnect", NetworkConnectHandlers::connectOrDisconnect));
  }

  private static CompletionStage<DockerResponse> create(DockerRequest request) {
    Mapping container = request.rawBody("container.CreateRequest");
    Set<String> networks = new HashSet<>(endpoints(container).fields().keySet());
    networks.add(container.mappingOrEmpty("HostConfig").text("NetworkMode"));
    // These values are network modes, not networks: the engine's default, and sharing another
    // container's network stack.
    networks.removeIf(it -> it.isEmpty() || it.equals("default") || it.startsWith("container:"));
    return awaitNetworks(request, networks)
        .thenCompose(networkIds -> {
          Mapping translated = withEngineNetworkIds(container, networkIds);
          Buffer body =
              translated.equals(container)
                  ? request.bodyBytes()
                  : Buffer.buffer(JsonWriter.compact(translated));
          return request.forward(request.uri(), body);
        });
  }

  private static Mapping withEngineNetworkIds(Mapping container, NetworkIdMap networkIds) {
    Mapping hostConfig = container.mappingOrEmpty("HostConfig");
    String mode = hostConfig.text("NetworkMode");
    String translated = mode.isEmpty() ? mode : networkIds.engineId(mode);
    Mapping updated =
        translated.equals(mode)
            ? container
            : container.with("HostConfig", hostConfig.with("NetworkMode", Tree.of(translated)));
    Mapping endpoints = endpoints(container);
    Mapping translatedEndpoints = endpoints;
    for (Map.Entry<String, Tree> endpoint : endpoints.fields().entrySet()) {
      String id = networkIds.engineId(endpoint.getKey());
      if (!id.equals(endpoint.getKey())) {
        translatedEndpoints =
            translatedEndpoints.without(endpoint.getKey()).with(id, endpoint.getValue());
      }
    }
    return translatedEndpoints.equals(endpoints)
        ? updated
        : updated.with(
            "NetworkingConfig",
            container
                .mappingOrEmpty("NetworkingConfig")
                .with("EndpointsConfig", translatedEndpoints));
  }

  private static Mapping endpoints(Mapping container) {
    return container.mappingOrEmpty("NetworkingConfig").mappingOrEmpty("EndpointsConfig");
  }

  private static CompletionStage<DockerResponse> connectOrDisconnect(DockerRequest request) {
    String ref = request.ref();
    return awaitNetworks(request, Set.of(ref))
        .thenApply(ids ->
            request.uri().replace("/networks/" + ref + "/", "/networks/" + ids.engineId(ref) + "/"))
        .thenCompose(uri -> request.forward(uri, request.bodyBytes()));
  }

  /**
   * Returns the network ID map after waiting for the requested cluster networks to exist in the
   * engine.
   */
  private static CompletionStage<NetworkIdMap> awaitNetworks(
      DockerRequest request, Set<String> refs) {
    request.requireEngineAccess();
    return awaitNetworks(request, refs, System.nanoTime() + NETWORK_WAIT_TIMEOUT.toNanos());
  }

  private static CompletionStage<NetworkIdMap> awaitNetworks(
      DockerRequest request, Set<String> refs, long deadlineNanos) {
    return request
        .fetchNetworkIds()
        .thenCompose(networkIds -> {
          List<String> unknown =
              refs.stream().filter(ref -> !networkIds.isResolvable(ref)).toList();
          if (unknown.isEmpty() || System.nanoTime() - deadlineNanos > 0) {
            return CompletableFuture.completedStage(networkIds);
          }
          return NetworkHandlers.state(request)
              // Containers that use only local networks must start even if the cluster is
              // unavailable.
              .exceptionally(_ -> Optional.empty())
              .thenCompose(state ->
                  state.isPresent()
                          && unknown.stream()
                              .anyMatch(ref -> isAttachable(state.get(), networkIds, ref))
                      ? CompletableFuture.runAsync(() -> {}, POLL_DELAY)
                          .thenCompose(_ -> awaitNetworks(request, refs, deadlineNanos))
                      : CompletableFuture.completedStage(networkIds));
        });
  }

  private static boolean isAttachable(ClusterState state, NetworkIdMap networkIds, String ref) {
    return NetworkHandlers.find(state, networkIds, ref)
        .filter(Network::allowsStandaloneContainers)
        .isPresent();
  }
}
