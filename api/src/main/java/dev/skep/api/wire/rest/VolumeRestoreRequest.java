package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;

/**
 * A request to restore a volume. Empty values select the defaults.
 *
 * @param backup the backup whose repository to read; by default, the one that covers the source
 * @param snapshot a snapshot ID; by default, the backup's latest complete snapshot of the source
 * @param source the name of the volume in the snapshot; by default, that of the restored volume
 * @param node the node that receives the data; by default, the volume's node if it is available
 * @param force whether to restore although that can lose data. The {@code force} parameter has the
 *     same effect.
 * @param alone whether to restore only this volume. By default, the other volumes of its services
 *     are restored from the same run of the backup, unless the source is another volume.
 */
public record VolumeRestoreRequest(
    String backup, String snapshot, String source, String node, boolean force, boolean alone) {
  public VolumeRestoreRequest {
    backup = Immutable.string(backup);
    snapshot = Immutable.string(snapshot);
    source = Immutable.string(source);
    node = Immutable.string(node);
  }

  /** Creates a request that includes the other volumes of the same services. */
  public VolumeRestoreRequest(
      String backup, String snapshot, String source, String node, boolean force) {
    this(backup, snapshot, source, node, force, false);
  }

  /** Creates a request that is not forced. */
  public VolumeRestoreRequest(String backup, String snapshot, String source, String node) {
    this(backup, snapshot, source, node, false);
  }

  /**
   * A restore that has started. Its progress is part of its backup's status.
   *
   * @param id the ID of the restore
   * @param backup the name of the backup
   * @param node the hostname of the node that receives the data
   * @param snapshot the selected snapshot
   * @param warnings the consequences that the user should know about
   * @param blocked whether a service cannot start on the node, which a warning explains
   * @param unused whether no service mounts the volume, so that the restore stops no task
   * @param companions the restores of the other volumes of the same services
   */
  public record Started(
      String id,
      String backup,
      String node,
      BackupSnapshotView snapshot,
      List<String> warnings,
      boolean blocked,
      boolean unused,
      List<Companion> companions) {
    public Started {
      warnings = Immutable.list(warnings);
      companions = Immutable.list(companions);
    }

    /** Creates the response for a single volume. */
    public Started(
        String id,
        String backup,
        String node,
        BackupSnapshotView snapshot,
        List<String> warnings,
        boolean blocked,
        boolean unused) {
      this(id, backup, node, snapshot, warnings, blocked, unused, List.of());
    }
  }

  /**
   * The restore of a volume that is restored along with the requested one.
   *
   * @param id the ID of the restore
   * @param snapshot the selected snapshot, whose target is the volume
   */
  public record Companion(String id, BackupSnapshotView snapshot) {}
}
