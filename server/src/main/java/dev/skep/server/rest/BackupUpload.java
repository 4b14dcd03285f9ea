package dev.skep.server.rest;

import dev.skep.api.state.Backup;
import dev.skep.api.util.Futures;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.codec.BackupCodec;
import dev.skep.api.wire.rest.RestoreView;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.cluster.membership.RestoreRequest;
import dev.skep.server.http.HttpExchanges;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.Future;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.RoutingContext;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Receives the decrypted content of a backup, and restores the cluster from it. */
final class BackupUpload {
  private static final Duration DEFAULT_RECONNECT_TIMEOUT = Duration.ofHours(1);

  private BackupUpload() {}

  static void start(RequestContext context) {
    RoutingContext routing = context.routing();
    HttpServerRequest request = routing.request();
    RestoreRequest restore;
    try {
      context.ops().swarm().checkRestore();
      restore = parse(context);
    } catch (RuntimeException e) {
      // Discard the body, so that the client can finish sending it and read the response.
      request.resume();
      throw e;
    }
    // The content has the cluster key, so it is decoded as it arrives and never written to a file.
    InputStream content = RequestBodyStream.of(request);
    CompletionStage<RestoreView> restored =
        CompletableFuture.supplyAsync(() -> decode(content), Thread::startVirtualThread)
            .thenCompose(backup -> context.ops().swarm().restore(backup, restore));
    Future.fromCompletionStage(restored, routing.vertx().getOrCreateContext())
        .onSuccess(result ->
            HttpExchanges.sendJson(
                routing.response(), HttpResponseStatus.OK.code(), ApiCodec.encode(result)))
        .onFailure(failure -> routing.fail(Futures.unwrap(failure)));
  }

  private static RestoreRequest parse(RequestContext context) {
    boolean test = context.isSet("test");
    String availability = context.queryParam("availability").orElse("");
    InitRequest node =
        InitRequest.defaults()
            .withAdvertiseAddress(context.queryParam("advertiseAddress").orElse(""))
            .withListenAddress(context.queryParam("listenAddress").orElse(""))
            .withDataPathAddress(context.queryParam("dataPathAddress").orElse(""))
            .withAvailability(
                EnumParser.parseAvailability(
                    test && availability.isEmpty() ? "drain" : availability));
    Duration timeout =
        context
            .queryParam("reconnectSeconds")
            .map(BackupUpload::parseSeconds)
            .orElse(DEFAULT_RECONNECT_TIMEOUT);
    return new RestoreRequest(node, timeout, context.force(), test, context.isSet("keepTokens"));
  }

  private static Duration parseSeconds(String text) {
    if (!text.matches("\\d{1,7}")) {
      throw ApiException.invalid(
          "invalid reconnect timeout '" + text + "': must be from 0 to 9999999 seconds");
    }
    return Duration.ofSeconds(Long.parseLong(text));
  }

  private static Backup decode(InputStream content) {
    try {
      return BackupCodec.read(content);
    } catch (IllegalArgumentException e) {
      throw ApiException.invalid("cannot restore the backup: " + e.getMessage());
    }
  }
}
