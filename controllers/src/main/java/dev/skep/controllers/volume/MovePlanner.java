package dev.skep.controllers.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.Quantities;
import dev.skep.api.volume.Switchovers;
import dev.skep.api.volume.VolumeAction;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.volume.VolumeOperation.Relocation;
import dev.skep.controllers.Observations;
import dev.skep.controllers.disruption.StopTime;
import dev.skep.controllers.placement.MoveTargets;
import dev.skep.controllers.placement.PlacementCheck;
import dev.skep.controllers.slots.VolumeDisruption;
import dev.skep.controllers.volume.MoveProgress.Observation;
import dev.skep.controllers.volume.MoveProgress.Pass;
import dev.skep.controllers.volume.MoveProgress.Space;
import dev.skep.controllers.volume.MoveProgress.Stage;
import dev.skep.controllers.volume.MoveStep.Awaited;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the steps of a volume move. It copies the data while the tasks run, and stops them only
 * when nothing else can be done beforehand.
 *
 * <p>A move never changes the original. On the target, it deletes only an unfinished copy or a
 * volume that the user asked to replace, and only after it has seen the original. It never deletes
 * a copy that it has completed, because users can see that copy and may already rely on it. {@link
 * CleanupPlanner} deletes the incomplete copies of a move that has failed.
 *
 * <p>A switchover adopts the standby copy instead of creating one, and never deletes it.
 */
public final class MovePlanner {
  /**
   * Time that a node has to become reachable while the tasks are stopped. Nodes reconnect within
   * seconds of an election.
   */
  static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(15);

  /** Time that a node has to become reachable while the tasks run. It allows for a reboot. */
  static final Duration OUTAGE_TIMEOUT = Duration.ofMinutes(5);

  /** Time that a source may be down while the tasks run. The move blocks a restore until then. */
  static final Duration SOURCE_DOWN_TIMEOUT = Duration.ofMinutes(1);

  /** Time after a live pass at which a move fails if a job still uses one of its volumes. */
  static final Duration JOB_TIMEOUT = Duration.ofHours(1);

  /** Time after a live pass at which a move fails if a disruption budget still blocks it. */
  static final Duration BUDGET_TIMEOUT = Duration.ofHours(1);

  /** Time without progress after which a move fails. */
  static final Duration STALL_TIMEOUT = Duration.ofMinutes(10);

  /**
   * Maximum number of live passes in one term, because a service can write faster than the copy.
   */
  static final int MAX_LIVE_PASSES = 8;

  /** Maximum number of passes in one term that a lost connection may interrupt. */
  static final int MAX_FAILED_PASSES = 20;

  /** A pass that reads at most this many bytes takes little longer than one without changes. */
  static final long SMALL_PASS_BYTES = 8L << 20;

  /** A pass shrinks if it reads or sends less than this share of what its predecessor did. */
  private static final double SHRINK_RATIO = 0.75;

  /** Age at which a pass no longer predicts the final pass, because the move has waited since. */
  static final Duration MAX_PASS_AGE = Duration.ofSeconds(5);

  private final ClusterState state;
  private final MoveProgress progress;
  private final Instant now;
  private final Id target;

  /** The volumes of the move, which are empty once it has ended. */
  private final List<Volume> volumes;

  private MovePlanner(ClusterState state, MoveProgress progress, Instant now) {
    this.state = state;
    this.progress = progress;
    this.now = now;
    this.target = progress.move().target();
    this.volumes = VolumeMoves.of(state, progress.move().attempt());
  }

  /**
   * Returns the next step. It is {@link MoveStep.Done} once the move or the term has ended, and if
   * the move must be started again with a new bandwidth limit.
   *
   * @param nodes supplies the results of the target's image pulls
   */
  public static MoveStep next(
      ClusterState state, Observations nodes, MoveProgress progress, Instant now) {
    MovePlanner planner = new MovePlanner(state, progress, now);
    return planner.interruption().orElseGet(() -> planner.plan(nodes));
  }

  /** Returns the step that replaces a step in progress, or empty if that step may continue. */
  public static Optional<MoveStep> interruption(
      ClusterState state, MoveProgress progress, Instant now) {
    return new MovePlanner(state, progress, now).interruption();
  }

  private Optional<MoveStep> interruption() {
    if (state.term() != progress.term()
        || volumes.isEmpty()
        || move().bytesPerSecond() != progress.move().bytesPerSecond()) {
      return Optional.of(new MoveStep.Done());
    }
    return findSourceOutage()
        .or(() -> findOutage(target, OUTAGE_TIMEOUT))
        .or(() ->
            findUnavailableTarget()
                .or(this::findUnstoppableTask)
                .or(this::findStall)
                .map(this::abort));
  }

  private Volume.Move move() {
    return Relocation.of(volumes.getFirst()).orElseThrow().move();
  }

  /** A move must not delay the failover of a volume that has a standby. */
  private Optional<MoveStep> findSourceOutage() {
    boolean hasStandby = volumes.stream().anyMatch(volume -> volume.standby() != null);
    return isIndependentOfSource()
        ? Optional.empty()
        : findOutage(progress.source(), hasStandby ? Duration.ZERO : SOURCE_DOWN_TIMEOUT);
  }

  /**
   * Returns whether this is a switchover whose copies are verified. It finishes even if the source
   * fails, because the alternative is a failover, which loses writes.
   */
  private boolean isIndependentOfSource() {
    return move().phase() == Volume.Move.Phase.SWITCHING && !progress.standbyCopies().isEmpty();
  }

  private Optional<MoveStep> findOutage(Id id, Duration timeout) {
    Optional<Node> node = state.node(id);
    if (node.isEmpty()) {
      return Optional.of(abort(unavailable(id, ReasonCode.NODE_REMOVED)));
    }
    boolean waits = !move().stopsTasks() && now.isBefore(progress.progressAt().plus(timeout));
    return node.filter(Node::isDown)
        .map(_ -> waits ? new MoveStep.Retry() : abort(unavailable(id, ReasonCode.NODE_DOWN)));
  }

  private Optional<Reason> findUnavailableTarget() {
    if (targetNode().isShuttingDown()
        && !move().stopsTasks()
        && state.node(progress.source()).filter(Node::isShuttingDown).isPresent()) {
      // The source's host waits for the move.
      return Optional.of(unavailable(target, ReasonCode.NODE_DISCONNECTED));
    }
    return switch (targetNode().availability()) {
      case ACTIVE -> Optional.empty();
      case PAUSE -> Optional.of(unavailable(target, ReasonCode.NODE_PAUSED));
      case DRAIN -> Optional.of(unavailable(target, ReasonCode.NODE_DRAINED));
    };
  }

  /** An update during the move can add a task that does not follow the binding. */
  private Optional<Reason> findUnstoppableTask() {
    return progress.volumes().stream()
        .flatMap(name ->
            VolumeUse.usersOn(state, progress.source(), name).stream()
                .filter(task -> task.shouldRun() && !VolumeUse.follows(state, task, name)))
        .map(this::serviceName)
        .min(Comparator.naturalOrder())
        .map(service ->
            ReasonCode.VOLUME_USED_BY_UNPINNED_TASK.of(service, hostname(progress.source())));
  }

  private Optional<Reason> findStall() {
    // The tasks that have stopped count too, because they have used the time.
    Stream<Task> stopping =
        state
            .tasksOnNode(progress.source())
            .filter(task ->
                progress.volumes().stream().anyMatch(name -> VolumeUse.follows(state, task, name)));
    Duration stop = move().stopsTasks() ? StopTime.allowed(state, stopping) : Duration.ZERO;
    if (now.isBefore(progress.progressAt().plus(STALL_TIMEOUT).plus(stop))) {
      return Optional.empty();
    }
    String activity =
        switch (move().phase()) {
          case COPYING -> progress.passes().isEmpty() ? "copying" : "copying or pulling";
          case STOPPING -> users().findAny().isPresent() ? "stopping" : "copying";
          case SWITCHING -> "flushing";
        };
    return Optional.of(ReasonCode.VOLUME_MOVE_STALLED.of(STALL_TIMEOUT.toMinutes(), activity));
  }

  private MoveStep plan(Observations nodes) {
    @Nullable StepFailure failure = progress.failure();
    if (failure != null) {
      Duration timeout = move().stopsTasks() ? CONNECT_TIMEOUT : OUTAGE_TIMEOUT;
      return mayRetry(failure, timeout) && progress.failedPasses() < MAX_FAILED_PASSES
          ? new MoveStep.Retry()
          : abort(failure.reason());
    }
    return switch (move().phase()) {
      case COPYING -> planCopy(nodes);
      case STOPPING -> planFinalPass();
      case SWITCHING -> planSwitch();
    };
  }

  private MoveStep planCopy(Observations nodes) {
    // The first pass runs while the target pulls the images, and during a backup or a job.
    Optional<MoveStep> delay = progress.passes().isEmpty() ? Optional.empty() : findDelay(nodes);
    if (delay.isPresent()) {
      return delay.get();
    } else if (progress.observed().isEmpty()) {
      return new MoveStep.Inspect(false);
    }
    Optional<Reason> problem =
        findInAny(checks()::findSourceProblem).or(() -> findInAny(checks()::findConflict));
    @Nullable Space space = progress.space();
    if (problem.isPresent()) {
      return abort(problem.get());
    } else if (space == null) {
      return new MoveStep.Measure();
    } else if (space.neededBytes() > space.availableBytes()) {
      return abort(
          ReasonCode.VOLUME_TARGET_FULL.of(
              hostname(target),
              Quantities.bytes(space.neededBytes()),
              Quantities.bytes(space.availableBytes())));
    }
    for (Observation observed : progress.observed()) {
      if (!progress.copies().containsKey(observed.name())) {
        if (checks().isReusable(observed)) {
          return reuse(observed.name());
        }
        return observed
            .target()
            .<MoveStep>map(MoveStep.Delete::new)
            .orElseGet(() ->
                new MoveStep.Create(
                    observed.source().orElseThrow(),
                    progress.newCopy(state.volumeByName(observed.name()).orElseThrow())));
      }
    }
    return needsLivePass()
        ? new MoveStep.LivePass()
        : findObstacle().map(this::abort).orElseGet(MoveStep.Stop::new);
  }

  /** The node first has to record that its copy is outdated. */
  private MoveStep reuse(String name) {
    Volume volume = state.volumeByName(name).orElseThrow();
    return Objects.requireNonNull(targetNode().description().volumeStamp(name)).bound()
        ? new MoveStep.Wait(Awaited.INVENTORY)
        : new MoveStep.Reuse(
            name,
            progress.standbyCopies().getOrDefault(name, progress.newCopy(volume)),
            volume.generation(),
            Switchovers.inheritedOn(volume, target));
  }

  /** Returns whether another pass is likely to shorten the final pass. */
  private boolean needsLivePass() {
    List<Pass> passes = progress.passes();
    if (passes.isEmpty() || passes.size() >= MAX_LIVE_PASSES) {
      return passes.isEmpty();
    }
    Pass last = passes.getLast();
    if (now.isAfter(last.finishedAt().plus(MAX_PASS_AGE))) {
      return true;
    } else if (last.changedBytes() <= SMALL_PASS_BYTES) {
      return false;
    }
    return passes.size() == 1 || shrinks(passes.get(passes.size() - 2), last);
  }

  private static boolean shrinks(Pass earlier, Pass later) {
    return later.changedBytes() < SHRINK_RATIO * earlier.changedBytes()
        || (later.sentBytes() > SMALL_PASS_BYTES
            && later.sentBytes() < SHRINK_RATIO * earlier.sentBytes());
  }

  /**
   * Returns a step that waits for something that the stop would interrupt, or that would prolong
   * the pause.
   */
  private Optional<MoveStep> findDelay(Observations nodes) {
    Optional<Task> job =
        volumes.stream().flatMap(it -> VolumeMoves.findRunningJob(state, it).stream()).findFirst();
    if (volumes.stream()
        .anyMatch(volume -> VolumeAction.STOP_FOR_MOVE.isBlocked(state, volume.name()))) {
      return Optional.of(new MoveStep.Wait(Awaited.BACKUP));
    } else if (job.isPresent()) {
      return Optional.of(
          now.isBefore(progress.passes().getLast().finishedAt().plus(JOB_TIMEOUT))
              ? new MoveStep.Wait(Awaited.JOB)
              : abort(
                  ReasonCode.VOLUME_USED_BY_JOB.of(
                      serviceName(job.get()), JOB_TIMEOUT.toMinutes())));
    } else if (sourceNode().isDrained() && MoveOrder.awaitsDependency(state, move().attempt())) {
      return Optional.of(new MoveStep.Wait(Awaited.DEPENDENCY));
    } else if (!targetNode().acceptsTasks() || !canSend()) {
      return Optional.of(new MoveStep.Wait(Awaited.NODES));
    } else if (progress.volumes().stream().anyMatch(targetNode().description()::hasLocalVolume)
        && progress.observed().stream().anyMatch(checks()::hasUnfinishedCopy)) {
      // A replaced volume must leave the inventory first, or it would be mistaken for the copy.
      return Optional.of(new MoveStep.Wait(Awaited.INVENTORY));
    }
    return targetNode().description().pullsBeforeUpdates()
        ? findMissingImage(nodes).or(this::findBudgetWait)
        : findBudgetWait();
  }

  /** A host that shuts down waits only for a switchover. */
  private boolean canSend() {
    return progress.standbyCopies().isEmpty()
        ? sourceNode().status().state() == Node.State.READY
        : Switchovers.canSend(sourceNode());
  }

  private Optional<MoveStep> findBudgetWait() {
    Instant deadline = progress.passes().getLast().finishedAt().plus(BUDGET_TIMEOUT);
    return VolumeDisruption.whyMoveWaits(state, move())
        .map(reason -> now.isBefore(deadline) ? new MoveStep.Wait(Awaited.BUDGET) : abort(reason));
  }

  /** An image that no task runs now cannot prolong the pause, and may not exist at all. */
  private Optional<MoveStep> findMissingImage(Observations nodes) {
    for (VolumeMoves.Pull pull : VolumeMoves.pulls(state, target)) {
      Id service = pull.service().id();
      if (users()
          .anyMatch(task ->
              task.service().equals(service) && VolumeMoves.runsCurrentImage(state, task))) {
        Optional<String> error = nodes.pullResult(target, pull.id()).map(result -> result.error());
        if (error.isEmpty()) {
          return Optional.of(new MoveStep.Wait(Awaited.IMAGE));
        } else if (!error.get().isEmpty()) {
          return Optional.of(abort(ReasonCode.IMAGE_PULL_FAILED.of(hostname(target), error.get())));
        }
      }
      String path = nodes.pullResult(target, pull.id()).map(it -> it.missingPath()).orElse("");
      if (!path.isEmpty() && users().anyMatch(task -> task.service().equals(service))) {
        return Optional.of(
            abort(
                ReasonCode.BIND_SOURCE_MISSING.of(
                    hostname(target), pull.service().meta().name(), path)));
      }
    }
    return Optional.empty();
  }

  /** Returns why a service could not start after the move. It may have changed during the copy. */
  private Optional<Reason> findObstacle() {
    Optional<Reason> added =
        progress.volumes().stream()
            .flatMap(name -> VolumeMoves.companions(state, name, sourceNode()).stream())
            .filter(companion -> !progress.volumes().contains(companion.name()))
            .findFirst()
            .map(companion -> ReasonCode.VOLUME_ADDED_DURING_MOVE.of(companion.name()));
    return added
        .or(() ->
            users()
                .filter(Task::shouldRun)
                .sorted(Comparator.comparing(Task::id))
                .flatMap(task ->
                    new PlacementCheck(state, task.service())
                            .whyUnsuitable(targetNode())
                            .map(cause ->
                                ReasonCode.VOLUME_TARGET_UNSUITABLE
                                    .of(serviceName(task), hostname(target))
                                    .causedBy(cause))
                            .stream())
                .findFirst())
        .or(() -> MoveTargets.of(state, progress.volumes()).findConflict(targetNode()));
  }

  /** The inspection after the pass shows that it has read the originals, and without a writer. */
  private MoveStep planFinalPass() {
    if (users().findAny().isPresent()) {
      return new MoveStep.Wait(Awaited.TASKS);
    } else if (progress.observed().isEmpty()) {
      return new MoveStep.Inspect(true);
    }
    return findInAny(checks()::findSourceProblem)
        .or(() -> findInAny(checks()::findLostCopy))
        .map(this::abort)
        .orElseGet(() ->
            progress.stage() == Stage.VERIFIED
                ? new MoveStep.RecordVerified()
                : new MoveStep.FinalPass());
  }

  private MoveStep planSwitch() {
    List<String> copies =
        volumes.stream().map(volume -> Relocation.of(volume).orElseThrow().move().copy()).toList();
    if (progress.stage() != Stage.MARKED) {
      return new MoveStep.MarkComplete(copies);
    } else if (progress.observed().isEmpty()) {
      return isIndependentOfSource() ? new MoveStep.InspectCopies() : new MoveStep.Inspect(true);
    } else if (!progress.observed().stream()
        .allMatch(it -> it.target().filter(copy -> copies.contains(copy.copy())).isPresent())) {
      return abort(ReasonCode.VOLUME_COPY_DELETED.of(hostname(target)));
    }
    // The node lists a copy only after flushing the removal of its marker to disk.
    return findInAny(checks()::findContainer)
        .map(this::abort)
        .orElseGet(() ->
            progress.volumes().stream().anyMatch(targetNode().description()::lacksLocalVolume)
                ? new MoveStep.Wait(Awaited.INVENTORY)
                : new MoveStep.Complete());
  }

  private Optional<Reason> findInAny(Function<Observation, Optional<Reason>> check) {
    return progress.observed().stream()
        .flatMap(observed -> check.apply(observed).stream())
        .findFirst();
  }

  /** Returns the tasks on the source that mount one of the volumes and have not terminated. */
  private Stream<Task> users() {
    return progress.volumes().stream()
        .flatMap(name -> VolumeUse.usersOn(state, progress.source(), name).stream());
  }

  private boolean mayRetry(StepFailure failure, Duration timeout) {
    @Nullable Instant since = progress.failingSince();
    return failure.unreachable() && (since == null || now.isBefore(since.plus(timeout)));
  }

  private MoveStep abort(Reason cause) {
    return new MoveStep.Abort(
        progress.replaced() ? ReasonCode.VOLUME_ALREADY_REPLACED.of().causedBy(cause) : cause);
  }

  private Reason unavailable(Id node, ReasonCode cause) {
    return ReasonCode.VOLUME_OPERATION_NODE_UNAVAILABLE.of(hostname(node)).causedBy(cause.of(""));
  }

  private CopyChecks checks() {
    return new CopyChecks(state, progress, move(), sourceNode(), targetNode());
  }

  private Node sourceNode() {
    return state.node(progress.source()).orElseThrow();
  }

  private Node targetNode() {
    return state.node(target).orElseThrow();
  }

  private String hostname(Id node) {
    return state.node(node).map(found -> found.meta().name()).orElse(node.toString());
  }

  private String serviceName(Task task) {
    return state.spec(task.service()).orElseThrow().name();
  }
}
