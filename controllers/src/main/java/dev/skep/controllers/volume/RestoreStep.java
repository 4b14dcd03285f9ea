package dev.skep.controllers.volume;

import dev.skep.api.model.Reason;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.value.StoredVolume;

/** The next step of a restore. A step that has a restore applies only in that restore's phase. */
public sealed interface RestoreStep {
  /** Ends the work of this leader. */
  record Done() implements RestoreStep {}

  /** Waits briefly for other operations, for the tasks to stop, or for the node's inventory. */
  record Wait() implements RestoreStep {}

  /** Waits for a fixed time after a failure. */
  record Retry() implements RestoreStep {}

  /** Gives the bound copy its first {@link dev.skep.api.model.VolumeMark}, and commits that. */
  record Mark(Volume volume) implements RestoreStep {}

  /** Enters the next phase. */
  record Advance(VolumeRestore restore) implements RestoreStep {}

  /**
   * Binds the volume to the restored data.
   *
   * @param replaced whether the staging volume has the node's previous data
   */
  record Complete(VolumeRestore restore, boolean replaced) implements RestoreStep {}

  /** Ends the restore without changing the binding. */
  record Abort(VolumeRestore restore, Reason cause) implements RestoreStep {}

  /** Observes the volume and the staging volume, and then has a quorum confirm the term. */
  record Inspect(VolumeRestore restore) implements RestoreStep {}

  /** Deletes the staging volume. Fails unless it is unchanged since it was observed. */
  record Delete(StoredVolume observed) implements RestoreStep {}

  /** Creates the staging volume as an incomplete copy with the given ID, and fills it. */
  record Download(String copy) implements RestoreStep {}

  /** Creates the volume as an empty, incomplete copy with the given ID. */
  record Create(String copy) implements RestoreStep {}

  /**
   * Exchanges the data of the volume and the staging volume. Does nothing if these two have already
   * exchanged their data, and fails if the staging volume has exchanged it with another volume.
   */
  record Exchange(StoredVolume volume) implements RestoreStep {}

  /** Marks the volume, which has the given copy ID, as complete. */
  record MarkComplete(String copy) implements RestoreStep {}

  /** Turns the staging volume, which has the given copy ID, into an ordinary volume. */
  record Keep(String copy) implements RestoreStep {}
}
