package dev.skep.server.rest;

import dev.skep.api.model.ApplySet;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.ApplyRequest;
import dev.skep.api.wire.rest.ApplySetDeleteRequest;
import dev.skep.server.ops.view.ObjectViews;
import io.vertx.core.http.HttpMethod;
import java.util.List;

/** API routes for apply sets. */
final class ApplySetRoutes {
  private ApplySetRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        new ApiRoute.Read(
            "/sets",
            (state, context) ->
                ObjectViews.all(
                    state, Kind.SET, ApplySet.class, set -> ObjectViews.of(state, set))),
        new ApiRoute.Read(
            "/sets/{name}",
            (state, context) -> ObjectViews.of(state, set(state, context.pathParam("name")))),
        new ApiRoute.Command(
            HttpMethod.POST,
            "/sets/{name}",
            StackRoutes.MAX_APPLY_BYTES,
            context ->
                context
                    .ops()
                    .stacks()
                    .applySet(
                        context.principal(),
                        context.pathParam("name"),
                        context.body(ApplyRequest.class))),
        ApiRoute.Command.of(
            HttpMethod.POST,
            "/sets/{name}/removal",
            context ->
                context
                    .ops()
                    .stacks()
                    .removeFromSet(
                        context.principal(),
                        context.pathParam("name"),
                        context.body(ApplySetDeleteRequest.class))));
  }

  private static ApplySet set(ClusterState state, String name) {
    return state
        .idByName(Kind.SET, name)
        .flatMap(state::applySet)
        .orElseThrow(() -> ApiException.notFound("set " + name + " not found"));
  }
}
