package dev.skep.server.leader.backup;

import dev.skep.admission.volume.BackupAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.state.Backup;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.TermContext;
import dev.skep.server.leader.volume.NodeVolumes;
import dev.skep.server.leader.volume.VolumeCaptures;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Performs the backup runs, verifications and restores that are in progress. The keys are their
 * IDs.
 */
public final class BackupTask implements LeaderTask<Id> {
  private final NodeVolumes.Connector connector;
  private final VolumeCaptures captures;
  private final Manager manager;
  private final CaptureReservations reservations = new CaptureReservations();

  /**
   * The manager on which the task runs.
   *
   * @param node its node ID
   * @param clock the cluster's clock
   * @param export adds the cluster key to a state
   */
  public record Manager(Id node, InstantSource clock, Function<ClusterState, Backup> export) {}

  public BackupTask(NodeVolumes.Connector connector, VolumeCaptures captures, Manager manager) {
    this.captures = captures;
    this.connector = connector;
    this.manager = manager;
  }

  @Override
  public String name() {
    return "backup";
  }

  @Override
  public Set<Id> keys(ClusterState state) {
    return state
        .backups()
        .flatMap(backup -> backup.operations().stream())
        .collect(Collectors.toSet());
  }

  @Override
  public boolean affects(Change change, ClusterState state) {
    return change.resource() instanceof ScheduledBackup || NodeConnections.losesNode(change);
  }

  @Override
  public Activity start(Id operation, TermContext context) {
    Optional<ScheduledBackup> owner = BackupAdmission.ownerOf(context.state(), operation);
    if (owner.flatMap(ScheduledBackup::verificationId).filter(operation::equals).isPresent()) {
      return new VerificationActivity(context, new NodeConnections(connector), operation);
    }
    return owner
        .flatMap(backup -> backup.restore(operation))
        .<Activity>map(restore -> new RestoreActivity(context, connector, captures, restore))
        .orElseGet(() ->
            new BackupActivity(
                context,
                new NodeConnections(connector),
                captures,
                reservations,
                manager,
                operation));
  }
}
