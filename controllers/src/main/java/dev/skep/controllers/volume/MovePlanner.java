package dev.skep.controllers.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.StoredVolume;
import dev.skep.controllers.volume.MoveProgress.Observation;
import dev.skep.controllers.volume.MoveProgress.Stage;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the steps of a volume move.
 *
 * <p>A move never changes the original. On the target, it deletes only an unfinished copy or a
 * volume that the user asked to replace, and only after it has seen the original. It never deletes
 * a copy that it has completed, because users can see that copy and may already rely on it.
 */
public final class MovePlanner {
  /** Time that a node has to become reachable. Nodes reconnect within seconds of an election. */
  static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(30);

  /** Time without progress after which a move fails, so that its services resume. */
  static final Duration STALL_TIMEOUT = Duration.ofMinutes(10);

  private final ClusterState state;
  private final MoveProgress progress;
  private final Instant now;
  private final String name;
  private final Id target;

  private MovePlanner(ClusterState state, MoveProgress progress, Instant now) {
    this.state = state;
    this.progress = progress;
    this.now = now;
    this.name = progress.volume();
    this.target = progress.move().target();
  }

  /** Returns the next step, which is {@link MoveStep.Done} once the move or the term has ended. */
  public static MoveStep next(ClusterState state, MoveProgress progress, Instant now) {
    MovePlanner planner = new MovePlanner(state, progress, now);
    return planner.interruption().orElseGet(planner::plan);
  }

  /** Returns the step that replaces a step in progress, or empty if that step may continue. */
  public static Optional<MoveStep> interruption(
      ClusterState state, MoveProgress progress, Instant now) {
    return new MovePlanner(state, progress, now).interruption();
  }

  /**
   * Returns the next step that removes the leftovers of a move that has {@linkplain
   * MoveProgress#ended ended}.
   */
  public static MoveStep cleanUp(ClusterState state, MoveProgress progress, Instant now) {
    return new MovePlanner(state, progress, now).planCleanUp();
  }

  private Optional<MoveStep> interruption() {
    if (state.term() != progress.term() || !isInProgress()) {
      return Optional.of(new MoveStep.Done());
    }
    return findOutage(progress.source())
        .or(() -> findOutage(target))
        .or(this::findUnavailableTarget)
        .or(this::findStall)
        .map(this::abort);
  }

  private boolean isInProgress() {
    return state.volumeByName(name).map(Volume::move).equals(Optional.of(progress.move()));
  }

  private Optional<Reason> findOutage(Id id) {
    Optional<Node> node = state.node(id);
    return node.isEmpty()
        ? Optional.of(unavailable(id, ReasonCode.NODE_REMOVED))
        : node.filter(Node::isDown).map(_ -> unavailable(id, ReasonCode.NODE_DOWN));
  }

  private Optional<Reason> findUnavailableTarget() {
    return switch (targetNode().availability()) {
      case ACTIVE -> Optional.empty();
      case PAUSE -> Optional.of(unavailable(target, ReasonCode.NODE_PAUSED));
      case DRAIN -> Optional.of(unavailable(target, ReasonCode.NODE_DRAINED));
    };
  }

  private Optional<Reason> findStall() {
    if (now.isBefore(progress.progressAt().plus(STALL_TIMEOUT))) {
      return Optional.empty();
    }
    String activity =
        switch (progress.stage()) {
          case STARTED, DELETED, DETACHED -> hasTasks() ? "stopping" : "copying";
          case COPIED, MARKING, MARKED -> "flushing";
        };
    return Optional.of(ReasonCode.VOLUME_MOVE_STALLED.of(STALL_TIMEOUT.toMinutes(), activity));
  }

  private MoveStep plan() {
    @Nullable StepFailure failure = progress.failure();
    if (failure != null) {
      return mayRetry(failure) ? new MoveStep.Retry() : abort(failure.reason());
    }
    Optional<Observation> observed = Optional.ofNullable(progress.observed());
    return switch (progress.stage()) {
      case STARTED, DETACHED ->
          hasTasks()
              ? new MoveStep.Wait()
              : observed.map(this::prepare).orElseGet(MoveStep.Inspect::new);
      case DELETED -> new MoveStep.Copy(progress.newCopy());
      // A replaced volume must leave the inventory first, or it would be mistaken for the copy.
      case COPIED ->
          targetNode().description().hasLocalVolume(name)
              ? new MoveStep.Wait()
              : new MoveStep.MarkComplete(progress.verifiedCopy());
      case MARKING -> new MoveStep.MarkComplete(progress.verifiedCopy());
      case MARKED -> observed.map(this::finish).orElseGet(MoveStep.Inspect::new);
    };
  }

  private MoveStep prepare(Observation observed) {
    String source = hostname(progress.source());
    if (!hasOriginal(observed)) {
      boolean exists = observed.source().filter(it -> !it.incomplete()).isPresent();
      return abort(
          (exists ? ReasonCode.VOLUME_NOT_BOUND_INSTANCE : ReasonCode.VOLUME_NOT_ON_NODE)
              .of(name, source));
    } else if (!observed.source().orElseThrow().isMovable()) {
      return abort(ReasonCode.VOLUME_NOT_MOVABLE.of(name, source));
    } else if (!observed.containers().isEmpty()) {
      return abort(
          ReasonCode.VOLUME_USED_BY_CONTAINER.of(observed.containers().getFirst(), source));
    } else if (observed.target().isEmpty()) {
      return new MoveStep.Copy(progress.newCopy());
    }
    StoredVolume existing = observed.target().get();
    if (progress.created(existing) && !existing.incomplete()) {
      // An earlier leader has marked the copy, unless a user has deleted its marker.
      return new MoveStep.Verify(existing.copy());
    }
    return existing.local() && (existing.incomplete() || progress.move().replace())
        ? new MoveStep.Delete(existing)
        : abort(ReasonCode.VOLUME_EXISTS_ON_TARGET.of(name, hostname(target)));
  }

  private MoveStep finish(Observation observed) {
    if (!observed.target().map(StoredVolume::copy).equals(Optional.of(progress.verifiedCopy()))) {
      return abort(ReasonCode.VOLUME_COPY_DELETED.of(hostname(target)));
    }
    // The node lists the copy only after flushing it to disk.
    return targetNode().description().lacksLocalVolume(name)
        ? new MoveStep.Wait()
        : new MoveStep.Complete();
  }

  private MoveStep planCleanUp() {
    Optional<Volume> volume = state.volumeByName(name);
    Optional<Id> bound = volume.map(Volume::node);
    if (state.term() != progress.term() || isInProgress() || bound.equals(Optional.of(target))) {
      return new MoveStep.Done();
    }
    @Nullable StepFailure failure = progress.failure();
    if (failure != null) {
      // A later move of the volume waits for this cleanup.
      return mayRetry(failure) && volume.map(Volume::move).isEmpty()
          ? new MoveStep.Retry()
          : new MoveStep.Done();
    } else if (progress.stage() == Stage.STARTED) {
      return new MoveStep.Detach();
    } else if (progress.stage() != Stage.DETACHED
        || !bound.equals(Optional.of(progress.source()))) {
      return new MoveStep.Done();
    }
    @Nullable Observation observed = progress.observed();
    if (observed == null) {
      return new MoveStep.Inspect();
    }
    // Without the original, even an unfinished copy is all that is left of the data.
    return observed
        .target()
        .filter(copy -> hasOriginal(observed) && isUnfinishedCopy(copy))
        .<MoveStep>map(MoveStep.Delete::new)
        .orElseGet(MoveStep.Done::new);
  }

  private boolean isUnfinishedCopy(StoredVolume copy) {
    return copy.incomplete() && progress.created(copy);
  }

  /** A re-created or outdated volume on the source is not the original. */
  private boolean hasOriginal(Observation observed) {
    return observed.source().filter(original -> !original.incomplete()).isPresent()
        && state
            .volumeByName(name)
            .filter(volume -> !volume.isMissingOrOutdated() && volume.matches(observed.stamp()))
            .isPresent();
  }

  private boolean hasTasks() {
    return !VolumeUse.usersOn(state, progress.source(), name).isEmpty();
  }

  private boolean mayRetry(StepFailure failure) {
    @Nullable Instant since = progress.failingSince();
    return failure.unreachable() && (since == null || now.isBefore(since.plus(CONNECT_TIMEOUT)));
  }

  private MoveStep abort(Reason cause) {
    return new MoveStep.Abort(
        progress.replaced() ? ReasonCode.VOLUME_ALREADY_REPLACED.of().causedBy(cause) : cause);
  }

  private Reason unavailable(Id node, ReasonCode cause) {
    return ReasonCode.VOLUME_OPERATION_NODE_UNAVAILABLE.of(hostname(node)).causedBy(cause.of(""));
  }

  private Node targetNode() {
    return state.node(target).orElseThrow();
  }

  private String hostname(Id node) {
    return state.node(node).map(found -> found.meta().name()).orElse(node.toString());
  }
}
