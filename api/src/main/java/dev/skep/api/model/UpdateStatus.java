package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The progress of a service's latest update or rollback. The states and messages match Swarm's,
 * except for {@link State#FAILED}.
 *
 * @param state the state of the update
 * @param revision the ID of the revision being rolled out
 * @param startedAt the start time, which is never later than the commit time; tasks of the revision
 *     that were created since then belong to this update
 * @param completedAt the completion time, or null if the update has not completed
 * @param reason the reason for the state; if the state is {@link State#FAILED}, the failure
 * @param slots the number of slots that needed updating at the start, which is the denominator of
 *     the failure ratio
 * @param failed the IDs of the tasks that count as failed because they failed within the policy's
 *     monitoring period; at most {@link #MAX_FAILED_TASKS}
 * @param pull the request to pull the new image, or null if the update is not in progress or does
 *     not need one
 * @param phase the phase of an update that is checked against real traffic, or null for any other
 *     update and after completion
 * @param checkRequestedAt since when the phase has only been waiting for a {@linkplain
 *     RolloutReview#answerTo comparison of error rates}, or null if it is not waiting for one
 * @param probation the time in which a completed update can still fail, or null if there is none
 */
@Withers
public record UpdateStatus(
    State state,
    Id revision,
    Instant startedAt,
    @Nullable Instant completedAt,
    Reason reason,
    int slots,
    List<Id> failed,
    @Nullable ImagePull pull,
    @Nullable Phase phase,
    @Nullable Instant checkRequestedAt,
    @SinceLevel(3) @Nullable Probation probation)
    implements UpdateStatusBuilder.With {
  /**
   * Maximum number of failed tasks that are tracked. An update with more failures is considered
   * failed regardless of its policy.
   */
  public static final int MAX_FAILED_TASKS = 1_000;

  public UpdateStatus {
    failed = Immutable.list(failed);
  }

  /**
   * A request to pull an update's image before the first task is replaced.
   *
   * @param id identifies the request in the results that the nodes report
   * @param startedAt the time of the request
   * @param nodes the IDs of the nodes that pull the image, which the scheduler then prefers
   * @param finished whether the update has stopped waiting for the nodes
   */
  @Withers
  public record ImagePull(Id id, Instant startedAt, List<Id> nodes, boolean finished)
      implements UpdateStatusImagePullBuilder.With {
    /**
     * Maximum time that an update waits for its nodes. It then continues, because the remaining
     * pulls are only slow: a node reports a stalled pull as failed much earlier.
     */
    public static final Duration TIMEOUT = Duration.ofMinutes(10);

    public ImagePull {
      nodes = Immutable.list(nodes);
    }
  }

  /**
   * The time after an update in which its release is rolled back if it keeps failing.
   *
   * @param until the end of the probation
   * @param since the time from which failures count, or null while something else can explain them
   */
  public record Probation(Instant until, @Nullable Instant since) {}

  /** The phase of an update of a service that has a {@link RolloutSpec}. */
  public enum Phase {
    /** The canary starts when the nodes have the image. */
    CANARY_PENDING,
    /** Canary tasks run next to the replicas, which keep their earlier spec. */
    CANARY,
    /** The replicas are being replaced. */
    ROLLING
  }

  /** The state of an update or rollback. */
  public enum State {
    UPDATING,
    /**
     * The update exceeded its failure limit and is waiting for the rollback controller. Swarm has
     * no such state, so the APIs report it as {@code updating}.
     */
    FAILED,
    PAUSED,
    COMPLETED,
    ROLLBACK_STARTED,
    ROLLBACK_PAUSED,
    ROLLBACK_COMPLETED;

    /** Returns the name that Swarm uses, for example {@code rollback_started}. */
    public String wireName() {
      return (this == FAILED ? UPDATING : this).name().toLowerCase(Locale.ROOT);
    }
  }

  /** Creates the status of an update that has just started. */
  public static UpdateStatus updating(Id revision, Instant now, int slots) {
    return new UpdateStatus(
        State.UPDATING,
        revision,
        now,
        null,
        ReasonCode.UPDATE_IN_PROGRESS.of(),
        slots,
        List.of(),
        null,
        null,
        null,
        null);
  }

  /**
   * Creates the status of a rollback that has just started.
   *
   * @param reason the reason for the rollback
   */
  public static UpdateStatus rollingBack(Id revision, Instant now, Reason reason) {
    return new UpdateStatus(
        State.ROLLBACK_STARTED, revision, now, null, reason, 0, List.of(), null, null, null, null);
  }

  /** Returns the status message in Swarm's wording, for example {@code update completed}. */
  public String message() {
    return reason.message();
  }

  /** Returns whether slots are still being updated, or a rollback is about to start. */
  public boolean isInProgress() {
    return state == State.UPDATING || state == State.FAILED || state == State.ROLLBACK_STARTED;
  }

  /**
   * Returns whether the update is paused because of failures. It stays paused until a user starts
   * another rollout.
   */
  public boolean isPaused() {
    return state == State.PAUSED || state == State.ROLLBACK_PAUSED;
  }

  /** Returns whether the update is running, and compares the error rates of new and old tasks. */
  public boolean isWatched() {
    return state == State.UPDATING && phase != null;
  }

  /** Returns whether the update has a canary that has not been promoted. It might have failed. */
  public boolean hasCanary() {
    return phase == Phase.CANARY_PENDING || phase == Phase.CANARY;
  }

  /** Returns whether the update or rollback has completed. */
  public boolean isCompleted() {
    return state == State.COMPLETED || state == State.ROLLBACK_COMPLETED;
  }

  /** Returns whether this is a rollback, in which case the rollback policy applies. */
  public boolean isRollback() {
    return switch (state) {
      case UPDATING, FAILED, PAUSED, COMPLETED -> false;
      case ROLLBACK_STARTED, ROLLBACK_PAUSED, ROLLBACK_COMPLETED -> true;
    };
  }

  /**
   * Returns a copy whose start time is no later than the commit time. The requester's clock may be
   * ahead of the leader's, and the update's tasks must not appear to predate the update.
   */
  public UpdateStatus clampStartTime(Instant commit) {
    return startedAt.isAfter(commit) ? withStartedAt(commit) : this;
  }

  /** Returns the IDs of the nodes that are requested to pull the update's image. */
  public List<Id> pullingNodes() {
    return pull == null ? List.of() : pull.nodes();
  }

  /** Returns whether the update is waiting for its image, or has stopped because a pull failed. */
  public boolean lacksImage() {
    return hasFailedPull() || (pull != null && !pull.finished());
  }

  /** Returns whether the update has stopped because a node could not pull its image. */
  public boolean hasFailedPull() {
    return (state == State.PAUSED || state == State.FAILED)
        && reason.has(ReasonCode.IMAGE_PULL_FAILED);
  }

  /** Returns whether the update has failed and is waiting for the rollback controller. */
  public boolean awaitsRollback() {
    return state == State.FAILED;
  }

  /**
   * Returns the failure of an update that awaits its rollback without the details, as Swarm reports
   * it. A pull failure keeps its details, because no task shows them.
   */
  public Reason failureSummary() {
    return reason.is(ReasonCode.TASK_FAILED)
        ? ReasonCode.TASK_FAILED.of(reason.argument("task"), "")
        : reason.causedBy(List.of());
  }

  /** Returns a copy that requests a rollback because of the given failure. */
  public UpdateStatus awaitingRollback(Reason failure) {
    return withState(State.FAILED)
        .withReason(failure)
        .withPull(null)
        .withCompletedAt(null)
        .withProbation(null);
  }

  /** Returns a copy that is paused because of the given failure. */
  public UpdateStatus paused(Reason failure) {
    boolean rollback = isRollback();
    ReasonCode code = rollback ? ReasonCode.ROLLBACK_PAUSED : ReasonCode.UPDATE_PAUSED;
    return withState(rollback ? State.ROLLBACK_PAUSED : State.PAUSED)
        .withReason(code.of().causedBy(failure))
        .withPull(null);
  }

  /**
   * Returns a copy for a later revision of the same rollout. A failed update is evaluated again,
   * because the revision might have a different update policy.
   */
  public UpdateStatus continuedBy(Id next) {
    return awaitsRollback()
        ? updating(next, startedAt, slots).withFailed(failed).withPhase(phase)
        : withRevision(next);
  }

  /** Returns a copy that is marked as completed. */
  public UpdateStatus completed(Instant now) {
    boolean rollback = isRollback();
    return withState(rollback ? State.ROLLBACK_COMPLETED : State.COMPLETED)
        .withCompletedAt(now)
        .withReason((rollback ? ReasonCode.ROLLBACK_COMPLETED : ReasonCode.UPDATE_COMPLETED).of())
        .withFailed(List.of())
        .withPhase(null)
        .withCheckRequestedAt(null)
        .withPull(null);
  }
}
