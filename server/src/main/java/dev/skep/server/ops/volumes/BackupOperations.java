package dev.skep.server.ops.volumes;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.volume.BackupAdmission;
import dev.skep.admission.volume.VolumeRestoreAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.volume.RestoreGroups;
import dev.skep.api.wire.rest.BackupSnapshotView;
import dev.skep.api.wire.rest.VolumeRestoreRequest;
import dev.skep.controllers.backup.SnapshotListing;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.cluster.store.SubmitResult;
import dev.skep.server.leader.backup.ResticClient;
import dev.skep.server.leader.volume.NodeVolumes;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.ChangeRequest;
import dev.skep.server.ops.access.ImpactReview;
import dev.skep.server.ops.access.Permission;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs scheduled backups on request, and restores volumes from them. */
public final class BackupOperations {
  private final Authorizer authorizer;
  private final NodeVolumes.Connector connector;

  public BackupOperations(Authorizer authorizer, NodeVolumes.Connector connector) {
    this.authorizer = authorizer;
    this.connector = connector;
  }

  /** Queues a run, and returns the resulting state. */
  public CompletionStage<ClusterState> run(String ref, boolean ignoreBudget) {
    return submit((state, request) -> BackupAdmission.run(state, request, ref, ignoreBudget));
  }

  /** Queues a verification, and returns the resulting state. */
  public CompletionStage<ClusterState> verify(String ref) {
    return submit((state, request) -> BackupAdmission.verify(state, request, ref));
  }

  /** Cancels the unfinished run and verification, and returns the resulting state. */
  public CompletionStage<ClusterState> cancel(String ref) {
    return submit((state, request) -> BackupAdmission.cancel(state, request, ref));
  }

  /**
   * Lists the snapshots in a backup's repository, oldest first. This can take minutes.
   *
   * @param node the node that runs restic, or an empty string to select one
   */
  public CompletionStage<List<BackupSnapshotView>> snapshots(String ref, String node) {
    ClusterAccess cluster = authorizer.cluster(Permission.NODE_ENGINE);
    return VolumeOperations.blocking(() -> {
      ClusterState state = VolumeOperations.latest(cluster.store());
      ScheduledBackup backup = BackupAdmission.find(state, ref);
      return list(cluster, backup, reader(state, backup, node));
    });
  }

  /**
   * Removes snapshots from a backup's repository, and returns them. This can take minutes.
   *
   * @param node the node that runs restic, or an empty string to select one
   * @see SnapshotRemoval#select
   */
  public CompletionStage<List<BackupSnapshotView>> forget(
      String ref, List<String> ids, String node, boolean force) {
    ClusterAccess cluster = authorizer.cluster(Permission.NODE_ENGINE);
    return VolumeOperations.blocking(() -> {
      ClusterState state = VolumeOperations.latest(cluster.store());
      ScheduledBackup backup = BackupAdmission.find(state, ref);
      try (NodeVolumes volumes = new NodeVolumes(connector, reader(state, backup, node))) {
        ResticClient restic = restic(cluster, backup, volumes);
        SnapshotListing listing = restic.list();
        List<BackupSnapshotView> removed =
            SnapshotRemoval.select(
                VolumeOperations.latest(cluster.store()), backup, ids, force, listing.snapshots());
        restic.forget(listing.withMarkers(removed.stream().map(BackupSnapshotView::id).toList()));
        return removed;
      }
    });
  }

  private static Node reader(ClusterState state, ScheduledBackup backup, String node) {
    return node.isEmpty() ? RestoreSelection.reader(state, backup) : ObjectLookup.node(state, node);
  }

  private List<BackupSnapshotView> list(ClusterAccess cluster, ScheduledBackup backup, Node node) {
    try (NodeVolumes volumes = new NodeVolumes(connector, node)) {
      return restic(cluster, backup, volumes).list().snapshots();
    }
  }

  private static ResticClient restic(
      ClusterAccess cluster, ScheduledBackup backup, NodeVolumes node) {
    return new ResticClient(
        cluster, backup, node, Id.derive(backup.id(), UUID.randomUUID().toString()));
  }

  /**
   * Finds the snapshot from the target node, and starts a restore that the leader performs.
   *
   * @param abandoned whether the client has disconnected. The lookup can take minutes, and a
   *     restore must not start after the user has given up on it.
   */
  public CompletionStage<VolumeRestoreRequest.Started> restore(
      String volume, VolumeRestoreRequest options, BooleanSupplier abandoned) {
    ChangeRequest change = authorizer.change().withForce(options.force());
    String source = options.source().isEmpty() ? volume : options.source();
    VolumeOperations.checkName(volume);
    VolumeOperations.checkName(source);
    return VolumeOperations.blocking(() -> {
      ClusterState state = VolumeOperations.latest(change.cluster().store());
      ScheduledBackup backup = VolumeRestoreAdmission.selectBackup(state, options.backup(), source);
      String name = backup.meta().name();
      Node node = RestoreSelection.node(state, volume, options.node());
      VolumeRestoreAdmission.check(state, volume, node);
      try (NodeVolumes volumes = new NodeVolumes(connector, node)) {
        volumes.requireNoStandaloneContainer(volume);
      }
      RestorePoint point =
          RestorePoint.select(state, backup, volume, options, list(change.cluster(), backup, node));
      BackupSnapshotView snapshot = point.snapshot();
      Map<String, String> companions =
          point.companions().stream()
              .collect(Collectors.toMap(BackupSnapshotView::target, BackupSnapshotView::id));
      try (NodeVolumes volumes = new NodeVolumes(connector, node)) {
        for (String companion : companions.keySet()) {
          // This rejects a node on which the companion's other services cannot run.
          RestoreSelection.node(state, companion, node.id().toString());
          volumes.requireNoStandaloneContainer(companion);
        }
      }
      if (abandoned.getAsBoolean()) {
        throw Rejection.failedPrecondition("the client disconnected before the restore started");
      }
      VolumeRestoreRequest selection =
          new VolumeRestoreRequest(
              backup.id().toString(), snapshot.id(), source, node.id().toString());
      SubmitResult result =
          change
              .submitConfirmed((latest, request) ->
                  VolumeRestoreAdmission.start(latest, request, volume, selection, companions))
              .toCompletableFuture()
              .join();
      List<String> obstacles =
          VolumeImpact.ofMove(
              state, Stream.concat(Stream.of(volume), companions.keySet().stream()).toList(), node);
      Id id = result.admitted().transaction().id();
      return new VolumeRestoreRequest.Started(
          id.toString(),
          name,
          node.meta().name(),
          snapshot,
          ImpactReview.unconfirmedWarnings(
              result.admitted(),
              Stream.concat(point.warnings().stream(), obstacles.stream()).toList()),
          !obstacles.isEmpty(),
          !VolumeUse.isMounted(state, volume)
              && VolumeUse.usersOn(state, node.id(), volume).isEmpty(),
          point.companions().stream()
              .map(it ->
                  new VolumeRestoreRequest.Companion(
                      RestoreGroups.idOf(id, it.target()).toString(), it))
              .toList());
    });
  }

  /** Cancels the restore of a volume, and returns the resulting state. */
  public CompletionStage<ClusterState> cancelRestore(String volume) {
    return submit((state, request) -> VolumeRestoreAdmission.cancel(state, request, volume));
  }

  private CompletionStage<ClusterState> submit(AdmissionFunction admission) {
    return authorizer.change().submit(admission).thenApply(result -> result.committed().state());
  }
}
