package dev.skep.simulation.writers;

import dev.skep.api.Id;
import dev.skep.api.model.Config;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.Network;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Secret;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeCleanup;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.SlotVolumes;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.Switchovers;
import dev.skep.controllers.placement.NodeEligibility;
import dev.skep.controllers.slots.Slot;
import dev.skep.controllers.slots.SlotId;
import dev.skep.simulation.TaskOracle;
import dev.skep.simulation.writers.WriterTable.WriteCase;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;

/** Maps each mutation to its row in the controller writer table. */
final class WriteCases {
  private static final String ALWAYS = "always";
  private static final String UPDATE_FAILED = "the update failed";
  private static final String VERSION_COLLECTED = "version garbage-collected";

  private WriteCases() {}

  /**
   * Returns the writer table entry that matches a mutation, or empty if any controller may perform
   * the mutation.
   *
   * @param plan all mutations of the plan that contains the mutation
   * @param state the state on which the plan was based
   */
  static Optional<WriteCase> of(Mutation mutation, List<Mutation> plan, ClusterState state) {
    return switch (mutation) {
      case Mutation.EmitEvent ignored -> Optional.empty();
      case Mutation.Put(Task task) -> writeCase("Task", creationCondition(task, state), mutation);
      case Mutation.Put(Secret ignored) -> writeCase("Secret", VERSION_COLLECTED, mutation);
      case Mutation.Put(Config ignored) -> writeCase("Config", VERSION_COLLECTED, mutation);
      case Mutation.Put(Service service) when ProxyService.isProxy(service.meta().name()) ->
          writeCase("Service", "the proxy", mutation);
      case Mutation.Put(ServiceRevision revision)
          when ProxyService.isProxy(revision.spec().name()) ->
          writeCase("ServiceRevision", "the proxy", mutation);
      case Mutation.Put(Service service) when service.isOneOff() ->
          writeCase("Service", "a one-off task was abandoned", mutation);
      case Mutation.Put(Service service) when service.isRemoving() ->
          writeCase("Service", "its stack expired", mutation);
      case Mutation.Put(Stack stack) when stack.isRemoving() ->
          writeCase("Stack", "expired", mutation);
      case Mutation.Put(Stack stack)
          when !Objects.equals(stack.expiry(), state.stack(stack.id()).orElseThrow().expiry()) ->
          writeCase("Stack.expiry", "the deadline was not observed", mutation);
      case Mutation.Put(Stack _) -> writeCase("Stack", "a revision has an outcome", mutation);
      case Mutation.Put(VolumeCleanup cleanup) when cleanup.kept().isEmpty() ->
          writeCase("VolumeCleanup", "its stack expired", mutation);
      case Mutation.Put(VolumeCleanup _) -> writeCase("VolumeCleanup.kept", ALWAYS, mutation);
      case Mutation.Put(Service service) when service.jobHistory() != null ->
          writeCase("Service.jobHistory", ALWAYS, mutation);
      // The claim of a disruption budget and the end of an override change only the metadata.
      case Mutation.Put(Service service)
          when state.service(service.id()).orElseThrow().withMeta(service.meta()).equals(service) ->
          Optional.empty();
      case Mutation.Put(Service ignored) -> writeCase("Service", UPDATE_FAILED, mutation);
      case Mutation.Put(ServiceRevision ignored) ->
          writeCase("ServiceRevision", UPDATE_FAILED, mutation);
      case Mutation.Put(Network ignored) ->
          writeCase("Network", "ingress network needed", mutation);
      case Mutation.Put(ScheduledBackup _) ->
          writeCase("ScheduledBackup.history", ALWAYS, mutation);
      case Mutation.Put(Volume volume)
          when volume.hold() == null
              && state.volumeByName(volume.name()).map(Volume::hold).isPresent() ->
          writeCase("Volume.hold", "no longer needed", mutation);
      case Mutation.Put(Volume volume) when SlotVolumes.isSlotVolume(volume.name()) ->
          writeCase(
              "Volume",
              volume.node() == null || volume.isRelocating()
                  ? "its slot's task goes to another node"
                  : "a node has created a slot volume",
              mutation);
      case Mutation.Put(Volume volume) when Switchovers.isInProgress(volume) ->
          writeCase("Volume.move", "its node is drained", mutation);
      case Mutation.Put(Volume volume) when volume.hasGivenUpSwitchover() ->
          writeCase("Volume.moveFailure", "its node is or was drained", mutation);
      case Mutation.Put(Volume volume)
          when volume.move() != null
              || volume.moveFailure() != null
              || state.volumeByName(volume.name()).map(Volume::former).isPresent() ->
          writeCase("Volume", "it fails over", mutation);
      case Mutation.Put(Volume volume) ->
          writeCase(
              "Volume",
              state.volumeByName(volume.name()).map(Volume::node).isPresent()
                  ? "its host joined again"
                  : "a running task uses it",
              mutation);
      case Mutation.Put(FloatingAddress _) ->
          writeCase("FloatingAddress.lastHolder", ALWAYS, mutation);
      case Mutation.Put(GitSource _) ->
          writeCase("GitSource", "an applied commit has an outcome", mutation);
      case Mutation.Put put -> writeCase(kindName(put.resource().kind()), ALWAYS, mutation);
      case Mutation.Delete delete ->
          writeCase(kindName(delete.kind()), "garbage-collected", mutation);
      case Mutation.AssignTask ignored -> writeCase("Task.node", ALWAYS, mutation);
      case Mutation.SetTaskRevision ignored -> writeCase("Task.revision", ALWAYS, mutation);
      case Mutation.SetDesiredState change ->
          writeCase("Task.desired", desiredStateCondition(change, state), mutation);
      case Mutation.ReportTask report ->
          writeCase(
              "Task.status",
              report.node() == null ? report.status().state().wireName() : "the node reports",
              mutation);
      case Mutation.ReportNode ignored -> writeCase("Node.status", ALWAYS, mutation);
      case Mutation.DescribeNode ignored -> writeCase("Node.description", ALWAYS, mutation);
      case Mutation.ReportUpdate report ->
          writeCase("Service.update", updateCondition(report, state), mutation);
      case Mutation.ReportRebalance _ -> writeCase("Service.rebalance", ALWAYS, mutation);
      case Mutation.ReportRoutes _ -> writeCase("Service.routeFailures", ALWAYS, mutation);
      case Mutation.AllocateNetwork ignored -> writeCase("Network.status", "unallocated", mutation);
      case Mutation.AllocateLoadBalancers ignored ->
          writeCase("Network.status", "node set changed", mutation);
      case Mutation.AllocateService ignored -> writeCase("Service.endpoint", ALWAYS, mutation);
      case Mutation.AllocateTask ignored -> writeCase("Task.addresses", ALWAYS, mutation);
      case Mutation.SetWaitReason change ->
          writeCase(
              kindName(change.kind()) + ".waitingOn",
              waitReasonCondition(change, plan, state),
              mutation);
      case Mutation.StartTerm ignored -> writeCase("term", ALWAYS, mutation);
      case Mutation.RaiseFeatureLevel ignored -> writeCase("feature level", ALWAYS, mutation);
    };
  }

  private static Optional<WriteCase> writeCase(String target, String condition, Mutation mutation) {
    return Optional.of(new WriteCase(target, condition, mutation.getClass().getSimpleName()));
  }

  /** Returns the name of a kind as it appears in the table, for example {@code ServiceRevision}. */
  private static String kindName(Kind kind) {
    if (kind == Kind.FLOATINGADDRESS) {
      return "FloatingAddress";
    }
    return Arrays.stream(kind.displayName().split(" "))
        .map(part -> part.substring(0, 1).toUpperCase(Locale.ROOT) + part.substring(1))
        .collect(Collectors.joining());
  }

  private static String updateCondition(Mutation.ReportUpdate report, ClusterState state) {
    if (state
        .service(report.service())
        .map(Service::update)
        .filter(it -> it.probation() != null && it.startedAt().equals(report.update().startedAt()))
        .isPresent()) {
      return "on probation";
    }
    return state
            .service(report.service())
            .map(Service::update)
            .filter(UpdateStatus::awaitsRollback)
            .isPresent()
        ? UPDATE_FAILED
        : "the update has not failed";
  }

  private static String creationCondition(Task task, ClusterState state) {
    if (task.moveTarget() != null) {
      return "moves a task";
    }
    return newestDesiredTask(state, SlotId.of(task))
        .map(current -> replacementCondition(current, state))
        .orElseGet(() -> emptySlotCondition(task, state));
  }

  private static boolean isTriggeredJob(Id service, ClusterState state) {
    return state.spec(service).filter(ServiceSpec::isTriggeredJob).isPresent();
  }

  private static String emptySlotCondition(Task task, ClusterState state) {
    if (isTriggeredJob(task.service(), state)) {
      return "a triggered job";
    }
    if (isJob(task.service(), state)) {
      return "the job is incomplete";
    }
    return task.slotNode() == null ? "the slot is empty" : "the node has no task";
  }

  private static boolean isJob(Id service, ClusterState state) {
    return state.spec(service).filter(ServiceSpec::isJob).isPresent();
  }

  private static String replacementCondition(Task current, ClusterState state) {
    if (TaskOracle.isDead(state, current)) {
      return "replaces a dead task";
    }
    return runsCurrentSpec(current, state) ? "replaces an evicted task" : "the spec changed";
  }

  private static boolean runsCurrentSpec(Task task, ClusterState state) {
    ServiceSpec spec = state.serviceRevision(task.revision()).orElseThrow().spec();
    return state.spec(task.service()).filter(spec::hasSameTaskConfig).isPresent();
  }

  private static String waitReasonCondition(
      Mutation.SetWaitReason change, List<Mutation> plan, ClusterState state) {
    return state
        .task(change.object())
        .map(task -> isEvicted(task, plan) ? "being evicted" : placementCondition(task))
        .orElse(isJob(change.object(), state) ? "job" : ALWAYS);
  }

  private static boolean isEvicted(Task task, List<Mutation> plan) {
    return task.eviction() != null
        || plan.stream()
            .anyMatch(mutation ->
                mutation instanceof Mutation.SetDesiredState change
                    && change.task().equals(task.id())
                    && change.eviction() != null);
  }

  private static String placementCondition(Task task) {
    if (task.isNew()) {
      return "new";
    }
    return task.node() == null ? "unassigned" : "assigned";
  }

  private static String desiredStateCondition(Mutation.SetDesiredState change, ClusterState state) {
    Task task = state.task(change.task()).orElseThrow();
    boolean job = isJob(task.service(), state);
    if (isTriggeredJob(task.service(), state) && !isDead(task.id(), state)) {
      return change.desired() == TaskState.REMOVE
          ? "remove: triggered job"
          : "shutdown: the run finished";
    }
    return switch (change.desired()) {
      case SHUTDOWN -> shutdownCondition(task, job, state);
      case REMOVE ->
          job ? "remove: job" : task.slotNode() == null ? "remove" : "remove: global service";
      default -> change.desired().wireName();
    };
  }

  private static String shutdownCondition(Task task, boolean job, ClusterState state) {
    if (Slot.of(state, SlotId.of(task)).isMoving()) {
      return "shutdown: a move ended";
    }
    if (isOnIneligibleNode(task, state)
        && (!TaskOracle.isDrained(state, task) || TaskOracle.isDead(state, task))) {
      return job ? "shutdown: job node ineligible" : "shutdown: node ineligible";
    }
    if (isDead(task.id(), state)) {
      return "shutdown: dead";
    }
    boolean evicted = runsCurrentSpec(task, state);
    return "shutdown: " + (evicted ? "evicted" : "outdated");
  }

  /** Returns whether the task is in a per-node slot whose node is no longer eligible to run it. */
  private static boolean isOnIneligibleNode(Task task, ClusterState state) {
    return task.slotNode() != null
        && state
            .node(task.slotNode())
            .filter(NodeEligibility.of(state.spec(task.service()).orElseThrow())::canKeepTask)
            .isEmpty();
  }

  private static boolean isDead(Id task, ClusterState state) {
    return newestDesiredTask(state, SlotId.of(state.task(task).orElseThrow()))
        .filter(it -> it.id().equals(task) && TaskOracle.isDead(state, it))
        .isPresent();
  }

  /** Returns the newest task in a slot that should be running. */
  private static Optional<Task> newestDesiredTask(ClusterState state, SlotId slot) {
    return Slot.of(state, slot).tasks().reversed().stream()
        .map(placed -> placed.task())
        .filter(Task::shouldRun)
        .findFirst();
  }
}
