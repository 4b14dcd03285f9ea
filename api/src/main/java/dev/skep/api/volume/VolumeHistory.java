package dev.skep.api.volume;

import dev.skep.api.Id;
import dev.skep.api.model.DivergedCopy;
import dev.skep.api.model.Node;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.VolumeCopy.Role;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Lists the copies of a volume. Views, remedies, and the checks before a deletion all use it. */
public final class VolumeHistory {
  private static final Comparator<VolumeCopy> NEWEST_FIRST =
      Comparator.comparingLong(VolumeHistory::rank)
          .reversed()
          .thenComparing(
              (VolumeCopy copy) -> Objects.requireNonNullElse(copy.time(), Instant.MIN),
              Comparator.reverseOrder())
          .thenComparing(VolumeCopy::role)
          .thenComparing(copy -> copy instanceof VolumeCopy.Local local ? local.hostname() : "");

  private final ClusterState state;
  private final String name;
  private final @Nullable Volume volume;
  private final Standby standby;

  /** The state of a volume on one node. */
  public enum Presence {
    ABSENT,
    INCOMPLETE,
    COMPLETE;

    /** Returns what the node last reported. */
    public static Presence of(Node node, String name) {
      @Nullable VolumeInventory inventory = node.description().volumes();
      if (node.description().hasLocalVolume(name)) {
        return COMPLETE;
      }
      return inventory != null && inventory.incomplete().containsKey(name) ? INCOMPLETE : ABSENT;
    }
  }

  private VolumeHistory(ClusterState state, String name) {
    this.state = state;
    this.name = name;
    this.volume = state.volumeByName(name).orElse(null);
    this.standby = volume == null ? Standby.NONE : Standbys.of(volume);
  }

  /**
   * Returns all copies of a volume, newest first: those that are newer than the primary, the
   * primary, those that have a time, and the others. This includes the unbound volumes that
   * failovers and restores have named after it. A standby without a round is omitted.
   */
  public static List<VolumeCopy> of(ClusterState state, String name) {
    VolumeHistory history = new VolumeHistory(state, name);
    return Stream.of(history.underOwnName(), history.underOtherNames(), history.snapshots())
        .<VolumeCopy>flatMap(copies -> copies)
        .filter(copy -> copy.role() != Role.STANDBY || copy.hasData())
        .sorted(NEWEST_FIRST)
        .toList();
  }

  /** Returns the latest snapshot of a volume that has writes that its failover has given up. */
  public static Optional<LastBackup> findAbandonedSnapshot(ClusterState state, Volume volume) {
    return volume.promotedRound() == null
        ? Optional.empty()
        : LastBackup.all(state, volume.name())
            .filter(last ->
                HistoryPosition.of(volume, last.snapshot()) instanceof HistoryPosition.Abandoned)
            .findFirst();
  }

  /** Returns what a node last reported under the name of a volume. */
  public static VolumeCopy.Local on(ClusterState state, String name, Node node) {
    return on(state, name, node.id(), Presence.of(node, name));
  }

  /**
   * Returns what a node has under the name of a volume.
   *
   * @param node the ID of the node, which may have left the cluster
   * @param presence an observation that can be more recent than the node's inventory
   */
  public static VolumeCopy.Local on(ClusterState state, String name, Id node, Presence presence) {
    return new VolumeHistory(state, name).copyOn(node, presence);
  }

  /** Orders the copies that are at least as new as the primary, which have no time. */
  private static long rank(VolumeCopy copy) {
    return switch (copy.position()) {
      case HistoryPosition.Ahead(long generation) -> generation;
      case HistoryPosition.Primary _ -> 0;
      default -> -1;
    };
  }

  private Stream<VolumeCopy.Local> underOwnName() {
    return Stream.of(
            Stream.ofNullable(volume == null ? null : volume.node()),
            standby.copies().map(Standby.Copy::node),
            state.nodesById().stream()
                .filter(node -> Presence.of(node, name) != Presence.ABSENT)
                .map(Node::id))
        .flatMap(nodes -> nodes)
        .distinct()
        .map(id ->
            copyOn(id, state.node(id).map(it -> Presence.of(it, name)).orElse(Presence.ABSENT)));
  }

  private Stream<VolumeCopy.Local> underOtherNames() {
    return state.nodesById().stream()
        .flatMap(node ->
            namesAfter(node, name + "-")
                .filter(other ->
                    DivergedCopy.volumeOf(other)
                        .or(() -> VolumeRestore.volumeOfStaging(other))
                        .equals(Optional.of(name)))
                .filter(other -> !DivergedCopies.awaitsRename(state, node, other))
                .map(other -> on(state, other, node)))
        .filter(copy -> copy.role() == Role.DIVERGED || copy.role() == Role.PRE_RESTORE);
  }

  /** Returns the names of a node's volumes that extend a prefix. Its inventory is sorted. */
  private static Stream<String> namesAfter(Node node, String prefix) {
    @Nullable VolumeInventory inventory = node.description().volumes();
    List<String> names = inventory == null ? List.of() : inventory.local();
    int index = Collections.binarySearch(names, prefix);
    return names.subList(index < 0 ? -index - 1 : index, names.size()).stream()
        .takeWhile(other -> other.startsWith(prefix));
  }

  private Stream<VolumeCopy.Snapshot> snapshots() {
    return LastBackup.all(state, name)
        .map(last ->
            new VolumeCopy.Snapshot(
                last,
                volume == null
                    ? new HistoryPosition.Unknown()
                    : HistoryPosition.of(volume, last.snapshot())));
  }

  private VolumeCopy.Local copyOn(Id id, Presence presence) {
    @Nullable Node node = state.node(id).orElse(null);
    HistoryPosition position;
    if (volume != null && node != null) {
      position = HistoryPosition.of(volume, node);
    } else {
      position =
          volume != null && id.equals(volume.node()) && !volume.hasLostBoundCopy()
              ? new HistoryPosition.Primary()
              : new HistoryPosition.Unknown();
    }
    Role role = roleOn(id, node, presence, position);
    Optional<Instant> time =
        switch (role) {
          // The previous copy of a switchover is a round before its node has converted it.
          case STANDBY, PREVIOUS -> timeOn(id, standby.current().stream());
          case RETAINED -> timeOn(id, standby.retained().stream());
          case DIVERGED ->
              (volume == null || node == null
                      ? Optional.<DivergedCopy>empty()
                      : DivergedCopies.heldBy(volume, node))
                  .map(DivergedCopy::failedOverAt)
                  .or(() -> DivergedCopy.timeOf(name));
          case PRE_RESTORE ->
              state
                  .backups()
                  .map(ScheduledBackup::restores)
                  .flatMap(List::stream)
                  .filter(restore -> restore.stagingVolume().equals(name))
                  .map(VolumeRestore::startedAt)
                  .findAny();
          default -> Optional.empty();
        };
    position =
        switch (role) {
          case STANDBY, PREVIOUS ->
              time.<HistoryPosition>map(HistoryPosition.At::new).orElse(position);
          case DIVERGED, RETAINED, PRE_RESTORE -> new HistoryPosition.Abandoned();
          case MISSING -> new HistoryPosition.Unknown();
          default -> position;
        };
    return new VolumeCopy.Local(role, name, id, hostname(id, node), position, time.orElse(null));
  }

  private Optional<Instant> timeOn(Id node, Stream<Standby.Round> rounds) {
    return rounds
        .filter(round -> Standbys.isOn(state, round.copy(), node))
        .map(Standby.Round::capturedAt)
        .findFirst();
  }

  private Role roleOn(Id id, @Nullable Node node, Presence presence, HistoryPosition position) {
    boolean bound = volume != null && id.equals(volume.node());
    if (!bound
        && presence != Presence.COMPLETE
        && standby.copies().anyMatch(copy -> Standbys.isOn(state, copy, id))) {
      return timeOn(id, standby.retained().stream()).isPresent() ? Role.RETAINED : Role.STANDBY;
    } else if (presence == Presence.INCOMPLETE) {
      return Role.INCOMPLETE;
    } else if (volume != null && bound) {
      return roleOfBoundCopy(volume, node, presence, position);
    } else if (node == null) {
      return Role.UNKNOWN;
    } else if (position instanceof HistoryPosition.Ahead
        || (volume != null && volume.hasNewerCopyOn(node))) {
      return Role.NEWER;
    } else if (DivergedCopies.isOn(state, node, name)) {
      return Role.DIVERGED;
    }
    boolean unbound = volume == null || volume.node() == null;
    if (unbound && VolumeRecovery.findLeftBehind(state, name, node).isPresent()) {
      return Role.OUTDATED;
    } else if (volume != null && volume.releasedNodes().contains(id)) {
      return Role.RELEASED;
    } else if (unbound && VolumeRestore.volumeOfStaging(name).isPresent()) {
      return Role.PRE_RESTORE;
    }
    return position instanceof HistoryPosition.Previous ? Role.PREVIOUS : Role.UNKNOWN;
  }

  private Role roleOfBoundCopy(
      Volume bound, @Nullable Node node, Presence presence, HistoryPosition position) {
    if (VolumeBinding.isOutdated(bound)) {
      return Role.OUTDATED;
    } else if (presence == Presence.ABSENT) {
      boolean lacksIt =
          !bound.awaitsFirstMount() && node != null && node.description().lacksLocalVolume(name);
      return bound.hasLostBoundCopy() || lacksIt ? Role.MISSING : Role.PRIMARY;
    } else if (bound.hasLostBoundCopy()) {
      return position instanceof HistoryPosition.Abandoned ? Role.OUTDATED : Role.RECREATED;
    }
    return Role.PRIMARY;
  }

  /** The binding or the standby has the name of a node that has left the cluster. */
  private String hostname(Id id, @Nullable Node node) {
    return node != null
        ? node.meta().name()
        : standby
            .copies()
            .filter(copy -> copy.node().equals(id))
            .map(Standby.Copy::hostname)
            .findFirst()
            .orElse(volume == null ? "" : volume.hostname());
  }
}
