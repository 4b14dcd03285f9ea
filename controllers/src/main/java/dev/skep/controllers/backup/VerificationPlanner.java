package dev.skep.controllers.backup;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.BackupTargets;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/** Chooses the next step of a verification from the cluster state alone. */
public final class VerificationPlanner {
  private VerificationPlanner() {}

  /** The next step of a verification. */
  public sealed interface Step {
    /** Returns the snapshot whose verification fails if the step fails. */
    SavedSnapshot snapshot();

    /** Restores a snapshot into a scratch volume on a node, and compares the files. */
    record Restore(SavedSnapshot snapshot, Id node) implements Step {}

    /** Records a failure. */
    record Fail(SavedSnapshot snapshot, String cause) implements Step {}
  }

  /** Returns the next step, or empty if every snapshot has a result. */
  public static Optional<Step> next(ClusterState state, ScheduledBackup backup) {
    return BackupTargets.unverified(state, backup).stream()
        .findFirst()
        .map(snapshot ->
            readers(state, snapshot)
                .filter(node -> !node.isDown())
                // Another node may lack a repository that is a directory.
                .sorted(
                    Comparator.comparing(node ->
                        node.hasDiskPressure() && !backup.spec().repository().isDirectory()))
                .findFirst()
                .<Step>map(node -> new Step.Restore(snapshot, node.id()))
                .orElseGet(() ->
                    new Step.Fail(
                        snapshot,
                        "no node that can read the snapshot is available; see 'skep node ls'")));
  }

  /**
   * Returns the step to try after a failure on a node that replaced one under disk pressure. The
   * replacement may not reach the repository, or have a smaller disk.
   */
  public static Optional<Step.Restore> fallback(ClusterState state, Step.Restore failed) {
    return readers(state, failed.snapshot())
        .filter(node -> !node.isDown())
        .findFirst()
        .filter(node -> !node.id().equals(failed.node()))
        .map(node -> new Step.Restore(failed.snapshot(), node.id()));
  }

  /**
   * Returns the nodes that already receive the repository's credentials, in order of preference. A
   * directory can be a different repository on each node, so the node that saved it comes first.
   */
  private static Stream<Node> readers(ClusterState state, SavedSnapshot snapshot) {
    Stream<Node> others =
        Stream.concat(
            BackupTargets.locate(state, snapshot.target()).stream(),
            state.nodesById().stream().filter(node -> node.role() == Node.Role.MANAGER));
    return Stream.concat(
        state.node(snapshot.node()).stream(), snapshot.onVolumeDisk() ? Stream.empty() : others);
  }
}
