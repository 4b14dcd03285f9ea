package dev.skep.controllers.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.Quantities;
import dev.skep.api.volume.HistoryPosition;
import dev.skep.api.volume.Switchovers;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.volume.VolumeOperation.Relocation;
import dev.skep.controllers.placement.Constraint;
import dev.skep.controllers.placement.MoveTargets;
import dev.skep.controllers.placement.NodeEligibility;
import dev.skep.controllers.placement.PlacementModel;
import dev.skep.controllers.slots.Majorities;
import dev.skep.controllers.volume.DrainPlan.Measurements;
import dev.skep.controllers.volume.DrainPlan.Space;
import dev.skep.controllers.volume.VolumeGroup.User;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Chooses a target for each group of pinned volumes on a node. An instance computes one plan.
 *
 * <p>A target passes the scheduler's filters for all users of the group together, in addition to
 * the groups that the plan has already assigned to it. The groups with the fewest possible targets
 * choose first. Nothing about a drain is stored, so the plan for the remaining volumes can be
 * computed again at any time.
 */
public final class DrainPlanner {
  /** Maximum number of rejected nodes that one message explains. */
  private static final int MAX_LISTED_NODES = 5;

  private final ClusterState state;
  private final Node source;
  private final Replace replace;
  private final BiPredicate<String, Node> agreed;
  private final Map<Id, Target> targets = new LinkedHashMap<>();
  private final PlacementModel model;
  private final List<DrainPlan.Move> moves = new ArrayList<>();
  private final List<String> obstacles = new ArrayList<>();

  /** The volumes that a move may delete on its target. A released copy is never among them. */
  public enum Replace {
    NONE,
    /** The copies that earlier moves of the same volume have left behind. */
    PREVIOUS_COPIES
  }

  /** A node with the data that the moves chosen so far copy to it. */
  private static final class Target {
    private final Node node;
    private long plannedBytes;

    Target(Node node) {
      this.node = node;
    }
  }

  private DrainPlanner(
      ClusterState state, Node source, Replace replace, BiPredicate<String, Node> agreed) {
    this.state = state;
    this.source = source;
    this.replace = replace;
    this.agreed = agreed;
    this.model = new PlacementModel(state);
    state.nodesById().stream()
        .filter(node -> !node.id().equals(source.id()))
        .forEach(node -> targets.put(node.id(), new Target(node)));
  }

  /**
   * Plans the moves of all volumes that are bound to a node.
   *
   * @param replace which volumes with the same name a move may delete on its target
   */
  public static DrainPlan plan(
      ClusterState state, Node source, Replace replace, Measurements measurements) {
    return plan(state, source, replace, (_, _) -> true, measurements);
  }

  /**
   * Plans the remaining moves of a drain whose plan the user has seen.
   *
   * @param agreed whether that plan deletes a node's copy of the volume with the given name
   */
  public static DrainPlan plan(
      ClusterState state,
      Node source,
      Replace replace,
      BiPredicate<String, Node> agreed,
      Measurements measurements) {
    DrainPlanner planner = new DrainPlanner(state, source, replace, agreed);
    planner.model.exclude(source.id());
    List<VolumeGroup> groups = VolumeGroup.on(state, source);
    groups.stream()
        .filter(group -> !group.users().isEmpty() || group.isMoving())
        .map(group -> Map.entry(group, group.isMoving() ? -1 : planner.countTargets(group)))
        .sorted(Map.Entry.comparingByValue())
        .toList()
        .forEach(entry -> planner.assign(entry.getKey(), measurements));
    List<String> unpinned =
        groups.stream()
            .filter(group -> group.users().isEmpty() && !group.isMoving())
            .flatMap(group -> group.names().stream())
            .toList();
    return new DrainPlan(planner.moves, unpinned, planner.obstacles);
  }

  /**
   * Returns the nodes to which a volume and its companions can move from a node that stays
   * available, best first. The move may have to replace a previous copy. Disk space is not checked.
   */
  public static List<Node> findTargets(ClusterState state, Node source, String volume) {
    DrainPlanner planner = new DrainPlanner(state, source, Replace.PREVIOUS_COPIES, (_, _) -> true);
    return VolumeGroup.on(state, source).stream()
        .filter(group -> group.names().contains(volume) && planner.whyImmovable(group).isEmpty())
        .flatMap(group ->
            planner.rank(group).stream()
                .map(it -> it.node)
                .filter(node -> group.targetsIn(planner.model).volumesLeftBehind(node).isEmpty()))
        .toList();
  }

  /** A group without a target chooses last, because it may have to run {@code with} another one. */
  private long countTargets(VolumeGroup group) {
    long count = targets.values().stream().filter(it -> whyUnsuitable(group, it).isEmpty()).count();
    return count == 0 ? Long.MAX_VALUE : count;
  }

  private void assign(VolumeGroup group, Measurements measurements) {
    Optional<Target> current =
        group.volumes().stream()
            .flatMap(volume -> Relocation.of(volume).stream())
            .flatMap(move -> Stream.ofNullable(targets.get(move.target())))
            .findFirst();
    if (current.isPresent()) {
      add(group, current.get(), 0);
      return;
    }
    Optional<String> obstacle = whyImmovable(group);
    if (obstacle.isPresent()) {
      reject(group, obstacle.get());
      return;
    }
    Map<Target, String> rejected = new LinkedHashMap<>();
    for (Target target : rank(group)) {
      List<Space> spaces =
          group.names().stream().map(name -> measurements.of(name, target.node)).toList();
      Optional<String> problem = whyFull(target, spaces);
      if (problem.isEmpty()) {
        add(group, target, neededBytes(spaces));
        return;
      }
      rejected.put(target, problem.get());
    }
    targets
        .values()
        .forEach(target -> whyUnsuitable(group, target).ifPresent(it -> rejected.put(target, it)));
    reject(group, explain(rejected));
  }

  private void add(VolumeGroup group, Target target, long bytes) {
    group.targetsIn(model).move(target.node);
    target.plannedBytes += bytes;
    moves.add(
        new DrainPlan.Move(group.names(), group.services(), target.node, bytes, group.isMoving()));
  }

  private void reject(VolumeGroup group, String reason) {
    obstacles.add(
        "volume %s of %s: %s"
            .formatted(
                String.join(", ", group.names()), String.join(", ", group.services()), reason));
  }

  /** Returns why a group cannot move to any node, with the remedy. */
  private Optional<String> whyImmovable(VolumeGroup group) {
    for (Volume volume : group.volumes()) {
      if (volume.isMissingOrOutdated()) {
        return Optional.of(
            "the node does not have the current data of %s; to see how to recover it, run 'skep status'"
                .formatted(volume.name()));
      }
      Optional<String> other = findUnpinnedUser(source, volume);
      if (other.isPresent()) {
        return Optional.of(
            ("service %s also uses %s on this node, and does not follow it, because it is global,"
                    + " has several replicas, or disables pinning; remove that mount, or exclude"
                    + " this node with a constraint")
                .formatted(other.get(), volume.name()));
      }
    }
    return group.users().stream()
        .map(User::spec)
        .filter(spec -> !targets.isEmpty() && isConfined(spec))
        .findFirst()
        .map(spec ->
            ("the constraints of %s (%s) match no other node; label another node to match them, or"
                    + " change them")
                .formatted(
                    spec.name(),
                    expressions(spec).stream()
                        .map(Constraint::text)
                        .collect(Collectors.joining(", "))))
        .or(() -> VolumeMoves.findHostData(state, group.volumes()).map(it -> it.message()));
  }

  private boolean isConfined(ServiceSpec spec) {
    NodeEligibility eligibility = new NodeEligibility(expressions(spec));
    return targets.values().stream().noneMatch(it -> eligibility.matches(it.node));
  }

  /** A dedication is reported for each node instead, because no label changes it. */
  private static List<Constraint> expressions(ServiceSpec spec) {
    return Constraint.of(spec).stream().filter(it -> !it.isDedication()).toList();
  }

  private Optional<String> findUnpinnedUser(Node node, Volume volume) {
    return VolumeUse.usersOn(state, node.id(), volume.name()).stream()
        .filter(task -> task.shouldRun() && !VolumeUse.follows(state, task, volume.name()))
        .map(Task::service)
        .flatMap(service -> state.spec(service).stream())
        .map(ServiceSpec::name)
        .sorted()
        .findFirst();
  }

  /** Returns why a node cannot receive a group, as a phrase that follows the node's name. */
  private Optional<String> whyUnsuitable(VolumeGroup group, Target target) {
    MoveTargets rules = group.targetsIn(model);
    Optional<String> problem =
        rules
            .findFailedFilter(target.node)
            .or(() -> rules.findConflictOrStrandedFollower(target.node))
            .map(it -> forService(group, it.argument("service"), it.causes().getFirst().message()))
            .or(() ->
                group.users().stream()
                    .flatMap(user ->
                        findVolumeElsewhere(user, target.node)
                            .map(it -> forService(group, user.spec().name(), it))
                            .stream())
                    .findFirst())
            .or(() -> findMajority(rules, target.node));
    if (problem.isPresent()) {
      return problem;
    }
    return group.volumes().stream()
        .flatMap(volume -> whyOccupied(volume, target.node).stream())
        .findFirst()
        .or(() ->
            VolumeMoves.findMissingData(state, group.volumes(), target.node)
                .filter(it -> it.is(ReasonCode.NODE_LACKS_VOLUME))
                .map(it ->
                    "lacks the read-only volume %s (create it there with the same files)"
                        .formatted(it.argument("volume"))));
  }

  private Optional<String> findMajority(MoveTargets rules, Node target) {
    return Majorities.findAfterMove(state, rules, source, target)
        .map(budget ->
            "would have most members of %s (to leave this one stopped, omit --move-volumes)"
                .formatted(budget.name()));
  }

  private static String forService(VolumeGroup group, String service, String problem) {
    return group.services().equals(List.of(service)) ? problem : problem + " (for " + service + ")";
  }

  /** A volume that has already left the node determines where the others must go. */
  private Optional<String> findVolumeElsewhere(User user, Node target) {
    return user.volumes().stream()
        .flatMap(name -> state.volumeByName(name).stream())
        .filter(it -> it.node() != null)
        .filter(it -> !source.id().equals(it.node()) && !target.id().equals(it.node()))
        .findFirst()
        .map(it -> "does not have volume %s, which is on %s".formatted(it.name(), it.hostname()));
  }

  private Optional<String> whyOccupied(Volume volume, Node node) {
    String name = volume.name();
    Optional<String> user = findUnpinnedUser(node, volume);
    if (user.isPresent()) {
      return Optional.of("has a volume %s that service %s uses".formatted(name, user.get()));
    } else if (Optional.ofNullable(node.description().volumes())
        .filter(inventory -> inventory.nonLocal().contains(name))
        .isPresent()) {
      return Optional.of("has a volume %s that is not local".formatted(name));
    } else if (!node.description().hasLocalVolume(name)
        || Switchovers.hasReusableCopy(volume, node)) {
      return Optional.empty();
    } else if (volume.releasedNodes().contains(node.id())) {
      return Optional.of("has a released copy of %s, which may have later writes".formatted(name));
    }
    // The user has not chosen the node, so a volume that only has the same name is never deleted.
    boolean isPreviousCopy = HistoryPosition.of(volume, node) instanceof HistoryPosition.Previous;
    if (isPreviousCopy && replace == Replace.PREVIOUS_COPIES) {
      return agreed.test(name, node)
          ? Optional.empty()
          : Optional.of("has a copy of %s that the plan did not list for deletion".formatted(name));
    }
    return Optional.of(
        isPreviousCopy
            ? "has a previous copy of %s (to delete it, add --replace)".formatted(name)
            : "has another volume named %1$s (check its files, and if you no longer need them, run 'skep volume rm --force --node %2$s %1$s')"
                .formatted(name, node.meta().name()));
  }

  /** Returns the suitable nodes, starting with the standby's, and then in the scheduler's order. */
  private List<Target> rank(VolumeGroup group) {
    List<Node> suitable =
        targets.values().stream()
            .filter(it -> whyUnsuitable(group, it).isEmpty())
            .map(it -> it.node)
            .toList();
    List<Id> standbys = group.standbyNodes();
    return group.targetsIn(model).rank(suitable).stream()
        .sorted(Comparator.comparing(node -> !standbys.contains(node.id())))
        .map(node -> Objects.requireNonNull(targets.get(node.id())))
        .toList();
  }

  private static Optional<String> whyFull(Target target, List<Space> spaces) {
    long needed = neededBytes(spaces);
    long available =
        spaces.stream().mapToLong(Space::availableBytes).min().orElseThrow() - target.plannedBytes;
    return spaces.stream()
        .filter(space -> !space.problem().isEmpty())
        .findFirst()
        .map(space -> "cannot receive the data: " + space.problem())
        .or(() ->
            needed <= available
                ? Optional.empty()
                : Optional.of(
                    "has room for %s, but the data needs %s"
                        .formatted(
                            Quantities.bytes(Math.max(0, available)), Quantities.bytes(needed))));
  }

  private static long neededBytes(List<Space> spaces) {
    return spaces.stream().mapToLong(Space::neededBytes).sum();
  }

  private static String explain(Map<Target, String> rejected) {
    if (rejected.isEmpty()) {
      return "the cluster has no other node; add one with 'skep node add'";
    }
    int omitted = rejected.size() - MAX_LISTED_NODES;
    return rejected.entrySet().stream()
        .limit(MAX_LISTED_NODES)
        .map(entry -> entry.getKey().node.meta().name() + " " + entry.getValue())
        .collect(
            Collectors.joining(
                "; ", "no node is suitable: ", omitted > 0 ? "; and " + omitted + " more" : ""));
  }
}
