package dev.skep.controllers.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Volume;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The next step of a failover. */
public sealed interface FailoverStep {
  /** Ends the work of this leader. */
  record Done() implements FailoverStep {}

  /** Waits for the fence, or for the standby's node. */
  record Wait() implements FailoverStep {}

  /** Waits for a change or a fixed time, after which the copies are inspected again. */
  record Retry() implements FailoverStep {}

  /** Stores why the steps keep failing, and continues. */
  record RecordFailure(Reason cause) implements FailoverStep {}

  /** Observes the copies and their rounds, and then has a quorum confirm the term. */
  record Inspect() implements FailoverStep {}

  /** Makes a round the data of each of the given volumes. They stay standby copies. */
  record Promote(List<Volume> volumes, Id capture) implements FailoverStep {}

  /**
   * Commits the promoted round. A primary that returns afterward no longer cancels the failover.
   *
   * @param capturedAt the time of the round if it is older than the announced one, or null
   */
  record RecordPromoted(Id capture, @Nullable Instant capturedAt) implements FailoverStep {}

  /** Marks the copies with the given IDs as complete, so that their node reports them. */
  record MarkComplete(List<String> copies) implements FailoverStep {}

  /** Binds the volumes to the standby's node. */
  record Complete() implements FailoverStep {}

  /** Ends the failover without changing the bindings. */
  record Abort(Reason cause) implements FailoverStep {}
}
