package dev.skep.controllers.runtime;

import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.Blob;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Resource;
import dev.skep.api.model.RolloutReview;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.ApplyResult;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.OneTimeWork;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.SealedValue;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.service.TriggeredJobController;
import dev.skep.controllers.slots.PlacedTask;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Runs the controllers on a private copy of the cluster state, with a virtual clock and ideal
 * nodes: no node fails, every canary is promoted, every migration completes, and every container
 * starts and stops immediately. Only the work that follows from the given changes is performed, so
 * the cost does not depend on the rest of the cluster. Instances are not thread-safe.
 */
public final class Speculation {
  /**
   * Virtual time without a change after which the state counts as settled. It ends the polling of
   * controllers that wait for something that never happens.
   */
  private static final Duration MAX_IDLE_TIME = Duration.ofDays(1);

  /** Node failures cannot be predicted, and the other controllers do not start or stop tasks. */
  private static final Set<String> SKIPPED_PACKAGES =
      Set.of("nodeavailability", "gc", "gitsync", "stack");

  private static final List<Controller<?, ?>> CONTROLLERS =
      StandardControllers.all().stream()
          .filter(controller -> !SKIPPED_PACKAGES.contains(controller.eventSource()))
          .toList();

  private static final Id NO_ID = new Id(0, 0);
  private static final SealedValue NO_CONTENT =
      new SealedValue(NO_ID, Bytes.EMPTY, Bytes.EMPTY, Bytes.EMPTY);

  private final WorkQueue queue = new WorkQueue(DriverSettings.defaults().backoff());
  private final Set<WorkItem<?, ?>> reconciled = new LinkedHashSet<>();
  private final Set<Id> services = new LinkedHashSet<>();
  private final List<Mutation> reports = new ArrayList<>();
  private final List<Task> canaries = new ArrayList<>();
  private ClusterState state;
  private Instant now;

  /**
   * Creates a speculation that has no work yet.
   *
   * @param now the initial time of the virtual clock
   */
  public Speculation(ClusterState state, Instant now) {
    this.state = state;
    this.now = now.isAfter(state.time()) ? now : state.time();
  }

  /**
   * Applies mutations to a copy of the state. A dry run does not stage the content of secrets and
   * configs, so missing blobs are replaced with empty ones.
   */
  public static ApplyResult apply(ClusterState state, List<Mutation> mutations, Instant now) {
    Stream<Mutation> blobs =
        mutations.stream()
            .flatMap(mutation ->
                mutation instanceof Mutation.Put(Resource resource)
                    ? resource.contents().stream()
                    : Stream.empty())
            .map(PayloadVersion::blob)
            .distinct()
            .filter(blob -> state.resource(Kind.BLOB, blob).isEmpty())
            .map(blob -> new Mutation.Put(new Blob(Metadata.of(blob, "", Map.of()), NO_CONTENT)));
    Id id = Id.derive(NO_ID, "speculation", state.revision().value());
    List<Mutation> all = Stream.concat(blobs, mutations.stream()).toList();
    return state.apply(new LogEntry(Transaction.of(id, all), now));
  }

  /** Returns the current speculative state. */
  public ClusterState state() {
    return state;
  }

  /** Returns the IDs of the services that have been involved so far. */
  public Set<Id> services() {
    return Collections.unmodifiableSet(services);
  }

  /** Returns the canary tasks that have been created so far. */
  public List<Task> canaries() {
    return List.copyOf(canaries);
  }

  /** Applies mutations and queues the work that they cause. Returns false if they are rejected. */
  public boolean commit(List<Mutation> mutations) {
    ApplyResult result = apply(state, mutations, now);
    if (!(result.outcome() instanceof TransactionOutcome.Accepted)) {
      return false;
    }
    state = result.state();
    for (Change change : result.changes()) {
      if (!(change instanceof Change.EventRecorded)) {
        enqueueAffected(change);
      }
      if (change instanceof Change.Created(Task task) && task.canary()) {
        canaries.add(task);
      }
      switch (change.resource()) {
        case Service service -> involve(service.id());
        case Task task when services.contains(task.service()) -> simulateNode(task);
        case Task task -> involve(task.service());
        case null, default -> {}
      }
    }
    return true;
  }

  /**
   * Queues the work that another speculation has performed. If this speculation lacks the other's
   * initial commit, the results differ only by the effects of that commit.
   */
  public void repeat(Speculation other) {
    other.reconciled.forEach(queue::add);
    other.services.forEach(this::involve);
  }

  /**
   * Runs the controllers until the state has settled.
   *
   * @param hasTime called before each step to check whether the caller's time budget allows it
   * @return false if the time budget ended first
   */
  public boolean settle(BooleanSupplier hasTime) {
    while (hasTime.getAsBoolean()) {
      if (!reports.isEmpty()) {
        List<Mutation> batch = List.copyOf(reports);
        reports.clear();
        commit(batch);
      } else if (!queue.isIdle()) {
        reconcile(Objects.requireNonNull(queue.next()));
      } else if (!passReviews()) {
        Instant horizon = state.time().plus(MAX_IDLE_TIME);
        Optional<Instant> next = queue.nextTimer().filter(horizon::isAfter);
        if (next.isEmpty()) {
          return true;
        }
        // Controllers that poll run less often the longer nothing has changed.
        now =
            Collections.max(
                List.of(next.get(), now.plus(Duration.between(state.time(), now).dividedBy(10))));
        queue.enqueueDue(now);
      }
    }
    return false;
  }

  /** Promotes canaries and answers the checks of error rates. Returns whether one was waiting. */
  private boolean passReviews() {
    List<Mutation> answers = new ArrayList<>();
    for (Service service : services.stream().flatMap(id -> state.service(id).stream()).toList()) {
      if (service.hasWatchedUpdate() && !service.reviewOrEmpty().isFinal()) {
        RolloutReview passed =
            new RolloutReview(
                true,
                ReasonCode.ERROR_RATE_UNKNOWN.of(0, 0, 0, 0),
                Objects.requireNonNull(service.update()).checkRequestedAt());
        if (!passed.equals(service.review())) {
          answers.add(new Mutation.Put(service.withReview(passed)));
        }
      }
    }
    return !answers.isEmpty() && commit(answers);
  }

  private void reconcile(WorkItem<?, ?> work) {
    reconciled.add(work);
    Plan plan =
        ControllerDriver.withWaitReasonMutations(
            work.plan(state, Observations.none(), now).orElseGet(Plan::empty), state);
    // The clock must advance, because a plan without mutations can be due immediately. The
    // step grows while nothing changes, so that a controller that polls runs only a few times.
    Duration idle =
        plan.mutations().isEmpty() ? Duration.between(state.time(), now) : Duration.ZERO;
    Instant earliest = now.plus(idle).plusMillis(1);
    // Future runs of a job are not effects of a change, and its schedule would never settle.
    if (!(work.controller() instanceof TriggeredJobController)) {
      queue.requeueAt(work, plan.requeueAt().map(at -> at.isAfter(earliest) ? at : earliest));
    }
    if (!plan.mutations().isEmpty() && commit(plan.mutations())) {
      queue.endTurn(work.controller());
    }
  }

  private void enqueueAffected(Change change) {
    CONTROLLERS.forEach(controller -> enqueueAffected(controller, change));
  }

  private <K> void enqueueAffected(Controller<K, ?> controller, Change change) {
    controller
        .affectedKeys(change, state)
        .forEach(key -> queue.add(new WorkItem<>(controller, key)));
  }

  /**
   * Resumes the work in progress of a service, its dependencies and its disruption group, because
   * the service's next steps can wait for that work.
   */
  private void involve(Id first) {
    Deque<Id> remaining = new ArrayDeque<>(List.of(first));
    while (!remaining.isEmpty()) {
      Id service = remaining.pop();
      if (services.add(service)) {
        state.tasksOfService(service).forEach(this::resume);
        state.spec(service).stream()
            .flatMap(state::disruptionGroup)
            .map(Service::id)
            .sorted()
            .forEach(remaining::add);
        state.spec(service).stream()
            .flatMap(state::dependenciesOf)
            .map(Service::id)
            .forEach(remaining::add);
      }
    }
  }

  private void resume(Task task) {
    simulateNode(task);
    if (task.shouldRun() && task.state() != TaskState.RUNNING) {
      enqueueAffected(new Change.Created(task));
    }
  }

  /** Queues the status report with which the task's node would confirm its desired state. */
  private void simulateNode(Task task) {
    TaskState target = task.desired() == TaskState.REMOVE ? TaskState.SHUTDOWN : task.desired();
    if (target == TaskState.RUNNING && OneTimeWork.isPerformedBy(state, task.service())) {
      target = TaskState.COMPLETE;
    }
    if (PlacedTask.of(task, state).mayBeRunning() && target.isAfter(task.state())) {
      reports.add(new Mutation.ReportTask(task.id(), task.node(), Task.Status.of(target, "")));
    }
  }
}
