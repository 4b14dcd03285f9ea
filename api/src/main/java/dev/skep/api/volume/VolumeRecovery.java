package dev.skep.api.volume;

import dev.skep.api.Id;
import dev.skep.api.model.DivergedCopy;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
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
   * Returns how to continue without the bound copy of a volume: with the newest of its standby
   * copy, a diverged copy, and a snapshot, and otherwise with a release. The message is a clause
   * that starts with a verb.
   */
  public static Reason options(ClusterState state, String volume) {
    Reason fallback = withoutStandby(state, volume);
    return failover(state, volume)
        .or(() -> divergedCopy(state, volume))
        .map(copy ->
            prefersSnapshot(state, volume)
                ? followedBy(fallback, copy)
                : followedBy(copy, fallback))
        .orElse(fallback);
  }

  private static Reason followedBy(Reason first, Reason lastResort) {
    return first.causedBy(
        Stream.concat(
                first.causes().stream(),
                Stream.of(ReasonCode.VOLUME_LAST_RESORT.of().causedBy(lastResort)))
            .toList());
  }

  /**
   * Returns whether a restore loses less than a failover of a stored volume. All volumes of its
   * group must have a consistent snapshot that is newer than the standby copy.
   */
  public static boolean prefersSnapshot(ClusterState state, String name) {
    return Standbys.members(state, state.volumeByName(name).orElseThrow()).stream()
        .allMatch(it ->
            findSnapshotAfterStandby(state, it)
                .filter(last -> last.snapshot().consistent())
                .isPresent());
  }

  /** Returns the latest available snapshot of a volume if it is newer than its standby copy. */
  public static Optional<LastBackup> findSnapshotAfterStandby(ClusterState state, Volume volume) {
    return Standbys.of(volume)
        .current()
        .map(HistoryPosition::of)
        .flatMap(round ->
            lastBackup(state, volume.name())
                .filter(last ->
                    HistoryPosition.of(volume, last.snapshot()).compareWith(round)
                        == HistoryPosition.Order.NEWER));
  }

  /**
   * Returns the advice to use the standby copy, with its {@code node} and {@code time}. The result
   * is empty unless the primary is lost, and all volumes of the group have a complete copy, or a
   * former primary still has their data.
   */
  public static Optional<Reason> failover(ClusterState state, String name) {
    @Nullable Volume volume = state.volumeByName(name).orElse(null);
    if (volume == null
        || volume.standby() == null
        || volume.node() == null
        || volume.newer() != null) {
      return Optional.empty();
    }
    List<Volume> group = Standbys.members(state, volume);
    if (!Failovers.isPrimaryLost(state, group)) {
      return Optional.empty();
    } else if (Failovers.findMissingCopy(state, group).isPresent()) {
      return group.stream()
          .flatMap(member -> Stream.ofNullable(Standbys.of(member).inherited()))
          .findFirst()
          .flatMap(round ->
              state
                  .node(round.copy().node())
                  .map(node ->
                      (node.isDown()
                              ? ReasonCode.VOLUME_STANDBY_NODE_DOWN
                              : ReasonCode.VOLUME_STANDBY_PENDING)
                          .of(node.meta().name(), Failovers.seconds(round.capturedAt()))));
    }
    Node standby = Failovers.standby(state, group);
    Instant time = Failovers.seconds(Failovers.round(state, group).capturedAt());
    return Optional.of(
        standby.isDown()
            ? ReasonCode.VOLUME_STANDBY_NODE_DOWN.of(standby.meta().name(), time)
            : ReasonCode.VOLUME_FAILOVER_AVAILABLE
                .of(name, standby.meta().name(), time)
                .causedBy(
                    Stream.ofNullable(volume.moveFailure())
                        .filter(it ->
                            it.is(ReasonCode.VOLUME_FAILOVER_REFUSED)
                                || it.is(ReasonCode.VOLUME_FAILOVER_FAILED))
                        .map(it -> ReasonCode.VOLUME_NOT_PROMOTED.of().causedBy(it.causes()))
                        .toList()));
  }

  /**
   * Returns the advice to use the latest diverged copy, unless a snapshot is newer. After a
   * failover, it is the only other copy until the first round to the new standby is complete.
   */
  public static Optional<Reason> divergedCopy(ClusterState state, String name) {
    if (state.volumeByName(name).map(Volume::node).isEmpty()) {
      return Optional.empty();
    }
    // The names of a volume's copies sort by time.
    String snapshot =
        lastBackup(state, name)
            .map(last -> DivergedCopy.nameAt(name, last.snapshot().takenAt()))
            .orElse("");
    return DivergedCopies.renamed(state).reversed().stream()
        .filter(copy -> copy.volume().equals(name) && !copy.node().isDown())
        .filter(copy -> copy.name().compareTo(snapshot) > 0)
        .findFirst()
        .map(copy ->
            ReasonCode.VOLUME_DIVERGED_COPY_AVAILABLE.of(copy.name(), copy.node().meta().name()));
  }

  private static Optional<LastBackup> lastBackup(ClusterState state, String volume) {
    boolean hasDisk = BackupTargets.locate(state, volume).stream().anyMatch(node -> !node.isDown());
    return hasDisk ? LastBackup.of(state, volume) : LastBackup.offNode(state, volume);
  }

  private static Reason withoutStandby(ClusterState state, String volume) {
    return lastBackup(state, volume)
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

  /**
   * Returns a node that may have a newer copy of one of some volumes, because it has not reported
   * since the cluster was restored or forced. Any node counts until it is marked down. A node that
   * has or receives a copy of one of the volumes counts until it reconnects or is removed, because
   * a lost commit may have bound that copy.
   *
   * @param boundNode the node to ignore, or null
   */
  public static Optional<Node> findAwaitedNode(
      ClusterState state, List<String> volumes, @Nullable Id boundNode) {
    return state.nodesById().stream()
        .filter(node -> node.status().reconnectBy() != null && !node.id().equals(boundNode))
        .filter(node ->
            !node.isDown() || volumes.stream().anyMatch(name -> receivesCopy(state, name, node)))
        .findFirst();
  }

  /** After a move or failover has been canceled, only the inventory may show its target. */
  private static boolean receivesCopy(ClusterState state, String volume, Node node) {
    @Nullable VolumeInventory inventory = node.description().volumes();
    return (inventory != null && inventory.incomplete().containsKey(volume))
        || state.volumeByName(volume).stream()
            .flatMap(Standbys::nodesOf)
            .anyMatch(node.id()::equals);
  }

  /** Returns why the bound node does not have the current data, or empty if it has. */
  public static Optional<Reason> findDataProblem(ClusterState state, Volume volume) {
    String name = volume.name();
    if (volume.newer() != null) {
      return Optional.of(
          ReasonCode.VOLUME_OUTDATED.of(name, volume.hostname(), volume.newer().hostname()));
    } else if (!volume.missing()) {
      return Optional.empty();
    }
    boolean recreated =
        Optional.ofNullable(volume.node())
            .flatMap(state::node)
            .filter(node -> node.description().hasLocalVolume(name))
            .isPresent();
    return Optional.of(
        (recreated ? ReasonCode.VOLUME_RECREATED : ReasonCode.VOLUME_MISSING)
            .of(name, volume.hostname())
            .causedBy(options(state, name)));
  }

  /**
   * Returns the stamp of a node's copy if a move or restore left it behind, and the binding that
   * replaced it has been dropped. A release keeps the volume's ID, and states which copy is used
   * next.
   */
  public static Optional<VolumeStamp> findLeftBehind(ClusterState state, String name, Node node) {
    return Optional.ofNullable(node.description().volumeStamp(name))
        .filter(stamp -> !stamp.bound() && state.resource(Kind.VOLUME, stamp.volume()).isEmpty());
  }

  /** Returns the reason for a volume on a node that is down and might not return. */
  public static Reason nodeDown(ClusterState state, String volume, Node node) {
    return ReasonCode.VOLUME_NODE_DOWN
        .of(volume, node.meta().name())
        .causedBy(options(state, volume));
  }
}
