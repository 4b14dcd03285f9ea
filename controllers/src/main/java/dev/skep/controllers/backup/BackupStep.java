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

  /** Waits for a command, or for the controllers to stop tasks, release a hold or end the run. */
  record Wait(List<String> targets) implements BackupStep {}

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

  /** Holds the volumes for at most {@code downtime}. */
  record Stop(List<String> targets, Node node, Duration downtime) implements BackupStep {}

  /**
   * Saves one snapshot of each volume.
   *
   * @param heldUntil the time at which the volumes' tasks start again, or empty if they keep
   *     running
   */
  record Save(List<String> targets, Node node, Optional<Instant> heldUntil) implements BackupStep {}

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
