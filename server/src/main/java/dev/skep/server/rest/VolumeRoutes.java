package dev.skep.server.rest;

import static dev.skep.server.rest.NativeApi.MAX_BODY_BYTES;
import static dev.skep.server.rest.QueryParameters.Type.FLAG;
import static dev.skep.server.rest.QueryParameters.Type.VALUE;
import static io.vertx.core.http.HttpMethod.DELETE;
import static io.vertx.core.http.HttpMethod.GET;
import static io.vertx.core.http.HttpMethod.POST;

import dev.skep.api.wire.rest.FailoverView;
import dev.skep.api.wire.rest.VolumeView;
import dev.skep.server.ops.volumes.VolumeOperations;
import dev.skep.server.rest.ApiRoute.Command;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** API routes for the named local volumes of all nodes. */
final class VolumeRoutes {
  private VolumeRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        new Command(
            GET,
            "/volumes",
            context -> volumes(context).list(context.isSet("fresh"), context.isSet("size"))),
        new Command(
            GET,
            "/volumes/{name}",
            context ->
                volumes(context)
                    .inspect(context.volume(), context.isSet("fresh"), context.isSet("size"))),
        new Command(DELETE, "/volumes/{name}", VolumeRoutes::remove)
            .withQuery(FLAG, "all")
            .withQuery(VALUE, "node"),
        new Command(
            GET,
            "/volumes/{name}/move",
            context -> volumes(context).moveStatus(context.volume(), context.isSet("local"))),
        new Command(POST, "/volumes/{name}/move", MAX_BODY_BYTES, VolumeRoutes::move),
        new Command(
            DELETE,
            "/volumes/{name}/move",
            context -> volumes(context).cancelMove(context.volume())),
        new Command(
            GET,
            "/volumes/{name}/failover",
            context -> volumes(context).failovers().preview(context.volume())),
        new Command(POST, "/volumes/{name}/failover", MAX_BODY_BYTES, VolumeRoutes::failover),
        new Command(
            POST,
            "/volumes/{name}/switchover",
            context -> volumes(context).switchOver(context.volume(), context.ignoreBudget())),
        new Command(
            POST,
            "/volumes/{name}/release",
            context -> volumes(context).release(context.volume(), context.force())));
  }

  private static VolumeOperations volumes(RequestContext context) {
    return context.ops().volumes();
  }

  private static CompletionStage<?> remove(RequestContext context) {
    String node = context.queryParam("node").map(context.ops().swarm()::resolveSelf).orElse("");
    if (!node.isEmpty() && context.isSet("all")) {
      throw ApiException.invalid("specify either one node or all nodes, not both");
    }
    return volumes(context).remove(context.volume(), node, context.isSet("all"), context.force());
  }

  private static CompletionStage<?> failover(RequestContext context) {
    FailoverView.Request body = context.body(FailoverView.Request.class);
    return volumes(context).failovers().start(context.volume(), body.notBefore(), context.force());
  }

  private static CompletionStage<?> move(RequestContext context) {
    VolumeView.MoveRequest body = context.body(VolumeView.MoveRequest.class);
    if (body.node().isEmpty()) {
      throw ApiException.invalid("the node to move the volume to is missing");
    }
    return volumes(context)
        .move(
            context.volume(),
            context.ops().swarm().resolveSelf(body.node()),
            body.replace(),
            body.bytesPerSecond(),
            context.force(),
            context.ignoreBudget());
  }
}
