package dev.skep.server.rest;

import static dev.skep.server.rest.QueryParameters.Type.VALUE;
import static io.vertx.core.http.HttpMethod.DELETE;
import static io.vertx.core.http.HttpMethod.GET;
import static io.vertx.core.http.HttpMethod.POST;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.agent.logs.LogArchiver;
import dev.skep.api.wire.rest.NodeLog;
import dev.skep.server.engineproxy.EngineProxy;
import dev.skep.server.ops.ClusterReader;
import dev.skep.server.ops.logs.LocalLogs;
import dev.skep.server.ops.logs.LogQuery;
import dev.skep.server.ops.logs.LogSelector;
import dev.skep.server.rest.ApiRoute.Command;
import dev.skep.server.rest.ApiRoute.Stream;
import io.vertx.core.Context;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;

/** API routes for container logs. Managers call those under {@code /node} on other nodes. */
final class LogRoutes {
  private LogRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        new Stream(GET, "/logs", LogEvents::open),
        new Command(GET, "/services/{ref}/failures", LogRoutes::pastFailures),
        new Command(GET, "/node/logs", LogRoutes::list),
        new Command(DELETE, "/node/logs", LogRoutes::purge).withQuery(VALUE, "stack"),
        new Stream(GET, "/node/logs/{container}", LogRoutes::read),
        new Command(POST, "/node/logs/{container}", LogRoutes::archive));
  }

  private static CompletionStage<?> pastFailures(RequestContext context) {
    ClusterReader reader = context.reader();
    return reader.pastFailures(ObjectLookup.service(reader.state(), context.ref()));
  }

  private static CompletionStage<?> list(RequestContext context) {
    LocalLogs logs = context.ops().reads().localLogs();
    RoutingContext request = context.routing();
    LogQuery query = LogEvents.query(context);
    LogSelector selector =
        new LogSelector(
            Set.copyOf(request.queryParam("stack")),
            Set.copyOf(request.queryParam("service")),
            Set.copyOf(request.queryParam("task")),
            query.since(),
            query.until(),
            context.isSet("failed"));
    // An engine that does not respond must not occupy one of the few worker threads.
    return CompletableFuture.supplyAsync(() -> logs.list(selector), Thread::startVirtualThread);
  }

  private static CompletionStage<?> purge(RequestContext context) {
    LocalLogs logs = context.ops().reads().localLogs();
    logs.purge(
        context
            .queryParam("stack")
            .orElseThrow(() -> ApiException.invalid("specify a stack, for example ?stack=shop")));
    return CompletableFuture.completedStage(new NodeLog.Page(List.of()));
  }

  private static CompletionStage<?> archive(RequestContext context) {
    LogArchiver archiver = context.ops().reads().logArchiver();
    String container = context.pathParam("container");
    if (!LocalLogs.isContainerId(container)) {
      throw ApiException.invalid("specify the ID of a container");
    }
    return CompletableFuture.runAsync(
            () -> archiver.archiveLog(container), Thread::startVirtualThread)
        .thenApply(_ -> new NodeLog.Page(List.of()));
  }

  private static void read(RequestContext context) {
    LocalLogs logs = context.ops().reads().localLogs();
    LogQuery query = LogEvents.query(context);
    String container = context.pathParam("container");
    RoutingContext request = context.routing();
    HttpServerResponse response = request.response();
    Context loop = request.vertx().getOrCreateContext();
    EngineProxy.disableIdleTimeout(request.request());
    Thread reader =
        Thread.startVirtualThread(() -> {
          try {
            if (!logs.read(container, query, frames -> write(loop, response, frames))) {
              throw ApiException.notFound("this node has no log of container " + container);
            }
            loop.runOnContext(_ -> response.end());
          } catch (RuntimeException e) {
            loop.runOnContext(_ -> fail(request, e));
          }
        });
    response.closeHandler(_ -> reader.interrupt());
  }

  /** Blocks until the connection has accepted the frames. */
  private static void write(Context loop, HttpServerResponse response, Buffer frames) {
    CompletableFuture<Boolean> written = new CompletableFuture<>();
    loop.runOnContext(_ -> {
      if (!response.headWritten()) {
        response
            .setChunked(true)
            .putHeader("Content-Type", "application/vnd.docker.multiplexed-stream");
      }
      response.write(frames).onComplete(result -> written.complete(result.succeeded()));
    });
    try {
      if (!written.get()) {
        throw new CancellationException();
      }
    } catch (InterruptedException | ExecutionException _) {
      throw new CancellationException();
    }
  }

  private static void fail(RoutingContext request, RuntimeException failure) {
    if (request.response().headWritten() || request.response().closed()) {
      // After a regular end, the manager would treat the log as complete.
      request.request().connection().close();
    } else {
      request.fail(failure);
    }
  }
}
