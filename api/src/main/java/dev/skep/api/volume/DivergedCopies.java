package dev.skep.api.volume;

import dev.skep.api.Id;
import dev.skep.api.model.DivergedCopy;
import dev.skep.api.model.Node;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Finds the data that failovers have left on former primaries. It can have the only copy of the
 * latest writes, so only a user can delete it.
 */
public final class DivergedCopies {
  private DivergedCopies() {}

  /**
   * A diverged copy that has its own name.
   *
   * @param volume the name of the volume that failed over
   */
  public record Renamed(Node node, String name, String volume) {}

  /**
   * A volume that no service mounts, and that has the only copy of some writes, because a service
   * has changed between a volume and its diverged copy in either direction.
   *
   * @param other a volume of the same origin that lacks those writes, preferably a mounted one
   */
  public record Replaced(Node node, String name, String other) {}

  /** Returns the replaced volumes that nodes still have, sorted by name. */
  public static List<Replaced> replaced(ClusterState state) {
    Map<String, Set<String>> byOrigin = new HashMap<>();
    boundCopies(state)
        .forEach(copy ->
            byOrigin
                .computeIfAbsent(DivergedCopy.originOf(copy), it -> new TreeSet<>(Set.of(it)))
                .add(copy));
    return byOrigin.values().stream()
        .flatMap(names -> names.stream().flatMap(name -> replaced(state, name, names)))
        .sorted(Comparator.comparing(Replaced::name))
        .toList();
  }

  private static Stream<Replaced> replaced(ClusterState state, String name, Set<String> related) {
    if (VolumeUse.isMounted(state, name)) {
      return Stream.empty();
    }
    return Stream.concat(
            related.stream().filter(it -> VolumeUse.isMounted(state, it)),
            related.stream().filter(it -> !it.equals(name) && !holders(state, it).isEmpty()))
        .findFirst()
        .stream()
        .flatMap(
            other -> holders(state, name).stream().map(node -> new Replaced(node, name, other)));
  }

  private static List<Node> holders(ClusterState state, String name) {
    return BackupTargets.locate(state, name).stream()
        .filter(node -> node.description().hasLocalVolume(name))
        .toList();
  }

  /** Returns the names of the diverged copies that a service has gone back to. */
  private static Stream<String> boundCopies(ClusterState state) {
    return state
        .volumes()
        .filter(volume -> volume.node() != null)
        .map(Volume::name)
        .filter(name -> DivergedCopy.volumeOf(name).isPresent());
  }

  /** Returns the diverged copy that a node has under the volume's name, if it has one. */
  public static Optional<DivergedCopy> heldBy(Volume volume, Node node) {
    if (node.id().equals(volume.node()) || !node.description().hasLocalVolume(volume.name())) {
      return Optional.empty();
    }
    Optional<VolumeStamp> stamp =
        Optional.ofNullable(node.description().volumeStamp(volume.name()))
            .filter(found -> found.volume().equals(volume.id()));
    return volume.diverged().reversed().stream()
        .filter(copy -> stamp.filter(found -> found.generation() > copy.generation()).isEmpty())
        .filter(copy ->
            isHostOf(copy, node)
                // A host can also join again with another hostname.
                || stamp
                    .filter(it -> it.bound() && it.generation() == copy.generation())
                    .isPresent())
        .findFirst();
  }

  /** Returns the diverged copies that nodes of the cluster still have under the volume's name. */
  public static Stream<DivergedCopy> pending(ClusterState state, Volume volume) {
    return volume.diverged().stream()
        .filter(
            copy -> state.nodes().anyMatch(node -> heldBy(volume, node).equals(Optional.of(copy))));
  }

  /** Returns whether a node is the former primary, possibly under a new ID. */
  public static boolean isHostOf(DivergedCopy copy, Node node) {
    return node.id().equals(copy.node()) || node.meta().name().equals(copy.hostname());
  }

  /** Returns whether a node has a diverged copy under the name of the volume that failed over. */
  public static boolean awaitsRename(ClusterState state, Node node, String name) {
    return state.volumeByName(name).flatMap(volume -> heldBy(volume, node)).isPresent();
  }

  /**
   * Returns whether a node's volume is a diverged copy under either name. A renamed copy is an
   * ordinary volume while it is bound.
   */
  public static boolean isOn(ClusterState state, Node node, String name) {
    return awaitsRename(state, node, name)
        || (DivergedCopy.volumeOf(name).isPresent()
            && state.volumeByName(name).map(Volume::node).isEmpty());
  }

  /**
   * Returns the renamed copies that are not bound, sorted by name. A copy that has failed over
   * itself is omitted until it is renamed again, because its name refers to the volume in use.
   */
  public static List<Renamed> renamed(ClusterState state) {
    return state.nodesById().stream()
        .flatMap(node ->
            Stream.ofNullable(node.description().volumes())
                .flatMap(inventory -> inventory.local().stream())
                .flatMap(name ->
                    DivergedCopy.volumeOf(name).map(it -> new Renamed(node, name, it)).stream()))
        .filter(copy -> state.volumeByName(copy.name()).map(Volume::node).isEmpty())
        .filter(copy -> !awaitsRename(state, copy.node(), copy.name()))
        .sorted(Comparator.comparing(Renamed::name))
        .toList();
  }

  /**
   * Returns the names that a node must protect from a prune. A new name is protected before it
   * exists, and the old one before the node has reported it.
   */
  public static Stream<String> protectedNames(ClusterState state, Node node) {
    Stream<String> pending =
        state
            .volumes()
            .flatMap(volume ->
                Stream.concat(
                        heldBy(volume, node).stream(),
                        volume.diverged().stream().filter(copy -> isHostOf(copy, node)))
                    .flatMap(copy -> Stream.of(volume.name(), copy.nameFor(volume.name()))));
    Stream<String> renamed =
        Stream.ofNullable(node.description().volumes())
            .flatMap(inventory -> inventory.local().stream())
            .filter(name -> DivergedCopy.volumeOf(name).isPresent());
    // After a service has gone back to a diverged copy, only the volume has the later writes.
    Stream<String> replaced =
        boundCopies(state).map(DivergedCopy::originOf).filter(node.description()::hasLocalVolume);
    return Stream.of(pending, renamed, replaced).flatMap(names -> names);
  }

  /**
   * Like {@link #record}, for a volume that is bound to a newer copy after a restore of the cluster
   * state. The lost history may contain a failover, unless the previous node has stamped its copy
   * as outdated, as it does after a move.
   */
  public static Volume recordIfFailedOver(
      ClusterState state, Volume before, Volume after, Instant now) {
    boolean outdated =
        Failovers.primary(state, List.of(before))
            .map(node -> node.description().volumeStamp(before.name()))
            .filter(stamp -> !stamp.bound())
            .isPresent();
    Instant capturedAt =
        Standbys.latest(List.of(before))
            .map(Standby.Round::capturedAt)
            .orElse(before.meta().createdAt());
    return before.standby() == null || outdated
        ? after
        : record(state, before, after, capturedAt, now);
  }

  /**
   * Returns a volume that records the data on its previous node as a diverged copy.
   *
   * @param before the volume as it was bound to that node
   * @param after the volume as it is bound to the promoted copy
   */
  public static Volume record(
      ClusterState state, Volume before, Volume after, Instant capturedAt, Instant now) {
    Id node = Objects.requireNonNull(before.node());
    boolean hasCopy =
        state.node(node).filter(it -> it.description().hasLocalVolume(before.name())).isPresent();
    return after
        .ignoring(hasCopy ? List.of(node) : List.of())
        .leaving(new DivergedCopy(node, before.hostname(), before.generation(), capturedAt, now));
  }
}
