package dev.skep.server.dockerapi;

import dev.skep.api.model.Node;
import dev.skep.api.wire.docker.ApiVersionRange;
import dev.skep.api.wire.docker.ClusterResponse;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.cluster.membership.NodeInfo;
import dev.skep.server.httpclient.BufferedResponse;
import dev.skep.server.ops.ClusterReader;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/**
 * Handles {@code /info} and {@code /version}. The responses come from the engine, with the Swarm
 * section and the API version replaced by skep's.
 */
final class SystemHandlers {
  private SystemHandlers() {}

  static List<DockerRoute> routes() {
    return List.of(
        DockerRoute.get("/info", SystemHandlers::info),
        DockerRoute.get("/version", SystemHandlers::version));
  }

  /** Handles {@code /version}, which some clients use to negotiate the API version. */
  private static CompletionStage<DockerResponse> version(DockerRequest request) {
    return editEngineResponse(
        request.engineSummary(DockerRequest.Summary.VERSION),
        version -> {
          ApiVersionRange advertised =
              ApiVersionRange.of(version).orElse(ApiVersionRange.DEFAULT).advertised();
          return version
              .with("ApiVersion", Tree.of(advertised.max().toString()))
              .with("MinAPIVersion", Tree.of(advertised.min().toString()));
        });
  }

  private static CompletionStage<DockerResponse> info(DockerRequest request) {
    return membership(request)
        .thenCompose(swarm ->
            editEngineResponse(
                request.engineSummary(DockerRequest.Summary.INFO),
                info -> info.with("Swarm", swarm)));
  }

  /** Edits the engine's response, unless it is an error. */
  private static CompletionStage<DockerResponse> editEngineResponse(
      CompletionStage<BufferedResponse> response, UnaryOperator<Mapping> edit) {
    return response.thenApply(reply ->
        reply.isOk() && DockerResponse.json(reply) instanceof Mapping body
            ? DockerResponse.ok(edit.apply(body))
            : DockerResponse.of(reply));
  }

  /**
   * Returns the Swarm section of {@code /info}. As in Swarm, a manager that cannot confirm its
   * state with the leader reports the error instead of the node counts.
   */
  private static CompletionStage<Mapping> membership(DockerRequest request) {
    Mapping local = ClusterResponse.membership(request.ops().swarm().info(NodeInfo::dockerError));
    if (!local.at("Cluster").isPresent()) {
      return CompletableFuture.completedStage(local);
    }
    ClusterReader reader = request.reader();
    Mapping manager = local.with("Cluster", SwarmHandlers.clusterInfo(reader.state()).build());
    return reader
        .latest()
        .handle((_, failure) -> failure == null ? manager : withError(manager, failure));
  }

  private static Mapping withError(Mapping membership, Throwable failure) {
    String message = String.valueOf(DockerErrors.of(failure).getMessage());
    return membership.with("Error", Tree.of(message)).without("Nodes").without("Managers");
  }

  /**
   * Returns the value of the {@code Swarm} header in {@code /_ping} responses, which describes this
   * node's state and role.
   */
  static String swarmHeader(NodeInfo info) {
    String role =
        info.role().map(it -> it == Node.Role.MANAGER ? "/manager" : "/worker").orElse("");
    return switch (info.state()) {
      case ACTIVE -> "active" + role;
      case LOADING -> "pending";
      default -> info.state().apiName();
    };
  }
}
