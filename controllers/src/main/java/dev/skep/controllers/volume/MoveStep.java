package dev.skep.controllers.volume;

import dev.skep.api.model.Reason;
import dev.skep.api.value.StoredVolume;

/** The next step of a volume move. */
public sealed interface MoveStep {
  /** Ends the work of this leader. */
  record Done() implements MoveStep {}

  /** Waits briefly for the tasks to stop or for the target to report its volumes. */
  record Wait() implements MoveStep {}

  /** Waits for a fixed time after a failure. */
  record Retry() implements MoveStep {}

  /** Binds the volume to the target. */
  record Complete() implements MoveStep {}

  /** Ends the move without changing the binding. */
  record Abort(Reason cause) implements MoveStep {}

  /** Observes the volume on both nodes, and then has a quorum confirm the term. */
  record Inspect() implements MoveStep {}

  /** Deletes the volume on the target. Fails unless it is unchanged since it was observed. */
  record Delete(StoredVolume observed) implements MoveStep {}

  /** Creates an incomplete copy with the given ID on the target, fills it, and verifies it. */
  record Copy(String copy) implements MoveStep {}

  /** Compares the complete copy with the given ID with the original. */
  record Verify(String copy) implements MoveStep {}

  /** Marks the copy with the given ID as complete, so that the target flushes and reports it. */
  record MarkComplete(String copy) implements MoveStep {}

  /** Removes the helper containers from both nodes. */
  record Detach() implements MoveStep {}
}
