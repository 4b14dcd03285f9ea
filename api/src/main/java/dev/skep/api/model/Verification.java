package dev.skep.api.model;

import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Strings;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The status of a backup's verifications. A verification restores the latest complete snapshot of
 * each target into a scratch volume, and compares the files with the snapshot.
 *
 * @param history the recent verifications
 * @param results the results of the latest verification that has started
 * @param lastSuccess the time at which the latest successful verification finished, or null
 */
@Withers
public record Verification(JobHistory history, List<Result> results, @Nullable Instant lastSuccess)
    implements VerificationBuilder.With {
  /** The status of a backup that has never been verified. */
  public static final Verification NONE = new Verification(JobHistory.EMPTY, List.of(), null);

  public Verification {
    results = Immutable.list(results);
  }

  /** Returns the verification in progress. */
  public Optional<JobHistory.Run> running() {
    return history.find(JobHistory.State.RUNNING);
  }

  /** Returns whether the latest verification has a result for a target. */
  public boolean hasResult(String target) {
    return results.stream().anyMatch(result -> result.target().equals(target));
  }

  /** Returns a copy with an additional result. The first result for a target is final. */
  public Verification addResult(Result added) {
    return hasResult(added.target())
        ? this
        : withResults(Stream.concat(results.stream(), Stream.of(added)).toList());
  }

  /**
   * The outcome of restoring one snapshot.
   *
   * @param target a volume name or {@link ScheduledBackup#CLUSTER_TARGET}
   * @param snapshot the short ID of the snapshot
   * @param error why the snapshot could not be restored, or empty
   */
  public record Result(String target, String snapshot, String error) {
    public Result {
      error = Strings.storedLine(Immutable.string(error), Event.MAX_MESSAGE_LENGTH);
    }
  }
}
