package dev.skep.api.model;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of one change to a service's spec, derived from the cluster state.
 *
 * @param state the state of the change
 * @param message the reason for the failure or a description of the superseding change; otherwise
 *     empty
 * @param replacesTasks whether the change requires replacing tasks. If false, as when scaling,
 *     existing tasks count as up to date regardless of their revision.
 * @param reason the reason for the failure if the state is paused or failed; otherwise null
 */
public record ChangeOutcome(
    State state, String message, boolean replacesTasks, @Nullable Reason reason) {
  /** Creates an outcome that is not a failure. */
  public ChangeOutcome(State state, String message, boolean replacesTasks) {
    this(state, message, replacesTasks, null);
  }

  private static ChangeOutcome failure(State state, Reason reason, boolean replacesTasks) {
    return new ChangeOutcome(state, reason.message(), replacesTasks, reason);
  }

  /** The state of a spec change. */
  public enum State {
    /**
     * The spec change is still in effect. Check the service's tasks to determine whether it has
     * converged.
     */
    CURRENT,
    /** The change finished before a later change was committed. */
    COMPLETED,
    /** The change's tasks failed, and the update is paused until a user resumes it. */
    PAUSED,
    /** The change's tasks failed, and the update was rolled back or abandoned. */
    FAILED,
    /** A later change replaced this one before it finished. */
    SUPERSEDED;

    /** Returns the lowercase name used in the API. */
    public String wireName() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * Returns the outcome of the spec change that was committed at the given cluster revision.
   *
   * @param service the service in its current state
   * @param commit the first revision that contained the change. For an apply operation that changed
   *     nothing, pass the revision that it was evaluated against; the service's entire spec at that
   *     revision is then treated as the requested change.
   */
  public static ChangeOutcome of(Service service, long commit) {
    return of(
        service,
        service.changes().stream()
            .filter(change -> change.commit() == commit)
            .findFirst()
            .orElseGet(() -> syntheticChange(commit, true)));
  }

  /**
   * Returns the outcome of a scale request, even if the request did not change the replica count.
   *
   * @param service the service in its current state
   * @param commit the first revision that contained the requested replica count
   */
  public static ChangeOutcome ofScaling(Service service, long commit) {
    return of(service, syntheticChange(commit, false));
  }

  private static ChangeOutcome of(Service service, SpecChange requested) {
    return service.changes().stream()
        .filter(change -> change.commit() > requested.commit() && change.supersedes(requested))
        .findFirst()
        .map(change -> endedBy(change, requested.replacesTasks()))
        .orElseGet(() -> currentOutcome(service, requested.replacesTasks()));
  }

  private static SpecChange syntheticChange(long commit, boolean replacesTasks) {
    return new SpecChange(
        0, commit, replacesTasks, true, ServiceRevision.Cause.UNKNOWN, false, null);
  }

  private static ChangeOutcome endedBy(SpecChange later, boolean replacesTasks) {
    @Nullable Reason rollback = later.cause().rollback();
    if (rollback != null) {
      return failure(State.FAILED, rollback, replacesTasks);
    }
    if (later.afterConvergence()) {
      return new ChangeOutcome(State.COMPLETED, "", replacesTasks);
    }
    if (replacesTasks && later.pauseReason() != null) {
      return failure(State.FAILED, later.pauseReason(), true);
    }
    return new ChangeOutcome(State.SUPERSEDED, later.describeAsSuccessor(), replacesTasks);
  }

  /**
   * Returns the outcome of a spec change that is still in effect. A change that did not replace
   * tasks is never reported as paused.
   */
  private static ChangeOutcome currentOutcome(Service service, boolean replacesTasks) {
    @Nullable UpdateStatus update = service.update();
    return update != null && service.hasPausedUpdate() && replacesTasks
        ? failure(State.PAUSED, update.reason(), true)
        : new ChangeOutcome(State.CURRENT, "", replacesTasks);
  }
}
