package dev.skep.server.rest;

import static dev.skep.server.rest.NativeApi.MAX_BODY_BYTES;
import static dev.skep.server.rest.QueryParameters.Type.FLAG;
import static io.vertx.core.http.HttpMethod.DELETE;
import static io.vertx.core.http.HttpMethod.POST;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.ApplyRequest;
import dev.skep.api.wire.rest.ProgressView;
import dev.skep.api.wire.rest.StackView;
import dev.skep.server.ops.view.ServiceViews;
import dev.skep.server.ops.view.StackViews;
import dev.skep.server.ops.view.TaskViews;
import dev.skep.server.rest.ApiRoute.Command;
import dev.skep.server.rest.ApiRoute.Read;
import java.util.Comparator;
import java.util.List;

/** API routes for stacks. */
final class StackRoutes {
  /**
   * Maximum body size of an apply request, which limits the memory that a client can consume in the
   * daemon. It fits a JSON-encoded manifest of the maximum size plus a dozen base64-encoded configs
   * of the maximum size. Parsing needs several times as much, so a small heap lowers it.
   */
  static final long MAX_APPLY_BYTES =
      Math.min(32 * 1024 * 1024, Runtime.getRuntime().maxMemory() / 16);

  private StackRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        new Read("/stacks", (state, context) -> StackViews.all(context.health(state))),
        new Read("/removed-stacks", (state, context) -> StackViews.removed(state)),
        new Read(
            "/stacks/{name}",
            (state, context) ->
                context.reader().view(context.health(state), stack(state, context))),
        new Command(
                POST,
                "/stacks/{name}",
                MAX_APPLY_BYTES,
                context ->
                    context
                        .ops()
                        .stacks()
                        .apply(
                            context.name(),
                            context.body(ApplyRequest.class),
                            context.consent(),
                            context.ignoreBudget()))
            .withDryRun(DryRunOption.BODY),
        new Command(
                DELETE,
                "/stacks/{name}",
                context ->
                    context
                        .ops()
                        .stacks()
                        .remove(context.name(), context.isSet("purge"), context.force()))
            .withQuery(FLAG, "purge"),
        new Read(
            "/stacks/{name}/revisions",
            (state, context) -> StackViews.revisions(context.health(state), stack(state, context))),
        new Command(
                POST,
                "/stacks/{name}/rollback",
                MAX_BODY_BYTES,
                context ->
                    context
                        .ops()
                        .stacks()
                        .rollback(
                            context.name(),
                            context.body(StackView.RollbackRequest.class),
                            context.consent(),
                            context.ignoreBudget()))
            .withDryRun(DryRunOption.BODY),
        new Read(
            "/stacks/{name}/services",
            (state, context) ->
                ServiceViews.all(
                    context.health(state),
                    StackViews.belongsTo(existingName(state, context)),
                    context.changeOutcome())),
        new Read(
            "/stacks/{name}/progress",
            (state, context) ->
                state
                    .services()
                    .filter(StackViews.belongsTo(existingName(state, context)))
                    .filter(service -> !service.isOneOff())
                    .map(service ->
                        ServiceViews.progress(state, service, context.changeOutcome(), false))
                    .sorted(Comparator.comparing(ProgressView::service))
                    .toList()),
        new Read(
            "/stacks/{name}/tasks",
            (state, context) ->
                TaskViews.all(state, StackViews.tasks(state, existingName(state, context)))));
  }

  /** Returns the name of the stack, which has no stack object if Docker's tools deployed it. */
  private static String existingName(ClusterState state, RequestContext context) {
    return state.services().anyMatch(StackViews.belongsTo(context.name()))
        ? context.name()
        : stack(state, context).meta().name();
  }

  private static Stack stack(ClusterState state, RequestContext context) {
    String name = context.name();
    return NameSuggestions.lookUp(state, Kind.STACK, name, () -> ObjectLookup.stack(state, name));
  }
}
