package dev.skep.controllers.volume;

import dev.skep.api.model.Reason;
import dev.skep.api.model.Standby;
import dev.skep.api.value.StoredVolume;
import java.util.List;
import java.util.Optional;

/** The next step of a volume move. */
public sealed interface MoveStep {
  /** Ends the work of this leader. */
  record Done() implements MoveStep {}

  /** Waits briefly for a change. */
  record Wait(Awaited awaited) implements MoveStep {}

  /** The subject of a {@link Wait}. */
  enum Awaited {
    /** The end of a backup of one of the volumes. */
    BACKUP,
    /** The end of a job that uses one of the volumes. */
    JOB,
    /** The stop of a dependency whose volumes are leaving the same drained node. */
    DEPENDENCY,
    /** The permission of the disruption budgets to stop the tasks. */
    BUDGET,
    /** The result of the target's image pulls. */
    IMAGE,
    /** The readiness of both nodes. */
    NODES,
    /** The termination of the tasks. */
    TASKS,
    /** The target's report of its volumes. */
    INVENTORY
  }

  /** Waits for a fixed time after a failure or during an outage. */
  record Retry() implements MoveStep {}

  /**
   * Observes the volumes on both nodes, and then has a quorum confirm the term.
   *
   * @param stopped whether the containers of tasks and backups count as users of the originals
   */
  record Inspect(boolean stopped) implements MoveStep {}

  /** Observes the volumes only on the target, and then has a quorum confirm the term. */
  record InspectCopies() implements MoveStep {}

  /** Measures the space that the copies need, and the space that the target has. */
  record Measure() implements MoveStep {}

  /** Deletes a volume on the target. Fails unless it is unchanged since it was observed. */
  record Delete(StoredVolume observed) implements MoveStep {}

  /** Creates an empty, incomplete copy with the given ID on the target. */
  record Create(StoredVolume original, String copy) implements MoveStep {}

  /**
   * Turns the target's previous copy into an incomplete copy with the given ID.
   *
   * @param generation the current generation, which the previous copy's stamp must not exceed
   * @param round the round that the previous copy becomes, so that an aborted move can keep it
   */
  record Reuse(String volume, String copy, long generation, Optional<Standby.Round> round)
      implements MoveStep {}

  /** Brings the incomplete copies up to date while the tasks run. */
  record LivePass() implements MoveStep {}

  /** Commits the end of the copying phase, which stops the tasks. */
  record Stop() implements MoveStep {}

  /** Copies the last changes, verifies the copies, and flushes them to disk. */
  record FinalPass() implements MoveStep {}

  /** Commits the IDs of the verified copies, so that no later leader has to compare them again. */
  record RecordVerified() implements MoveStep {}

  /** Marks the copies with the given IDs as complete, so that the target reports them. */
  record MarkComplete(List<String> copies) implements MoveStep {}

  /** Binds the volumes to the target. */
  record Complete() implements MoveStep {}

  /** Ends the move without changing the bindings. */
  record Abort(Reason cause) implements MoveStep {}
}
