package dev.skep.server.rest;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.server.ops.view.ServiceViews;
import dev.skep.server.ops.view.StackViews;
import dev.skep.server.ops.view.TaskViews;
import io.vertx.core.http.HttpMethod;
import java.util.List;
import java.util.function.Predicate;

/** API routes for services and tasks. */
final class ServiceRoutes {
  /** Maximum request body size, large enough for several thousand environment variables. */
  private static final long MAX_SERVICE_BYTES = 1024 * 1024;

  private ServiceRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        new ApiRoute.Read("/services", ServiceRoutes::list),
        new ApiRoute.Command(
            HttpMethod.POST,
            "/services",
            MAX_SERVICE_BYTES,
            context ->
                context
                    .ops()
                    .services()
                    .create(context.principal(), context.body(ServiceView.CreateRequest.class))),
        new ApiRoute.Command(
            HttpMethod.PATCH,
            "/services/{ref}",
            MAX_SERVICE_BYTES,
            context ->
                context
                    .ops()
                    .services()
                    .update(
                        context.principal(),
                        context.ref(),
                        context.body(ServiceView.UpdateRequest.class))),
        new ApiRoute.Read(
            "/services/{ref}",
            (state, context) ->
                ServiceViews.detail(state, service(state, context), context.changeOutcome())),
        new ApiRoute.Read(
            "/services/{ref}/tasks",
            (state, context) ->
                TaskViews.all(state, state.tasksOfService(service(state, context).id()))),
        ApiRoute.Command.of(
            HttpMethod.POST,
            "/services/{ref}/scale",
            context ->
                context
                    .ops()
                    .services()
                    .scale(
                        context.principal(),
                        context.ref(),
                        context.body(ServiceView.ScaleRequest.class).replicas())),
        ApiRoute.Command.of(
            HttpMethod.POST,
            "/services/{ref}/rollback",
            context -> context.ops().services().rollback(context.principal(), context.ref())),
        ApiRoute.Command.of(
            HttpMethod.DELETE,
            "/services/{ref}",
            context -> context.ops().services().remove(context.principal(), context.ref())),
        new ApiRoute.Read("/tasks", ServiceRoutes::tasks),
        new ApiRoute.Read(
            "/tasks/{ref}",
            (state, context) -> TaskViews.single(state, task(state, context.ref()))));
  }

  private static Service service(ClusterState state, RequestContext context) {
    return ObjectLookup.service(state, context.ref());
  }

  private static Object list(ClusterState state, RequestContext context) {
    Predicate<Service> filter =
        context.queryParam("stack").map(StackViews::belongsTo).orElse(service -> true);
    return ServiceViews.all(state, filter, context.changeOutcome());
  }

  private static Object tasks(ClusterState state, RequestContext context) {
    return TaskViews.all(
        state,
        context
            .queryParam("node")
            .map(node -> state.tasksOnNode(NodeRoutes.node(state, context, node).id()))
            .orElseGet(state::tasks));
  }

  /** Finds a task by its ID or a unique ID prefix. Tasks cannot be looked up by name. */
  static Task task(ClusterState state, String ref) {
    var found =
        state.tasks().filter(task -> task.id().toString().startsWith(ref)).limit(2).toList();
    return switch (found.size()) {
      case 0 -> throw ApiException.notFound("task " + ref + " not found");
      case 1 -> found.getFirst();
      default ->
          throw ApiException.invalid("task " + ref + " is ambiguous: use a longer ID prefix");
    };
  }
}
