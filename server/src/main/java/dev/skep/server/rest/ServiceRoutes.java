package dev.skep.server.rest;

import static dev.skep.server.rest.NativeApi.MAX_BODY_BYTES;
import static io.vertx.core.http.HttpMethod.DELETE;
import static io.vertx.core.http.HttpMethod.GET;
import static io.vertx.core.http.HttpMethod.PATCH;
import static io.vertx.core.http.HttpMethod.POST;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.rest.RebalanceView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.server.ops.ClusterReader;
import dev.skep.server.ops.view.PlacementViews;
import dev.skep.server.ops.view.RebalanceViews;
import dev.skep.server.ops.view.RouteViews;
import dev.skep.server.ops.view.ServiceViews;
import dev.skep.server.ops.view.StackViews;
import dev.skep.server.ops.view.TaskViews;
import dev.skep.server.rest.ApiRoute.Command;
import dev.skep.server.rest.ApiRoute.Read;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/** API routes for services and tasks. */
final class ServiceRoutes {
  /** Maximum request body size, large enough for several thousand environment variables. */
  private static final long MAX_SERVICE_BYTES = 1024 * 1024;

  private ServiceRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        new Read("/services", ServiceRoutes::list),
        new Command(
            POST,
            "/services",
            MAX_SERVICE_BYTES,
            context ->
                context.ops().services().create(context.body(ServiceView.CreateRequest.class))),
        new Command(PATCH, "/services/{ref}", MAX_SERVICE_BYTES, ServiceRoutes::update),
        new Read("/services/{ref}", ServiceRoutes::detail),
        new Read(
            "/services/{ref}/progress",
            (state, context) ->
                ServiceViews.progress(
                    state,
                    service(state, context),
                    context.changeOutcome(),
                    context.queryParam("scaling").equals(Optional.of("true")))),
        new Read(
            "/services/{ref}/tasks",
            (state, context) ->
                TaskViews.all(state, state.tasksOfService(service(state, context).id()))),
        new Read(
            "/services/{ref}/placement",
            (state, context) -> PlacementViews.of(state, service(state, context))),
        new Command(POST, "/services/{ref}/scale", MAX_BODY_BYTES, ServiceRoutes::scale),
        new Command(
            POST,
            "/services/{ref}/rollback",
            context ->
                context
                    .ops()
                    .services()
                    .rollback(context.ref(), context.consent(), context.ignoreBudget())),
        new Command(
            POST,
            "/services/{ref}/update-image",
            context -> context.ops().tags().update(context.ref(), context.ignoreBudget())),
        new Read("/outdated-images", (state, context) -> context.ops().tags().outdated(state)),
        new Command(
            POST,
            "/services/{ref}/promote",
            context -> context.ops().services().promote(context.ref())),
        new Command(
            DELETE, "/services/{ref}", context -> context.ops().services().remove(context.ref())),
        new Read(
            "/services/{ref}/rebalance",
            (state, context) -> RebalanceViews.of(state, service(state, context))),
        new Command(
                POST,
                "/services/{ref}/rebalance",
                MAX_BODY_BYTES,
                context -> context.ops().rebalancing().rebalance(context.ref(), isDryRun(context)))
            .withDryRun(DryRunOption.BODY),
        new Command(
                POST,
                "/rebalance",
                MAX_BODY_BYTES,
                context -> context.ops().rebalancing().rebalanceAll(isDryRun(context)))
            .withDryRun(DryRunOption.BODY),
        new Read("/tasks", ServiceRoutes::tasks),
        new Read(
            "/tasks/{ref}",
            (state, context) -> new TaskViews(state).of(task(state, context.ref()))),
        new Read(
            "/tasks/{ref}/placement",
            (state, context) -> PlacementViews.of(state, task(state, context.ref()))),
        new Command(GET, "/tasks/{ref}/failure", ServiceRoutes::failure));
  }

  private static CompletionStage<?> failure(RequestContext context) {
    ClusterReader reader = context.reader();
    return reader.failure(task(reader.state(), context.ref()));
  }

  private static CompletionStage<?> update(RequestContext context) {
    ServiceView.UpdateRequest body = context.body(ServiceView.UpdateRequest.class);
    return context
        .ops()
        .services()
        .update(context.ref(), body, context.consent(), context.ignoreBudget());
  }

  private static boolean isDryRun(RequestContext context) {
    return context.body(RebalanceView.StartRequest.class).dryRun();
  }

  private static CompletionStage<?> scale(RequestContext context) {
    long replicas = context.body(ServiceView.ScaleRequest.class).replicas();
    return context.ops().services().scale(context.ref(), replicas, context.consent());
  }

  private static Service service(ClusterState state, RequestContext context) {
    return ObjectLookup.service(state, context.ref());
  }

  private static Object list(ClusterState state, RequestContext context) {
    Predicate<Service> filter =
        context.queryParam("stack").map(StackViews::belongsTo).orElse(service -> true);
    return ServiceViews.all(context.health(state), filter, context.changeOutcome());
  }

  private static Object tasks(ClusterState state, RequestContext context) {
    return TaskViews.all(
        state,
        context
            .queryParam("node")
            .map(node -> state.tasksOnNode(NodeRoutes.node(state, context, node).id()))
            .orElseGet(state::tasks));
  }

  /** Finds a task by its ID, a unique ID prefix, or its name. */
  static Task task(ClusterState state, String ref) {
    var found =
        state.tasks().filter(task -> task.id().toString().startsWith(ref)).limit(2).toList();
    return switch (found.size()) {
      case 0 ->
          newestNamed(state, ref)
              .orElseThrow(() -> ApiException.notFound("task " + ref + " not found"));
      case 1 -> found.getFirst();
      default ->
          throw ApiException.invalid("task " + ref + " is ambiguous: use a longer ID prefix");
    };
  }

  /** Finds the newest task of a slot, such as {@code web.2}, or {@code agent.host3} if global. */
  private static Optional<Task> newestNamed(ClusterState state, String name) {
    String[] parts = name.split("\\.", 2);
    if (parts.length < 2) {
      return Optional.empty();
    }
    return state.serviceByName(parts[0]).stream()
        .flatMap(service -> state.tasksOfService(service.id()))
        .filter(task -> task.shortName(parts[0]).equals(name) || isGlobalOn(state, task, parts[1]))
        .max(Comparator.comparing(task -> task.meta().createdAt()));
  }

  private static boolean isGlobalOn(ClusterState state, Task task, String hostname) {
    return Optional.ofNullable(task.slotNode())
        .flatMap(state::node)
        .filter(node -> node.meta().name().equals(hostname))
        .isPresent();
  }

  private static CompletionStage<ServiceView.Detail> detail(
      ClusterState state, RequestContext context) {
    Service service = service(state, context);
    var redaction = context.redaction();
    var outcome = context.changeOutcome();
    return context
        .ops()
        .traffic()
        .addTo(RouteViews.of(context.routeHealth(state), service))
        .thenApply(routes ->
            ServiceViews.detail(context.health(state), service, routes, redaction, outcome));
  }
}
