package dev.skep.controllers.backup;

import dev.skep.api.Id;
import dev.skep.api.model.BackupHook;
import dev.skep.api.model.Node;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.value.ContainerId;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** The next step of a backup run. */
public sealed interface BackupStep {
  /** Returns the targets that fail if the step fails. */
  List<String> targets();

  /** Returns the volumes whose capture no other run may use during this step. */
  default List<String> reserves() {
    return switch (this) {
      case Prepare _, Stop _, Capture _, Start _ -> targets();
      case Save save when save.source() == Source.CAPTURE -> targets();
      default -> List.of();
    };
  }

  /** The files that restic reads. */
  enum Source {
    /** The volume's capture. The snapshot counts only if the capture is still valid afterward. */
    CAPTURE,
    /** The volume, which has no writer. The snapshot counts only if none appears meanwhile. */
    IDLE,
    /** The volume, while a container can write to it. The snapshot is not consistent. */
    LIVE
  }

  /**
   * Waits for a command, for another run, or for the controllers to stop tasks, release a hold or
   * end the run.
   *
   * @param message the explanation if a disruption budget causes the wait, and otherwise empty
   */
  record Wait(List<String> targets, String message) implements BackupStep {
    /** Creates a wait that needs no explanation. */
    public Wait(List<String> targets) {
      this(targets, "");
    }
  }

  /**
   * Starts a service's command in one container. Other steps follow while it runs.
   *
   * @param deadline the time at which the command counts as failed even if its own timeout is
   *     longer
   */
  record RunCommand(
      List<String> targets, Node node, ContainerId container, BackupHook hook, Instant deadline)
      implements BackupStep {}

  /** Observes volumes on their node, immediately before they are saved. */
  record Inspect(List<String> targets, Node node) implements BackupStep {}

  /**
   * Records a failure.
   *
   * @param temporary whether the cause is likely to end soon, so that the step is worth retrying
   */
  record Fail(List<String> targets, String cause, boolean temporary) implements BackupStep {}

  /** Copies most files to the captures while the tasks run, which shortens a {@link Stop}. */
  record Prepare(List<String> targets, Node node) implements BackupStep {}

  /** Captures the volumes at one moment, and freezes their writers for at most {@code maxPause}. */
  record Capture(List<String> targets, Node node, Duration maxPause) implements BackupStep {}

  /** Ends the hold on volumes that have been captured. */
  record Start(List<String> targets) implements BackupStep {}

  /** Holds the volumes for at most {@code downtime}. */
  record Stop(List<String> targets, Node node, Duration downtime) implements BackupStep {}

  /**
   * Saves one snapshot of each volume.
   *
   * @param heldUntil the time at which the volumes' tasks start again, or empty if they keep
   *     running
   * @param captureError why the source is not a capture, or empty if none has failed
   */
  record Save(
      List<String> targets,
      Node node,
      Source source,
      Optional<Instant> heldUntil,
      String captureError)
      implements BackupStep {

    /** Returns whether the snapshots are consistent only if no task starts during the save. */
    public boolean assumesNoWriter() {
      return source == Source.IDLE && heldUntil.isEmpty();
    }
  }

  /** Saves the cluster state from the leader's node. */
  record SaveCluster(List<String> targets) implements BackupStep {}

  /** Records in the repository that snapshots, which one node has saved, are complete. */
  record MarkComplete(List<SavedSnapshot> snapshots, Id node) implements BackupStep {
    @Override
    public List<String> targets() {
      return snapshots.stream().map(SavedSnapshot::target).toList();
    }
  }

  /**
   * Applies the {@link RetentionPolicy} to the predecessors of snapshots that this run has saved.
   */
  record Prune(List<SavedSnapshot> snapshots, Id node) implements BackupStep {
    @Override
    public List<String> targets() {
      return snapshots.stream().map(SavedSnapshot::target).toList();
    }
  }
}
