package dev.skep.server.rest;

import dev.skep.admission.Admission;
import dev.skep.admission.applyset.ObjectName;
import dev.skep.api.model.ApplySet;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.ApplySetDeleteRequest;
import dev.skep.server.ops.view.ObjectViews;
import io.vertx.core.http.HttpMethod;
import java.util.List;
import java.util.concurrent.CompletionStage;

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
            context -> ApplyOperation.execute(context, "", context.pathParam("name"))),
        ApiRoute.Command.of(HttpMethod.POST, "/sets/{name}/removal", ApplySetRoutes::remove));
  }

  private static ApplySet set(ClusterState state, String name) {
    return state
        .idByName(Kind.SET, name)
        .flatMap(state::applySet)
        .orElseThrow(() -> ApiException.notFound("set " + name + " not found"));
  }

  /**
   * Removes the objects that were created from an apply set's manifests. A dry run only reports
   * what would be removed.
   */
  private static CompletionStage<?> remove(RequestContext context) {
    String set = context.pathParam("name");
    ApplySetDeleteRequest body = context.body(ApplySetDeleteRequest.class);
    List<ObjectName> objects =
        body.objects().stream()
            .map(item -> new ObjectName(kind(item.kind()), item.name()))
            .toList();
    return new ChangeRequest(context.cluster(), context.actor(), "", set)
        .commitOrPreview(
            body.dryRun(),
            (state, request) -> Admission.removeFromSet(state, request, set, objects),
            List.of());
  }

  private static Kind kind(String name) {
    return ObjectName.KINDS.stream()
        .filter(kind -> kind.displayName().equals(name))
        .findFirst()
        .orElseThrow(() ->
            ApiException.invalid(
                "unknown kind '"
                    + name
                    + "': an apply set can contain "
                    + String.join(
                        ", ", ObjectName.KINDS.stream().map(Kind::displayName).sorted().toList())));
  }
}
