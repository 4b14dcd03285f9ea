package dev.skep.server.dockerapi;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.SwarmSyntax;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.PreviousSpec;
import dev.skep.api.value.ImageName;
import dev.skep.api.wire.docker.ApiVersion;
import dev.skep.api.wire.docker.InvalidFieldListener;
import dev.skep.api.wire.docker.ListFilters;
import dev.skep.api.wire.docker.ReferenceResolver;
import dev.skep.api.wire.docker.ServiceCodec;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.server.ops.view.Redaction;
import dev.skep.server.ops.view.ServiceViews;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Handles the {@code /services} endpoints. */
final class ServiceHandlers {
  private static final Set<String> FILTERS = Set.of("id", "label", "mode", "name", "runtime");

  /**
   * Rejects invalid fields in a service spec. Errors about user-supplied values use Docker's exact
   * messages, because clients match on them.
   */
  private static final InvalidFieldListener REJECT_INVALID_FIELDS =
      (object, name, key, problem) -> {
        throw DockerException.invalid(
            switch (key) {
              case "Order" -> "unrecognized update order " + object.text(key);
              case "FailureAction" -> "unrecognized update failure action " + object.text(key);
              case "Condition" -> "invalid RestartCondition: \"" + object.text(key) + "\"";
              default -> "invalid " + key + ": the value " + problem;
            });
      };

  private static final ApiVersion SWAP_SETTINGS_VERSION = new ApiVersion(1, 52);

  private static final List<String> POLICIES = List.of("UpdateConfig", "RollbackConfig");

  /** A service spec in which every field has its default value. */
  private static final Mapping DEFAULTS =
      ServiceCodec.write(ServiceCodec.read(Mapping.empty(Position.NONE), REJECT_INVALID_FIELDS));

  private ServiceHandlers() {}

  static List<DockerRoute> routes() {
    return List.of(
        DockerRoute.get("/services", ServiceHandlers::list),
        DockerRoute.read(
            "/services/{ref}",
            (state, request) ->
                toResponse(
                    state,
                    ObjectLookup.service(state, request.ref()),
                    request.reader().redaction(),
                    request.isSet("insertDefaults"))),
        DockerRoute.post("/services/create", ServiceHandlers::create).asInline(),
        DockerRoute.post("/services/{ref}/update", ServiceHandlers::update).asInline(),
        DockerRoute.delete(
            "/services/{ref}",
            request ->
                request
                    .ops()
                    .services()
                    .removeAndRetainStack(request.ref())
                    .thenApply(_ -> DockerResponse.ok())));
  }

  private static CompletionStage<DockerResponse> list(DockerRequest request) {
    ListFilters filters = request.filters(FILTERS);
    Redaction redaction = request.reader().redaction();
    return request
        .latestState()
        .thenApply(state ->
            DockerResponse.ofJson(() ->
                request
                    .serviceJsonCache()
                    .list(
                        state,
                        matchingServices(state, filters),
                        redaction,
                        request.isSet("status"))));
  }

  private static List<Service> matchingServices(ClusterState state, ListFilters filters) {
    if (filters.valuesByKey().isEmpty()) {
      return state.activeServices().toList();
    }
    return state
        .activeServices()
        .filter(service -> filters.matchesPrefix("id", service.id().toString()))
        .filter(service -> filters.matchesPrefix("name", service.meta().name()))
        .filter(service -> filters.matchesLabels("label", service.meta().labels()))
        .filter(service -> filters.matchesExactly("runtime", "container"))
        .filter(
            service -> !filters.has("mode") || filters.matchesExactly("mode", mode(state, service)))
        .toList();
  }

  private static String mode(ClusterState state, Service service) {
    return state.spec(service.id()).map(spec -> ServiceViews.mode(spec.mode())).orElse("");
  }

  /** Renders a service, optionally with Swarm's default values filled in. */
  static Mapping toResponse(
      ClusterState state, Service service, Redaction redaction, boolean insertDefaults) {
    ServiceView view =
        ServiceViews.of(new ClusterHealth(state, state.time()), service, _ -> Optional.empty());
    UnaryOperator<ServiceSpec> toSwarmSpec = spec -> ReferenceResolver.toSwarm(state, spec);
    UnaryOperator<ServiceSpec> renderSpec =
        spec -> toSwarmSpec.apply(insertDefaults ? withDefaults(spec) : spec);
    Mapping swarmService =
        ServiceViews.toSwarmResponse(state, service, view, redaction, renderSpec, toSwarmSpec)
            .mapValue("Spec", json -> inClientSyntax(state.spec(service.id()), json))
            .mapValue(
                "PreviousSpec", json -> inClientSyntax(PreviousSpec.of(state, service), json));
    Mapping response =
        (wasLastUpdateNoOp(state, service)
                ? swarmService.with("PreviousSpec", swarmService.at("Spec"))
                : swarmService)
            .mapValue("PreviousSpec", ServiceHandlers::withoutDefaults)
            .mapValue("Spec", spec -> insertDefaults ? spec : withoutDefaults(spec));
    Optional<ServiceSpec> job = state.spec(service.id()).filter(ServiceSpec::isJob);
    if (job.isEmpty()) {
      return response;
    }
    Mapping full =
        insertDefaults ? response.mapValue("Spec", ServiceHandlers::withPolicies) : response;
    return full.with("JobStatus", jobStatus(state, service, job.get()));
  }

  private static Tree inClientSyntax(Optional<ServiceSpec> spec, Tree json) {
    return spec.isPresent() ? SwarmSyntaxCodec.write(spec.get(), (Mapping) json) : json;
  }

  /**
   * Returns whether the last update left the spec unchanged. In that case PreviousSpec must equal
   * Spec, because tools that check for new images compare the two. A rollback still restores the
   * most recent spec that was different.
   */
  private static boolean wasLastUpdateNoOp(ClusterState state, Service service) {
    return state
        .serviceRevision(service.revision())
        .filter(revision -> revision.meta().version() < service.meta().version())
        .isPresent();
  }

  private static ServiceSpec withDefaults(ServiceSpec spec) {
    ContainerSpec container = spec.task().container();
    return spec.withTask(
        spec.task()
            .withContainer(
                container.toBuilder()
                    .stopGracePeriod(container.effectiveStopGracePeriod())
                    .build()));
  }

  /**
   * Removes from a spec the policies that are set to their default values. These are included only
   * if the client requests defaults.
   */
  private static Tree withoutDefaults(Tree spec) {
    return ((Mapping) spec)
        .withoutMatching((key, value) -> POLICIES.contains(key) && value.equals(DEFAULTS.at(key)))
        .mapValue(
            "TaskTemplate",
            task ->
                ((Mapping) task)
                    .withoutMatching((key, value) ->
                        key.equals("RestartPolicy")
                            && value.equals(DEFAULTS.at("TaskTemplate").at(key))));
  }

  /**
   * Adds the default update and rollback policies to a job. Swarm includes them in its defaults,
   * although jobs never use them.
   */
  private static Mapping withPolicies(Tree spec) {
    Mapping job = ((Mapping) spec).without("EndpointSpec");
    for (String policy : POLICIES) {
      job = job.with(policy, DEFAULTS.at(policy));
    }
    return job.with("EndpointSpec", spec.at("EndpointSpec"));
  }

  private static Mapping jobStatus(ClusterState state, Service service, ServiceSpec spec) {
    JsonObjectBuilder status = new JsonObjectBuilder();
    long iteration = TaskHandlers.jobIteration(state, service.id(), spec).orElse(0);
    status.nested("JobIteration", true).putIfNotEmpty("Index", Tree.of(iteration));
    return status.put("LastExecution", Tree.of(service.meta().updatedAt().toString())).build();
  }

  private static CompletionStage<DockerResponse> create(DockerRequest request) {
    return NetworkIdMap.withClusterIds(request, readSpec(request))
        .thenApply(spec ->
            ServiceCodec.read(spec, REJECT_INVALID_FIELDS)
                .withSwarmSyntax(SwarmSyntaxCodec.read(spec)))
        .thenCompose(desired ->
            request
                .ops()
                .services()
                .createFromSpec(
                    request.imageAuth(desired.task().container().image()),
                    state -> ReferenceResolver.toModel(state, desired, Optional.empty())))
        .thenApply(created ->
            DockerResponse.created(
                new JsonObjectBuilder()
                    .put("ID", Tree.of(created.id().toString()))
                    .put("Warnings", toTree(created.warnings()))));
  }

  private static Tree toTree(List<String> warnings) {
    return warnings.isEmpty() ? Scalar.NULL_VALUE : RecordMapper.toTree(warnings);
  }

  /**
   * Reads and validates the spec in the request body. The Docker Engine performs these checks
   * before it contacts a manager.
   */
  private static Mapping readSpec(DockerRequest request) {
    Mapping spec = withoutNewerFields(request.body("swarm.ServiceSpec"), request);
    Mapping task = spec.mappingOrEmpty("TaskTemplate");
    if (!task.allowsKey("ContainerSpec") || task.get("ContainerSpec").isEmpty()) {
      throw DockerException.invalid("mismatched Runtime and *Spec fields");
    }
    checkImage(image(spec));
    rejectUnsupported(task);
    // Older clients put the networks at the top level of the spec, and Swarm still accepts that.
    return task.at("Networks").isPresent() ? spec : SwarmSyntaxCodec.useTopLevelNetworks(spec);
  }

  /** Ignores the swap settings in API versions before 1.52, as the Docker Engine does. */
  private static Mapping withoutNewerFields(Mapping spec, DockerRequest request) {
    boolean isOlder =
        ApiVersion.of(request.context().request().path())
            .filter(version -> version.compareTo(SWAP_SETTINGS_VERSION) < 0)
            .isPresent();
    Mapping task = spec.mappingOrEmpty("TaskTemplate");
    return task.findMapping("Resources")
        .filter(_ -> isOlder)
        .map(resources -> resources.without("SwapBytes").without("MemorySwappiness"))
        .map(resources -> spec.with("TaskTemplate", task.with("Resources", resources)))
        .orElse(spec);
  }

  private static String image(Mapping spec) {
    return spec.mappingOrEmpty("TaskTemplate").mappingOrEmpty("ContainerSpec").text("Image");
  }

  /**
   * Rejects unsupported options that cannot be ignored, because the container would not work
   * correctly without them, or would have more access to the host.
   */
  private static void rejectUnsupported(Mapping task) {
    if (task.mappingOrEmpty("ContainerSpec")
        .mappingOrEmpty("Privileges")
        .at("CredentialSpec")
        .isPresent()) {
      throw DockerException.unsupported("not supported: CredentialSpec (Windows only)");
    }
    for (Mapping mount : task.mappingOrEmpty("ContainerSpec").mappings("Mounts")) {
      for (String option : List.of("NonRecursive", "ReadOnlyForceRecursive")) {
        if (mount.at("BindOptions").at(option).isTrue()) {
          throw DockerException.unsupported(
              ("not supported: %s (bind-recursive) on the mount at %s; remove the option, and mount"
                      + " a directory without submounts")
                  .formatted(option, mount.text("Target")));
        }
      }
    }
    if (task.mappings("Networks").stream().anyMatch(it -> it.at("DriverOpts").isPresent())) {
      throw DockerException.unsupported("not supported: DriverOpts on service networks");
    }
    if (task.at("Resources").at("Reservations").at("GenericResources").items().stream()
        .anyMatch(it -> it.at("NamedResourceSpec").isPresent())) {
      throw DockerException.unsupported(
          "not supported: NamedResourceSpec in reservations; reserve a quantity with DiscreteResourceSpec, or select the node with a constraint");
    }
  }

  /**
   * Validates the image reference. Manifests and CLI flags are validated earlier, with more helpful
   * messages.
   */
  private static void checkImage(String image) {
    try {
      if (!image.isEmpty()) {
        ImageName.parse(image);
      }
    } catch (IllegalArgumentException e) {
      throw DockerException.invalid(
          DockerErrors.rpc(
              "InvalidArgument", "ContainerSpec: \"" + image + "\" is not a valid repository/tag"));
    }
  }

  private static CompletionStage<DockerResponse> update(DockerRequest request) {
    long version = request.version("service");
    boolean rollback = request.query("rollback").equals("previous");
    Mapping spec = rollback ? Mapping.empty(Position.NONE) : readSpec(request);
    return NetworkIdMap.withClusterIds(request, spec)
        .thenCompose(desired ->
            request
                .ops()
                .services()
                .replace(
                    request.ref(),
                    version,
                    request.imageAuth(image(desired)),
                    rollback
                        ? Optional.empty()
                        : Optional.of(state -> current -> toUpdatedSpec(state, desired, current)),
                    ServiceCodec.isFromFile(desired)))
        .thenApply(ServiceHandlers::toTree)
        .thenApply(warnings ->
            DockerResponse.ok(new JsonObjectBuilder().put("Warnings", warnings).build()));
  }

  private static ServiceSpec toUpdatedSpec(
      ClusterState state, Mapping desired, ServiceSpec current) {
    Function<Mapping, ServiceSpec> read =
        json ->
            ReferenceResolver.toModel(
                state,
                ServiceCodec.read(json, current, REJECT_INVALID_FIELDS),
                Optional.of(current));
    ServiceSpec spec = read.apply(desired);
    // A client that received both network lists may have changed only the top-level one.
    boolean useTopLevel =
        current.swarmSyntax().contains(SwarmSyntax.TOP_LEVEL_NETWORKS)
            && spec.task().networks().equals(current.task().networks());
    return (useTopLevel ? read.apply(SwarmSyntaxCodec.useTopLevelNetworks(desired)) : spec)
        .withSwarmSyntax(SwarmSyntaxCodec.read(desired));
  }
}
