package dev.skep.server.rest;

import static dev.skep.server.rest.NativeApi.MAX_BODY_BYTES;
import static dev.skep.server.rest.QueryParameters.Type.VALUE;
import static io.vertx.core.http.HttpMethod.DELETE;
import static io.vertx.core.http.HttpMethod.GET;
import static io.vertx.core.http.HttpMethod.POST;

import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.rest.BackupView;
import dev.skep.api.wire.rest.VolumeRestoreRequest;
import dev.skep.server.engineproxy.EngineProxy;
import dev.skep.server.ops.view.BackupViews;
import dev.skep.server.rest.ApiRoute.Command;
import dev.skep.server.rest.ApiRoute.Read;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/** API routes for scheduled backups and for restoring volumes. */
final class BackupRoutes {
  private BackupRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        new Read("/backups", (state, context) -> BackupViews.all(context.health(state))),
        new Read("/backups/{ref}", BackupRoutes::view),
        new Command(POST, "/backups/{ref}/run", BackupRoutes::run),
        new Command(DELETE, "/backups/{ref}/run", BackupRoutes::cancel),
        new Command(POST, "/backups/{ref}/verify", BackupRoutes::verify),
        new Command(GET, "/backups/{ref}/snapshots", BackupRoutes::snapshots),
        new Command(DELETE, "/backups/{ref}/snapshots", BackupRoutes::forget)
            .withQuery(VALUE, "ids", "node"),
        new Command(POST, "/volumes/{name}/restore", MAX_BODY_BYTES, BackupRoutes::restore),
        new Command(
            DELETE,
            "/volumes/{name}/restore",
            context ->
                context.ops().backups().cancelRestore(context.volume()).thenApply(_ -> Map.of())));
  }

  private static BackupView view(ClusterState state, RequestContext context) {
    return BackupViews.of(context.health(state), context.ref());
  }

  private static CompletionStage<?> run(RequestContext context) {
    return context
        .ops()
        .backups()
        .run(context.ref(), context.ignoreBudget())
        .thenApply(state -> view(state, context));
  }

  private static CompletionStage<?> verify(RequestContext context) {
    return context.ops().backups().verify(context.ref()).thenApply(state -> view(state, context));
  }

  private static CompletionStage<?> cancel(RequestContext context) {
    return context.ops().backups().cancel(context.ref()).thenApply(state -> view(state, context));
  }

  private static CompletionStage<?> snapshots(RequestContext context) {
    String node = context.queryParam("node").map(context.ops().swarm()::resolveSelf).orElse("");
    return withoutIdleTimeout(context, context.ops().backups().snapshots(context.ref(), node));
  }

  private static CompletionStage<?> forget(RequestContext context) {
    String node = context.queryParam("node").map(context.ops().swarm()::resolveSelf).orElse("");
    List<String> ids =
        context.queryParam("ids").map(it -> List.of(it.split(",", -1))).orElse(List.of());
    return withoutIdleTimeout(
        context, context.ops().backups().forget(context.ref(), ids, node, context.force()));
  }

  private static CompletionStage<?> restore(RequestContext context) {
    VolumeRestoreRequest body = context.body(VolumeRestoreRequest.class);
    String node = context.ops().swarm().resolveSelf(body.node());
    VolumeRestoreRequest request =
        new VolumeRestoreRequest(
            body.backup(),
            body.snapshot(),
            context.ops().volumes().resolve(body.source()),
            node,
            body.force() || context.force(),
            body.alone());
    return withoutIdleTimeout(
        context,
        context
            .ops()
            .backups()
            .restore(context.volume(), request, context.routing().response()::closed));
  }

  /**
   * Keeps the connection of an authorized request open while restic runs, which can take minutes.
   */
  private static CompletionStage<?> withoutIdleTimeout(
      RequestContext context, CompletionStage<?> operation) {
    EngineProxy.disableIdleTimeout(context.routing().request());
    return operation;
  }
}
