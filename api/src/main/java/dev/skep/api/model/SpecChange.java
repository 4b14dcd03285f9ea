package dev.skep.api.model;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A record of one change to a service's spec. The service retains its most recent changes so that a
 * client can query the outcome of its own change even after later changes.
 *
 * @param revision the number of the {@link ServiceRevision} that the change created
 * @param commit the first cluster revision that contains the change
 * @param replacesTasks whether the change replaces tasks, either with a new template or to retry
 *     the same one
 * @param changesCount whether the change alters the number of tasks
 * @param cause the reason for the change
 * @param afterConvergence whether the service had converged before this change, so that no earlier
 *     change was interrupted
 * @param pauseReason the reason why the previous rollout was paused at the time of this change, or
 *     null if it was not paused
 */
public record SpecChange(
    long revision,
    long commit,
    boolean replacesTasks,
    boolean changesCount,
    ServiceRevision.Cause cause,
    boolean afterConvergence,
    @Nullable Reason pauseReason) {
  /**
   * Maximum number of spec changes retained per service. The limit is well above the number of
   * changes that can occur between two polls by a client.
   */
  public static final int MAX_HISTORY = 10;

  /** Returns a message for an earlier change that this one superseded. */
  public String describeAsSuccessor() {
    return "superseded by revision "
        + revision
        + (cause.message().isEmpty() ? "" : " (" + cause.message() + ")");
  }

  /** Returns whether this spec change overrides any part of the given earlier change. */
  boolean supersedes(SpecChange earlier) {
    return (replacesTasks && earlier.replacesTasks) || (changesCount && earlier.changesCount);
  }

  /**
   * Appends a spec change to the history, which is ordered oldest first. If the history is full,
   * the oldest entry that has a newer entry of the same kind is dropped. This ensures that frequent
   * scaling does not evict the service's last rollout.
   */
  static List<SpecChange> append(List<SpecChange> history, SpecChange next) {
    List<SpecChange> all = new ArrayList<>(history);
    all.add(next);
    // The history has more entries than there are kinds of change, so a duplicate kind always
    // exists.
    if (all.size() > MAX_HISTORY) {
      all.remove(
          all.stream()
              .filter(old -> all.stream().skip(all.indexOf(old) + 1L).anyMatch(old::isSameKind))
              .findFirst()
              .orElseThrow());
    }
    return all;
  }

  private boolean isSameKind(SpecChange other) {
    return replacesTasks == other.replacesTasks && changesCount == other.changesCount;
  }
}
