package dev.skep.controllers.health;

import dev.skep.api.model.ChangeOutcome;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.TaskMessages;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.rest.ProgressView;
import dev.skep.api.wire.rest.ReasonView;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.controllers.slots.DependencyGate;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.RolloutAttempts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes how far a service has converged to its spec, as Docker's CLI shows it. Unlike the health
 * condition, the result counts only up-to-date tasks, and does not depend on the current time.
 */
public final class ServiceProgress {
  /**
   * Minimum monitoring period of a service with routing mesh ports. A node reports a port conflict
   * with its next heartbeat, which can arrive after the tasks are running.
   */
  private static final Duration MIN_PORT_MONITOR = Duration.ofSeconds(2);

  private static final ChangeOutcome CURRENT_SPEC =
      new ChangeOutcome(ChangeOutcome.State.CURRENT, "", true);

  private static final Comparator<Task> NEWEST_FIRST =
      Comparator.comparing((Task task) -> task.meta().createdAt())
          .thenComparingLong(task -> task.meta().version())
          .reversed();

  private final ClusterState state;
  private final Service service;
  private final ServiceSpec spec;
  private final ChangeOutcome outcome;
  private final Optional<Reason> waitReason;
  private final Optional<Reason> portConflict;
  private final boolean global;

  /**
   * Whether the change is complete only when an update has passed its checks of ports and error
   * rates.
   */
  private final boolean awaitsUpdate;

  /** Why the routes keep the change from completing. Scaling does not depend on them. */
  private final Optional<Reason> requests;

  /** The slots that have an up-to-date task, in order. */
  private final List<SlotProgress> slots;

  private final long done;
  private final long total;

  private ServiceProgress(
      ClusterState state, Service service, ChangeOutcome outcome, boolean scaling) {
    this.state = state;
    this.service = service;
    this.spec = state.spec(service.id()).orElseThrow();
    this.outcome = outcome;
    this.waitReason = ServiceWaitReason.of(state, service, spec);
    this.portConflict = ServiceWaitReason.portConflict(state, service, spec);
    this.global = spec.mode() instanceof Mode.Global || spec.mode() instanceof Mode.GlobalJob;
    this.requests = scaling ? Optional.empty() : new RequestHealth(state, service).reason();
    this.awaitsUpdate =
        !scaling && (isWatched(service) || (spec.isProxied() && isUpdating(service)));
    // The runs of a triggered job are not part of a deployment.
    this.slots = spec.isTriggeredJob() ? List.of() : findSlots();
    TaskCounts counts = TaskCounts.of(state, service, spec);
    this.total =
        switch (spec.mode()) {
          case Mode.Replicated _ -> counts.desired();
          case Mode.Global _ -> Math.max(counts.desired(), slots.size());
          case Mode.ReplicatedJob job -> spec.isTriggeredJob() ? 0 : job.totalCompletions();
          case Mode.GlobalJob _ ->
              spec.isTriggeredJob() ? 0 : counts.desired() + counts.completed();
        };
    // During a scale-down, more tasks than desired can be running.
    this.done =
        Math.min(total, spec.isJob() ? counts.completed() : count(SlotProgress::isConverged));
  }

  /**
   * Returns the progress of a service.
   *
   * @param change the outcome of the change whose progress is requested, or empty for the service's
   *     current spec. A change that has ended determines the state, whatever the tasks do now
   * @param scaling whether the change is a request to scale, which does not wait for a canary
   * @param taskViews renders the few tasks that the result includes
   */
  public static ProgressView of(
      ClusterState state,
      Service service,
      Optional<ChangeOutcome> change,
      boolean scaling,
      Function<Task, TaskView> taskViews) {
    return service.isRemoving()
        ? ProgressView.removed(service.id().toString(), service.meta().name())
        : new ServiceProgress(state, service, change.orElse(CURRENT_SPEC), scaling).view(taskViews);
  }

  /** Includes an update that is about to be rolled back or resumed. */
  private static boolean isWatched(Service service) {
    @Nullable UpdateStatus update = service.update();
    return update != null && update.phase() != null && !service.hasPausedUpdate();
  }

  private static boolean isUpdating(Service service) {
    @Nullable UpdateStatus update = service.update();
    return update != null && update.isInProgress();
  }

  private List<SlotProgress> findSlots() {
    Map<SlotKey, List<Task>> bySlot = new TreeMap<>();
    state
        .tasksOfService(service.id())
        .filter(task -> task.desired() != TaskState.REMOVE && !task.canary())
        .forEach(task -> bySlot.computeIfAbsent(task.slotKey(), _ -> new ArrayList<>()).add(task));
    Predicate<Task> upToDate = upToDateTasks();
    List<SlotProgress> found = new ArrayList<>();
    for (List<Task> tasks : bySlot.values()) {
      tasks.sort(NEWEST_FIRST);
      List<Task> current = tasks.stream().filter(upToDate).toList();
      if (!current.isEmpty() && !(global && isRemovedFromNode(tasks))) {
        found.add(new SlotProgress(state, current, tasks.getFirst()));
      }
    }
    return found;
  }

  /**
   * Returns a predicate that matches up-to-date tasks. If an update is paused and the change does
   * not replace tasks, or if the change only scales during a canary, it matches tasks with either
   * the old or the new spec.
   */
  private Predicate<Task> upToDateTasks() {
    @Nullable UpdateStatus update = service.update();
    return !outcome.replacesTasks()
            && update != null
            && (update.isPaused() || (update.hasCanary() && !awaitsUpdate))
        ? _ -> true
        : RolloutAttempts.of(state, service, spec)::includes;
  }

  /**
   * Returns whether a global service's task was shut down because its node is no longer eligible,
   * or is on a node that is down. Such a slot does not count as missing.
   */
  private boolean isRemovedFromNode(List<Task> tasks) {
    return tasks.stream().anyMatch(Task::shouldRun)
        ? state.awaitsNode(tasks.getFirst())
        : !SlotProgress.hasExited(tasks.getFirst());
  }

  private ProgressView view(Function<Task, TaskView> taskViews) {
    String progressState = progressState();
    @Nullable UpdateStatus update = service.update();
    return new ProgressView(
        service.id().toString(),
        service.meta().name(),
        spec.isOneTimeJob(),
        progressState,
        progressState.equals(ProgressView.DONE) ? "" : message(),
        progressState.equals(ProgressView.DONE) ? null : ReasonView.ofNullable(reason()),
        done,
        total,
        slots.stream().allMatch(SlotProgress::isIdle) && !runsPreStop(),
        state.tasksOfService(service.id()).anyMatch(ServiceProgress::isStopping),
        monitor().toMillis(),
        update != null && update.state() == UpdateStatus.State.ROLLBACK_STARTED
            ? update.message()
            : "",
        slots.isEmpty()
                || waitsFor(ReasonCode.UPDATE_AWAITS_BUDGET)
                || waitsFor(ReasonCode.PORT_AWAITED)
            ? waitMessage()
            : "",
        warning(),
        errorRates(),
        listedSlots(),
        failedTasks()
            .limit(ProgressView.MAX_SLOTS)
            .map(task ->
                new ProgressView.Failure(
                    service.id() + "." + task.slotKey(),
                    TaskMessages.signature(task.status()),
                    taskViews.apply(task)))
            .toList());
  }

  private boolean runsPreStop() {
    return state
        .tasksOfService(service.id())
        .anyMatch(task -> PlacedTask.preStopTimeout(task, state).isPositive());
  }

  private String warning() {
    Optional<String> unverified =
        service
            .updateWarning(spec)
            .filter(_ -> outcome.state() == ChangeOutcome.State.CURRENT && outcome.replacesTasks())
            .map(Reason::message);
    Optional<String> remainingImage =
        RolledBackImage.of(state, service).flatMap(RolledBackImage::warning);
    return Stream.of(portConflict(ReasonCode.PORT_UNAVAILABLE_ON_NODE), unverified, remainingImage)
        .flatMap(Optional::stream)
        .collect(Collectors.joining("; "));
  }

  /** Returns the update's latest comparison of error rates. */
  private String errorRates() {
    @Nullable UpdateStatus update = service.update();
    @Nullable Reason result = service.reviewOrEmpty().errorRate();
    return update == null
            || result == null
            || service.reviewOrEmpty().postponement().isPresent()
            || !outcome.replacesTasks()
            || update.isRollback()
        ? ""
        : result.message();
  }

  private String progressState() {
    return switch (outcome.state()) {
      case COMPLETED -> ProgressView.DONE;
      case SUPERSEDED -> ProgressView.SUPERSEDED;
      case PAUSED, FAILED ->
          failure(ReasonCode.UPDATE_ROLLED_BACK).isEmpty()
              ? ProgressView.FAILED
              : isRollingBack() ? ProgressView.STARTING : ProgressView.ROLLED_BACK;
      case CURRENT ->
          requestProblem()
              .map(it ->
                  it.is(ReasonCode.REQUESTS_FAILING)
                      ? ProgressView.FAILED
                      : ProgressView.MONITORING)
              .orElseGet(this::stateOfTasks);
    };
  }

  /** Returns whether the previous version is on its way, but does not run in every slot yet. */
  private boolean isRollingBack() {
    @Nullable UpdateStatus update = service.update();
    return update != null
        && update.state() == UpdateStatus.State.ROLLBACK_STARTED
        && (stateOfTasks().equals(ProgressView.STARTING) || waitsFor(ReasonCode.NODE_CONNECTING));
  }

  private Optional<Reason> requestProblem() {
    return requests.filter(_ -> stateOfTasks().equals(ProgressView.DONE));
  }

  private String stateOfTasks() {
    long finished = done + count(SlotProgress::hasFailed);
    if (hasNoEligibleNode()) {
      return ProgressView.UNSCHEDULABLE;
    } else if (finished >= total && portConflict(ReasonCode.PORT_UNAVAILABLE).isPresent()) {
      return ProgressView.PORT_UNAVAILABLE;
    } else if (waitsFor(ReasonCode.GROUP_UPDATE_FAILED)
        || (finished < total && awaitsRolledBackDependency())) {
      return ProgressView.STUCK;
    } else if (awaitsUpdate && unplacedCanary().isPresent()) {
      return ProgressView.UNSCHEDULABLE;
    } else if (awaitsUpdate && (done == total || hasCanary())) {
      return ProgressView.MONITORING;
    } else if (finished >= total) {
      return done == total ? ProgressView.DONE : ProgressView.STUCK;
    } else if (finished + count(slot -> slot.isRejected() && !slot.hasFailed()) >= total) {
      return ProgressView.REJECTED;
    } else if (isUpdateWaitingForNode() || count(SlotProgress::isUnplaced) > 0) {
      return ProgressView.UNSCHEDULABLE;
    }
    return waitsFor(ReasonCode.DEPENDENCIES_UNMET)
        ? ProgressView.WAITING_FOR_DEPENDENCY
        : ProgressView.STARTING;
  }

  /** The stored wait reason can be older than a fix, so this evaluates the gate itself. */
  private boolean awaitsRolledBackDependency() {
    ServiceRevision revision = state.serviceRevision(service.revision()).orElseThrow();
    return waitsFor(ReasonCode.DEPENDENCIES_UNMET)
        && DependencyGate.of(state, service, revision)
            .awaitsFix(DependencyGate.Unmet::isRolledBack);
  }

  private boolean hasCanary() {
    return service.update() != null && service.update().phase() == UpdateStatus.Phase.CANARY;
  }

  /** Returns why a canary task has no node. */
  private Optional<Reason> unplacedCanary() {
    return state
        .unassignedTasks(service.id())
        .filter(task -> task.canary() && task.shouldRun())
        .flatMap(task -> state.waitReason(task.id()).stream())
        .findFirst();
  }

  /** A global service or job that runs nowhere has not converged, although it lacks no task. */
  private boolean hasNoEligibleNode() {
    return global && total == 0 && !spec.isTriggeredJob();
  }

  private @Nullable Reason reason() {
    if (outcome.state() != ChangeOutcome.State.CURRENT) {
      return outcome.reason();
    }
    return requestProblem()
        .or(() -> waitReason)
        .orElse(hasNoEligibleNode() ? ReasonCode.NO_ELIGIBLE_NODE.of() : null);
  }

  /** Returns whether an update keeps the old tasks because no node is suitable for new ones. */
  private boolean isUpdateWaitingForNode() {
    return waitsFor(ReasonCode.UPDATE_WAITING) && waitsFor(ReasonCode.NO_SUITABLE_NODE);
  }

  /** Returns why the service has not converged. */
  private String message() {
    if (outcome.state() == ChangeOutcome.State.PAUSED
        && failure(ReasonCode.ERROR_RATE_UNDECIDED).isEmpty()
        && failure(ReasonCode.ROLLBACK_ENDANGERS_DATA).isEmpty()) {
      return "%s (retry with 'skep service update %s')"
          .formatted(outcome.message(), service.meta().name());
    } else if (outcome.state() != ChangeOutcome.State.CURRENT) {
      return outcome.message();
    } else if (hasNoEligibleNode()) {
      return ReasonCode.NO_ELIGIBLE_NODE.of().message();
    } else if (requestProblem().isPresent()) {
      return requestProblem().get().message();
    } else if (waitsFor(ReasonCode.UPDATE_AWAITS_BUDGET)) {
      return "%s; %s (to continue anyway, run 'skep service update --ignore-budget %s')"
          .formatted(describeCount(), waitMessage(), service.meta().name());
    }
    if (!spec.isJob()
        && stateOfTasks().equals(ProgressView.STUCK)
        && !awaitsRolledBackDependency()) {
      return "%s (retry with 'skep service update --force %s')"
          .formatted(describeTasks(), service.meta().name());
    }
    String remedy =
        portConflict.filter(reason -> reason.argument("inUse").isEmpty()).isPresent()
            ? "; raise that limit or publish fewer ports"
            : "; stop that process or publish a different port";
    return portConflict(ReasonCode.PORT_UNAVAILABLE)
        .map(conflict -> conflict + remedy)
        .orElseGet(this::describeTasks);
  }

  private String describeCount() {
    return "%d out of %d tasks are in the desired state".formatted(done, total);
  }

  private String describeTasks() {
    if (awaitsUpdate && unplacedCanary().isPresent()) {
      return "the canary cannot start: " + unplacedCanary().get().message();
    } else if (stateOfTasks().equals(ProgressView.MONITORING)) {
      return waitReason.orElseGet(ReasonCode.ERROR_RATE_PENDING::of).message();
    }
    String summary = describeCount();
    if (isUpdateWaitingForNode()
        || waitsFor(ReasonCode.PORT_AWAITED)
        || (slots.isEmpty() && waitReason.isPresent())) {
      return summary + "; " + waitMessage();
    }
    return firstUnconvergedSlot().map(slot -> summary + "; " + describe(slot)).orElse(summary);
  }

  /** Returns the first slot that has not converged. Slots with a known reason come first. */
  private Optional<ProgressView.Slot> firstUnconvergedSlot() {
    return IntStream.range(0, (int) Math.min(slotCount(), slots.size() + 1L))
        .filter(index -> index == slots.size() || !slots.get(index).isConverged())
        .mapToObj(this::slotView)
        .filter(slot -> !slot.state().equals(TaskState.RUNNING.wireName()))
        .min(Comparator.comparing(slot -> slot.detail().isEmpty()));
  }

  private static String describe(ProgressView.Slot slot) {
    String taskState = slot.state().isEmpty() ? "has no task yet" : "is " + slot.state();
    return slot.label() + " " + taskState + (slot.detail().isEmpty() ? "" : ": " + slot.detail());
  }

  /** Returns the number of slots, including those of a replicated service that have no task. */
  private long slotCount() {
    return spec.mode() instanceof Mode.Replicated ? Math.max(total, slots.size()) : slots.size();
  }

  private List<ProgressView.Slot> listedSlots() {
    if (slotCount() > ProgressView.MAX_SLOTS) {
      return List.of();
    }
    // Omit the excess slots of a scale-down, which would have labels such as "2/1".
    long listed = spec.isJob() ? slotCount() : Math.min(total, slotCount());
    return IntStream.range(0, (int) listed).mapToObj(this::slotView).toList();
  }

  private ProgressView.Slot slotView(int index) {
    String number = (index + 1) + "/" + total;
    if (index >= slots.size()) {
      return new ProgressView.Slot(number, "", "");
    }
    SlotProgress slot = slots.get(index);
    TaskState taskState =
        slot.newest().status().awaitsReadiness() ? TaskState.STARTING : slot.newest().state();
    String node = slot.nodeName();
    String location = global ? "" : node;
    return new ProgressView.Slot(
        global && !node.isEmpty() ? node : number,
        taskState.wireName(),
        taskState == TaskState.RUNNING ? location : slot.problem());
  }

  private Stream<Task> failedTasks() {
    if (outcome.state() != ChangeOutcome.State.CURRENT) {
      String id = failure(ReasonCode.TASK_FAILED).map(cause -> cause.argument("task")).orElse("");
      return state.tasksOfService(service.id()).filter(task -> task.id().toString().equals(id));
    }
    return Stream.concat(
        slots.stream()
            .filter(slot -> !slot.isConverged())
            .flatMap(slot -> slot.lastExit().stream()),
        slots.stream().map(SlotProgress::latest).filter(task -> task.status().awaitsHealthCheck()));
  }

  /**
   * Services without tasks, jobs, and changes that have ended need no monitoring. An update that
   * compares error rates is done only after its monitoring period.
   */
  private Duration monitor() {
    if (total == 0 || spec.isJob() || outcome.state() != ChangeOutcome.State.CURRENT) {
      return Duration.ZERO;
    }
    Duration monitor = errorRates().isEmpty() ? spec.update().monitor() : Duration.ZERO;
    boolean publishes =
        spec.endpoint().ports().stream().anyMatch(port -> port.mode() == PublishMode.INGRESS);
    return publishes && monitor.compareTo(MIN_PORT_MONITOR) < 0 ? MIN_PORT_MONITOR : monitor;
  }

  private static boolean isStopping(Task task) {
    return !task.shouldRun() && task.occupiesNode();
  }

  private long count(Predicate<SlotProgress> condition) {
    return slots.stream().filter(condition).count();
  }

  private boolean waitsFor(ReasonCode code) {
    return waitReason.filter(reason -> reason.has(code)).isPresent();
  }

  /** Returns the message of the service's port conflict, if it has the given code. */
  private Optional<String> portConflict(ReasonCode code) {
    return portConflict.filter(reason -> reason.is(code)).map(Reason::message);
  }

  private String waitMessage() {
    return waitReason.map(Reason::message).orElse("");
  }

  private Optional<Reason> failure(ReasonCode code) {
    return Optional.ofNullable(outcome.reason()).flatMap(reason -> reason.find(code));
  }
}
