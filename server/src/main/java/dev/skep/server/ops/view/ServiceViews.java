package dev.skep.server.ops.view;

import dev.skep.api.Id;
import dev.skep.api.model.ChangeOutcome;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceEndpoint;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.PreviousSpec;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.docker.ServiceCodec;
import dev.skep.api.wire.docker.ServiceResponse;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.rest.PortView;
import dev.skep.api.wire.rest.ReasonView;
import dev.skep.api.wire.rest.RouteView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.placement.NodeEligibility;
import dev.skep.controllers.slots.RolloutAttempts;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
        routes);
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
    TaskCounts count = count(state, service, spec);
    TaskSpec.Amount reserved = spec.task().resources().reservations();
    @Nullable ReasonView waitReason =
        state
            .waitReason(service.id())
            .or(() -> taskWaitReason(state, service))
            .or(() -> portConflict(state, service, spec))
            .map(ReasonView::of)
            .orElse(null);
    return new ServiceView(
        service.id().toString(),
        service.meta().name(),
        ObjectViews.stackOf(service),
        spec.isTriggeredJob() ? ServiceView.TRIGGERED_JOB : mode(spec.mode()),
        count.running,
        count.desired,
        count.completed,
        spec.mode() instanceof Mode.ReplicatedJob job ? job.totalCompletions() : 0,
        spec.task().placement().maxReplicasPerNode(),
        reserved.nanoCpus(),
        reserved.memoryBytes(),
        spec.task().container().image(),
        ports(spec.endpoint().resolvePorts(service.allocatedEndpoint().ports())),
        service.meta().labels(),
        revision.number(),
        spec.update().monitor().toMillis(),
        waitReason == null ? "" : waitReason.message(),
        waitReason,
        update(service.update()),
        outcome.apply(service).map(ServiceViews::outcome).orElse(null),
        health.of(service),
        service.isRemoving(),
        service.meta().version(),
        service.meta().createdAt(),
        service.meta().updatedAt());
  }

  /**
   * Returns the most common wait reason among the service's tasks, or empty if no task is waiting.
   */
  private static Optional<Reason> taskWaitReason(ClusterState state, Service service) {
    Map<Reason, Integer> reasons = new HashMap<>();
    state
        .tasksOfService(service.id())
        .filter(Task::shouldRun)
        .flatMap(task -> state.waitReason(task.id()).stream())
        .forEach(reason -> reasons.merge(reason, 1, Integer::sum));
    return reasons.entrySet().stream()
        .min(
            Map.Entry.<Reason, Integer>comparingByValue(Comparator.reverseOrder())
                .thenComparing(entry -> entry.getKey().message()))
        .map(entry -> ReasonCode.TASKS_WAITING.of(entry.getValue()).causedBy(entry.getKey()));
  }

  /**
   * Returns a warning if a published port is unavailable on a node because another process is using
   * it.
   */
  private static Optional<Reason> portConflict(
      ClusterState state, Service service, ServiceSpec spec) {
    Set<Node.Port> published =
        spec.endpoint().resolvePorts(service.allocatedEndpoint().ports()).stream()
            .filter(port -> port.mode() == PublishMode.INGRESS)
            .map(port -> new Node.Port(port.protocol(), port.published()))
            .collect(Collectors.toSet());
    if (published.isEmpty()) {
      return Optional.empty();
    }
    List<Node> nodes =
        state.nodes().filter(node -> node.status().state() == Node.State.READY).toList();
    return published.stream()
        .filter(port -> !nodes.isEmpty() && nodes.stream().allMatch(node -> isInUse(node, port)))
        .map(port -> ReasonCode.PORT_UNAVAILABLE.of(port))
        .min(Comparator.comparing(Reason::message))
        .or(() ->
            nodes.stream()
                .flatMap(node ->
                    published.stream()
                        .filter(port -> isInUse(node, port))
                        .map(port ->
                            ReasonCode.PORT_UNAVAILABLE_ON_NODE.of(port, node.meta().name())))
                .min(Comparator.comparing(Reason::message)));
  }

  private static boolean isInUse(Node node, Node.Port port) {
    return node.description().conflictingPorts().contains(port);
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
                port.preserveClientIp()))
        .toList();
  }

  /**
   * The task counts shown by {@code service ls}. As in Docker Swarm, tasks on a node that is down
   * do not count as running.
   *
   * @param running the number of running tasks; for a job, only those of the current run
   * @param desired the number of tasks that should be running now
   * @param completed the number of completed tasks in a job's current run
   */
  public record TaskCounts(long running, long desired, long completed) {}

  /** Counts the tasks of a service. */
  public static TaskCounts count(ClusterState state, Service service) {
    return count(state, service, revision(state, service).spec());
  }

  private static TaskCounts count(ClusterState state, Service service, ServiceSpec spec) {
    Set<Id> runRevisions =
        spec.isJob() ? RolloutAttempts.equivalentRevisions(state, service.id(), spec) : Set.of();
    long running =
        state
            .tasksOfService(service.id())
            .filter(task -> task.state() == TaskState.RUNNING && !isOnDownNode(state, task))
            .filter(task ->
                !spec.isJob() || spec.isTriggeredJob() || runRevisions.contains(task.revision()))
            .count();
    return switch (spec.mode()) {
      case Mode.Replicated replicated -> new TaskCounts(running, replicated.replicas(), 0);
      case Mode.Global _ -> new TaskCounts(running, globalSlots(state, service, spec).size(), 0);
      case Mode.ReplicatedJob _ when spec.isTriggeredJob() -> new TaskCounts(running, running, 0);
      case Mode.ReplicatedJob job ->
          new TaskCounts(
              running, job.maxConcurrent(), completed(state, service, runRevisions).size());
      case Mode.GlobalJob _ -> {
        List<SlotKey> completed = completed(state, service, runRevisions);
        Set<SlotKey> remaining = globalSlots(state, service, spec);
        completed.forEach(remaining::remove);
        yield new TaskCounts(running, remaining.size(), completed.size());
      }
    };
  }

  private static List<SlotKey> completed(
      ClusterState state, Service service, Set<Id> runRevisions) {
    return state
        .tasksOfService(service.id())
        .filter(task -> task.isCompletion() && runRevisions.contains(task.revision()))
        .map(Task::slotKey)
        .toList();
  }

  /**
   * Returns the slots of a global service, one for each node that has one of its tasks or is
   * eligible to run one.
   */
  private static Set<SlotKey> globalSlots(ClusterState state, Service service, ServiceSpec spec) {
    NodeEligibility eligibility = NodeEligibility.of(spec);
    Stream<SlotKey> eligible =
        state.nodes().filter(eligibility::canAcceptTask).map(node -> SlotKey.forNode(node.id()));
    Stream<SlotKey> used =
        state.tasksOfService(service.id()).filter(Task::shouldRun).map(Task::slotKey);
    return Stream.concat(eligible, used).collect(Collectors.toCollection(HashSet::new));
  }

  private static boolean isOnDownNode(ClusterState state, Task task) {
    return state
        .node(task.node() == null ? task.id() : task.node())
        .filter(node -> node.status().state() != Node.State.DOWN)
        .isEmpty();
  }
}
