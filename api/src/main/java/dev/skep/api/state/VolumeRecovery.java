package dev.skep.api.state;

import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ScheduledBackup;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Determines how a service can continue if the data of its volume is unavailable. Wait reasons and
 * rejected requests take their advice from this class, so that all of them name the way that loses
 * the least data.
 */
public final class VolumeRecovery {
  /**
   * How long the only advice after an announced shutdown is to wait. It allows for slow firmware.
   */
  public static final Duration MAX_REBOOT_TIME = Duration.ofMinutes(15);

  private VolumeRecovery() {}

  /**
   * The latest complete snapshot of a volume that the cluster has recorded.
   *
   * @param backup the backup that saved it
   * @param time the time at which it was saved, in whole seconds
   */
  public record Snapshot(ScheduledBackup backup, Instant time) {}

  /** Returns the latest snapshot of a volume among all backups that cover it. */
  public static Optional<Snapshot> latestSnapshot(ClusterState state, String volume) {
    return state
        .backups()
        .filter(backup -> backup.spec().covers(volume))
        .flatMap(backup ->
            Optional.ofNullable(backup.lastSuccess())
                .map(time -> new Snapshot(backup, time.truncatedTo(ChronoUnit.SECONDS)))
                .stream())
        .max(Comparator.comparing(Snapshot::time).thenComparing(it -> it.backup().meta().name()));
  }

  /**
   * Returns how to continue without the bound copy of a volume: with a restore if a snapshot is
   * known, and otherwise with a release. The message is a clause that starts with {@code run}.
   */
  public static Reason options(ClusterState state, String volume) {
    return latestSnapshot(state, volume)
        .map(snapshot -> ReasonCode.VOLUME_RESTORABLE.of(volume, snapshot.time()))
        .or(() ->
            state
                .backups()
                .filter(backup -> backup.spec().covers(volume))
                .map(backup -> backup.meta().name())
                .min(Comparator.naturalOrder())
                .map(backup -> ReasonCode.VOLUME_SNAPSHOT_UNKNOWN.of(volume, backup)))
        .orElseGet(() -> ReasonCode.VOLUME_WITHOUT_BACKUP.of(volume));
  }

  /** Returns whether a node is down, and is not expected to return from a reboot. */
  public static boolean isLost(Node node, Instant now) {
    @Nullable Instant since = node.status().downSince();
    return node.isDown()
        && (!node.isShuttingDown() || since == null || now.isAfter(since.plus(MAX_REBOOT_TIME)));
  }

  /** Returns the reason for a volume on a node that is down and might not return. */
  public static Reason nodeDown(ClusterState state, String volume, Node node) {
    return ReasonCode.VOLUME_NODE_DOWN
        .of(volume, node.meta().name())
        .causedBy(options(state, volume));
  }
}
