package dev.skep.server.dockerapi;

import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.docker.ApiVersion;
import dev.skep.api.wire.docker.JsonTypes;
import dev.skep.api.wire.docker.ListFilters;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.cluster.membership.NodeInfo;
import dev.skep.server.engineproxy.EngineProxy;
import dev.skep.server.engineproxy.EngineRelay;
import dev.skep.server.httpclient.BufferedResponse;
import dev.skep.server.ops.ClusterReader;
import dev.skep.server.ops.Operations;
import dev.skep.server.ops.stacks.ServiceOperations;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.ext.web.RoutingContext;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A Docker Engine API request, together with the dependencies that handlers need to process it.
 *
 * @param ops the operations, which run on behalf of the client
 */
record DockerRequest(
    RoutingContext context,
    Operations ops,
    EngineRelay relay,
    NetworkIdMap.History networkIds,
    ServiceJsonCache serviceJsonCache) {
  private static final Set<String> FALSE_VALUES = Set.of("", "0", "no", "false", "none");

  /**
   * Fetches the mapping between cluster networks and the local engine's networks. It is empty for a
   * client without access to the engine, which sees only cluster IDs.
   */
  CompletionStage<NetworkIdMap> fetchNetworkIds() {
    return hasEngineAccess()
        ? NetworkIdMap.fetch(relay, networkIds)
        : CompletableFuture.completedStage(NetworkIdMap.EMPTY);
  }

  /** Forwards this request to the local engine, and converts the response. */
  CompletionStage<DockerResponse> forward() {
    return engine().thenApply(DockerResponse::of);
  }

  /** Forwards this request to the local engine. */
  CompletionStage<BufferedResponse> engine() {
    requireEngineAccess();
    return relay.send(context.request().method(), context.request().uri(), bodyBytes());
  }

  /** Forwards this request to the local engine with the given URI and body, without a timeout. */
  CompletionStage<DockerResponse> forward(String uri, Buffer body) {
    requireEngineAccess();
    EngineProxy.disableIdleTimeout(context.request());
    return relay
        .sendWithoutTimeout(context.request().method(), uri, body)
        .thenApply(DockerResponse::of);
  }

  /** Fails if the client may not send requests to the local engine. */
  void requireEngineAccess() {
    var _ = ops.containers().localEngine();
  }

  /** Returns whether the client may send requests to the local engine. */
  boolean hasEngineAccess() {
    return ops.containers().mayUseEngine();
  }

  /** Returns the client for the local engine. Fails if the client may not use it. */
  @Override
  public EngineRelay relay() {
    requireEngineAccess();
    return relay;
  }

  /** The engine's endpoints that every client may read, because the Docker CLI needs them. */
  enum Summary {
    INFO,
    VERSION
  }

  /** Reads a summary from the local engine, without forwarding any part of the client's URI. */
  CompletionStage<BufferedResponse> engineSummary(Summary summary) {
    String version = ApiVersion.of(context.request().path()).map(ApiVersion::prefix).orElse("");
    String path = "/" + summary.name().toLowerCase(Locale.ROOT);
    return relay.send(HttpMethod.GET, version + path, Buffer.buffer());
  }

  /** Returns the request's path and query. */
  String uri() {
    return context.request().uri();
  }

  /** Returns the unparsed request body. */
  Buffer bodyBytes() {
    return Objects.requireNonNullElseGet(context.body().buffer(), Buffer::buffer);
  }

  /** Returns read access to the cluster. Fails if this node is not an active manager. */
  ClusterReader reader() {
    return ops.reads().open();
  }

  /** Returns this node's membership status. */
  NodeInfo status() {
    return ops.swarm().status();
  }

  /** Returns the registry credentials that the client sent for an image. */
  ServiceOperations.ImageAuth imageAuth(String image) {
    return new ServiceOperations.ImageAuth(
        image, Objects.requireNonNullElse(context.request().getHeader("X-Registry-Auth"), ""));
  }

  /** Returns the object name or ID from the request path. */
  String ref() {
    return context.pathParam(DockerRoute.REF);
  }

  /** Returns a query parameter, or an empty string if it is absent. */
  String query(String name) {
    return context.request().getParam(name, "");
  }

  /** Returns whether a boolean query parameter is true, using the Docker Engine's parsing rules. */
  boolean isSet(String name) {
    return !FALSE_VALUES.contains(query(name).strip().toLowerCase(Locale.ROOT));
  }

  /** Parses the {@code filters} query parameter, accepting only the given keys. */
  ListFilters filters(Set<String> allowedKeys) {
    return DockerFilters.parse(query("filters"), allowedKeys);
  }

  /**
   * Returns the {@code version} query parameter, which is the object version that the client's
   * update is based on.
   *
   * @param kind the object type for the error message, such as {@code node} or {@code service}
   */
  long version(String kind) {
    String text = query("version");
    try {
      return Long.parseUnsignedLong(text);
    } catch (NumberFormatException e) {
      throw DockerException.invalid(
          "invalid "
              + kind
              + " version '"
              + text
              + "': strconv.ParseUint: parsing \""
              + text
              + "\": invalid syntax");
    }
  }

  /**
   * Returns the JSON body with field names normalized to their documented case.
   *
   * @param type the engine's Go type name for the body, used in error messages
   */
  Mapping body(String type) {
    Mapping body = FieldNameNormalizer.normalize(rawBody(type));
    checkType(body, JsonTypes::stringMap, "Labels", "Options");
    checkType(body, JsonTypes::strings, "DefaultAddrPool", "RemoteAddrs");
    return body;
  }

  private static void checkType(Mapping body, Function<Tree, ?> reader, String... keys) {
    for (String key : keys) {
      try {
        var _ = reader.apply(body.at(key));
      } catch (IllegalArgumentException e) {
        throw DockerException.invalid(key + " " + e.getMessage());
      }
    }
  }

  /** Returns the JSON body with its original field names, for forwarding to the engine. */
  Mapping rawBody(String type) {
    String header = Objects.requireNonNullElse(context.request().getHeader("Content-Type"), "");
    @Nullable String text = context.body().asString("UTF-8");
    if (text == null || text.isBlank()) {
      return Mapping.empty(Position.NONE);
    }
    if (!header.isEmpty() && !header.split(";", 2)[0].strip().equals("application/json")) {
      throw DockerException.invalid(
          "unsupported Content-Type header (" + header + "): must be 'application/json'");
    }
    Tree json = json(text);
    if (json instanceof Mapping object) {
      return object;
    }
    throw DockerException.invalid(
        "invalid JSON: json: cannot unmarshal " + goKind(json) + " into Go value of type " + type);
  }

  private static Tree json(String text) {
    try {
      return JsonReader.read(text);
    } catch (IllegalArgumentException e) {
      throw DockerException.invalid(String.valueOf(e.getMessage()));
    }
  }

  private static String goKind(Tree json) {
    return switch (json) {
      case Sequence _ -> "array";
      case Scalar scalar when scalar.isText() -> "string";
      case Scalar scalar when scalar.isNumber() -> "number";
      default -> json.isNull() ? "null" : "bool";
    };
  }

  /** Returns the latest cluster state, as confirmed by the leader. */
  CompletionStage<ClusterState> latestState() {
    return reader().latest();
  }
}
