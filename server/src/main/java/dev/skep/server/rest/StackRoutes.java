package dev.skep.server.rest;

import dev.skep.admission.Admission;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.rest.StackView;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.ops.view.ServiceViews;
import dev.skep.server.ops.view.StackViews;
import dev.skep.server.ops.view.TaskViews;
import io.vertx.core.http.HttpMethod;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;

/** API routes for stacks. */
final class StackRoutes {
  /**
   * Maximum body size of an apply request, which limits the memory that a client can consume in the
   * daemon. It fits a JSON-encoded manifest of the maximum size plus a dozen base64-encoded configs
   * of the maximum size.
   */
  static final long MAX_APPLY_BYTES = 32 * 1024 * 1024;

  private StackRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        new ApiRoute.Read("/stacks", (state, context) -> StackViews.all(state)),
        new ApiRoute.Read(
            "/stacks/{name}", (state, context) -> StackViews.detail(state, stack(state, context))),
        new ApiRoute.Command(
            HttpMethod.POST,
            "/stacks/{name}",
            MAX_APPLY_BYTES,
            context -> ApplyOperation.execute(context, context.pathParam("name"), "")),
        ApiRoute.Command.of(HttpMethod.DELETE, "/stacks/{name}", StackRoutes::remove),
        new ApiRoute.Read(
            "/stacks/{name}/revisions",
            (state, context) -> StackViews.revisions(stack(state, context))),
        ApiRoute.Command.of(HttpMethod.POST, "/stacks/{name}/rollback", StackRoutes::rollback),
        new ApiRoute.Read(
            "/stacks/{name}/services",
            (state, context) ->
                ServiceViews.all(
                    state,
                    StackViews.belongsTo(stack(state, context).meta().name()),
                    context.changeOutcome())),
        new ApiRoute.Read(
            "/stacks/{name}/tasks",
            (state, context) ->
                TaskViews.all(
                    state, StackViews.tasks(state, stack(state, context).meta().name()))));
  }

  private static Stack stack(ClusterState state, RequestContext context) {
    return ObjectLookup.stack(state, context.pathParam("name"));
  }

  private static CompletionStage<?> remove(RequestContext context) {
    String name = context.pathParam("name");
    return commitOrPreview(
        context, false, (state, request) -> Admission.removeStack(state, request, name));
  }

  private static CompletionStage<?> rollback(RequestContext context) {
    String name = context.pathParam("name");
    StackView.RollbackRequest body = context.body(StackView.RollbackRequest.class);
    OptionalLong targetRevision =
        body.to() == 0 ? OptionalLong.empty() : OptionalLong.of(body.to());
    return commitOrPreview(
        context,
        body.dryRun(),
        (state, request) -> Admission.rollbackStack(state, request, name, targetRevision));
  }

  private static CompletionStage<?> commitOrPreview(
      RequestContext context, boolean dryRun, AdmissionFunction admission) {
    return new ChangeRequest(context.cluster(), context.actor(), context.pathParam("name"), "")
        .commitOrPreview(dryRun, admission, List.of());
  }
}
