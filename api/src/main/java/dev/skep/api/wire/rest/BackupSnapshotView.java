package dev.skep.api.wire.rest;

import java.time.Instant;

/**
 * A snapshot in the repository of a backup.
 *
 * @param id restic's short ID
 * @param time the time at which the snapshot was started
 * @param target the name of the volume, or {@code (cluster)} for the cluster state
 * @param backup the name of the backup that created it
 * @param complete whether restic could read all files
 */
public record BackupSnapshotView(
    String id, Instant time, String target, String backup, boolean complete) {}
