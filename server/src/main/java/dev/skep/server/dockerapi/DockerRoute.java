package dev.skep.server.dockerapi;

import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.json.Tree;
import io.vertx.core.http.HttpMethod;
import java.util.concurrent.CompletionStage;

/**
 * A Docker Engine API route that skep handles itself.
 *
 * @param path the path without the version prefix, in which {@code {ref}} matches an object name or
 *     ID
 * @param handler the handler, which runs on a worker thread unless it can run on the event loop
 * @param inline whether the handler takes well under a millisecond for a small body, and can
 *     therefore run on the event loop
 */
record DockerRoute(HttpMethod method, String path, Handler handler, boolean inline) {
  /** Name of the path parameter that identifies an object. */
  static final String REF = "ref";

  /**
   * Maximum size of a request body. It is enough for the largest config in base64, or for a service
   * with several thousand environment variables.
   */
  static final long MAX_BODY_BYTES = 4 * 1024 * 1024;

  /** Creates a GET route that renders the latest cluster state. */
  static DockerRoute read(String path, View view) {
    return new DockerRoute(
        HttpMethod.GET,
        path,
        request ->
            request
                .latestState()
                .thenApply(state -> DockerResponse.ok(view.render(state, request))),
        false);
  }

  static DockerRoute get(String path, Handler handler) {
    return new DockerRoute(HttpMethod.GET, path, handler, false);
  }

  static DockerRoute post(String path, Handler handler) {
    return new DockerRoute(HttpMethod.POST, path, handler, false);
  }

  /**
   * Returns a copy of this route whose handler runs on the event loop if the request body is small.
   */
  DockerRoute asInline() {
    return new DockerRoute(method, path, handler, true);
  }

  static DockerRoute delete(String path, Handler handler) {
    return new DockerRoute(HttpMethod.DELETE, path, handler, false);
  }

  /** Renders a response body from the cluster state. */
  @FunctionalInterface
  interface View {
    Tree render(ClusterState state, DockerRequest request);
  }

  /** Handles a request and produces its response. */
  @FunctionalInterface
  interface Handler {
    CompletionStage<DockerResponse> handle(DockerRequest request);
  }

  /** Returns the route's path as a regular expression with an optional version prefix. */
  String pattern() {
    return "(?:/v[0-9.]+)?" + path.replace("{" + REF + "}", "(?<" + REF + ">[^/]+)") + "/?";
  }
}
