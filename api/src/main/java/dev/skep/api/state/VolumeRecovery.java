package dev.skep.api.state;

import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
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
   * Returns how to continue without the bound copy of a volume: with a restore if a snapshot is
   * known, and otherwise with a release. The message is a clause that starts with {@code run}.
   */
  public static Reason options(ClusterState state, String volume) {
    boolean hasDisk = BackupTargets.locate(state, volume).stream().anyMatch(node -> !node.isDown());
    return (hasDisk ? LastBackup.of(state, volume) : LastBackup.offNode(state, volume))
        .map(last ->
            ReasonCode.VOLUME_RESTORABLE.of(
                volume,
                last.isDefault(state) ? "" : last.backup().meta().name(),
                last.snapshot().takenAt().truncatedTo(ChronoUnit.SECONDS)))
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
