package dev.skep.server.rest;

import static dev.skep.server.rest.NativeApi.MAX_BODY_BYTES;
import static dev.skep.server.rest.QueryParameters.Type.FLAG;
import static dev.skep.server.rest.QueryParameters.Type.VALUE;

import dev.skep.api.util.Futures;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.ImageCheckRequest;
import dev.skep.api.wire.rest.ImagePushRequest;
import dev.skep.api.wire.rest.LayerQuery;
import dev.skep.api.wire.rest.LayerStoreView.Image;
import dev.skep.api.wire.rest.PushedImageView;
import dev.skep.server.engineproxy.EngineProxy;
import dev.skep.server.http.HttpExchanges;
import dev.skep.server.leader.image.LayerStore;
import dev.skep.server.leader.image.LayerTransfers;
import dev.skep.server.leader.image.LayerTransfers.Load;
import dev.skep.server.leader.image.LayerTransfers.Receive;
import dev.skep.server.leader.image.LayerTransfers.Send;
import dev.skep.server.ops.images.ImageOperations.LocalCall;
import dev.skep.server.rest.ApiRoute.Command;
import dev.skep.server.rest.ApiRoute.Stream;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.RoutingContext;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** API routes for images that are stored on the nodes instead of in a registry. */
final class ImageRoutes {
  /** Fits the largest image configuration in Base64. */
  private static final long MAX_PUSH_BYTES = 768 * 1024;

  /** Fits the largest configuration, and the plan for its layers. */
  private static final int MAX_TRANSFER_REQUEST_BYTES = 1024 * 1024;

  private static final int CHUNK_BYTES = 256 * 1024;

  /** Time after which a download ends if the manager has stopped reading. */
  private static final Duration WRITE_TIMEOUT = Duration.ofMinutes(2);

  private ImageRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        new Command(HttpMethod.GET, "/images", context -> context.ops().images().list()),
        new Command(
            HttpMethod.POST,
            "/images/check",
            MAX_BODY_BYTES,
            context -> context.ops().images().check(context.body(ImageCheckRequest.class))),
        new Stream(
                HttpMethod.PUT,
                "/images/layers/{diffId}",
                context ->
                    receive(
                        context,
                        body ->
                            context
                                .ops()
                                .images()
                                .upload(
                                    context.pathParam("diffId"),
                                    context.queryParam("size").orElse("0"),
                                    body)))
            .withQuery(VALUE, "size"),
        new Command(HttpMethod.PUT, "/images", MAX_PUSH_BYTES, ImageRoutes::push)
            .withQuery(VALUE, "name"),
        new Command(
                HttpMethod.DELETE,
                "/images",
                context -> context.ops().images().remove(name(context)))
            .withQuery(VALUE, "name"),
        new Command(
            HttpMethod.POST,
            "/node/images/query",
            MAX_BODY_BYTES,
            context -> local(context, store -> store.query(context.body(LayerQuery.class)))),
        new Stream(HttpMethod.GET, "/node/images/blobs/{digest}", ImageRoutes::sendBlob),
        new Stream(
                HttpMethod.PUT,
                "/node/images/blobs/{digest}",
                context ->
                    receive(
                        context,
                        body ->
                            local(
                                context,
                                store ->
                                    store.write(
                                        context.pathParam("digest"), client(context), body))))
            .withQuery(FLAG, "administrator")
            .withQuery(VALUE, "client"),
        action(
            HttpMethod.POST,
            "/node/images/blobs/{digest}/verify",
            0,
            (context, store) -> store.verify(context.pathParam("digest"))),
        action(
                HttpMethod.PUT,
                "/node/images",
                MAX_BODY_BYTES,
                (context, store) -> store.commit(context.body(Image.class), client(context)))
            .withQuery(FLAG, "administrator")
            .withQuery(VALUE, "client"),
        action(
            HttpMethod.POST,
            "/node/images/remove",
            MAX_BODY_BYTES,
            (context, store) -> store.remove(context.body(Image.class))),
        action(HttpMethod.POST, "/node/images/maintain", 0, (_, store) -> store.maintain()),
        transfer(
            "/node/images/send",
            (node, body) -> {
              node.send(decode(body, Send.class));
              return Map.of();
            }),
        transfer(
            "/node/images/receive",
            (node, body) -> {
              node.receive(decode(body, Receive.class));
              return Map.of();
            }),
        transfer("/node/images/load", (node, body) -> node.load(decode(body, Load.class))));
  }

  @FunctionalInterface
  private interface TransferAction {
    Object run(LayerTransfers node, InputStream body) throws IOException, InterruptedException;
  }

  /** Creates a route whose transfer ends with the request's connection. */
  private static Stream transfer(String path, TransferAction action) {
    return new Stream(
        HttpMethod.POST,
        path,
        context -> {
          CompletableFuture<Boolean> ended = new CompletableFuture<>();
          context.routing().addEndHandler(_ -> ended.complete(true));
          receive(
              context,
              body -> context.ops().images().transfer(node -> action.run(node, body), ended));
        });
  }

  private static <T extends Record> T decode(InputStream body, Class<T> type) throws IOException {
    try {
      return ApiCodec.decodeUntrusted(
          new String(body.readNBytes(MAX_TRANSFER_REQUEST_BYTES), StandardCharsets.UTF_8), type);
    } catch (IllegalArgumentException e) {
      throw ApiException.invalid("invalid request body: " + e.getMessage());
    }
  }

  @FunctionalInterface
  private interface StoreAction {
    void run(RequestContext context, LayerStore store) throws IOException;
  }

  private static Command action(
      HttpMethod method, String path, long maxBodyBytes, StoreAction action) {
    return new Command(
        method,
        path,
        maxBodyBytes,
        context ->
            local(
                context,
                store -> {
                  action.run(context, store);
                  return Map.of();
                }));
  }

  private static <T> CompletionStage<T> local(RequestContext context, LocalCall<T> call) {
    return context.ops().images().onLocalStore(call);
  }

  private static String name(RequestContext context) {
    return context.queryParam("name").orElse("");
  }

  private static LayerStore.Client client(RequestContext context) {
    return new LayerStore.Client(
        context.queryParam("client").orElse(""), context.isSet("administrator"));
  }

  private static CompletionStage<PushedImageView> push(RequestContext context) {
    // The connection is idle while the layers are copied. The copies have their own timeouts.
    EngineProxy.disableIdleTimeout(context.routing().request());
    return context.ops().images().push(name(context), context.body(ImagePushRequest.class));
  }

  private static void receive(
      RequestContext context, Function<InputStream, CompletionStage<?>> receiver) {
    RoutingContext routing = context.routing();
    RequestBodyStream body = RequestBodyStream.of(routing.request());
    CompletionStage<?> stored;
    try {
      stored = receiver.apply(body);
    } catch (RuntimeException e) {
      body.close();
      throw e;
    }
    // The connection is idle while the upload waits for its turn.
    EngineProxy.disableIdleTimeout(routing.request());
    Future.fromCompletionStage(stored, routing.vertx().getOrCreateContext())
        .onComplete(_ -> body.close())
        .onSuccess(result ->
            HttpExchanges.sendJson(
                routing.response(), HttpResponseStatus.OK.code(), ApiCodec.encode(result)))
        .onFailure(failure -> routing.fail(Futures.unwrap(failure)));
  }

  private static void sendBlob(RequestContext context) {
    RoutingContext routing = context.routing();
    HttpServerResponse response = routing.response();
    CompletionStage<Boolean> sent =
        local(
            context,
            store -> {
              try (InputStream content = store.read(context.pathParam("digest"))) {
                response.setChunked(true).putHeader("Content-Type", "application/octet-stream");
                for (byte[] chunk = content.readNBytes(CHUNK_BYTES);
                    chunk.length > 0;
                    chunk = content.readNBytes(CHUNK_BYTES)) {
                  response
                      .write(Buffer.buffer(chunk))
                      .toCompletionStage()
                      .toCompletableFuture()
                      .orTimeout(WRITE_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                      .join();
                }
                return true;
              }
            });
    Future.fromCompletionStage(sent, routing.vertx().getOrCreateContext())
        .onSuccess(_ -> response.end())
        .onFailure(failure -> {
          if (response.headWritten()) {
            routing.request().connection().close();
          } else {
            routing.fail(Futures.unwrap(failure));
          }
        });
  }
}
