package dev.skep.controllers.health;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Event;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Resource;
import dev.skep.api.model.RolloutSpec;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.OneTimeWork;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.HealthView;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Degrades a progressing object that has made no progress within the {@linkplain
 * HealthReason#progressDeadline deadline of its reason}. Like the progress deadline of a Kubernetes
 * deployment, it stops nothing, and the condition ends with the next progress.
 */
public final class ProgressDeadline {
  /** The time to pull an image, or to pass the first health check, before a task is rejected. */
  private static final Duration START_STEP = Duration.ofMinutes(10);

  /**
   * The waits for operations that can take hours, and that fail by their own timeouts or end on
   * request.
   */
  private static final List<ReasonCode> SUPERVISED_WAITS =
      List.of(
          ReasonCode.VOLUME_MOVING,
          ReasonCode.VOLUME_BACKING_UP,
          ReasonCode.NODE_CONNECTING,
          ReasonCode.CANARY_AWAITS_REQUESTS);

  private final ClusterHealth cluster;
  private final ClusterState state;
  private final Instant now;

  ProgressDeadline(ClusterHealth cluster) {
    this.cluster = cluster;
    this.state = cluster.state();
    this.now = cluster.now();
  }

  /**
   * Returns a degraded condition if the deadline has passed, and otherwise the given condition.
   *
   * @param progress the time of the last progress, plus any delay that is expected after it
   */
  public static HealthView apply(HealthView health, Instant progress, Instant now) {
    return missed(health, progress, now)
        .map(deadline ->
            HealthView.degraded(
                HealthReason.STALLED,
                "no progress since %s: %s"
                    .formatted(progress.truncatedTo(ChronoUnit.SECONDS), health.message()),
                deadline))
        .orElse(health);
  }

  /** Applies the deadline to the condition of a stored object. */
  HealthView apply(Resource object, HealthView health) {
    if (missed(health, object.meta().updatedAt(), now).isEmpty()) {
      return health;
    }
    Stream<Instant> times =
        switch (object) {
          case Service service -> ofService(service, health);
          case Node node -> ofDrain(node);
          case FloatingAddress _ -> Stream.of(health.since());
          // Only the last phase of a restore has no timeout.
          case ScheduledBackup backup ->
              busyIf(backup.activeRestores().allMatch(VolumeRestore::isCancelable));
          default -> Stream.empty();
        };
    Instant progress = times.reduce(object.meta().updatedAt(), ProgressDeadline::latest);
    Optional<Reason> budgetWait =
        object instanceof Service service ? budgetWait(service) : Optional.empty();
    if (budgetWait.isPresent() && missed(health, progress, now).isPresent()) {
      return apply(health, progress, now).withRemedies(budgetWait.get().remedies());
    }
    return waitsFor(object, ReasonCode.CANARY_AWAITS_PROMOTION)
        ? missed(health, progress, now)
            .map(since ->
                HealthView.degraded(HealthReason.PROMOTION_REQUIRED, health.message(), since))
            .orElse(health)
        : apply(health, progress, now);
  }

  /** Applies the deadline to the condition of the slot that has the given tasks. */
  HealthView applyToSlot(List<Task> tasks, HealthView health) {
    return apply(
        health,
        tasks.stream().flatMap(this::ofTask).reduce(health.since(), ProgressDeadline::latest),
        now);
  }

  private static Optional<Instant> missed(HealthView health, Instant progress, Instant now) {
    return health.is(HealthView.PROGRESSING)
        ? health
            .knownReason()
            .progressDeadline()
            .map(progress::plus)
            .filter(it -> !now.isBefore(it))
        : Optional.empty();
  }

  private Stream<Instant> ofService(Service service, HealthView health) {
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    Instant changed =
        Stream.of(
                ofTasks(service),
                ofDependencies(spec, health),
                ofNodes(spec, health),
                ofBudget(service, spec))
            .flatMap(times -> times)
            .reduce(health.since(), ProgressDeadline::latest);
    return Stream.concat(Stream.of(changed), ofUpdate(service, spec, changed));
  }

  private Stream<Instant> ofUpdate(Service service, ServiceSpec spec, Instant changed) {
    @Nullable UpdateStatus update = service.update();
    if (update == null || update.isCompleted()) {
      return Stream.empty();
    }
    ServiceSpec.UpdatePolicy policy = spec.policyFor(update);
    Duration delay =
        update.hasCanary()
            ? spec.canary().map(RolloutSpec.Canary::duration).orElse(Duration.ZERO)
            : policy.delay();
    return Stream.of(
            Stream.of(update.startedAt(), changed.plus(delay).plus(policy.monitor())),
            Stream.ofNullable(update.checkRequestedAt()),
            // Only an event records when a phase ended.
            state
                .events()
                .filter(event -> event.object().equals(service.id()) && !event.reportsHealth())
                .map(Event::at),
            ofWait(service))
        .flatMap(times -> times);
  }

  /** A service waits for as long as its dependencies make progress, and only then starts. */
  private Stream<Instant> ofDependencies(ServiceSpec spec, HealthView health) {
    return state
        .dependenciesOf(spec)
        .flatMap(dependency ->
            health.is(HealthReason.WAITING_FOR_DEPENDENCY)
                ? Stream.concat(
                    ofTasks(dependency),
                    busyIf(
                        cluster
                            .ofDependency(dependency)
                            .filter(it -> it.is(HealthView.HEALTHY))
                            .isEmpty()))
                : state.tasksOfService(dependency.id()).map(task -> task.status().at()));
  }

  /** A service waits for its disruption budget for as long as the other members make progress. */
  private Stream<Instant> ofBudget(Service service, ServiceSpec spec) {
    if (budgetWait(service).isEmpty()) {
      return Stream.empty();
    }
    return Stream.concat(
        // An eviction begins with a change to the task's node.
        state
            .tasksOfService(service.id())
            .filter(task -> waitsFor(task, ReasonCode.EVICTION_AWAITS_BUDGET))
            .flatMap(task -> Optional.ofNullable(task.node()).flatMap(state::node).stream())
            .map(node -> node.meta().updatedAt()),
        state.disruptionGroup(spec).flatMap(this::ofTasks));
  }

  private Optional<Reason> budgetWait(Service service) {
    return Stream.concat(Stream.of(service.id()), state.tasksOfService(service.id()).map(Task::id))
        .flatMap(id -> state.waitReason(id).stream())
        .filter(reason -> reason.has(ReasonCode.BUDGET_EXHAUSTED))
        .findFirst();
  }

  /** A change to a node can require a task without changing the service or its other tasks. */
  private Stream<Instant> ofNodes(ServiceSpec spec, HealthView health) {
    return health.is(HealthReason.SCALING)
            || spec.mode() instanceof Mode.Global
            || spec.mode() instanceof Mode.GlobalJob
        ? Stream.concat(
            state.nodes().map(node -> node.meta().updatedAt()),
            state
                .events()
                .filter(event -> event.kind() == Kind.NODE && !event.reportsHealth())
                .map(Event::at))
        : Stream.empty();
  }

  private Stream<Instant> ofDrain(Node node) {
    return Stream.concat(
        state.tasksOnNode(node.id()).flatMap(this::ofTask),
        busyIf(state.volumes().anyMatch(it -> it.isRelocating() && node.id().equals(it.node()))));
  }

  private Stream<Instant> ofTasks(Service service) {
    return state.tasksOfService(service.id()).flatMap(this::ofTask);
  }

  /** Only its author knows how long a job or a migration needs, so running counts as progress. */
  private Stream<Instant> ofTask(Task task) {
    if (task.shouldRun() && task.isServing() && OneTimeWork.isPerformedBy(state, task.service())) {
      return Stream.of(now);
    }
    Duration delay =
        state
            .serviceRevision(task.revision())
            .map(it -> expectedDelay(task, it.spec()))
            .orElse(Duration.ZERO);
    return Stream.concat(
        Stream.of(latest(task.meta().updatedAt(), task.status().at()).plus(delay)),
        task.shouldRun() ? ofWait(task) : Stream.empty());
  }

  /** Returns how long a task can normally remain unchanged. */
  private static Duration expectedDelay(Task task, ServiceSpec spec) {
    ContainerSpec container = spec.task().container();
    if (!task.shouldRun()) {
      return task.occupiesNode() ? container.maxStopDuration() : Duration.ZERO;
    }
    return switch (task.state()) {
      case PREPARING -> START_STEP;
      case STARTING -> START_STEP.plus(container.startAllowance());
      // The state does not record when a prepared task was allowed to start.
      case READY ->
          spec.restart()
              .delay()
              .plus(spec.task().isolation().singletonLease().orElse(Duration.ZERO));
      default -> Duration.ZERO;
    };
  }

  private Stream<Instant> ofWait(Resource object) {
    return Stream.concat(
        state.waitReason(object.id()).flatMap(Reason::until).stream(),
        busyIf(SUPERVISED_WAITS.stream().anyMatch(code -> waitsFor(object, code))));
  }

  private boolean waitsFor(Resource object, ReasonCode code) {
    return state.waitReason(object.id()).filter(reason -> reason.has(code)).isPresent();
  }

  private Stream<Instant> busyIf(boolean busy) {
    return busy ? Stream.of(now) : Stream.empty();
  }

  static Instant latest(Instant first, Instant second) {
    return first.isAfter(second) ? first : second;
  }
}
