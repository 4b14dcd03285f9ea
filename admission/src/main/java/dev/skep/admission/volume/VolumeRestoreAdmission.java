package dev.skep.admission.volume;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Id;
import dev.skep.api.engine.VolumeOptions;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeMark;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.model.VolumeRestore.Phase;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Mutation;
import dev.skep.api.volume.BackupTargets;
import dev.skep.api.volume.IncompleteCopies;
import dev.skep.api.volume.IncompleteCopies.FailedDownload;
import dev.skep.api.volume.RestoreGroups;
import dev.skep.api.volume.RestorePhases;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.VolumeAction;
import dev.skep.api.volume.VolumeCopy;
import dev.skep.api.volume.VolumeOperation;
import dev.skep.api.volume.VolumeRecovery;
import dev.skep.api.wire.rest.VolumeRestoreRequest;
import dev.skep.controllers.slots.BudgetClaim;
import dev.skep.controllers.slots.VolumeDisruption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Starts, advances and ends the restores of volumes. Only {@link #complete} changes the binding. A
 * report for a restore that has ended changes nothing.
 */
public final class VolumeRestoreAdmission {
  private VolumeRestoreAdmission() {}

  /** Returns the named backup, or the only one that covers a volume if the name is empty. */
  public static ScheduledBackup selectBackup(ClusterState state, String reference, String volume) {
    if (!reference.isEmpty()) {
      return BackupAdmission.find(state, reference);
    }
    List<ScheduledBackup> covering =
        state.backups().filter(it -> it.spec().covers(volume)).toList();
    if (covering.size() != 1) {
      throw Rejection.failedPrecondition(
          (covering.isEmpty() ? "no backup covers volume " : "several backups cover volume ")
              + volume
              + VolumeReference.suggestion(state, volume),
          "Check the volume's name, or choose a backup from 'skep backup ls' with --backup.");
    }
    return covering.getFirst();
  }

  /** Rejects a restore that cannot succeed on a node. */
  public static void check(ClusterState state, String name, Node node) {
    VolumeLookup.requireNoConflict(state, name, VolumeAction.START_RESTORE);
    if (node.status().state() != Node.State.READY) {
      if (BackupTargets.locate(state, name).contains(node)) {
        VolumeLookup.requireConnected(node, name);
      }
      throw Rejection.failedPrecondition(
          "cannot restore a volume on node %s, which is not ready".formatted(node.meta().name()),
          "Run 'skep node ls', and choose another node with --node.");
    }
    MoveAdmission.requireStoppable(state, node, name);
    StandbyAdmission.requireNoEarlierData(state, name, node);
    if (!isReplaceable(state, name)) {
      throw Rejection.failedPrecondition(ReasonCode.VOLUME_NOT_REPLACEABLE.of(name).message());
    }
  }

  /** Returns whether the services declare a volume as a plain directory of the engine. */
  public static boolean isReplaceable(ClusterState state, String name) {
    return mountsOf(state, name)
        .allMatch(mount ->
            mount.volumeOptions().isEmpty()
                && VolumeOptions.storesDataOnNode(mount.volumeDriver(), mount.volumeOptions()));
  }

  /** Returns the mounts with which the current services declare a volume. */
  public static Stream<ContainerSpec.Mount> mountsOf(ClusterState state, String name) {
    return state
        .activeSpecs()
        .flatMap(spec -> spec.task().container().mounts().stream())
        .filter(mount ->
            mount.type() == ContainerSpec.Mount.Type.VOLUME && mount.source().equals(name));
  }

  /**
   * Starts a restore whose ID is that of the transaction. No field of the selection is empty. The
   * request requires force if the volume is bound to another node that is not ready.
   */
  public static AdmittedRequest start(
      ClusterState state, Request request, String name, VolumeRestoreRequest selection) {
    return start(state, request, name, selection, Map.of());
  }

  /**
   * Starts the restores of a {@linkplain RestoreGroups group} on one node.
   *
   * @param companions the ID of the snapshot for each of the other volumes, by name
   */
  public static AdmittedRequest start(
      ClusterState state,
      Request request,
      String name,
      VolumeRestoreRequest selection,
      Map<String, String> companions) {
    ScheduledBackup backup = BackupAdmission.find(state, selection.backup());
    Node node = ObjectLookup.node(state, selection.node());
    VolumeRestore first =
        new VolumeRestore(
            request.transaction(),
            name,
            selection.source(),
            selection.snapshot(),
            node.id(),
            Phase.DOWNLOADING,
            request.receivedAt(),
            "");
    List<VolumeRestore> group = new ArrayList<>(List.of(first));
    new TreeMap<>(companions)
        .forEach((volume, snapshot) ->
            group.add(
                first
                    .withId(RestoreGroups.idOf(first.id(), volume))
                    .withVolume(volume)
                    .withSource(volume)
                    .withSnapshot(snapshot)));
    group.forEach(restore -> check(state, restore.volume(), node));
    List<VolumeRestore> restores = historyWithRoomFor(state, backup, group.size());
    TransactionBuilder tx = BackupAdmission.builder(request);
    group.forEach(restore -> restores.add(admit(state, tx, restore, node)));
    findBudgetWarning(state, name, group).ifPresent(tx::warn);
    group.stream()
        .flatMap(it ->
            DataLossWarnings.ofRunningJobs(
                state, it.volume(), "is interrupted unless it finishes soon")
                .stream())
        .forEach(tx::warn);
    // Another backup must not start restoring the same volume concurrently.
    state.backups().forEach(tx::requireUnchanged);
    tx.update(backup, backup.withRestores(restores));
    for (VolumeRestore restore : group) {
      tx.event(
          backup,
          EventReason.VOLUME_RESTORE_STARTED,
          "restoring volume %s on node %s from snapshot %s"
              .formatted(restore.volume(), node.meta().name(), restore.snapshot()));
    }
    return tx.build();
  }

  /** Drops the oldest restores whose whole group has ended, preferring those without a download. */
  private static List<VolumeRestore> historyWithRoomFor(
      ClusterState state, ScheduledBackup backup, int count) {
    if (count > ScheduledBackup.MAX_RESTORES) {
      throw Rejection.failedPrecondition(
          "cannot restore %d volumes together; the limit is %d"
              .formatted(count, ScheduledBackup.MAX_RESTORES),
          "Scale their services to 0, and restore each volume with --alone.");
    }
    List<VolumeRestore> restores = new ArrayList<>(backup.restores());
    List<Id> awaitingCleanup =
        IncompleteCopies.failedDownloads(state, backup).stream()
            .map(FailedDownload::restore)
            .toList();
    while (restores.size() + count > ScheduledBackup.MAX_RESTORES) {
      restores.remove(
          restores.stream()
              .filter(
                  it -> RestoreGroups.of(backup, it).stream().noneMatch(VolumeRestore::isActive))
              .sorted(Comparator.comparing(it -> awaitingCleanup.contains(it.id())))
              .findFirst()
              .orElseThrow(() ->
                  Rejection.failedPrecondition(
                      restores.size() + " restores are in progress; wait until one has ended")));
    }
    return restores;
  }

  private static VolumeRestore admit(
      ClusterState state, TransactionBuilder tx, VolumeRestore restore, Node node) {
    Optional<AdmissionWarning> loss =
        DataLossWarnings.ofRestore(state, restore.volume(), node, restore.snapshot());
    loss.ifPresent(tx::warn);
    // The volume gets a new version, which conflicts with a concurrent move or failover.
    state
        .volumeByName(restore.volume())
        .ifPresent(volume -> {
          tx.requireUnchanged(volume);
          tx.mutate(new Mutation.Put(volume));
        });
    return restore.withAbandonsNode(loss.isPresent());
  }

  /** A restore never waits for a budget, because an application may need all members restored. */
  private static Optional<AdmissionWarning> findBudgetWarning(
      ClusterState state, String name, List<VolumeRestore> group) {
    return state
        .volumeByName(name)
        .map(Volume::node)
        .flatMap(node ->
            new BudgetClaim(state)
                .tryStop(
                    VolumeDisruption.stoppedTasks(
                        state, node, group.stream().map(VolumeRestore::volume).toList())))
        .map(reason ->
            new AdmissionWarning(
                ChangeRisk.BUDGET_EXCEEDED,
                "the restore stops its tasks although that exceeds the disruption budget of %s; to keep them running, run 'skep volume restore --cancel %s'"
                    .formatted(reason.argument("budget"), name),
                false));
  }

  /** Enters the next phase if the restore is unchanged and {@link RestorePhases#canAdvance}. */
  public static AdmittedRequest advance(
      ClusterState state, Request request, VolumeRestore restore) {
    TransactionBuilder tx = BackupAdmission.builder(request);
    ownerOf(state, restore)
        .filter(_ -> RestorePhases.canAdvance(state, restore))
        .ifPresent(backup -> {
          if (restore.phase() == Phase.DOWNLOADING) {
            recordDownload(state, tx, backup, restore);
          } else {
            tx.update(backup, backup.replace(restore.withPhase(Phase.SWITCHING)));
            // The switch replaces the data of a standby copy on the node, even if it fails later.
            state
                .volumeByName(restore.volume())
                .filter(volume -> !volume.withoutStandbyCopyOn(restore.node()).equals(volume))
                .ifPresent(
                    volume -> tx.update(volume, volume.withoutStandbyCopyOn(restore.node())));
          }
        });
    return tx.build();
  }

  /**
   * Stops the tasks after the last download of a group. Feature level 1 cannot record a download,
   * so the first one stops them.
   */
  private static void recordDownload(
      ClusterState state, TransactionBuilder tx, ScheduledBackup backup, VolumeRestore restore) {
    long term = state.featureLevel() >= FeatureLevel.VOLUME_HISTORY ? state.term() : 0;
    List<VolumeRestore> downloads = new ArrayList<>(List.of(restore.withDownloadTerm(term)));
    RestoreGroups.activeOthers(state, restore).stream()
        .filter(it -> term != 0 && it.phase() == Phase.DOWNLOADING)
        .forEach(downloads::add);
    ScheduledBackup changed = backup.replace(downloads.getFirst());
    if (downloads.stream().allMatch(it -> it.downloadTerm() == term)) {
      for (VolumeRestore download : downloads) {
        changed = changed.replace(download.withPhase(Phase.STOPPING));
        Volume volume = VolumeLookup.storedOrNew(state, tx, download.volume());
        VolumeLookup.store(state, tx, volume.withHold(new Volume.Hold(download.id(), null)));
      }
    }
    tx.update(backup, changed);
  }

  /** Records the mark that a volume has received before its switch. */
  public static AdmittedRequest recordMark(
      ClusterState state, Request request, String name, VolumeMark mark) {
    TransactionBuilder tx = BackupAdmission.builder(request);
    state.volumeByName(name).ifPresent(volume -> tx.update(volume, mark.recordIn(volume)));
    return tx.build();
  }

  /**
   * Binds the volume to the restored data.
   *
   * @param replaced whether the node already had the volume, whose data the staging volume now has
   */
  public static AdmittedRequest complete(
      ClusterState state, Request request, VolumeRestore restore, boolean replaced) {
    @Nullable Node node = state.node(restore.node()).orElse(null);
    TransactionBuilder tx = BackupAdmission.builder(request);
    if (node == null || ownerOf(state, restore).isEmpty()) {
      return tx.build();
    }
    Volume volume = VolumeLookup.storedOrNew(state, tx, restore.volume());
    String message =
        "restored volume %s on node %s from snapshot %s"
            .formatted(volume.name(), node.meta().name(), restore.snapshot());
    if (replaced) {
      message += "; the node's previous data is in volume " + restore.stagingVolume();
    }
    Volume restored = Standbys.restoredOn(state, volume, node);
    if (volume.node() != null && !node.id().equals(volume.node())) {
      message +=
          "; the copy on node "
              + volume.hostname()
              + " is no longer used, and may have later writes";
      restored = restored.ignoring(List.of(volume.node()));
    }
    if (restore.abandonsNode()) {
      // The source of a move is no longer known to be older than the primary.
      restored =
          restored.ignoring(
              VolumeRecovery.findCopiesAfter(state, volume, restore.snapshot())
                  .filter(copy -> copy.role() == VolumeCopy.Role.PREVIOUS)
                  .map(VolumeCopy.Local::node)
                  .filter(id -> !id.equals(node.id()))
                  .toList());
    }
    VolumeLookup.store(state, tx, restored.withRestore(restore.id()));
    VolumeRestore succeeded = restore.withPhase(Phase.SUCCEEDED).withMessage(message);
    return finish(state, tx, restore, _ -> List.of(succeeded));
  }

  /** Ends a restore without changing the binding. See {@link RestoreGroups#fail}. */
  public static AdmittedRequest fail(
      ClusterState state, Request request, VolumeRestore restore, Reason cause) {
    return finish(
        state,
        BackupAdmission.builder(request),
        restore,
        backup -> RestoreGroups.fail(backup, restore, cause));
  }

  /** Cancels the restore of a volume. A switch can be canceled only if its node is down. */
  public static AdmittedRequest cancel(ClusterState state, Request request, String name) {
    VolumeRestore restore =
        VolumeOperation.findRestore(state, name)
            .orElseThrow(
                () -> Rejection.failedPrecondition("volume " + name + " is not being restored"));
    if (!restore.isCancelable()
        && state.node(restore.node()).filter(node -> !node.isDown()).isPresent()) {
      throw Rejection.failedPrecondition(
          "volume " + name + " is already switching to the restored data",
          "Its previous data is kept in volume " + restore.stagingVolume() + ".");
    }
    return fail(state, request, restore, ReasonCode.VOLUME_OPERATION_CANCELED.of());
  }

  private static AdmittedRequest finish(
      ClusterState state,
      TransactionBuilder tx,
      VolumeRestore before,
      Function<ScheduledBackup, List<VolumeRestore>> outcomes) {
    ownerOf(state, before)
        .ifPresent(backup -> {
          List<VolumeRestore> ended = outcomes.apply(backup);
          ScheduledBackup changed = backup;
          for (VolumeRestore after : ended) {
            changed = changed.replace(after);
          }
          tx.update(backup, changed);
          for (VolumeRestore after : ended) {
            if (after.failure() == null) {
              tx.event(backup, after.eventReason(), after.message());
            } else {
              tx.event(backup, after.eventReason(), after.failure());
            }
          }
        });
    return tx.build();
  }

  private static Optional<ScheduledBackup> ownerOf(ClusterState state, VolumeRestore restore) {
    return BackupAdmission.ownerOf(state, restore.id())
        .filter(it -> it.restores().contains(restore));
  }
}
