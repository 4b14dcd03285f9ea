package dev.skep.server.rest;

import static dev.skep.server.rest.QueryParameters.Type.FLAG;

import dev.skep.api.state.ClusterState;
import io.vertx.core.http.HttpMethod;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * An API route, represented as data so that a test can compare the routes with the OpenAPI
 * document.
 */
sealed interface ApiRoute {
  /** Returns the HTTP method. */
  HttpMethod method();

  /** Returns the path relative to {@link NativeApi#PREFIX}, with parameters in braces. */
  String path();

  /** Returns the query parameters that the route accepts, if it {@link #makesChanges}. */
  default QueryParameters parameters() {
    return QueryParameters.COMMON;
  }

  /** Returns where the route reads the request for a dry run. */
  default DryRunOption dryRun() {
    return DryRunOption.NONE;
  }

  /** Returns whether the route can change something, and must therefore understand every input. */
  default boolean makesChanges() {
    return !method().equals(HttpMethod.GET) && !method().equals(HttpMethod.HEAD);
  }

  /**
   * A route that reads the cluster state. It uses this manager's local state, or the latest state
   * if the request has {@code fresh=true}.
   */
  record Read(String path, View view) implements ApiRoute {
    @Override
    public HttpMethod method() {
      return HttpMethod.GET;
    }
  }

  /**
   * A route that performs an action.
   *
   * @param maxBodyBytes the maximum request body size; larger bodies are rejected without being
   *     read. It is 0 if the action does not read the body, which then must not set a field.
   */
  record Command(
      HttpMethod method,
      String path,
      long maxBodyBytes,
      QueryParameters parameters,
      DryRunOption dryRun,
      Action action)
      implements ApiRoute {
    /** Creates a route without dry runs. */
    Command(HttpMethod method, String path, long maxBodyBytes, Action action) {
      this(method, path, maxBodyBytes, QueryParameters.COMMON, DryRunOption.NONE, action);
    }

    /** Creates a route that does not read the body. */
    Command(HttpMethod method, String path, Action action) {
      this(method, path, 0, action);
    }

    boolean readsBody() {
      return maxBodyBytes > 0;
    }

    /** Returns the size limit, which permits an empty object even if the body is not read. */
    long bodyLimit() {
      return readsBody() ? maxBodyBytes : NativeApi.MAX_BODY_BYTES;
    }

    Command withDryRun(DryRunOption option) {
      QueryParameters query =
          option == DryRunOption.QUERY ? parameters.with(FLAG, "dryRun") : parameters;
      return new Command(method, path, maxBodyBytes, query, option, action);
    }

    Command withQuery(QueryParameters.Type type, String... names) {
      return new Command(method, path, maxBodyBytes, parameters.with(type, names), dryRun, action);
    }
  }

  /**
   * A route whose handler writes the response itself, as an event stream or a relayed connection.
   *
   * @param maxBodyBytes the maximum size of the body, which is read before the handler is called; 0
   *     if the handler reads the body itself
   * @param handler called on the connection's event loop
   */
  record Stream(
      HttpMethod method,
      String path,
      long maxBodyBytes,
      QueryParameters parameters,
      Consumer<RequestContext> handler)
      implements ApiRoute {
    Stream(HttpMethod method, String path, long maxBodyBytes, Consumer<RequestContext> handler) {
      this(method, path, maxBodyBytes, QueryParameters.COMMON, handler);
    }

    Stream(HttpMethod method, String path, Consumer<RequestContext> handler) {
      this(method, path, 0, handler);
    }

    Stream withQuery(QueryParameters.Type type, String... names) {
      return new Stream(method, path, maxBodyBytes, parameters.with(type, names), handler);
    }
  }

  /** Builds a response from the cluster state. Called on a worker thread. */
  @FunctionalInterface
  interface View {
    /**
     * Returns the response body, which can be any value that {@link
     * dev.skep.api.wire.codec.ApiCodec} can encode, or a stage that completes with one.
     */
    Object render(ClusterState state, RequestContext context);
  }

  /** Handles a request and produces its response. Called on a worker thread. */
  @FunctionalInterface
  interface Action {
    /**
     * Returns a stage that completes with the response body, which can be any value that {@link
     * dev.skep.api.wire.codec.ApiCodec} can encode.
     */
    CompletionStage<?> handle(RequestContext context);
  }
}
