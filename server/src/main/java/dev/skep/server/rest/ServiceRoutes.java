package dev.skep.server.rest;

import dev.skep.admission.Admission;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.images.ImagePinning;
import dev.skep.admission.images.ResolveImageMode;
import dev.skep.admission.service.ServiceEdit;
import dev.skep.api.intent.Problem;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.manifests.flags.InvalidFlagException;
import dev.skep.manifests.flags.ServiceChange;
import dev.skep.manifests.support.ServiceWarnings;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.cluster.store.RequestLogins;
import dev.skep.server.cluster.store.SubmitResult;
import dev.skep.server.ops.view.ServiceViews;
import dev.skep.server.ops.view.StackViews;
import dev.skep.server.ops.view.TaskViews;
import io.vertx.core.http.HttpMethod;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** API routes for services and tasks. */
final class ServiceRoutes {
  /** Maximum request body size, large enough for several thousand environment variables. */
  private static final long MAX_SERVICE_BYTES = 1024 * 1024;

  private ServiceRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        new ApiRoute.Read("/services", ServiceRoutes::list),
        new ApiRoute.Command(
            HttpMethod.POST, "/services", MAX_SERVICE_BYTES, ServiceRoutes::create),
        new ApiRoute.Command(
            HttpMethod.PATCH, "/services/{ref}", MAX_SERVICE_BYTES, ServiceRoutes::update),
        new ApiRoute.Read(
            "/services/{ref}",
            (state, context) ->
                ServiceViews.detail(state, service(state, context), context.changeOutcome())),
        new ApiRoute.Read(
            "/services/{ref}/tasks",
            (state, context) ->
                TaskViews.all(state, state.tasksOfService(service(state, context).id()))),
        ApiRoute.Command.of(HttpMethod.POST, "/services/{ref}/scale", ServiceRoutes::scale),
        ApiRoute.Command.forObject(
            HttpMethod.POST, "/services/{ref}/rollback", Admission::rollbackService),
        ApiRoute.Command.forObject(HttpMethod.DELETE, "/services/{ref}", Admission::removeService),
        new ApiRoute.Read("/tasks", ServiceRoutes::tasks),
        new ApiRoute.Read(
            "/tasks/{ref}",
            (state, context) -> TaskViews.single(state, task(state, context.pathParam("ref")))));
  }

  private static Service service(ClusterState state, RequestContext context) {
    return ObjectLookup.service(state, context.pathParam("ref"));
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

  private static CompletionStage<?> create(RequestContext context) {
    ServiceView.CreateRequest body = context.body(ServiceView.CreateRequest.class);
    ServiceSpec desired =
        buildSpec(() -> ServiceChange.create(body.image(), body.args(), body.flags()));
    return withImage(
        context,
        RequestLogins.of(body.logins()),
        ServiceChange.imageToResolve(body.image(), body.flags()),
        pinning -> {
          ServiceSpec pinned = pinning.applyTo(desired, Optional.empty());
          return (state, request) -> Admission.createService(state, request, pinned);
        });
  }

  /**
   * Updates a service. The flags are applied to the service spec that is current at commit time.
   */
  private static CompletionStage<?> update(RequestContext context) {
    String ref = context.pathParam("ref");
    ServiceView.UpdateRequest body = context.body(ServiceView.UpdateRequest.class);
    return withImage(
        context,
        RequestLogins.of(body.logins()),
        ServiceChange.imageToResolve("", body.flags()),
        pinning -> {
          ServiceEdit edit =
              current ->
                  pinning.applyTo(
                      buildSpec(() -> ServiceChange.update(current, body.flags())),
                      Optional.of(current));
          return (state, request) -> Admission.updateService(state, request, ref, edit);
        });
  }

  /** Resolves the image, if there is one, and then runs the admission operation. */
  private static CompletionStage<?> withImage(
      RequestContext context,
      RequestLogins logins,
      Optional<String> image,
      Function<ImagePinning, AdmissionFunction> admissionFactory) {
    ChangeRequest change = new ChangeRequest(context.cluster(), context.actor(), "", "");
    return image
        .map(name ->
            context
                .images()
                .find(
                    Set.of(name),
                    ResolveImageMode.ALWAYS,
                    logins.withClusterFallback(context.cluster())))
        .orElseGet(() -> CompletableFuture.completedStage(ImagePinning.none()))
        .thenCompose(pinning ->
            logins
                .stage(context.cluster(), context.actor())
                .thenCompose(staged -> {
                  AdmissionFunction admission = admissionFactory.apply(pinning);
                  return change.commit(
                      (state, request) ->
                          staged.applyToSingleService(state, admission.evaluate(state, request)),
                      result ->
                          Stream.concat(pinning.warnings().stream(), specWarnings(result))
                              .toList());
                }));
  }

  /** Returns warnings about probable misconfigurations in a created or updated service. */
  private static Stream<Problem> specWarnings(SubmitResult result) {
    ClusterState state = result.committed().state();
    return result.admitted().changes().stream()
        .filter(change -> change.kind() == Kind.SERVICE)
        .flatMap(change -> state.serviceByName(change.name()).stream())
        .flatMap(service -> state.spec(service.id()).stream())
        .flatMap(spec ->
            Stream.concat(
                spec.task().placement().constraints().stream()
                    .flatMap(text -> ServiceWarnings.findConstraintWarning(text).stream()),
                spec.task().restart().findWarning().stream()))
        .map(warning -> new Problem(Problem.Severity.WARNING, "", 0, 0, warning));
  }

  /** Builds a service spec from command-line flags. */
  @FunctionalInterface
  private interface SpecBuilder {
    ServiceSpec spec() throws InvalidFlagException;
  }

  private static ServiceSpec buildSpec(SpecBuilder builder) {
    try {
      return builder.spec();
    } catch (InvalidFlagException e) {
      throw e.isUnsupported() ? Rejection.unsupported(e.problem()) : Rejection.invalid(e.problem());
    }
  }

  private static CompletionStage<?> scale(RequestContext context) {
    String ref = context.pathParam("ref");
    long replicas = context.body(ServiceView.ScaleRequest.class).replicas();
    return context
        .cluster()
        .submit(context.actor(), (state, request) -> Admission.scale(state, request, ref, replicas))
        .thenApply(result -> {
          Service service = ObjectLookup.service(result.committed().state(), ref);
          return new ServiceView.ScaleResponse(
              service.id().toString(),
              service.meta().name(),
              replicas,
              result.committed().revision().value());
        });
  }
}
