package dev.skep.controllers.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.DivergedCopies;
import dev.skep.api.volume.IncompleteCopies;
import dev.skep.api.volume.Standbys;
import dev.skep.controllers.placement.MoveTargets;
import dev.skep.controllers.slots.Majorities;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the node for the standby copies of a group. The rules do not include disk space, which
 * only the nodes can measure.
 */
public final class StandbyPlacement {
  /** Maximum number of nodes that a reason names. */
  private static final int MAX_LISTED_NODES = 3;

  private final ClusterState state;
  private final Id primary;
  private final List<Volume> volumes;
  private final List<ServiceSpec> specs;
  private final MoveTargets loaded;
  private final MoveTargets idle;
  private final Map<Id, Boolean> conflicts = new HashMap<>();

  /** Creates the rules for a group. */
  public StandbyPlacement(ClusterState state, Standbys.Group group) {
    this.state = state;
    this.primary = group.primary();
    this.volumes = group.volumes();
    this.specs = group.services().stream().flatMap(it -> state.spec(it.id()).stream()).toList();
    // A job competes for no capacity until it runs.
    this.loaded = MoveTargets.of(state, group.names()).withActive(spec -> !spec.isJob());
    this.idle = loaded.withActive(_ -> false);
    loaded.model().exclude(primary);
  }

  /**
   * Returns the nodes that can receive the copies now, best first. The criteria are, in this order:
   *
   * <ol>
   *   <li>The node accepts tasks. A drained or paused node is better than none.
   *   <li>It has no {@linkplain #hasConflict conflict}. A copy there still protects the data.
   *   <li>It differs from the primary in the labels of the spread preferences.
   *   <li>It has the latest round, or the previous copy from a switchover.
   *   <li>It has the highest sum of weights.
   *   <li>It has the fewest standby copies, and then the fewest tasks.
   * </ol>
   */
  public List<Node> rank() {
    Map<Id, Long> standbys =
        state
            .standbyVolumes()
            .filter(volume -> !volumes.contains(volume))
            .flatMap(volume -> Stream.ofNullable(Standbys.of(volume).target()))
            .collect(Collectors.groupingBy(Standby.Copy::node, Collectors.counting()));
    Map<Id, Integer> scores = new HashMap<>();
    return others()
        .filter(node -> whyUnsuitable(node).isEmpty())
        .sorted(
            Comparator.comparing((Node node) -> node.availability() != Node.Availability.ACTIVE)
                .thenComparing(this::hasConflict)
                .thenComparingInt(this::sharedLabels)
                .thenComparing(node -> !hasData(node.id()))
                .thenComparingInt(
                    node -> -scores.computeIfAbsent(node.id(), _ -> loaded.score(node)))
                .thenComparing(node -> standbys.getOrDefault(node.id(), 0L))
                .thenComparingInt(node -> state.reservations(node.id()).activeTasks())
                .thenComparing(node -> node.meta().name()))
        .toList();
  }

  /** Returns why a node cannot become the target now, or empty if it can. */
  Optional<Reason> whyUnsuitable(Node node) {
    // Nothing can be deleted on a node that is down, so its volumes are not the cause to report.
    return findOccupant(node)
        .filter(_ -> !node.isDown())
        .or(() -> findFilter(node.withAvailability(Node.Availability.ACTIVE), true))
        .map(cause -> ReasonCode.STANDBY_NODE_UNSUITABLE.of(node.meta().name()).causedBy(cause));
  }

  /**
   * Returns whether a node must not receive rounds even if there is no other node. Waiting does not
   * help in that case.
   */
  boolean isExcluded(Node node) {
    return findOccupant(node).isPresent() || findFilter(asAvailable(node), false).isPresent();
  }

  /** Returns whether the services could not start on a node even if it were ready. */
  boolean lacksCapacity(Node node) {
    return node.hasDiskPressure() || findFilter(asAvailable(node), true).isPresent();
  }

  /**
   * Returns whether a {@code with} or {@code apart} rule could not be met after a failover, or a
   * quorum would depend on the node.
   */
  boolean hasConflict(Node node) {
    // No task could follow to a node that is briefly unavailable, which must not cause a new copy.
    return node.acceptsTasks()
        && conflicts.computeIfAbsent(
            node.id(),
            _ ->
                loaded.findConflictOrStrandedFollower(node).isPresent()
                    || state
                        .node(primary)
                        .flatMap(it -> Majorities.findAfterMove(state, loaded, it, node))
                        .isPresent());
  }

  /**
   * Returns why there is no node for the copies.
   *
   * @param measured returns the problem that the measurement of a node has shown
   */
  Reason explain(Function<Node, Optional<Reason>> measured) {
    List<Reason> causes =
        others()
            .sorted(Comparator.comparing(node -> node.meta().name()))
            .flatMap(node -> whyUnsuitable(node).or(() -> measured.apply(node)).stream())
            .limit(MAX_LISTED_NODES)
            .toList();
    return causes.isEmpty()
        ? ReasonCode.STANDBY_SINGLE_NODE.of()
        : ReasonCode.STANDBY_WITHOUT_NODE.of().causedBy(causes);
  }

  /**
   * Returns the number of spread levels that a node shares with the primary. Racks with the same
   * name in different zones differ, and a node without the label may be anywhere.
   */
  int sharedLabels(Node node) {
    int shared = 0;
    for (ServiceSpec spec : specs) {
      List<String> theirs = MoveTargets.spreadValues(spec, node);
      List<String> ours =
          state.node(primary).map(it -> MoveTargets.spreadValues(spec, it)).orElse(theirs);
      int level = 0;
      while (level < theirs.size()
          && (theirs.get(level).isEmpty() || theirs.get(level).equals(ours.get(level)))) {
        level++;
      }
      shared += level;
    }
    return shared;
  }

  /** Returns whether a node has the latest round of a volume, or its reusable previous copy. */
  boolean hasData(Id node) {
    return volumes.stream()
        .anyMatch(volume ->
            latestOn(volume, node).isPresent()
                || Standbys.of(volume).previousNodes().contains(node));
  }

  /** Returns the copy with a volume's latest round, if it is on the given node. */
  static Optional<Standby.Copy> latestOn(Volume volume, Id node) {
    return Optional.ofNullable(Standbys.of(volume).latest())
        .map(Standby.Round::copy)
        .filter(copy -> copy.node().equals(node));
  }

  /**
   * Returns whether a standby copy may replace the complete volume with that name on a node.
   * Without the stamp, a user may have created it, and the node would refuse.
   */
  static boolean isReusable(Volume volume, Node node) {
    @Nullable VolumeStamp stamp = node.description().volumeStamp(volume.name());
    return Standbys.of(volume).previousNodes().contains(node.id())
        && !volume.releasedNodes().contains(node.id())
        && stamp != null
        && stamp.volume().equals(volume.id());
  }

  /** A host that has joined again under another ID is still the primary's. */
  private Stream<Node> others() {
    return state.nodesById().stream()
        .filter(node -> !node.id().equals(primary))
        .filter(
            node -> !node.isDown() || !node.meta().name().equals(volumes.getFirst().hostname()));
  }

  private Optional<Reason> findOccupant(Node node) {
    return volumes.stream()
        .filter(volume -> latestOn(volume, node.id()).isEmpty() && isOccupied(volume, node))
        .findFirst()
        .map(volume -> explainNameInUse(volume, node));
  }

  /**
   * Never advises deleting a copy that may have the only record of some writes. A diverged copy and
   * a retained round free the name when they are renamed.
   */
  static Reason explainNameInUse(Volume volume, Node node) {
    if (DivergedCopies.heldBy(volume, node).isPresent() || hasRetainedRound(volume, node)) {
      return ReasonCode.STANDBY_AWAITS_RENAME.of(volume.name());
    }
    return volume.releasedNodes().contains(node.id())
        ? ReasonCode.STANDBY_NODE_HAS_RELEASED_COPY.of(volume.name())
        : ReasonCode.STANDBY_NAME_IN_USE.of(volume.name(), node.meta().name());
  }

  private static boolean hasRetainedRound(Volume volume, Node node) {
    return Standbys.of(volume).retained().stream()
        .anyMatch(round -> round.copy().node().equals(node.id()));
  }

  private boolean isOccupied(Volume volume, Node node) {
    @Nullable VolumeInventory inventory = node.description().volumes();
    if (inventory == null) {
      return false;
    }
    // The cleanup deletes an abandoned copy of the current data, but no other incomplete volume.
    @Nullable String copy = inventory.incomplete().get(volume.name());
    return inventory.nonLocal().contains(volume.name())
        || (inventory.local().contains(volume.name()) && !isReusable(volume, node))
        || (copy != null && !copy.endsWith(IncompleteCopies.idSuffix(volume)))
        || hasRetainedRound(volume, node);
  }

  private Optional<Reason> findFilter(Node node, boolean withLoad) {
    return (withLoad ? loaded : idle).findFailedFilter(node).map(it -> it.causes().getFirst());
  }

  private static Node asAvailable(Node node) {
    return node.withAvailability(Node.Availability.ACTIVE)
        .withStatus(new Node.Status(Node.State.READY, "", node.status().address()));
  }
}
