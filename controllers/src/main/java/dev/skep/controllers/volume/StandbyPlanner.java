package dev.skep.controllers.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.OneTimeWork;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.StoredVolume;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.VolumeAction;
import dev.skep.api.volume.VolumeRecovery;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the steps that keep the standby copies of one group of volumes current.
 *
 * <p>A round is committed only after the copies of all volumes hold the same capture, and each
 * transfer names the committed round, which the node keeps. Nothing is written to a copy, and no
 * round is given up, while the primary may lack the data.
 */
public final class StandbyPlanner {
  /** Time that a target may be down before it is replaced, unless it has announced a reboot. */
  static final Duration OUTAGE_TIMEOUT = Duration.ofMinutes(3);

  /** Time without progress after which a transfer or the creation of a copy fails. */
  static final Duration STALL_TIMEOUT = Duration.ofMinutes(10);

  /** Timeout of a capture, which reports no progress, and reads the whole volume the first time. */
  static final Duration CAPTURE_TIMEOUT = Duration.ofHours(2);

  /** Timeout of a measurement, which visits every file. */
  static final Duration MEASURE_TIMEOUT = Duration.ofMinutes(5);

  /** Timeout of the steps that only read a node's records. */
  static final Duration QUERY_TIMEOUT = Duration.ofMinutes(1);

  /** Time after which a node that had no room is measured again. */
  static final Duration MEASUREMENT_LIFETIME = Duration.ofMinutes(1);

  /** Shortest time between two checks of a copy that its node does not report. */
  static final Duration CHECK_INTERVAL = Duration.ofSeconds(5);

  /** Number of consecutive failures on a target after which another node is preferred. */
  static final int MAX_TARGET_FAILURES = 5;

  /** Number of failures that are not recorded while a node may still be connecting or stamping. */
  static final int MAX_QUIET_FAILURES = 2;

  /** First delay after a failure that did not freeze the writers. It doubles. */
  private static final Duration MIN_RETRY_DELAY = Duration.ofSeconds(1);

  /** First delay after a failure that may have frozen them, unless the interval is shorter. */
  private static final Duration MIN_PAUSE_RETRY_DELAY = Duration.ofSeconds(30);

  /** Longest delay after a failure, unless it may have frozen them and the interval is longer. */
  static final Duration MAX_RETRY_DELAY = Duration.ofMinutes(1);

  /** Longest wait. Timeouts and the capacity of nodes change without a wake-up. */
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(5);

  static final StandbyStep WAIT = new StandbyStep.Wait(POLL_INTERVAL);

  private final ClusterState state;
  private final StandbyProgress progress;
  private final Instant now;
  private final Standbys.@Nullable Group group;

  /** The volumes of the group, or the one volume that no longer needs its standby. */
  private final List<Volume> volumes;

  private final StandbySnapshot snapshot;

  private StandbyPlanner(ClusterState state, StandbyProgress progress, Instant now) {
    this.state = state;
    this.progress = progress;
    this.now = now;
    this.group = Standbys.groupOf(state, progress.volume()).orElse(null);
    this.volumes =
        group == null ? state.volumeByName(progress.volume()).stream().toList() : group.volumes();
    this.snapshot = new StandbySnapshot(state, volumes, now);
  }

  /**
   * Returns the name of the first volume of each group, and of each other volume that still has a
   * standby.
   */
  public static Set<String> keys(ClusterState state) {
    Set<String> keys = new TreeSet<>();
    state.standbyVolumes().filter(it -> it.standby() != null).forEach(it -> keys.add(it.name()));
    for (Standbys.Group group : Standbys.groups(state)) {
      group.names().forEach(keys::remove);
      keys.add(group.name());
    }
    return keys;
  }

  /** Returns whether a change of a service or volume concerns a standby, or one that is needed. */
  public static boolean isAffectedBy(Change change, ClusterState state) {
    if (change instanceof Change.Updated(Volume before, _) && before.standby() != null) {
      return !Standbys.isRoundResult(change);
    }
    return Standbys.regroupedBy(change, state).stream()
        .anyMatch(it -> it.standby() != null || Standbys.groupOf(state, it.name()).isPresent());
  }

  /** Returns the next step. The caller reports it and its result to the progress. */
  public static StandbyStep next(ClusterState state, StandbyProgress progress, Instant now) {
    return new StandbyPlanner(state, progress, now).plan();
  }

  /**
   * Returns the step that replaces a call in progress, or empty if the call may continue.
   *
   * @param progressAt the start of the call, or the time of its latest progress
   */
  public static Optional<StandbyStep> interruption(
      ClusterState state,
      StandbyProgress progress,
      StandbyStep.Call call,
      Instant progressAt,
      Instant now) {
    StandbyPlanner planner = new StandbyPlanner(state, progress, now);
    if (planner.isSuspended() || !planner.mayContinue(call)) {
      return Optional.of(new StandbyStep.Wait(Duration.ZERO));
    }
    Duration timeout =
        switch (call) {
          case StandbyStep.Check _, StandbyStep.Inspect _, StandbyStep.Reopen _ -> QUERY_TIMEOUT;
          case StandbyStep.Measure _ -> MEASURE_TIMEOUT;
          case StandbyStep.Capture _ -> CAPTURE_TIMEOUT;
          case StandbyStep.Create _,
              StandbyStep.Inherit _,
              StandbyStep.Reuse _,
              StandbyStep.Send _ ->
              STALL_TIMEOUT;
        };
    if (!planner.snapshot.hasPassed(timeout, progressAt)) {
      return Optional.empty();
    }
    Reason stalled =
        ReasonCode.STANDBY_STALLED.of(timeout.toMinutes(), planner.hostname(nodeOf(call)));
    return Optional.of(new StandbyStep.Abort(new StepFailure(stalled.message(), false, stalled)));
  }

  private static Id nodeOf(StandbyStep.Call call) {
    return switch (call) {
      case StandbyStep.Check check -> check.copies().values().iterator().next().node();
      case StandbyStep.Inspect inspect -> inspect.plan().target();
      case StandbyStep.Measure measure -> measure.node();
      case StandbyStep.Capture capture -> capture.plan().primary();
      case StandbyStep.Create create -> create.copy().node();
      case StandbyStep.Inherit inherit -> inherit.round().copy().node();
      case StandbyStep.Reuse reuse -> reuse.copy().node();
      case StandbyStep.Reopen reopen -> reopen.copy().node();
      case StandbyStep.Send send -> send.copy().node();
    };
  }

  private boolean mayContinue(StandbyStep.Call call) {
    if (state.node(nodeOf(call)).filter(node -> !node.isDown()).isEmpty()) {
      return false;
    }
    return call instanceof StandbyStep.Check
        || call instanceof StandbyStep.Reopen
        || call instanceof StandbyStep.Inherit
        || (progress.attempt == null
            ? group != null && findPrimaryProblem(group).isEmpty()
            : isCurrent(progress.attempt));
  }

  /** Returns whether another leader, another key, a move or a restore has taken over. */
  private boolean isSuspended() {
    return state.term() != progress.term()
        || volumes.isEmpty()
        || !volumes.getFirst().name().equals(progress.volume())
        || volumes.stream()
            .anyMatch(volume -> VolumeAction.SEND_ROUND.isBlocked(state, volume.name()));
  }

  private StandbyStep plan() {
    if (isSuspended()) {
      return WAIT;
    }
    StandbyRepair repair = new StandbyRepair(snapshot, progress);
    Optional<StandbyStep> correction = repair.correct();
    if (correction.isPresent()) {
      return correction.get();
    } else if (group != null && progress.attempt != null) {
      return isCurrent(progress.attempt)
          ? continueAttempt(group, progress.attempt)
          : new StandbyStep.Wait(Duration.ZERO);
    }
    return repair
        .reopen()
        .or(() -> group == null ? repair.dropUnwanted() : repair.inherit())
        .or(repair::check)
        .orElseGet(() -> group == null ? WAIT : planRound(group));
  }

  private StandbyStep planRound(Standbys.Group group) {
    Optional<Reason> problem = findPrimaryProblem(group);
    Optional<Node> awaited = VolumeRecovery.findAwaitedNode(state, group.names(), group.primary());
    if (problem.isPresent()) {
      return report(problem.get());
    } else if (awaited.filter(Node::isDown).isPresent()) {
      return report(ReasonCode.VOLUME_UNCONFIRMED.of(group.name(), awaited.get().meta().name()));
    } else if (!snapshot.isReady(group.primary())
        || volumes.stream().anyMatch(Volume::awaitsFirstMount)
        || awaited.isPresent()) {
      return WAIT;
    }
    Optional<StandbyStep> choice = chooseTarget(group);
    if (choice.isPresent()) {
      return choice.get();
    }
    StandbyStep.Plan plan = currentPlan(group).orElseThrow();
    Node target = state.node(plan.target()).orElseThrow();
    if (target.isDown()) {
      return report(ReasonCode.STANDBY_NODE_DOWN.of(target.meta().name()));
    }
    Duration delay = delay(group, plan);
    if (!snapshot.isReady(target.id())) {
      return WAIT;
    } else if (needsPreviousCopy(target)) {
      return new StandbyStep.Wait(MIN_RETRY_DELAY);
    }
    return delay.isPositive()
        ? new StandbyStep.Wait(Collections.min(List.of(delay, POLL_INTERVAL)))
        : new StandbyStep.Inspect(plan);
  }

  /**
   * After a switchover, the previous copy stays unchanged until the services that ask for a standby
   * have started. Another service that keeps failing must not leave them unprotected.
   */
  private boolean needsPreviousCopy(Node target) {
    return volumes.stream()
        .filter(volume -> Standbys.of(volume).previousNodes().contains(target.id()))
        .anyMatch(volume ->
            state
                .standbyServices()
                .flatMap(service -> state.tasksOfService(service.id()))
                .filter(task -> task.shouldRun() && task.state() != TaskState.RUNNING)
                .filter(task -> !OneTimeWork.isPerformedBy(state, task.service()))
                .anyMatch(task -> VolumeUse.follows(state, task, volume.name())));
  }

  private Optional<Reason> findPrimaryProblem(Standbys.Group group) {
    String host = volumes.getFirst().hostname();
    return state.node(group.primary()).filter(node -> !node.isDown()).isEmpty()
        ? Optional.of(ReasonCode.STANDBY_PRIMARY_DOWN.of(host))
        : volumes.stream()
            .filter(Volume::isMissingOrOutdated)
            .findFirst()
            .map(volume -> ReasonCode.STANDBY_PRIMARY_WITHOUT_DATA.of(volume.name(), host));
  }

  /** Returns the time until the next attempt. */
  private Duration delay(Standbys.Group group, StandbyStep.Plan plan) {
    Duration every = group.spec().every();
    StandbyProgress.Failures failures = progress.failuresOf(plan);
    if (failures.count() > 0) {
      Duration first =
          failures.paused()
              ? Collections.min(List.of(every, MIN_PAUSE_RETRY_DELAY))
              : MIN_RETRY_DELAY;
      Duration max =
          failures.paused() ? Collections.max(List.of(every, MAX_RETRY_DELAY)) : MAX_RETRY_DELAY;
      Duration doubled = first.multipliedBy(1L << Math.min(failures.count() - 1, Short.SIZE));
      return snapshot.remaining(Collections.min(List.of(doubled, max)), failures.at());
    }
    // A recorded problem has ended by now, and only a round clears it.
    return group
        .latest()
        .filter(round -> round.copy().node().equals(plan.target()) && group.problem().isEmpty())
        // The first round after a switchover is the slowest, so it does not wait.
        .filter(_ -> !Standbys.of(volumes.getFirst()).previousNodes().contains(plan.target()))
        .map(round ->
            snapshot.remaining(
                every, Objects.requireNonNullElse(progress.completedStart, round.capturedAt())))
        .orElse(Duration.ZERO);
  }

  /** Returns a step that changes the target, or empty if all volumes have a usable one. */
  private Optional<StandbyStep> chooseTarget(Standbys.Group group) {
    StandbyPlacement placement = new StandbyPlacement(state, group);
    Optional<Node> current =
        volumes.stream()
            .sorted(Comparator.comparing(volume -> Standbys.of(volume).latest() == null))
            .flatMap(volume -> Stream.ofNullable(Standbys.of(volume).target()))
            .flatMap(copy -> state.node(copy.node()).stream())
            .filter(node -> !node.id().equals(group.primary()) && !placement.isExcluded(node))
            .findFirst();
    for (Node node : placement.rank()) {
      if (snapshot.isReady(node.id())
          && findMeasuredProblem(node).isEmpty()
          && current.filter(it -> !isWorthReplacing(placement, group, it, node)).isEmpty()) {
        return measurement(node).isPresent()
            ? snapshot.update(volume -> withTarget(volume, node))
            : Optional.of(new StandbyStep.Measure(group.names(), group.primary(), node.id()));
      }
    }
    if (current.isPresent()) {
      return snapshot.update(volume -> withTarget(volume, current.get()));
    }
    Reason problem = placement.explain(this::findMeasuredProblem);
    return Optional.of(
        snapshot
            .update(volume -> Standbys.of(volume).withTarget(null).withProblem(problem))
            .orElse(WAIT));
  }

  private boolean isWorthReplacing(
      StandbyPlacement placement, Standbys.Group group, Node current, Node other) {
    if (other.id().equals(current.id())) {
      return false;
    } else if (current.isDown()) {
      @Nullable Instant since = current.status().downSince();
      return !placement.hasData(current.id())
          || (VolumeRecovery.isLost(current, now)
              && (since == null || snapshot.hasPassed(OUTAGE_TIMEOUT, since)));
    } else if (findMeasuredProblem(current)
            .filter(it -> it.is(ReasonCode.STANDBY_NODE_FULL))
            .isPresent()
        || current.hasDiskPressure()) {
      return true;
    } else if (currentPlan(group)
        .filter(it -> progress.failuresOf(it).onTarget() >= MAX_TARGET_FAILURES)
        .isPresent()) {
      // Each new target starts with short delays, so taking turns would freeze the writers often.
      return !progress.hasKeptFailing(other.id(), now) || placement.hasData(other.id());
    }
    // A node that has kept failing is not an improvement, although it looks like one.
    return other.availability() == Node.Availability.ACTIVE
        && !progress.hasKeptFailing(other.id(), now)
        && (current.availability() == Node.Availability.DRAIN
            || placement.lacksCapacity(current)
            || (placement.hasConflict(current) == placement.hasConflict(other)
                ? placement.sharedLabels(other) < placement.sharedLabels(current)
                : placement.hasConflict(current)));
  }

  private Standby withTarget(Volume volume, Node node) {
    Standby standby = Standbys.of(volume);
    // A host that has joined again can become the target before it has reported its copy.
    Optional<Standby.Copy> existing = StandbyPlacement.latestOn(volume, node.id());
    if (standby.target() != null && standby.target().node().equals(node.id())) {
      return standby.withTarget(existing.orElse(standby.target()));
    }
    Id unique = Id.derive(volume.id(), "standby", state.revision().value());
    // A first copy is not stale because of an earlier target's problem.
    return standby
        .withProblem(null)
        .withTarget(
            existing.orElseGet(
                () -> Standbys.newCopy(volume, node.id(), node.meta().name(), unique)));
  }

  private Optional<StandbyProgress.Measurement> measurement(Node node) {
    return Optional.ofNullable(progress.measurements.get(node.id()))
        .filter(it -> !snapshot.hasPassed(MEASUREMENT_LIFETIME, it.at()));
  }

  private Optional<Reason> findMeasuredProblem(Node node) {
    return measurement(node).map(StandbyProgress.Measurement::problem);
  }

  /** Returns what an attempt would copy now, or empty if the volumes have no common target. */
  private Optional<StandbyStep.Plan> currentPlan(Standbys.Group group) {
    Map<String, VolumeStamp> stamps = new TreeMap<>();
    Map<String, Standby.Copy> targets = new TreeMap<>();
    Map<String, Instant> updatedAt = new TreeMap<>();
    for (Volume volume : volumes) {
      Standby.@Nullable Copy target = Standbys.of(volume).target();
      if (target == null) {
        return Optional.empty();
      }
      stamps.put(volume.name(), volume.stamp());
      targets.put(volume.name(), target);
      updatedAt.put(volume.name(), volume.meta().updatedAt());
    }
    return Optional.of(new StandbyStep.Plan(group.primary(), stamps, targets, updatedAt))
        .filter(_ -> targets.values().stream().map(Standby.Copy::node).distinct().count() == 1);
  }

  private boolean isCurrent(StandbyProgress.Attempt attempt) {
    return group != null
        && findPrimaryProblem(group).isEmpty()
        && currentPlan(group).equals(Optional.of(attempt.plan))
        && state.node(attempt.plan.target()).filter(node -> !node.isDown()).isPresent();
  }

  private StandbyStep continueAttempt(Standbys.Group group, StandbyProgress.Attempt attempt) {
    Node target = state.node(attempt.plan.target()).orElseThrow();
    int failures = progress.failuresOf(attempt.plan).count();
    if (attempt.failure != null) {
      // A node stamps a volume just after a change of the binding, and reconnects after an
      // election. Any update or switchover can start a task during a capture.
      boolean early =
          attempt.failure.unreachable()
              || attempt.failure.reason().is(ReasonCode.CAPTURE_WRITER_STARTED)
              || attempt.failedStep instanceof StandbyStep.Reuse
              || volumes.stream().anyMatch(it -> it.expectedStamp().isEmpty());
      return early && failures < MAX_QUIET_FAILURES
          ? new StandbyStep.Retry()
          : fail(attempt.failure.reason());
    }
    List<Volume> absent = volumes.stream().filter(it -> !hasCopy(attempt, it)).toList();
    for (Volume volume : absent) {
      @Nullable StoredVolume other = observed(attempt, volume).existing().orElse(null);
      if (other != null && (other.incomplete() || !StandbyPlacement.isReusable(volume, target))) {
        // The cleanup is about to delete an abandoned copy.
        return other.incomplete() && failures < MAX_QUIET_FAILURES
            ? new StandbyStep.Retry()
            : fail(
                ReasonCode.STANDBY_NODE_UNSUITABLE
                    .of(target.meta().name())
                    .causedBy(StandbyPlacement.explainNameInUse(volume, target)));
      }
    }
    // A measurement finds a full disk without freezing the writers.
    boolean measured =
        attempt.measured
            || (failures == 0
                && measurement(target).filter(it -> it.problem() == null).isPresent());
    if (attempt.captured == null && !measured && (failures > 0 || !absent.isEmpty())) {
      return new StandbyStep.Measure(group.names(), group.primary(), target.id());
    }
    StandbyProgress.@Nullable Captured captured = attempt.captured;
    if (captured == null) {
      Id id =
          Id.derive(
              volumes.getFirst().id(),
              "capture",
              state.revision().value(),
              progress.term(),
              progress.captures);
      return new StandbyStep.Capture(attempt.plan, id, group.spec().maxPause());
    } else if (!absent.isEmpty()) {
      // The capture has shown that the primary has the data, so a previous copy can be given up.
      Volume volume = absent.getFirst();
      return observed(attempt, volume).existing().isPresent()
          ? new StandbyStep.Reuse(volume.name(), copyOf(attempt, volume), volume.generation())
          : new StandbyStep.Create(group.primary(), volume.name(), copyOf(attempt, volume));
    }
    for (Volume volume : volumes) {
      if (!attempt.sent.contains(volume.name())
          && !StandbyProgress.holds(observed(attempt, volume).rounds(), captured.id())) {
        Standby.Copy copy = copyOf(attempt, volume);
        Optional<Id> keep =
            Optional.ofNullable(Standbys.of(volume).latest())
                .filter(round -> round.copy().equals(copy))
                .map(Standby.Round::capture);
        return new StandbyStep.Send(
            group.primary(),
            volume.name(),
            copy,
            captured.id(),
            captured.at(),
            keep,
            captured.marks().get(volume.name()));
      }
    }
    return new StandbyStep.Update(
        snapshot.apply(volume -> withRound(volume, copyOf(attempt, volume), captured)).stream()
            .map(it ->
                Optional.ofNullable(captured.marks().get(it.name()))
                    .map(mark -> mark.recordIn(it))
                    .orElse(it))
            .toList(),
        StandbyStep.Update.Outcome.COMPLETED);
  }

  private static Standby withRound(
      Volume volume, Standby.Copy copy, StandbyProgress.Captured captured) {
    Standby standby = Standbys.of(volume);
    Duration pause =
        standby.latest() != null && standby.latest().capture().equals(captured.id())
            ? standby.latest().pause()
            : captured.pause();
    long bytes = captured.bytes().getOrDefault(volume.name(), 0L);
    return standby
        .withLatest(new Standby.Round(copy, captured.id(), captured.at(), pause, bytes))
        .withInherited(null)
        .withProblem(null)
        .withPreviousNodes(standby.without(copy.node()).previousNodes());
  }

  private static boolean hasCopy(StandbyProgress.Attempt attempt, Volume volume) {
    StandbyProgress.Observation observed = observed(attempt, volume);
    return attempt.created.contains(volume.name())
        || !observed.rounds().isEmpty()
        || observed
            .existing()
            .filter(it -> it.incomplete() && it.copy().equals(copyOf(attempt, volume).id()))
            .isPresent();
  }

  private static StandbyProgress.Observation observed(
      StandbyProgress.Attempt attempt, Volume volume) {
    return Objects.requireNonNull(attempt.observed.get(volume.name()));
  }

  private static Standby.Copy copyOf(StandbyProgress.Attempt attempt, Volume volume) {
    return Objects.requireNonNull(attempt.plan.targets().get(volume.name()));
  }

  private StandbyStep fail(Reason problem) {
    return new StandbyStep.Update(
        snapshot.apply(volume -> {
          Standby standby = Standbys.of(volume);
          return standby.withProblem(problem).withSkippedRounds(standby.skippedRounds() + 1);
        }),
        StandbyStep.Update.Outcome.FAILED);
  }

  /** Records why no attempt can start, and waits once that is recorded. */
  private StandbyStep report(Reason problem) {
    return snapshot.update(volume -> Standbys.of(volume).withProblem(problem)).orElse(WAIT);
  }

  private String hostname(Id node) {
    return state.node(node).map(it -> it.meta().name()).orElse(node.toString());
  }
}
