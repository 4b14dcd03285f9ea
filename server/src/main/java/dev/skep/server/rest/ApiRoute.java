package dev.skep.server.rest;

import dev.skep.admission.decision.AdmissionResult;
import dev.skep.admission.decision.Request;
import dev.skep.api.state.ClusterState;
import dev.skep.server.cluster.membership.NodeLifecycle;
import dev.skep.server.ops.logs.ClusterLogs;
import dev.skep.server.ops.watch.ObjectFeed;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpMethod;
import io.vertx.ext.web.RoutingContext;
import java.util.concurrent.CompletionStage;

/**
 * An API route, represented as data so that a test can compare the routes with the OpenAPI
 * document.
 */
sealed interface ApiRoute {
  /** Returns the HTTP method. */
  HttpMethod method();

  /** Returns the path relative to {@link NativeApi#PREFIX}, with parameters in braces. */
  String path();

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
   *     read
   */
  record Command(HttpMethod method, String path, long maxBodyBytes, Action action)
      implements ApiRoute {
    /** Creates a route with the default body size limit. */
    static Command of(HttpMethod method, String path, Action action) {
      return new Command(method, path, NativeApi.MAX_BODY_BYTES, action);
    }

    /**
     * Creates a route that takes no body and modifies the object identified by the {@code {ref}}
     * path parameter.
     */
    static Command forObject(HttpMethod method, String path, ObjectOperation operation) {
      return of(
          method,
          path,
          context -> {
            String ref = context.pathParam("ref");
            return ChangeRequest.commit(
                context, (state, request) -> operation.evaluate(state, request, ref));
          });
    }
  }

  /**
   * A route that responds with a stream of server-sent events, or with a WebSocket that carries the
   * same events.
   */
  record Stream(String path, StreamOpener opener) implements ApiRoute {
    @Override
    public HttpMethod method() {
      return HttpMethod.GET;
    }
  }

  /** Starts a streaming response. Called on the connection's event loop. */
  @FunctionalInterface
  interface StreamOpener {
    void open(Sources sources, RoutingContext request);
  }

  /**
   * The data sources available to streaming routes.
   *
   * @param logs the logs of all tasks
   * @param watchEvents commits as human-readable watch events
   * @param objects commits as full objects, for clients that keep a local copy
   */
  record Sources(
      Vertx vertx,
      NodeLifecycle lifecycle,
      ClusterLogs logs,
      WatchEventCache watchEvents,
      ObjectFeed objects) {}

  /** An admission operation on an object identified by name or ID. */
  @FunctionalInterface
  interface ObjectOperation {
    AdmissionResult evaluate(ClusterState state, Request request, String ref);
  }

  /** Builds a response from the cluster state. Called on a worker thread. */
  @FunctionalInterface
  interface View {
    /**
     * Returns the response body, which can be any value that {@link
     * dev.skep.api.wire.codec.ApiCodec} can encode.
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
