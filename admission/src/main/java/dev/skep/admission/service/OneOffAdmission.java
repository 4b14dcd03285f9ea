package dev.skep.admission.service;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Id;
import dev.skep.api.engine.Placeholder;
import dev.skep.api.engine.PlaceholderContext;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.HealthCheck;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.HostPathUse;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Quota;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HostPathPins;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.validation.rules.ServiceRules;
import dev.skep.api.value.Kind;
import dev.skep.api.value.NameRules;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.SingletonFence;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Admits the requests that create, start and renew one-off tasks. Each runs in a temporary job, so
 * the rules for jobs, quotas and deployers apply to it (docs/internals/services.md).
 */
public final class OneOffAdmission {
  private static final String OPERATION = "run";
  private static final int SUFFIX_LENGTH = 8;
  private static final HealthCheck NO_HEALTH_CHECK =
      new HealthCheck(List.of("NONE"), null, null, null, null, 0);
  private static final RestartPolicy NO_RESTART =
      new RestartPolicy(RestartPolicy.Condition.NONE, Duration.ZERO, 0, Duration.ZERO);

  private OneOffAdmission() {}

  /**
   * Creates the job of a one-off task. Its container is created, and waits for {@link #start}.
   *
   * @param process changes the container's command, user, directory, environment and streams
   */
  public static AdmittedRequest create(
      ClusterState state, Request request, String reference, UnaryOperator<ContainerSpec> process) {
    Service service = ObjectLookup.service(state, reference);
    ServiceSpec current = state.spec(service.id()).orElseThrow();
    if (service.isOneOff() || ProxyService.isProxy(current.name())) {
      throw Rejection.invalid(
          "service %s is managed by skep; use 'skep exec' instead".formatted(current.name()));
    }
    ServiceSpec requested =
        current.withTask(current.task().withContainer(process.apply(current.task().container())));
    Rejection.check("service " + current.name(), ServiceRules.check(requested));

    TransactionBuilder tx = new TransactionBuilder(request, OPERATION);
    Id id = tx.newId(Kind.SERVICE, OPERATION);
    requireIdleSingleton(state, tx, service, id);
    ServiceSpec spec =
        new ServiceSpec(
            jobName(current.name(), id),
            current.labels(),
            taskSpec(state, service, requested),
            new Mode.ReplicatedJob(1, 1),
            UpdatePolicy.defaults(),
            UpdatePolicy.defaults(),
            new ServiceSpec.Endpoint(ServiceSpec.Endpoint.ResolutionMode.DNSRR, List.of()),
            List.of());
    ServiceRevision revision =
        ServiceRevision.of(tx.newId(Kind.SERVICE_REVISION, OPERATION), id, 1, spec)
            .withCause(tx.cause());
    Service job =
        Service.create(Metadata.of(id, spec.name(), spec.labels()), revision.id())
            .withLogins(service.logins())
            .withOneOffOf(service.id());
    tx.mutate(new Mutation.Put(revision));
    tx.create(job);
    return tx.event(
            job,
            EventReason.SERVICE_CREATED,
            "created to run a one-off task of service " + current.name())
        .build();
  }

  private static String jobName(String service, Id id) {
    String suffix = "-run-" + id.toString().substring(Id.TEXT_LENGTH - SUFFIX_LENGTH);
    return service.substring(
            0, Math.min(service.length(), NameRules.MAX_OBJECT_NAME_LENGTH - suffix.length()))
        + suffix;
  }

  /**
   * Returns a template with the data of the service's first replica, and none of the names and
   * labels that attract its traffic.
   */
  private static TaskSpec taskSpec(ClusterState state, Service service, ServiceSpec spec) {
    Optional<Integer> dataSlot = firstSlotWithOwnData(state, service, spec);
    Optional<Task> first =
        state
            .tasksOfService(service.id())
            .filter(task -> task.shouldRun() && !spec.isJob() && !state.awaitsNode(task))
            .filter(task -> dataSlot.map(it -> it == task.slot()).orElse(true))
            .findFirst();
    int slot = first.map(Task::slot).or(() -> dataSlot).orElse(spec.replicas().isPresent() ? 1 : 0);
    ContainerSpec container = PlaceholderContext.expandIdentity(service.id(), spec, slot);
    Set<String> unpinned =
        VolumeUse.of(service.id(), spec, spec.mode(), slot).stream()
            .filter(use -> !use.followsBinding())
            .map(VolumeUse::name)
            .collect(Collectors.toSet());
    List<Mount> mounts =
        container.mounts().stream()
            .map(mount ->
                VolumeUse.nameOf(mount, service.id(), spec, slot)
                        .filter(unpinned::contains)
                        .isPresent()
                    ? withoutPin(mount)
                    : mount)
            .toList();
    List<String> constraints = new ArrayList<>(spec.task().placement().constraints());
    HostPathPins.of(state, service).stream()
        .map(HostPathUse::node)
        .findFirst()
        .or(() ->
            first
                .filter(task ->
                    mounts.stream().anyMatch(mount -> !mount.source().isEmpty())
                        && !VolumeUse.isPinned(state, task))
                .map(Task::node))
        .ifPresent(node -> constraints.add("node.id == " + node));
    // The task is not a replica, and may need the node of one.
    List<TaskSpec.Affinity> apart =
        spec.task().placement().antiAffinity().stream()
            .filter(it -> !it.service().equals(spec.name()))
            .toList();
    Map<String, String> labels = new HashMap<>(container.labels());
    labels.keySet().retainAll(Set.of(Stack.NAMESPACE_LABEL));
    labels.put(Service.ONE_OFF_LABEL, "True");
    return spec.task()
        .withContainer(
            container.toBuilder()
                .mounts(mounts)
                .hostname("")
                .labels(labels)
                .healthCheck(NO_HEALTH_CHECK)
                .readiness(null)
                .postStart(List.of())
                .preStop(List.of())
                .stopGracePeriod(
                    Collections.min(
                        List.of(container.effectiveStopGracePeriod(), Quota.MAX_STOP_GRACE_PERIOD)))
                .build())
        .withRestart(NO_RESTART)
        .withPlacement(spec.task().placement().withConstraints(constraints).withAntiAffinity(apart))
        .withNetworks(
            spec.task().networks().stream()
                .map(it -> new NetworkAttachment(it.network(), List.of()))
                .toList());
  }

  /** If each replica has its own data, the choice must not depend on which replicas are running. */
  private static Optional<Integer> firstSlotWithOwnData(
      ClusterState state, Service service, ServiceSpec spec) {
    boolean perSlot =
        spec.replicas().isPresent()
            && spec.task().container().mounts().stream()
                .anyMatch(
                    mount -> Placeholder.usesField(mount.source(), PlaceholderContext.SLOT_FIELD));
    return state
        .tasksOfService(service.id())
        .filter(task -> perSlot && task.desired() != TaskState.REMOVE)
        .map(Task::slot)
        .findFirst();
  }

  /** A single task would otherwise bind a volume of which each replica has its own copy. */
  private static Mount withoutPin(Mount mount) {
    Map<String, String> labels = new HashMap<>(mount.volumeLabels());
    labels.put(Volume.PIN_LABEL, "false");
    return mount.withVolumeLabels(labels);
  }

  /**
   * Rejects a second container of a singleton. After the start, its fence delays the service's own
   * tasks.
   */
  private static void requireIdleSingleton(
      ClusterState state, TransactionBuilder tx, Service service, Id job) {
    tx.requireUnchanged(service);
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    if (spec.task().isolation().lease() == null
        && state.spec(job).map(it -> it.task().isolation().lease()).isEmpty()) {
      return;
    }
    if (spec.replicas().orElse(1) > 0) {
      throw Rejection.failedPrecondition(
          "service %1$s is a singleton, so it cannot have a second container; use 'skep exec %1$s', or first run 'skep service scale %1$s=0'"
              .formatted(spec.name()));
    }
    Stream<Service> busy =
        state
            .tasksIncludingOneOffs(service.id())
            .filter(task -> task.shouldRun() || SingletonFence.mayHoldLease(state, task))
            .flatMap(task -> state.service(task.service()).stream());
    Optional<Service> other =
        Stream.concat(busy, state.oneOffsOf(service.id()).filter(it -> !it.isRemoving()))
            .filter(it -> !it.id().equals(job))
            .findFirst();
    if (other.isPresent()) {
      throw Rejection.failedPrecondition(
          "service %s is a singleton, and a task of %s may still be running; try again when it has stopped"
              .formatted(spec.name(), other.get().meta().name()));
    }
  }

  /**
   * Starts a one-off task, which is identified by its full ID. A repeated request changes nothing.
   */
  public static AdmittedRequest start(ClusterState state, Request request, String taskId) {
    Task task = ObjectLookup.task(state, taskId);
    Service job = findJob(state, task.service().toString());
    TransactionBuilder tx = new TransactionBuilder(request, OPERATION);
    if (task.desired() == TaskState.READY
        && task.state() == TaskState.READY
        && !PlacedTask.of(task, state).needsReplacement()) {
      requireIdleSingleton(
          state, tx, ObjectLookup.service(state, String.valueOf(job.oneOffOf())), job.id());
      tx.requireUnchanged(job);
      tx.mutate(new Mutation.SetDesiredState(task.id(), TaskState.COMPLETE));
    } else if (task.desired() == TaskState.READY) {
      throw Rejection.failedPrecondition(
          "the task of %s is not ready to start; try again".formatted(job.meta().name()));
    }
    return tx.build();
  }

  /** Postpones the removal of a one-off task's job. */
  public static AdmittedRequest renew(ClusterState state, Request request, String reference) {
    Service job = findJob(state, reference);
    TransactionBuilder tx = new TransactionBuilder(request, OPERATION);
    tx.requireUnchanged(job);
    tx.mutate(new Mutation.Put(job));
    return tx.build();
  }

  /** Returns the job of a one-off task, or rejects a reference to another service. */
  public static Service findJob(ClusterState state, String reference) {
    Service job = ObjectLookup.service(state, reference);
    if (!job.isOneOff()) {
      throw Rejection.failedPrecondition(
          "service %s was not created by 'skep run'".formatted(job.meta().name()));
    }
    return job;
  }
}
