package dev.skep.api.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.SlotVolumes;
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
   * Returns how to continue without the bound copy of a volume: with the first usable copy in its
   * {@linkplain VolumeHistory history}, and otherwise with a release. Each command has {@code
   * --force} if it needs that. The message is a clause that starts with a verb.
   */
  public static Reason options(ClusterState state, String volume) {
    Optional<Reason> failover = failover(state, volume);
    Reason fallback = withoutStandby(state, volume);
    Reason first =
        VolumeHistory.of(state, volume).stream()
            .flatMap(copy ->
                (switch (copy) {
                      case VolumeCopy.Snapshot(LastBackup last, _) ->
                          Optional.of(last)
                              .filter(it -> isAvailable(state, it))
                              .filter(_ -> failover.isEmpty() || prefersSnapshot(state, volume))
                              .map(it -> restore(state, it));
                      case VolumeCopy.Local local ->
                          local.position() instanceof HistoryPosition.At
                              ? failover
                              : adviceFor(state, volume, local)
                                  // A round is from after the failovers, whatever the clocks said.
                                  .filter(_ ->
                                      failover.isEmpty()
                                          || local.role() != VolumeCopy.Role.DIVERGED);
                    })
                    .stream())
            .findFirst()
            .or(() -> failover)
            .orElse(fallback);
    Reason advice = withOtherCopies(state, volume, first);
    return first.equals(fallback)
        ? failover.map(it -> followedBy(advice, it)).orElse(advice)
        : followedBy(advice, fallback);
  }

  /**
   * Adds the nodes that may have more writes than the advice keeps. Their copies have no time or
   * cannot be used now, or they have not reported since the cluster was restored or forced.
   */
  private static Reason withOtherCopies(ClusterState state, String name, Reason advice) {
    @Nullable Volume volume = state.volumeByName(name).orElse(null);
    @Nullable Id bound = volume == null ? null : volume.node();
    if (volume == null || bound == null) {
      return advice;
    }
    List<Volume> replaced =
        advice.is(ReasonCode.VOLUME_FAILOVER_AVAILABLE)
            ? Standbys.members(state, volume)
            : List.of(volume);
    Stream<String> known =
        (advice.is(ReasonCode.VOLUME_RESTORABLE)
                ? findCopiesAfter(
                    state, volume, lastBackup(state, name).orElseThrow().snapshot().id())
                : replaced.stream()
                    .flatMap(member ->
                        otherCopies(state, member)
                            .filter(copy -> mayHaveLaterWrites(member, copy, advice))))
            .map(VolumeCopy.Local::hostname);
    Stream<String> awaited =
        state.nodesById().stream()
            .filter(node -> node.status().reconnectBy() != null && !node.id().equals(bound))
            .map(node -> node.meta().name());
    List<String> nodes = Stream.concat(known, awaited).distinct().sorted().toList();
    return nodes.isEmpty()
        ? advice
        : withCause(
            advice, ReasonCode.VOLUME_OTHER_COPIES.of(String.join(", ", nodes), nodes.size()));
  }

  private static boolean mayHaveLaterWrites(Volume volume, VolumeCopy.Local copy, Reason advice) {
    String time = advice.argument("time");
    boolean onAdvisedNode = copy.hostname().equals(advice.argument("node"));
    if (time.isEmpty()) {
      String advised =
          advice.is(ReasonCode.VOLUME_NEWER_COPY_AVAILABLE)
              ? volume.name()
              : advice.argument("copy");
      return !onAdvisedNode || !copy.name().equals(advised);
    } else if (copy.role() == VolumeCopy.Role.PREVIOUS) {
      // A round outlasts a move, and a failed switchover can complete a copy after its round.
      return !onAdvisedNode;
    } else if (copy.time() != null) {
      return Failovers.seconds(copy.time()).isAfter(Instant.parse(time));
    }
    // A standby copy is always from after a release.
    return copy.role() != VolumeCopy.Role.RELEASED;
  }

  /** Returns the advice to use a newer copy, or a diverged copy that has its own name. */
  private static Optional<Reason> adviceFor(
      ClusterState state, String name, VolumeCopy.Local copy) {
    @Nullable Volume volume = state.volumeByName(name).orElse(null);
    @Nullable Node node = state.node(copy.node()).orElse(null);
    if (volume == null || volume.node() == null || node == null || node.isDown()) {
      return Optional.empty();
    } else if (copy.role() == VolumeCopy.Role.NEWER && volume.hasNewerCopyOn(node)) {
      return Optional.of(ReasonCode.VOLUME_NEWER_COPY_AVAILABLE.of(name, copy.hostname()));
    }
    if (copy.role() != VolumeCopy.Role.DIVERGED || copy.name().equals(name)) {
      return Optional.empty();
    }
    // Setting back the cluster's time corrects the time of a snapshot, but not that in a name.
    List<Reason> others =
        lastBackup(state, name).map(LastBackup::snapshot).stream()
            .filter(snapshot -> !snapshot.node().equals(copy.node()))
            .map(snapshot -> ReasonCode.VOLUME_OTHER_SNAPSHOT.of(snapshot.id()))
            .toList();
    return Optional.of(
        ReasonCode.VOLUME_DIVERGED_COPY_AVAILABLE
            .of(copy.name(), copy.hostname())
            .causedBy(others));
  }

  /**
   * Returns the shell command with which the services of a volume continue from one of its copies.
   * A comment at its end states what the user must do or know first. The result is empty if the
   * copy is in use, or if no command can select it now.
   */
  public static Optional<String> command(ClusterState state, String name, VolumeCopy copy) {
    return switch (copy) {
      case VolumeCopy.Snapshot(LastBackup last, _) ->
          isAvailable(state, last) ? commandOf(restore(state, last)) : Optional.empty();
      case VolumeCopy.Local local ->
          state
              .node(local.node())
              .filter(node -> !node.isDown())
              .flatMap(node -> command(state, name, local, node));
    };
  }

  private static Optional<String> command(
      ClusterState state, String name, VolumeCopy.Local copy, Node node) {
    Optional<Volume> bound = state.volumeByName(name).filter(it -> it.node() != null);
    String move = "skep volume move " + name + " " + copy.hostname();
    String release = "skep volume release --force " + name;
    return switch (copy.role()) {
      case NEWER -> bound.filter(it -> it.hasNewerCopyOn(node)).map(_ -> move);
      case OUTDATED, RECREATED -> Optional.of(bound.isPresent() ? release : move);
      case STANDBY ->
          bound.filter(it -> Standbys.isPrimaryIntact(state, it)).isPresent()
                  && failover(state, name).isEmpty()
              ? Optional.of("skep volume switchover " + name)
                  .filter(_ -> VolumeMoves.findHostData(state, bound.stream().toList()).isEmpty())
              : failover(state, name)
                  .filter(it -> it.is(ReasonCode.VOLUME_FAILOVER_AVAILABLE))
                  .flatMap(VolumeRecovery::commandOf);
      case DIVERGED, PRE_RESTORE ->
          DivergedCopies.awaitsRename(state, node, copy.name())
              ? Optional.empty()
              : Optional.of(
                  "skep apply --abandon-volume %s -f FILE  # first set 'name: %s' for the volume in FILE"
                      .formatted(name, copy.name()));
      case PREVIOUS, UNKNOWN ->
          bound.isEmpty()
              ? SlotVolumes.findLatestCopy(state, name)
                  .map(latest ->
                      Optional.of(
                              "%s --force  # lacks the later writes on node %s"
                                  .formatted(move, latest.meta().name()))
                          .filter(_ -> latest.isDown()))
                  .orElse(Optional.of(move))
              : bound
                  .filter(it -> Failovers.isPrimaryLost(state, List.of(it)))
                  .map(_ -> afterPowerOff(release + " && " + move, lostNode(state, name)));
      // After a release, a waiting task would start with an empty volume before the move.
      case RELEASED -> Optional.of(move).filter(_ -> bound.isEmpty());
      case PRIMARY, SNAPSHOT, RETAINED, INCOMPLETE, MISSING -> Optional.empty();
    };
  }

  private static Optional<String> commandOf(Reason advice) {
    return advice.causedBy(List.of()).remedies().stream()
        .findFirst()
        .map(remedy -> afterPowerOff(remedy.command(), advice.argument("lostNode")));
  }

  private static String afterPowerOff(String command, String hostname) {
    return hostname.isEmpty() ? command : command + "  # first power off node " + hostname;
  }

  /**
   * Returns the hostname of the node that has a volume's current data if it is down or has left the
   * cluster, and otherwise an empty string. Its tasks may still be writing.
   */
  private static String lostNode(ClusterState state, String name) {
    List<Node> nodes = BackupTargets.locate(state, name);
    if (!nodes.stream().allMatch(Node::isDown)) {
      return "";
    }
    return nodes.isEmpty()
        ? state.volumeByName(name).map(Volume::hostname).orElse("")
        : nodes.getFirst().meta().name();
  }

  /** Returns the argument that adds {@code --force} to a remedy if it is not empty. */
  private static String force(boolean required) {
    return required ? "true" : "";
  }

  private static Reason followedBy(Reason first, Reason lastResort) {
    return withCause(first, ReasonCode.VOLUME_LAST_RESORT.of().causedBy(lastResort));
  }

  private static Reason withCause(Reason reason, Reason cause) {
    return reason.causedBy(Stream.concat(reason.causes().stream(), Stream.of(cause)).toList());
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
        || VolumeBinding.isOutdated(volume)) {
      return Optional.empty();
    }
    List<Volume> group = Standbys.members(state, volume);
    List<FailoverAssessment.Finding> findings =
        FailoverAssessment.withoutPlacement(state, group).findings();
    if (findings.stream().anyMatch(FailoverAssessment.PrimaryAvailable.class::isInstance)) {
      return Optional.empty();
    } else if (findings.stream().anyMatch(FailoverAssessment.NoCopy.class::isInstance)) {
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
    boolean unfenced =
        findings.stream().anyMatch(FailoverAssessment.UnfencedWriter.class::isInstance);
    boolean forced = findings.stream().anyMatch(FailoverAssessment.Risk.class::isInstance);
    return Optional.of(
        standby.isDown()
            ? ReasonCode.VOLUME_STANDBY_NODE_DOWN.of(standby.meta().name(), time)
            : ReasonCode.VOLUME_FAILOVER_AVAILABLE
                .of(
                    name,
                    standby.meta().name(),
                    time,
                    force(forced),
                    unfenced ? volume.hostname() : "")
                .causedBy(
                    Stream.ofNullable(volume.moveFailure())
                        .filter(it ->
                            it.is(ReasonCode.VOLUME_FAILOVER_REFUSED)
                                || it.is(ReasonCode.VOLUME_FAILOVER_FAILED))
                        .map(it -> ReasonCode.VOLUME_NOT_PROMOTED.of().causedBy(it.causes()))
                        .toList()));
  }

  private static Optional<LastBackup> lastBackup(ClusterState state, String volume) {
    return LastBackup.all(state, volume).filter(last -> isAvailable(state, last)).findFirst();
  }

  private static boolean isAvailable(ClusterState state, LastBackup last) {
    return !last.snapshot().onVolumeDisk()
        || BackupTargets.locate(state, last.snapshot().target()).stream()
            .anyMatch(node -> !node.isDown());
  }

  /** Returns the advice to restore a snapshot. */
  static Reason restore(ClusterState state, LastBackup last) {
    String name = last.snapshot().target();
    String lostNode = lostNode(state, name);
    return ReasonCode.VOLUME_RESTORABLE.of(
        name,
        last.isDefault(state) ? "" : last.backup().meta().name(),
        last.snapshot().takenAt().truncatedTo(ChronoUnit.SECONDS),
        force(
            !lostNode.isEmpty()
                || state.volumeByName(name).filter(VolumeBinding::isOutdated).isPresent()
                || state
                    .volumeByName(name)
                    .filter(
                        it -> !findNodesWithLaterWrites(state, it, last.snapshot().id()).isEmpty())
                    .isPresent()
                || findFailoverInsteadOf(state, name, last.snapshot().id()).isPresent()),
        lostNode);
  }

  /**
   * Returns the sorted hostnames of the nodes whose copies of a lost volume may have later writes
   * than the snapshot with the given ID. The bound copy and the standby copy do not count.
   */
  public static List<String> findNodesWithLaterWrites(
      ClusterState state, Volume volume, String snapshot) {
    return volume.node() == null || !Failovers.isPrimaryLost(state, List.of(volume))
        ? List.of()
        : findCopiesAfter(state, volume, snapshot)
            .filter(copy -> copy.role() != VolumeCopy.Role.STANDBY)
            .map(VolumeCopy.Local::hostname)
            .distinct()
            .sorted()
            .toList();
  }

  /**
   * Returns the copies, other than the bound one, that may have later writes than the snapshot with
   * the given ID. That includes all copies unless it is the latest snapshot of its backup.
   */
  public static Stream<VolumeCopy.Local> findCopiesAfter(
      ClusterState state, Volume volume, String snapshot) {
    Optional<SavedSnapshot> saved =
        LastBackup.all(state, volume.name())
            .map(LastBackup::snapshot)
            .filter(it -> it.id().equals(snapshot))
            .findFirst();
    return otherCopies(state, volume)
        .filter(copy -> saved.filter(it -> precedes(state, volume, copy, it)).isEmpty());
  }

  private static boolean precedes(
      ClusterState state, Volume volume, VolumeCopy.Local copy, SavedSnapshot snapshot) {
    if (copy.role() == VolumeCopy.Role.PREVIOUS) {
      // A copy without a stamp is from a move that has failed, possibly after the snapshot.
      return snapshot.mark() != null
          && snapshot.mark().generation() == volume.generation()
          && state
              .node(copy.node())
              .map(it -> it.description().volumeStamp(copy.name()))
              .isPresent();
    } else if (copy.time() == null) {
      return false;
    }
    // A primary that went back in time is dated like the snapshot that it may follow.
    int order = Failovers.seconds(copy.time()).compareTo(Failovers.seconds(snapshot.takenAt()));
    return order < 0 || (order == 0 && copy.role() != VolumeCopy.Role.DIVERGED);
  }

  /** Returns the copies on nodes that have data, except for the bound one. */
  private static Stream<VolumeCopy.Local> otherCopies(ClusterState state, Volume volume) {
    return VolumeHistory.of(state, volume.name()).stream()
        .flatMap(copy -> copy instanceof VolumeCopy.Local local ? Stream.of(local) : Stream.empty())
        .filter(copy -> !copy.node().equals(volume.node()) || !copy.name().equals(volume.name()))
        .filter(VolumeCopy::hasData);
  }

  /**
   * Returns the advice to fail over, unless a restore of the snapshot with the given ID loses less.
   */
  public static Optional<Reason> findFailoverInsteadOf(
      ClusterState state, String name, String snapshot) {
    return failover(state, name)
        .filter(_ ->
            !prefersSnapshot(state, name)
                || lastBackup(state, name)
                    .filter(last -> last.snapshot().id().equals(snapshot))
                    .isEmpty());
  }

  /**
   * Returns whether a release gives up anything. That is false only if the bound node is up and has
   * lost the volume, all nodes have reported that no other copy has data, and no backup covers it.
   */
  public static boolean releaseLosesData(ClusterState state, String name) {
    return !lostNode(state, name).isEmpty()
        || state.nodes().anyMatch(node -> node.status().reconnectBy() != null)
        || state.backups().anyMatch(backup -> backup.spec().covers(name))
        || VolumeHistory.of(state, name).stream()
            .anyMatch(copy -> copy.role() != VolumeCopy.Role.PRIMARY && copy.hasData());
  }

  private static Reason withoutStandby(ClusterState state, String volume) {
    return lastBackup(state, volume)
        .map(last -> restore(state, last))
        .or(() ->
            state
                .volumeByName(volume)
                .filter(it -> isRewound(state, it))
                .map(_ -> ReasonCode.VOLUME_EARLIER_FILES.of(volume)))
        .or(() ->
            state
                .backups()
                .filter(backup -> backup.spec().covers(volume))
                .map(backup -> backup.meta().name())
                .min(Comparator.naturalOrder())
                .map(backup ->
                    ReasonCode.VOLUME_SNAPSHOT_UNKNOWN.of(volume, backup, lostNode(state, volume))))
        .orElseGet(() ->
            ReasonCode.VOLUME_WITHOUT_BACKUP.of(
                volume, force(releaseLosesData(state, volume)), lostNode(state, volume)));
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

  /**
   * Returns whether the bound node has an earlier state of a volume instead of its current data.
   */
  public static boolean isRewound(ClusterState state, Volume volume) {
    return volume.hasLostBoundCopy()
        && Optional.ofNullable(volume.node())
            .flatMap(state::node)
            .filter(node -> HistoryPosition.of(volume, node) instanceof HistoryPosition.Abandoned)
            .isPresent();
  }

  /** Returns what has happened to a missing volume, as a phrase such as {@code was deleted}. */
  public static String describeLoss(ClusterState state, Volume volume) {
    return hasGoneBackInTime(state, volume) ? "has gone back in time" : "was deleted";
  }

  /** A disk from before a move or failover has the incomplete copy that was bound afterward. */
  private static boolean hasGoneBackInTime(ClusterState state, Volume volume) {
    return isRewound(state, volume)
        || Optional.ofNullable(volume.node())
            .flatMap(state::node)
            .map(node -> node.description().volumes())
            .map(inventory -> inventory.incomplete().get(volume.name()))
            .filter(copy -> copy.endsWith(IncompleteCopies.idSuffix(volume)))
            .isPresent();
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
    return switch (VolumeBinding.of(volume)) {
      case VolumeBinding.Outdated(_, VolumeStamp newer) ->
          Optional.of(ReasonCode.VOLUME_OUTDATED.of(name, volume.hostname(), newer.hostname()));
      case VolumeBinding.Missing(Id node) -> {
        boolean recreated =
            state.node(node).filter(it -> it.description().hasLocalVolume(name)).isPresent();
        ReasonCode code =
            hasGoneBackInTime(state, volume)
                ? ReasonCode.VOLUME_REWOUND
                : recreated ? ReasonCode.VOLUME_RECREATED : ReasonCode.VOLUME_MISSING;
        yield Optional.of(code.of(name, volume.hostname()).causedBy(options(state, name)));
      }
      default -> Optional.empty();
    };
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
