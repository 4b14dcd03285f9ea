package dev.skep.controllers.preview;

import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Node;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HostPathHistory;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.Switchovers;
import dev.skep.controllers.Observations;
import dev.skep.controllers.health.Switchover;
import dev.skep.controllers.ingress.ProxyController;
import dev.skep.controllers.placement.NodeEligibility;
import dev.skep.controllers.placement.NodeFit;
import dev.skep.controllers.placement.Placement;
import dev.skep.controllers.placement.PlacementModel;
import dev.skep.controllers.placement.RelatedServices;
import dev.skep.controllers.placement.RuleViolations;
import dev.skep.controllers.runtime.Speculation;
import dev.skep.controllers.slots.PlacedTask;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the services that a transaction leaves without an eligible node. A service has no eligible
 * node if none of its tasks can stay where it is and the scheduler cannot place a new one.
 *
 * <p>The scheduler's filters clear most services immediately. For the others, the check replaces
 * their tasks with pending ones in a copy of the state, and runs the scheduler once. The result
 * therefore does not depend on the pace of an update or on dependencies between services.
 */
public final class EligibilityCheck {
  /** Maximum number of slots to try for a service with volumes, which can differ by slot. */
  private static final int MAX_PROBED_SLOTS = 10;

  private final ClusterState before;
  private final Transaction transaction;
  private final Instant now;
  private final Map<Id, ServiceSpec> changedSpecs = new HashMap<>();
  private final Set<Id> changedNodes = new HashSet<>();
  private final Set<Id> removedServices = new HashSet<>();

  /**
   * A service without an eligible node.
   *
   * @param service the service name
   * @param running whether the service has a running task before the transaction; false for jobs
   * @param reason the scheduler's explanation
   */
  public record Finding(String service, boolean running, String reason) {}

  private EligibilityCheck(ClusterState before, Transaction transaction, Instant now) {
    this.before = before;
    this.transaction = transaction;
    this.now = now;
    for (Mutation mutation : transaction.mutations()) {
      switch (mutation) {
        case Mutation.Put(ServiceRevision revision) ->
            changedSpecs.put(revision.service(), revision.spec());
        case Mutation.Put(Service service) when service.isRemoving() ->
            removedServices.add(service.id());
        case Mutation.Put(Node node) -> changedNodes.add(node.id());
        case Mutation.Delete(Kind kind, Id id) when kind == Kind.NODE -> changedNodes.add(id);
        default -> {}
      }
    }
  }

  /**
   * Returns the services that have no eligible node because of the transaction, sorted by name.
   * Services that the transaction does not affect are never included.
   */
  public static List<Finding> of(ClusterState state, Transaction transaction, Instant now) {
    return new EligibilityCheck(state, withProxyUpdate(state, transaction, now), now).run();
  }

  /** Adds the change to the proxy service that follows from a new {@link Ingress}. */
  private static Transaction withProxyUpdate(ClusterState state, Transaction tx, Instant now) {
    if (tx.mutations().stream().noneMatch(change -> change instanceof Mutation.Put(Ingress _))) {
      return tx;
    }
    ProxyController controller = new ProxyController();
    List<Mutation> mutations = new ArrayList<>(tx.mutations());
    controller
        .observe(
            Speculation.apply(state, tx.mutations(), now).state(),
            Observations.none(),
            ProxyService.NAME)
        .ifPresent(view -> mutations.addAll(controller.plan(view, now).mutations()));
    return Transaction.of(tx.id(), mutations);
  }

  private List<Finding> run() {
    // Applying a large transaction is expensive, and the filters need the result only for nodes.
    ClusterState nodes = changedNodes.isEmpty() ? before : applyTransaction();
    List<Id> affected =
        affectedServices(nodes)
            .filter(service -> !removedServices.contains(service) && needsTasks(spec(service)))
            .toList();
    if (affected.stream()
        .allMatch(service ->
            !RelatedServices.exist(before, spec(service)) && hasObviousNode(nodes, service))) {
      return List.of();
    }
    ClusterState after = changedNodes.isEmpty() ? applyTransaction() : nodes;
    RuleViolations violations = new RuleViolations(new PlacementModel(after));
    List<Id> suspects =
        affected.stream()
            .filter(service ->
                !hasObviousNode(nodes, service) || dependsOnOtherTasks(after, violations, service))
            .toList();
    return suspects.isEmpty() ? List.of() : schedule(after, suspects);
  }

  /**
   * Returns whether a {@code with} or {@code apart} rule applies, and no task can stay under it.
   */
  private boolean dependsOnOtherTasks(ClusterState after, RuleViolations violations, Id service) {
    ServiceSpec spec = spec(service);
    return after.service(service).isPresent()
        && !RelatedServices.of(after, service, spec).isEmpty()
        && before
            .tasksOfService(service)
            .noneMatch(task ->
                isActive(task) && canKeep(after, spec, task) && violations.suitsCurrentSpec(task));
  }

  /** Returns the suspects, and the services that can move to meet the rules of the changed ones. */
  private Set<Id> withRelatedServices(ClusterState after, List<Id> suspects) {
    Set<Id> all = new LinkedHashSet<>(suspects);
    Deque<Id> remaining =
        new ArrayDeque<>(suspects.stream().filter(changedSpecs::containsKey).toList());
    while (!remaining.isEmpty()) {
      Id service = remaining.remove();
      for (Id other : RelatedServices.of(after, service, spec(service))) {
        if (needsTasks(spec(other))
            && !spec(other).isJob()
            && !removedServices.contains(other)
            && (changedSpecs.containsKey(other) || canDisplace(service))
            && all.add(other)) {
          remaining.add(other);
        }
      }
    }
    return all;
  }

  /**
   * Returns whether a service must run with one whose volume is on a changed node, directly or not.
   * That volume can move first. If it does not, its own service is reported.
   */
  private boolean followsPinnedTask(ServiceSpec spec, Set<Id> visited) {
    return spec.task().placement().affinity().stream()
        .filter(TaskSpec.Affinity::isRule)
        .flatMap(rule -> before.idByName(Kind.SERVICE, rule.service()).stream())
        .filter(visited::add)
        .anyMatch(target ->
            before
                    .tasksOfService(target)
                    .anyMatch(task ->
                        isActive(task)
                            && changedNodes.contains(task.node())
                            && VolumeUse.isPinned(before, task))
                || followsPinnedTask(spec(target), visited));
  }

  /** Other tasks make way only for a task that is already on a node, or is confined to one. */
  private boolean canDisplace(Id service) {
    return hasVolumes(spec(service)) || before.tasksOfService(service).anyMatch(this::isActive);
  }

  /** A related service is reported only if it runs, and a rule leaves it without a node. */
  private boolean isReported(Id service, boolean suspect, Reason reason) {
    // The nodes inspect a new host path only after the commit.
    if (reason.is(ReasonCode.HOST_PATH_NOT_INSPECTED)
        || (reason.has(ReasonCode.AFFINITY_MISMATCH)
            && followsPinnedTask(spec(service), new HashSet<>()))) {
      return false;
    }
    return suspect || (isRunning(service) && reason.has(ReasonCode.ANTI_AFFINITY_CONFLICT));
  }

  private ClusterState applyTransaction() {
    return Speculation.apply(before, transaction.mutations(), now).state();
  }

  /** Returns the spec that a service has after the transaction. */
  private ServiceSpec spec(Id service) {
    return Optional.ofNullable(changedSpecs.get(service))
        .or(() -> before.spec(service))
        .orElseThrow();
  }

  private ServiceSpec specOf(Task task) {
    return before.serviceRevision(task.revision()).orElseThrow().spec();
  }

  private Stream<Id> affectedServices(ClusterState nodes) {
    return Stream.concat(
            changedSpecs.keySet().stream().filter(this::needsNewPlacement),
            changedNodes.stream()
                .flatMap(before::tasksOnNode)
                .filter(
                    task -> isActive(task) && losesNode(nodes, task) && !switchesOver(nodes, task))
                .map(Task::service))
        .distinct();
  }

  private static boolean switchesOver(ClusterState nodes, Task task) {
    return PlacedTask.of(task, nodes).node().filter(Switchovers::isDraining).isPresent()
        && Switchover.of(nodes, task).filter(Switchover::followsDrain).isPresent();
  }

  private boolean needsNewPlacement(Id service) {
    ServiceSpec spec = spec(service);
    return before
        .spec(service)
        .filter(old -> needsTasks(old) && old.hasSameTaskConfig(spec))
        .filter(old -> old.task().placement().equals(spec.task().placement()))
        .filter(old -> VolumeUse.pinsVolumes(old) || !VolumeUse.pinsVolumes(spec))
        .isEmpty();
  }

  private static boolean needsTasks(ServiceSpec spec) {
    return switch (spec.mode()) {
      case Mode.Replicated replicated -> replicated.replicas() > 0;
      case Mode.ReplicatedJob job -> job.totalCompletions() > 0;
      case Mode.Global _, Mode.GlobalJob _ -> true;
    };
  }

  private boolean isActive(Task task) {
    return task.node() != null
        && task.shouldRun()
        && !PlacedTask.of(task, before).needsReplacement()
        && before.service(task.service()).filter(service -> !service.isRemoving()).isPresent();
  }

  /** Checks both specs, because an update that is stuck leaves tasks with an earlier spec. */
  private boolean losesNode(ClusterState nodes, Task task) {
    return Stream.of(specOf(task), spec(task.service()))
        .anyMatch(spec -> canKeep(before, spec, task) && !canKeep(nodes, spec, task));
  }

  private static boolean canKeep(ClusterState nodes, ServiceSpec spec, Task task) {
    return PlacedTask.of(task, nodes)
        .node()
        .filter(NodeEligibility.of(spec)::canKeepTask)
        .isPresent();
  }

  /**
   * Returns whether a task can stay or be replaced on its node, or another node passes the filters.
   * Only the scheduler can decide whether a task with volumes may use another node.
   */
  private boolean hasObviousNode(ClusterState nodes, Id service) {
    ServiceSpec spec = spec(service);
    NodeFit fit = new NodeFit(nodes, spec);
    return before
            .tasksOfService(service)
            .filter(task -> isActive(task) && canKeep(nodes, spec, task))
            .filter(task -> !isBoundElsewhere(spec, task))
            .anyMatch(task ->
                specOf(task).hasSameTaskConfigExceptConstraints(spec)
                    || fitsInPlace(nodes, fit, spec, task))
        || (!hasVolumes(spec)
            && nodes.nodesById().stream()
                .anyMatch(node -> fit.accepts(node, before.reservations(node.id()))));
  }

  /** Returns whether a task must leave its node, as after a scale-down to one replica. */
  private boolean isBoundElsewhere(ServiceSpec spec, Task task) {
    return VolumeUse.of(task.service(), spec, spec.mode(), task.slot()).stream()
        .filter(VolumeUse::followsBinding)
        .flatMap(use -> before.volumeByName(use.name()).stream())
        .anyMatch(volume -> volume.node() != null && !volume.node().equals(task.node()));
  }

  private boolean fitsInPlace(ClusterState nodes, NodeFit fit, ServiceSpec spec, Task task) {
    ServiceSpec old = specOf(task);
    Node node = PlacedTask.of(task, nodes).node().orElseThrow();
    return old.task().container().mounts().equals(spec.task().container().mounts())
        && fit.accepts(node, before.reservations(node.id()).minus(old));
  }

  private static boolean hasVolumes(ServiceSpec spec) {
    return !HostPathHistory.writtenPaths(spec).isEmpty()
        || spec.task().container().mounts().stream()
            .anyMatch(mount -> mount.type() == ContainerSpec.Mount.Type.VOLUME);
  }

  /** Replaces the tasks of the suspects with pending tasks, and runs the scheduler. */
  private List<Finding> schedule(ClusterState after, List<Id> suspects) {
    Set<Id> probed = withRelatedServices(after, suspects);
    List<Mutation> mutations = new ArrayList<>();
    // A node that is connecting or was flapping accepts tasks again without any intervention.
    after
        .nodes()
        .filter(node -> node.status().state() != Node.State.DOWN)
        .map(node ->
            new Mutation.ReportNode(
                node.id(), new Node.Status(Node.State.READY, "", node.status().address())))
        .forEach(mutations::add);
    Stream.of(
            probed.stream(),
            after.services().filter(Service::isRemoving).map(Service::id),
            changedSpecs.keySet().stream().filter(this::mayReleaseCapacity))
        .flatMap(services -> services)
        .distinct()
        .flatMap(after::tasksOfService)
        .forEach(task -> mutations.addAll(remove(after, task)));
    probed.stream()
        .flatMap(service -> after.service(service).stream())
        .forEach(service -> addPendingTasks(service, mutations));

    Placement placement = Placement.forecast(Speculation.apply(after, mutations, now).state(), now);
    Map<Id, Reason> reasons = new HashMap<>();
    placement
        .unschedulable()
        .forEach(group -> reasons.putIfAbsent(group.tasks().getFirst().service(), group.reason()));
    placement.assignments().forEach(assignment -> reasons.remove(assignment.task().service()));
    // A task that only waits for the volumes of its slot to follow it has a node.
    placement.unschedulable().stream()
        .filter(group -> group.obstacle() == Placement.Obstacle.VOLUME_IN_USE)
        .forEach(group -> reasons.remove(group.tasks().getFirst().service()));
    return reasons.entrySet().stream()
        .filter(it ->
            probed.contains(it.getKey())
                && isReported(it.getKey(), suspects.contains(it.getKey()), it.getValue()))
        .map(it ->
            new Finding(spec(it.getKey()).name(), isRunning(it.getKey()), it.getValue().message()))
        .sorted(Comparator.comparing(Finding::service))
        .toList();
  }

  /** A task that shows where the files of a bind mount are only ends. */
  private static List<Mutation> remove(ClusterState state, Task task) {
    return HostPathHistory.isOnlyRecord(state, task)
        ? List.of(
            new Mutation.SetDesiredState(task.id(), TaskState.REMOVE),
            new Mutation.ReportTask(task.id(), null, Task.Status.of(TaskState.ORPHANED, "")))
        : List.of(new Mutation.Delete(Kind.TASK, task.id()));
  }

  private boolean mayReleaseCapacity(Id service) {
    ServiceSpec spec = spec(service);
    return before
        .spec(service)
        .filter(old ->
            !old.mode().equals(spec.mode())
                || !old.task().resources().equals(spec.task().resources())
                || !old.endpoint().equals(spec.endpoint()))
        .isPresent();
  }

  /**
   * Adds tasks that are ready to be scheduled. A global service also gets a numbered slot, so that
   * the scheduler considers all nodes.
   */
  private void addPendingTasks(Service service, List<Mutation> mutations) {
    List<Integer> slots =
        before
            .tasksOfService(service.id())
            .filter(task -> task.shouldRun() && task.slotNode() == null)
            .map(Task::slot)
            .distinct()
            .limit(hasVolumes(spec(service.id())) ? MAX_PROBED_SLOTS : 1)
            .toList();
    for (int slot : slots.isEmpty() ? List.of(1) : slots) {
      Id id = Id.derive(service.id(), "eligibility", slot);
      Task task = Task.pending(id, service.id(), service.revision(), slot, TaskState.RUNNING);
      mutations.add(new Mutation.Put(task));
      // This skips address allocation, which does not affect the choice of a node.
      mutations.add(new Mutation.ReportTask(id, null, task.status()));
    }
  }

  private boolean isRunning(Id service) {
    return !spec(service).isJob()
        && before
            .tasksOfService(service)
            .anyMatch(task -> task.state() == TaskState.RUNNING && isActive(task));
  }
}
