package dev.skep.controllers.gitsync;

import dev.skep.api.intent.SyncAttempt;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.util.Backoff;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides the leader's next step for one Git source. A planner is an immutable record of what this
 * leader has done so far. A new leader starts with {@link #INITIAL}, and polls.
 *
 * @param polled the source as it was before the last poll, or null if there has been none
 * @param polledAt the time at which the last step that used the network ended
 * @param failures the number of consecutive failed steps
 * @param pending the attempt that the last poll or drift check calls for, or null
 * @param driftCheckAt when to compare the cluster with the latest commit, or null if nothing
 *     changed
 */
public record SyncPlanner(
    @Nullable GitSource polled,
    Instant polledAt,
    int failures,
    @Nullable SyncAttempt pending,
    @Nullable Instant driftCheckAt) {
  /** The planner of a leader that has not polled the source yet. */
  public static final SyncPlanner INITIAL = new SyncPlanner(null, Instant.EPOCH, 0, null, null);

  /** The delays after failures. They never exceed the source's interval. */
  private static final Backoff RETRY = new Backoff(Duration.ofSeconds(2), Duration.ofMinutes(5));

  /**
   * The time for which changes are collected before one drift check. It also paces self-healing.
   */
  private static final Duration DRIFT_DELAY = Duration.ofSeconds(1);

  /** A step for the leader to perform. */
  public sealed interface Step {
    /** Resolves the source's ref to a commit. */
    record Poll() implements Step {}

    /** Applies a commit. */
    record Apply(SyncAttempt attempt) implements Step {}

    /** Compares the cluster with the commit of the latest sync. */
    record CheckDrift() implements Step {}

    /** Does nothing until the given time, or until the cluster state changes. */
    record Wait(Instant until) implements Step {}
  }

  /** Returns the next step, given the current version of the source. */
  public Step next(GitSource source, Instant now) {
    if (source.spec().suspend()) {
      return new Step.Wait(now.plus(source.spec().interval()));
    } else if (pending != null && pending.isCurrent(source)) {
      return new Step.Apply(pending);
    }
    Instant pollAt = nextPoll(source, now);
    if (!pollAt.isAfter(now)) {
      return new Step.Poll();
    } else if (driftCheckAt == null || !checksDrift(source)) {
      return new Step.Wait(pollAt);
    }
    return driftCheckAt.isAfter(now)
        ? new Step.Wait(Collections.min(List.of(pollAt, driftCheckAt)))
        : new Step.CheckDrift();
  }

  private Instant nextPoll(GitSource source, Instant now) {
    if (polled == null
        || polled.generation() != source.generation()
        || polled.pollRequests() != source.pollRequests()
        // A sync by the previous leader has invalidated the attempt.
        || pending != null
        // A new term has set the cluster's time back.
        || now.isBefore(polledAt)) {
      return now;
    }
    Duration interval = source.spec().interval();
    return polledAt.plus(
        failures == 0 ? interval : Collections.min(List.of(interval, RETRY.delayAfter(failures))));
  }

  private static boolean checksDrift(GitSource source) {
    return source
        .latest()
        .filter(sync -> sync.outcome().isApplied() && sync.generation() == source.generation())
        .isPresent();
  }

  /**
   * Returns the planner after a successful poll.
   *
   * @param source the source as it was before the poll
   * @param head the commit that the source's ref points to
   */
  public SyncPlanner afterPoll(GitSource source, String head, Instant now) {
    boolean attempted =
        source
            .latest()
            .filter(sync -> sync.commit().id().equals(head))
            .filter(sync -> sync.generation() == source.generation())
            .filter(sync -> sync.outcome() != RolloutOutcome.BLOCKED)
            .isPresent();
    return attempted
        ? new SyncPlanner(source, now, 0, null, now)
        : new SyncPlanner(source, now, failures, new SyncAttempt(source, head, false), null);
  }

  /** Returns the planner after an attempt was recorded, whatever its outcome. */
  public SyncPlanner afterApply() {
    return new SyncPlanner(polled, polledAt, 0, null, driftCheckAt);
  }

  /**
   * Returns the planner after a drift check. Self-healing pauses while the latest commit is not
   * healthy, so that it neither repeats a failed rollout nor reverts an emergency fix.
   *
   * @param source the source with the result of the check
   */
  public SyncPlanner afterDriftCheck(GitSource source) {
    Optional<SyncAttempt> heal =
        source
            .latest()
            .filter(
                _ -> source.spec().selfHeal() && !source.drift().isEmpty() && checksDrift(source))
            .filter(sync ->
                sync.outcome() == RolloutOutcome.CONVERGED
                    || sync.outcome() == RolloutOutcome.SUPERSEDED)
            .map(sync -> new SyncAttempt(source, sync.commit().id(), true));
    return new SyncPlanner(polled, polledAt, failures, heal.orElse(null), null);
  }

  /** Returns the planner after a step failed or its outcome is unknown. It polls again later. */
  public SyncPlanner afterFailure(GitSource source, Instant now) {
    return new SyncPlanner(source, now, failures + 1, null, null);
  }

  /** Returns the planner after a change to the cluster that may be drift. */
  public SyncPlanner afterClusterChange(Instant now) {
    return driftCheckAt != null
        ? this
        : new SyncPlanner(polled, polledAt, failures, pending, now.plus(DRIFT_DELAY));
  }
}
