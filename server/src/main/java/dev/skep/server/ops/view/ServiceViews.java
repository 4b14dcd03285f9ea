package dev.skep.server.ops.view;

import dev.skep.admission.images.TagGroup;
import dev.skep.api.model.BudgetOverride;
import dev.skep.api.model.ChangeOutcome;
import dev.skep.api.model.DisruptionSpec;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceEndpoint;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.TagStatus;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.ImageConsent;
import dev.skep.api.state.PreviousSpec;
import dev.skep.api.value.ImageName;
import dev.skep.api.wire.compose.ComposeValues;
import dev.skep.api.wire.docker.ServiceCodec;
import dev.skep.api.wire.docker.ServiceResponse;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.rest.PortView;
import dev.skep.api.wire.rest.ProgressView;
import dev.skep.api.wire.rest.ReasonView;
import dev.skep.api.wire.rest.RouteView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.controllers.disruption.StopCause;
import dev.skep.controllers.disruption.StopDecision;
import dev.skep.controllers.disruption.StopRules;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.health.ReleaseSummary;
import dev.skep.controllers.health.ServiceProgress;
import dev.skep.controllers.health.ServiceWaitReason;
import dev.skep.controllers.health.TaskCounts;
import dev.skep.controllers.slots.DisruptionBudget;
import dev.skep.controllers.slots.Probations;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Builds the API views of services. */
public final class ServiceViews {
  private ServiceViews() {}

  /**
   * Returns the views of the services that match a filter, sorted by name.
   *
   * @param outcome returns a service's outcome for the change specified in the request, if any
   */
  public static List<ServiceView> all(
      ClusterHealth health,
      Predicate<Service> filter,
      Function<Service, Optional<ChangeOutcome>> outcome) {
    return health
        .state()
        .services()
        .filter(filter)
        .sorted(Comparator.comparing((Service service) -> service.meta().name()))
        .map(service -> of(health, service, outcome))
        .toList();
  }

  public static ServiceView.Detail detail(
      ClusterHealth health,
      Service service,
      List<RouteView> routes,
      Redaction redaction,
      Function<Service, Optional<ChangeOutcome>> outcome) {
    ClusterState state = health.state();
    ServiceView view = of(health, service, outcome);
    return new ServiceView.Detail(
        view,
        toSwarmResponse(
            state,
            service,
            view,
            redaction,
            ServiceCodec::withDefaults,
            ServiceCodec::withDefaults),
        addresses(state, service),
        routes,
        DisruptionBudget.of(state, service.id()).map(it -> budget(state, service, it)).orElse(null),
        imageUpdates(health, service),
        revision(state, service).spec().stackDependencies(),
        startsFirst(state, service),
        releases(health, service));
  }

  private static boolean startsFirst(ClusterState state, Service service) {
    return ReleaseSummary.startsFirst(state, service)
        && state
            .tasksOfService(service.id())
            .filter(Task::isServing)
            .allMatch(task ->
                Optional.ofNullable(task.node()).flatMap(state::node).stream()
                    .map(node -> StopRules.decide(state, new StopCause.Drain(node), task))
                    .noneMatch(it ->
                        it instanceof StopDecision.Now || it instanceof StopDecision.WithinBudget));
  }

  private static @Nullable String releases(ClusterHealth health, Service service) {
    ClusterState state = health.state();
    List<String> parts = new ArrayList<>(ReleaseSummary.of(state, service));
    Probations.end(state, service, health.now())
        .map(end -> "on probation until " + end.truncatedTo(ChronoUnit.SECONDS))
        .ifPresent(parts::add);
    return parts.isEmpty() ? null : String.join("; ", parts);
  }

  private static @Nullable String imageUpdates(ClusterHealth health, Service service) {
    ServiceSpec spec = revision(health.state(), service).spec();
    if (spec.imageUpdate() == null) {
      return null;
    }
    TagStatus status = service.tagStatus();
    Optional<String> waiting =
        TagGroup.of(health.state(), service)
            .filter(group -> group.isOutdated(service))
            .map(group ->
                "digest %s waits because %s"
                    .formatted(
                        ImageName.abbreviate(status.digest()),
                        group.describeWait(status.digest(), health.now())));
    return "%s, checked every %s%s"
        .formatted(
            ImageConsent.overridesDefaults(health.state(), service.id(), spec)
                ? "notify"
                : spec.imageUpdate().mode().name().toLowerCase(Locale.ROOT),
            ComposeValues.duration(spec.imageUpdate().interval()),
            TagGroup.findProblem(spec, status).or(() -> waiting).map("; "::concat).orElse(""));
  }

  /**
   * Returns the progress of a service.
   *
   * @param outcome returns a service's outcome for the change specified in the request, if any
   * @param scaling whether that change is a request to scale
   */
  public static ProgressView progress(
      ClusterState state,
      Service service,
      Function<Service, Optional<ChangeOutcome>> outcome,
      boolean scaling) {
    return ServiceProgress.of(
        state, service, outcome.apply(service), scaling, new TaskViews(state)::of);
  }

  /**
   * Returns a service in the format of the Docker Swarm API.
   *
   * @param specMapper transforms the current spec before it is encoded
   * @param previousSpecMapper transforms the previous spec before it is encoded
   */
  public static Mapping toSwarmResponse(
      ClusterState state,
      Service service,
      ServiceView view,
      Redaction redaction,
      UnaryOperator<ServiceSpec> specMapper,
      UnaryOperator<ServiceSpec> previousSpecMapper) {
    return ServiceResponse.of(
        view,
        specMapper.apply(redaction.of(revision(state, service).spec())),
        PreviousSpec.of(state, service).map(redaction::of).map(previousSpecMapper).orElse(null),
        addresses(state, service));
  }

  private static List<ServiceView.VirtualAddress> addresses(ClusterState state, Service service) {
    return service.allocatedEndpoint().addresses().stream()
        .flatMap(virtual -> address(state, virtual).stream())
        .toList();
  }

  /** Returns a virtual IP with its prefix length, as Docker Swarm displays it. */
  private static Optional<ServiceView.VirtualAddress> address(
      ClusterState state, ServiceEndpoint.VirtualAddress virtual) {
    return state
        .networkByName(virtual.network())
        .flatMap(network ->
            network.cidrs().stream()
                .filter(block -> block.contains(virtual.address()))
                .findFirst()
                .map(block ->
                    new ServiceView.VirtualAddress(
                        network.id().toString(),
                        virtual.network(),
                        virtual.address() + "/" + block.prefix())));
  }

  private static ServiceRevision revision(ClusterState state, Service service) {
    return state
        .serviceRevision(service.revision())
        .orElseThrow(
            () -> new IllegalStateException("missing revision for service " + service.id()));
  }

  public static ServiceView of(
      ClusterHealth health, Service service, Function<Service, Optional<ChangeOutcome>> outcome) {
    ClusterState state = health.state();
    ServiceRevision revision = revision(state, service);
    ServiceSpec spec = revision.spec();
    TaskCounts count = TaskCounts.of(state, service);
    TaskSpec.Amount reserved = spec.task().resources().reservations();
    @Nullable ReasonView waitReason =
        ServiceWaitReason.of(state, service, spec).map(ReasonView::of).orElse(null);
    return new ServiceView(
        service.id().toString(),
        service.meta().name(),
        ObjectViews.stackOf(service),
        spec.isTriggeredJob() ? ServiceView.TRIGGERED_JOB : mode(spec.mode()),
        count.running(),
        count.desired(),
        count.completed(),
        spec.mode() instanceof Mode.ReplicatedJob job ? job.totalCompletions() : 0,
        spec.task().placement().maxReplicasPerNode(),
        reserved.nanoCpus(),
        reserved.memoryBytes(),
        spec.task().container().image(),
        ports(spec.endpoint().resolvePorts(service.allocatedEndpoint().ports())),
        BudgetOverride.revoke(service.meta()).labels(),
        revision.number(),
        spec.update().monitor().toMillis(),
        waitReason == null ? "" : waitReason.message(),
        waitReason,
        update(service.update()),
        outcome.apply(service).map(ServiceViews::outcome).orElse(null),
        health.of(service),
        health.ofTasks(service).equals(health.of(service)) ? null : health.ofTasks(service),
        service.isRemoving(),
        service.meta().version(),
        service.meta().createdAt(),
        service.meta().updatedAt());
  }

  private static ServiceView.@Nullable Update update(@Nullable UpdateStatus update) {
    return update == null
        ? null
        : new ServiceView.Update(
            update.state().wireName(),
            update.startedAt(),
            update.completedAt(),
            update.message(),
            ReasonView.of(update.reason()));
  }

  private static ServiceView.Budget budget(
      ClusterState state, Service service, DisruptionBudget budget) {
    @Nullable DisruptionSpec spec = revision(state, service).spec().disruption();
    int members = budget.members().size();
    return new ServiceView.Budget(
        spec == null ? "" : spec.group(),
        spec != null,
        budget.maxUnavailable(),
        members,
        members - budget.unavailable().size(),
        budget.unavailable().stream()
            .limit(ProgressView.MAX_SLOTS)
            .map(it -> it.describe(state))
            .toList(),
        BudgetOverride.covers(service));
  }

  private static ServiceView.Outcome outcome(ChangeOutcome outcome) {
    return new ServiceView.Outcome(
        outcome.state().wireName(),
        outcome.message(),
        outcome.replacesTasks(),
        ReasonView.ofNullable(outcome.reason()));
  }

  public static String mode(Mode mode) {
    return switch (mode) {
      case Mode.Replicated ignored -> "replicated";
      case Mode.Global ignored -> "global";
      case Mode.ReplicatedJob ignored -> "replicated-job";
      case Mode.GlobalJob ignored -> "global-job";
    };
  }

  public static List<PortView> ports(List<ServiceSpec.PublishedPort> ports) {
    return ports.stream()
        .map(port ->
            new PortView(
                port.protocol().wireName(),
                port.target(),
                port.published(),
                NodeViews.apiName(port.mode()),
                port.preserveClientIp(),
                port.hostIp()))
        .toList();
  }
}
