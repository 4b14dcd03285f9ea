package dev.skep.server.rest;

import dev.skep.api.state.Backup;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.codec.BackupCodec;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.cluster.membership.RestoreRequest;
import dev.skep.server.http.HttpExchanges;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.RoutingContext;
import java.time.Duration;

/** Receives the decrypted content of a backup, and restores the cluster from it. */
final class BackupUpload {
  /** Maximum size of the content. It is kept in memory, because it contains the cluster key. */
  private static final int MAX_BYTES = 1 << 30;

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
    Buffer content = Buffer.buffer();
    request.handler(chunk -> {
      if (content.length() + chunk.length() <= MAX_BYTES) {
        content.appendBuffer(chunk);
      } else {
        request.handler(null).endHandler(null);
        routing.fail(HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE.code());
      }
    });
    request.endHandler(_ ->
        routing
            .vertx()
            .executeBlocking(() -> decode(content), false)
            .compose(backup ->
                Future.fromCompletionStage(
                    context.ops().swarm().restore(backup, restore),
                    routing.vertx().getOrCreateContext()))
            .onSuccess(result ->
                HttpExchanges.sendJson(
                    routing.response(), HttpResponseStatus.OK.code(), ApiCodec.encode(result)))
            .onFailure(routing::fail));
    request.resume();
  }

  private static RestoreRequest parse(RequestContext context) {
    InitRequest node =
        InitRequest.defaults()
            .withAdvertiseAddress(context.queryParam("advertiseAddress").orElse(""))
            .withListenAddress(context.queryParam("listenAddress").orElse(""))
            .withDataPathAddress(context.queryParam("dataPathAddress").orElse(""))
            .withAvailability(
                EnumParser.parseAvailability(context.queryParam("availability").orElse("")));
    Duration timeout =
        context
            .queryParam("reconnectSeconds")
            .map(BackupUpload::parseSeconds)
            .orElse(DEFAULT_RECONNECT_TIMEOUT);
    return new RestoreRequest(node, timeout, context.force());
  }

  private static Duration parseSeconds(String text) {
    if (!text.matches("\\d{1,7}")) {
      throw ApiException.invalid(
          "invalid reconnect timeout '" + text + "': must be from 0 to 9999999 seconds");
    }
    return Duration.ofSeconds(Long.parseLong(text));
  }

  private static Backup decode(Buffer content) {
    try {
      return BackupCodec.read(content.getBytes());
    } catch (IllegalArgumentException e) {
      throw ApiException.invalid("cannot restore the backup: " + e.getMessage());
    }
  }
}
