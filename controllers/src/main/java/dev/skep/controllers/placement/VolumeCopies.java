package dev.skep.controllers.placement;

import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.SlotVolumes;
import dev.skep.api.volume.DivergedCopies;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the copies of a volume in the inventories that the nodes have reported. */
public final class VolumeCopies {
  /**
   * Maximum time between a host joining with a new node ID and its old node being marked down. Two
   * nodes that were both up for longer than this are different hosts with the same hostname.
   */
  static final Duration MAX_IDENTITY_OVERLAP = Duration.ofMinutes(1);

  private VolumeCopies() {}

  /**
   * Returns the nodes that have a copy of a volume, sorted by ID. Nodes that are down count,
   * because their data still exists. Released and diverged copies, and the previous identities of
   * hosts that have joined again do not.
   */
  static List<Node> holders(ClusterState state, String name) {
    Optional<Node> leftBehind = SlotVolumes.findLatestCopy(state, name);
    if (leftBehind.isPresent()) {
      return List.of(leftBehind.get());
    }
    Optional<Volume> volume = state.volumeByName(name);
    List<Node> listing =
        state.nodesById().stream()
            .filter(node -> node.description().hasLocalVolume(name))
            .filter(node ->
                volume
                    .filter(
                        it -> it.releasedNodes().contains(node.id()) && !wasBoundAgain(it, node))
                    .isEmpty())
            .filter(node -> !DivergedCopies.awaitsRename(state, node, name))
            .toList();
    return listing.stream()
        .filter(old -> listing.stream().noneMatch(node -> isNewIdentity(node, old)))
        .toList();
  }

  /**
   * Returns whether a node's copy was bound after the volume's latest release, which only a restore
   * of the cluster state can cause.
   */
  public static boolean wasBoundAgain(Volume volume, Node node) {
    @Nullable VolumeStamp stamp = node.description().volumeStamp(volume.name());
    long release =
        volume.releaseRevision() == 0 ? volume.meta().version() : volume.releaseRevision();
    return stamp != null && stamp.bound() && stamp.generation() > release;
  }

  /** Returns whether one of the holders has a copy that has replaced the one on a node. */
  static boolean isSuperseded(String name, Node node, List<Node> holders) {
    @Nullable VolumeStamp own = node.description().volumeStamp(name);
    return own != null
        && holders.stream()
            .flatMap(other -> Stream.ofNullable(other.description().volumeStamp(name)))
            .anyMatch(stamp ->
                stamp.supersedes(own) || (stamp.bound() && !own.bound() && !own.supersedes(stamp)));
  }

  /** Returns the nodes that are up and still have a released copy of a volume. */
  static List<Node> released(ClusterState state, String name) {
    return state.volumeByName(name).stream()
        .flatMap(volume -> volume.releasedNodes().stream())
        .flatMap(id -> state.node(id).stream())
        .filter(node -> node.status().state() != Node.State.DOWN)
        .filter(node -> node.description().hasLocalVolume(name))
        .toList();
  }

  /** Returns why a node cannot create one of the given volumes: it has an incomplete copy of it. */
  static Optional<Reason> findIncompleteCopy(Node node, List<String> names) {
    @Nullable VolumeInventory inventory = node.description().volumes();
    return names.stream()
        .filter(name -> inventory != null && inventory.incomplete().containsKey(name))
        .findFirst()
        .map(name -> ReasonCode.VOLUME_COPY_INCOMPLETE.of(name, node.meta().name()));
  }

  /** Returns whether a node has a volume with this name that does not store its data locally. */
  public static boolean hasNonLocalVolume(Node node, String name) {
    @Nullable VolumeInventory inventory = node.description().volumes();
    return inventory != null && inventory.nonLocal().contains(name);
  }

  /**
   * Returns the node under which the bound host has joined the cluster again, provided that the
   * host still has the volume. Returns empty if there is no such node, more than one, or if it is
   * down.
   */
  public static Optional<Node> successor(ClusterState state, Volume volume) {
    if (volume.node() == null) {
      return Optional.empty();
    }
    Optional<Node> bound = state.node(volume.node());
    if (bound.filter(node -> node.status().state() != Node.State.DOWN).isPresent()) {
      return Optional.empty();
    }
    List<Node> successors =
        holders(state, volume.name()).stream()
            .filter(node -> node.meta().name().equals(volume.hostname()))
            .filter(node ->
                bound
                    .map(old -> isNewIdentity(node, old))
                    .orElse(node.meta().createdAt().isAfter(volume.meta().createdAt())))
            .toList();
    // A successor that is down may be an abandoned join, from which the binding could not return.
    return successors.stream().filter(node -> successors.size() == 1 && !node.isDown()).findFirst();
  }

  private static boolean isNewIdentity(Node node, Node old) {
    @Nullable Instant downSince = old.status().downSince();
    Instant joined = node.meta().createdAt();
    return downSince != null
        && node.meta().name().equals(old.meta().name())
        && joined.isAfter(old.meta().createdAt())
        && joined.plus(MAX_IDENTITY_OVERLAP).isAfter(downSince);
  }
}
