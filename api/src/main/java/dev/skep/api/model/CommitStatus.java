package dev.skep.api.model;

import dev.skep.api.value.Immutable;

/**
 * The status that a Git server shows for one commit.
 *
 * @param commit the full commit ID
 * @param sync the number of the sync, so that a repeated outcome replaces the pending status again
 * @param cause the {@linkplain GitSync#cause public cause} of the outcome, or empty
 */
public record CommitStatus(String commit, long sync, RolloutOutcome outcome, String cause) {
  public CommitStatus {
    cause = Immutable.string(cause);
  }

  /** Returns the text of the status, such as {@code The commit failed: service web: CrashLoop}. */
  public String description() {
    return "The commit " + outcome.phrase() + (cause.isEmpty() ? "" : ": " + cause);
  }
}
