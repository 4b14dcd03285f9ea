package dev.skep.controllers.backup;

import dev.skep.api.Id;
import dev.skep.api.model.BackupHook;
import dev.skep.api.model.Node;
import dev.skep.api.value.ContainerId;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** The next step of a backup run. */
public sealed interface BackupStep {
  /** Returns the targets that fail if the step fails. */
  List<String> targets();

  /** A service's command, which must succeed in one container before the backup. */
  record HookCall(String service, ContainerId container, BackupHook hook) {}

  /** Waits for the controllers to stop tasks, to release a hold or to finish the run. */
  record Wait(List<String> targets) implements BackupStep {}

  /**
   * Records a failure.
   *
   * @param temporary whether the cause is likely to end soon, so that the step is worth retrying
   */
  record Fail(List<String> targets, String cause, boolean temporary) implements BackupStep {}

  /** Runs the commands, and then holds the volumes for at most {@code downtime}. */
  record Stop(List<String> targets, Node node, List<HookCall> commands, Duration downtime)
      implements BackupStep {}

  /**
   * Runs the commands, and then saves one snapshot of each volume.
   *
   * @param heldUntil the time at which the volumes' tasks start again, or empty if they keep
   *     running
   */
  record Save(List<String> targets, Node node, List<HookCall> commands, Optional<Instant> heldUntil)
      implements BackupStep {}

  /** Saves the cluster state from the leader's node. */
  record SaveCluster(List<String> targets) implements BackupStep {}

  /** Applies the retention policy to the snapshots of targets that this run has saved. */
  record Prune(List<String> targets, Id node) implements BackupStep {}
}
