package dev.skep.server.rest;

import static dev.skep.server.rest.NativeApi.MAX_BODY_BYTES;
import static io.vertx.core.http.HttpMethod.POST;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.api.model.ApplySet;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.ApplyRequest;
import dev.skep.api.wire.rest.ApplySetDeleteRequest;
import dev.skep.server.ops.view.ObjectViews;
import dev.skep.server.rest.ApiRoute.Command;
import dev.skep.server.rest.ApiRoute.Read;
import java.util.List;

/** API routes for apply sets. */
final class ApplySetRoutes {
  private ApplySetRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        new Read(
            "/sets",
            (state, context) ->
                ObjectViews.all(
                    state, Kind.SET, ApplySet.class, set -> ObjectViews.of(state, set))),
        new Read(
            "/sets/{name}", (state, context) -> ObjectViews.of(state, set(state, context.name()))),
        new Command(
                POST,
                "/sets/{name}",
                StackRoutes.MAX_APPLY_BYTES,
                context ->
                    context
                        .ops()
                        .stacks()
                        .applySet(
                            context.name(),
                            context.body(ApplyRequest.class),
                            context.consent(),
                            context.ignoreBudget()))
            .withDryRun(DryRunOption.BODY),
        new Command(
                POST,
                "/sets/{name}/removal",
                MAX_BODY_BYTES,
                context ->
                    context
                        .ops()
                        .stacks()
                        .removeFromSet(
                            context.name(),
                            context.body(ApplySetDeleteRequest.class),
                            context.force()))
            .withDryRun(DryRunOption.BODY));
  }

  private static ApplySet set(ClusterState state, String name) {
    return state
        .idByName(Kind.SET, name)
        .flatMap(state::applySet)
        .orElseThrow(() -> ObjectLookup.notFound(Kind.SET, name));
  }
}
