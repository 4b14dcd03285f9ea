package dev.skep.controllers.health;

import static dev.skep.api.wire.rest.HealthView.degraded;
import static dev.skep.api.wire.rest.HealthView.healthy;
import static dev.skep.api.wire.rest.HealthView.progressing;

import dev.skep.api.Id;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.controllers.placement.NodeEligibility;
import dev.skep.controllers.slots.DependencyGate;
import dev.skep.controllers.slots.RolloutAttempts;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Computes the condition of one service. The first rule of {@link #evaluate} that applies wins. */
final class ServiceHealth {

  private static final Comparator<Task> NEWEST_FIRST =
      Comparator.comparingLong((Task task) -> task.meta().version()).reversed();

  private final ClusterHealth cluster;
  private final ClusterState state;
  private final Service service;
  private final ServiceRevision revision;
  private final ServiceSpec spec;
  private final RolloutAttempts attempts;
  private final NodeEligibility eligibility;

  /** The conditions of the slots that are in use, worst first and then oldest first. */
  private final List<HealthView> slots = new ArrayList<>();

  /** The tasks that should run, but do not have the current task template. */
  private final List<Task> outdated = new ArrayList<>();

  private final long requiredSlots;

  ServiceHealth(ClusterHealth cluster, Service service) {
    this.cluster = cluster;
    this.state = cluster.state();
    this.service = service;
    this.revision = state.serviceRevision(service.revision()).orElseThrow();
    this.spec = revision.spec();
    this.attempts = RolloutAttempts.of(state, service, spec);
    this.eligibility = NodeEligibility.of(spec);
    Set<SlotKey> used = evaluateSlots();
    this.requiredSlots =
        switch (spec.mode()) {
          case Mode.Replicated replicated -> replicated.replicas();
          case Mode.ReplicatedJob job -> job.totalCompletions();
          case Mode.Global _, Mode.GlobalJob _ ->
              used.size()
                  + state
                      .nodes()
                      .filter(eligibility::canAcceptTask)
                      .filter(node -> !used.contains(SlotKey.forNode(node.id())))
                      .count();
        };
  }

  /** Fills {@link #slots} and {@link #outdated}, and returns the slots that are in use. */
  private Set<SlotKey> evaluateSlots() {
    Map<SlotKey, List<Task>> bySlot = new LinkedHashMap<>();
    state
        .tasksOfService(service.id())
        .filter(task -> task.desired() != TaskState.REMOVE)
        .forEach(task -> {
          boolean current = attempts.equivalentRevisions().contains(task.revision());
          if (current || !spec.isJob()) {
            bySlot.computeIfAbsent(task.slotKey(), _ -> new ArrayList<>()).add(task);
          }
          if (!current && !spec.isJob() && task.shouldRun() && !state.awaitsNode(task)) {
            outdated.add(task);
          }
        });
    SlotHealth rules = new SlotHealth(state, cluster.now(), spec, attempts);
    Set<SlotKey> used = new HashSet<>();
    bySlot.forEach((key, tasks) -> {
      tasks.sort(NEWEST_FIRST);
      rules
          .evaluate(tasks)
          .filter(health -> health.is(HealthView.HEALTHY) || isEligible(key))
          .ifPresent(health -> {
            slots.add(health);
            used.add(key);
          });
    });
    slots.sort(HealthView.WORST_FIRST.thenComparing(HealthView::since));
    return used;
  }

  /** Returns false for the slot of a global service on a node that should not run it. */
  private boolean isEligible(SlotKey slot) {
    @Nullable Id node = slot.node();
    return node == null || state.node(node).filter(eligibility::canKeepTask).isPresent();
  }

  HealthView evaluate() {
    @Nullable Instant since = service.removingSince();
    if (since != null) {
      return progressing(HealthReason.REMOVING, "the service is being removed", since);
    }
    if (spec.isTriggeredJob()) {
      return blockedRun()
          .or(this::rolledBackRelease)
          .orElseGet(() -> TriggeredJobHealth.of(service));
    }
    return failedUpdate()
        .or(() -> worstSlot(HealthView.DEGRADED))
        .or(this::unavailablePort)
        .or(this::unmetDependency)
        .or(this::update)
        .or(this::incompleteJob)
        .or(() -> worstSlot(HealthView.PROGRESSING))
        .or(this::waitingEviction)
        .orElseGet(() -> settled().withWarnings(warnings()));
  }

  private List<String> warnings() {
    return service
        .updateWarning(spec)
        .map(it -> "service " + spec.name() + ": " + it.message())
        .stream()
        .toList();
  }

  /** Returns the condition of a triggered job whose run cannot continue without an operator. */
  private Optional<HealthView> blockedRun() {
    SlotHealth rules = new SlotHealth(state, cluster.now(), spec, attempts);
    return state
        .tasksOfService(service.id())
        .filter(Task::shouldRun)
        .flatMap(task ->
            rules
                .blocked(task, List.of(task), state.waitReason(task.id()))
                .or(() -> unmetDependencyOf(task))
                .stream())
        .filter(health -> health.is(HealthView.DEGRADED))
        .findFirst();
  }

  /**
   * Returns the condition of a triggered job whose release another service has rolled back. The job
   * has no update that could fail, so nothing else shows the problem before its next run.
   */
  private Optional<HealthView> rolledBackRelease() {
    return new DependencyGate(
            DependencyGate.of(state, service, revision).unmet().stream()
                .filter(DependencyGate.Unmet::isRolledBack)
                .toList())
        .reason()
        .map(reason -> degraded(HealthReason.DEPENDENCY_FAILED, reason.message(), changedAt()))
        .or(() -> RolledBackImage.usedBy(state, spec).map(RolledBackImage::condition));
  }

  private Optional<HealthView> unmetDependencyOf(Task task) {
    return state
        .serviceRevision(task.revision())
        .filter(_ -> task.desired() == TaskState.READY)
        .flatMap(used -> closedGate(DependencyGate.of(state, service, used)));
  }

  private Optional<HealthView> failedUpdate() {
    @Nullable UpdateStatus update = service.update();
    if (update != null && service.hasPausedUpdate()) {
      HealthReason reason =
          update.isRollback() ? HealthReason.ROLLBACK_PAUSED : HealthReason.UPDATE_PAUSED;
      return Optional.of(degraded(reason, update.reason(), update.startedAt()));
    }
    // The service runs, but not with the spec that was requested.
    boolean rolledBack = update != null && update.isCompleted() && revision.cause().failure();
    return rolledBack && !isAppliedByStack() && worstSlot(HealthView.DEGRADED).isEmpty()
        ? Optional.of(degraded(HealthReason.ROLLED_BACK, revision.cause().message(), changedAt()))
        : Optional.empty();
  }

  /** Returns whether the latest apply of the service's stack requested the current revision. */
  private boolean isAppliedByStack() {
    return state
        .stackByName(ClusterHealth.stackName(service))
        .flatMap(Stack::current)
        .filter(applied -> applied.services().containsValue(service.revision()))
        .isPresent();
  }

  private Optional<HealthView> worstSlot(String slotState) {
    return slots.stream()
        .filter(slot -> slot.is(slotState))
        .findFirst()
        .map(worst -> {
          long affected =
              slots.stream().filter(slot -> slot.reason().equals(worst.reason())).count();
          return slots.size() == 1
              ? worst
              : worst.withPrefix(affected + " of " + slots.size() + " replicas affected: ");
        });
  }

  private Optional<HealthView> unavailablePort() {
    return spec.endpoint().resolvePorts(service.allocatedEndpoint().ports()).stream()
        .flatMap(port -> cluster.portConflicts().condition(port, changedAt()).stream())
        .findFirst();
  }

  private Optional<HealthView> unmetDependency() {
    if (!spec.hasDependencies() || requiredSlots == 0) {
      return Optional.empty();
    }
    return closedGate(DependencyGate.of(state, service, revision));
  }

  private Optional<HealthView> closedGate(DependencyGate gate) {
    if (gate.isOpen()) {
      return Optional.empty();
    }
    DependencyGate failed =
        new DependencyGate(gate.unmet().stream().filter(this::needsOperator).toList());
    return Optional.of(
        failed.isOpen()
            ? progressing(
                HealthReason.WAITING_FOR_DEPENDENCY,
                describeOutdated() + gate.message(),
                changedAt())
            : degraded(
                HealthReason.DEPENDENCY_FAILED,
                describeOutdated() + failed.message(),
                failedSince(failed)));
  }

  /** The wait for a dependency counts as a failure only from the time at which it failed. */
  private Instant failedSince(DependencyGate failed) {
    return failed.unmet().stream()
        .flatMap(unmet -> state.serviceByName(unmet.service()).stream())
        .flatMap(dependency -> cluster.ofDependency(dependency).stream())
        .map(HealthView::since)
        .min(Comparator.naturalOrder())
        .filter(changedAt()::isBefore)
        .orElse(changedAt());
  }

  /** Returns whether a condition is caused by another service. */
  static boolean awaitsDependency(HealthView health) {
    return health.isAny(
        List.of(HealthReason.DEPENDENCY_FAILED, HealthReason.WAITING_FOR_DEPENDENCY));
  }

  private boolean needsOperator(DependencyGate.Unmet unmet) {
    Optional<Service> found = state.serviceByName(unmet.service());
    // A dependency that has completed, or runs its previous spec, can be healthy.
    boolean settled = unmet.reason().has(ReasonCode.TASK_NOT_RESTARTED) || unmet.isRolledBack();
    return found.isEmpty()
        || found
            .flatMap(cluster::ofDependency)
            .filter(it -> hasFailed(it) || (settled && it.is(HealthView.HEALTHY)))
            .isPresent();
  }

  /** Returns whether a service is degraded by more than a canary that awaits a decision. */
  static boolean hasFailed(HealthView health) {
    return health.is(HealthView.DEGRADED) && !health.is(HealthReason.PROMOTION_REQUIRED);
  }

  /** Returns a message prefix that names the image of the outdated tasks, if there are any. */
  private String describeOutdated() {
    return outdated.stream()
        .filter(task -> task.desired() != TaskState.READY)
        .findFirst()
        .flatMap(task -> state.serviceRevision(task.revision()))
        .map(old ->
            "tasks still run service revision %d (%s); "
                .formatted(old.number(), old.spec().task().container().image().split("@", 2)[0]))
        .orElse("");
  }

  private Optional<HealthView> update() {
    @Nullable UpdateStatus update = service.update();
    boolean inProgress = update != null && !update.isCompleted();
    if (outdated.isEmpty() && !inProgress) {
      return Optional.empty();
    }
    Optional<Reason> waitReason =
        state
            .waitReason(service.id())
            .map(reason ->
                reason.is(ReasonCode.UPDATE_WAITING) ? reason.causes().getFirst() : reason);
    if (waitReason.filter(ServiceHealth::blocksUpdate).isPresent()) {
      return Optional.of(degraded(HealthReason.UPDATE_BLOCKED, waitReason.get(), changedAt()));
    }
    if (!inProgress && outdated.stream().allMatch(task -> pausedNode(task).isPresent())) {
      String node = pausedNode(outdated.getFirst()).orElseThrow().meta().name();
      String message =
          "node %s is paused; set its availability to active to finish the update".formatted(node);
      return Optional.of(
          degraded(HealthReason.UPDATE_BLOCKED, describeOutdated() + message, changedAt())
              .withRemedy("skep node update --availability active " + node, "activate the node"));
    }
    if (update != null && (update.isRollback() || update.awaitsRollback())) {
      return Optional.of(
          progressing(
              HealthReason.ROLLING_BACK,
              update.message()
                  + waitReason
                      .filter(it -> it.is(ReasonCode.UPDATE_AWAITS_BUDGET))
                      .map(it -> "; " + it.message())
                      .orElse("")
                  + describeHealthCheck(),
              update.startedAt()));
    }
    String message =
        waitReason.map(Reason::message).orElse("updating to service revision " + service.number());
    HealthReason reason =
        update != null && update.hasCanary() ? HealthReason.CANARY : HealthReason.UPDATING;
    return Optional.of(progressing(reason, message + describeHealthCheck(), changedAt()));
  }

  /** Returns whether an update that waits for the given reason needs an operator. */
  private static boolean blocksUpdate(Reason reason) {
    return reason.is(ReasonCode.REPLACEMENTS_ABANDONED)
        || reason.has(ReasonCode.GROUP_UPDATE_FAILED)
        || (reason.is(ReasonCode.REPLACEMENTS_UNSCHEDULABLE)
            && !reason.has(ReasonCode.NODE_CONNECTING));
  }

  /** Returns the node of a global service's task if it is paused, so that updates skip it. */
  private Optional<Node> pausedNode(Task task) {
    return Optional.ofNullable(task.slotNode())
        .flatMap(state::node)
        .filter(node ->
            node.availability() == Node.Availability.PAUSE && eligibility.canKeepTask(node));
  }

  /** Returns a message suffix if a task is slow to pass its health or readiness check. */
  private String describeHealthCheck() {
    return state
        .tasksOfService(service.id())
        .filter(task ->
            task.shouldRun()
                && (task.status().awaitsHealthCheck() || task.status().awaitsReadiness()))
        .filter(task ->
            Optional.ofNullable(task.node()).flatMap(state::node).filter(Node::isDown).isEmpty())
        .min(Comparator.comparing((Task task) -> task.meta().createdAt()).thenComparing(Task::id))
        .map(task -> "; " + task.status().message())
        .orElse("");
  }

  private Optional<HealthView> waitingEviction() {
    return state
        .tasksOfService(service.id())
        .flatMap(task -> state.waitReason(task.id()).stream())
        .filter(reason -> reason.is(ReasonCode.EVICTION_AWAITS_BUDGET))
        .findFirst()
        .map(reason -> progressing(HealthReason.RESCHEDULING, reason.message(), changedAt()));
  }

  private Optional<HealthView> incompleteJob() {
    long completed = completedSlots();
    return spec.isJob() && completed < requiredSlots
        ? Optional.of(
            progressing(
                HealthReason.JOB_RUNNING,
                count(completed, "completed") + describeHealthCheck(),
                changedAt()))
        : Optional.empty();
  }

  /** Returns the condition of a service whose slots are all healthy. */
  private HealthView settled() {
    if (requiredSlots == 0
        && (spec.mode() instanceof Mode.Global || spec.mode() instanceof Mode.GlobalJob)) {
      return degraded(
          HealthReason.UNSCHEDULABLE, ReasonCode.NO_ELIGIBLE_NODE.of().message(), changedAt());
    } else if (!spec.isJob() && slots.size() != requiredSlots) {
      return progressing(HealthReason.SCALING, count(slots.size(), "running"), changedAt());
    } else if (requiredSlots == 0) {
      return healthy(HealthReason.SCALED_TO_ZERO, "the service has no replicas", changedAt());
    }
    Instant stable = slots.getLast().since();
    Instant since =
        Optional.ofNullable(service.update())
            .map(UpdateStatus::completedAt)
            .filter(stable::isBefore)
            .orElse(stable);
    long running = slots.size() - completedSlots();
    return running == 0
        ? healthy(HealthReason.COMPLETED, count(slots.size(), "completed"), since)
        : healthy(HealthReason.RUNNING, count(running, "running"), since);
  }

  private long completedSlots() {
    return slots.stream().filter(slot -> slot.is(HealthReason.COMPLETED)).count();
  }

  private String count(long tasks, String participle) {
    return tasks + "/" + requiredSlots + " tasks " + participle;
  }

  private Instant changedAt() {
    return revision.meta().createdAt();
  }
}
