package dev.skep.server.rest;

import dev.skep.api.util.Futures;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.PushedImageView;
import dev.skep.server.engineproxy.EngineProxy;
import dev.skep.server.http.HttpExchanges;
import dev.skep.server.rest.ApiRoute.Command;
import dev.skep.server.rest.ApiRoute.Stream;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.Future;
import io.vertx.core.http.HttpMethod;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.zip.InflaterInputStream;

/** API routes for images that are stored on the nodes instead of in a registry. */
final class ImageRoutes {
  private ImageRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        new Command(
            HttpMethod.GET,
            "/images",
            context -> context.ops().images().find(name(context), size(context))),
        new Stream(HttpMethod.PUT, "/images", ImageRoutes::push));
  }

  private static String name(RequestContext context) {
    return context.queryParam("name").orElse("");
  }

  private static long size(RequestContext context) {
    String text = context.queryParam("size").orElse("0");
    if (!text.matches("[0-9]{1,18}")) {
      throw ApiException.invalid("invalid size '" + text + "': must be a number of bytes");
    }
    return Long.parseLong(text);
  }

  private static void push(RequestContext context) {
    RoutingContext routing = context.routing();
    RequestBodyStream body = RequestBodyStream.of(routing.request());
    CompletionStage<PushedImageView> pushed;
    try {
      pushed =
          context
              .ops()
              .images()
              .push(
                  name(context),
                  size(context),
                  context.isSet("deflate") ? new InflaterInputStream(body) : body);
    } catch (RuntimeException e) {
      body.close();
      throw e;
    }
    // The connection is idle while the engine unpacks the image. ImageLoad has its own timeouts.
    EngineProxy.disableIdleTimeout(routing.request());
    Future.fromCompletionStage(pushed, routing.vertx().getOrCreateContext())
        .onComplete(_ -> body.close())
        .onSuccess(result ->
            HttpExchanges.sendJson(
                routing.response(), HttpResponseStatus.OK.code(), ApiCodec.encode(result)))
        .onFailure(failure -> routing.fail(Futures.unwrap(failure)));
  }
}
