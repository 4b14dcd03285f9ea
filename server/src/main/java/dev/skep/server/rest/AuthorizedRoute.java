package dev.skep.server.rest;

import io.vertx.core.http.HttpMethod;
import io.vertx.ext.web.Route;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.BodyHandler;
import java.util.function.BiConsumer;

/**
 * A native API route whose handler processes the request and writes the response itself. Only
 * callers that may manage the cluster reach the handler.
 *
 * @param path the path relative to {@link NativeApi#PREFIX}, with parameters in braces
 * @param maxBodyBytes the maximum size of the body, which is read before the handler is called; 0
 *     if the handler reads the body itself
 * @param <A> the type of the API object passed to the handler
 */
public record AuthorizedRoute<A>(
    HttpMethod method, String path, long maxBodyBytes, BiConsumer<A, RoutingContext> handler) {
  /**
   * Route order of the authorization check. It is negative so that the check runs before regular
   * routes, which are numbered from 0.
   */
  private static final int AUTHORIZATION_ORDER = -2;

  /** Creates a route whose handler reads the request body itself, if there is one. */
  public AuthorizedRoute(HttpMethod method, String path, BiConsumer<A, RoutingContext> handler) {
    this(method, path, 0, handler);
  }

  /** Adds this route to a router, ahead of the existing routes. */
  public void addTo(Router router, A api) {
    String fullPath = NativeApi.PREFIX + path.replaceAll("\\{(\\w+)}", ":$1");
    router.route(method, fullPath).order(AUTHORIZATION_ORDER).handler(NativeApi::requireManager);
    Route route = router.route(method, fullPath).order(AUTHORIZATION_ORDER + 1);
    if (maxBodyBytes > 0) {
      route.handler(BodyHandler.create(false).setBodyLimit(maxBodyBytes));
    }
    route.handler(context -> handler.accept(api, context)).failureHandler(NativeApi::handleFailure);
  }
}
