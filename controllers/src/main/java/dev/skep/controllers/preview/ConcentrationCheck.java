package dev.skep.controllers.preview;

import dev.skep.api.Id;
import dev.skep.api.model.DisruptionSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.OneTimeWork;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.SlotKey;
import dev.skep.api.volume.Switchovers;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.controllers.placement.Constraint;
import dev.skep.controllers.placement.MoveTargets;
import dev.skep.controllers.placement.NodeEligibility;
import dev.skep.controllers.placement.PlacementModel;
import dev.skep.controllers.task.RebalancePlan;
import dev.skep.controllers.volume.DrainPlanner;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the services whose replicas one failure would stop needlessly: one node or zone holds all
 * of them, or a majority of those with volumes. A finding needs a move that the scheduler permits
 * and that the service's preferences do not oppose.
 */
public final class ConcentrationCheck {
  /** The labels that define a zone, in addition to those in a service's own placement. */
  private static final List<String> ZONE_LABELS =
      List.of("node.labels.zone", "node.labels.topology.kubernetes.io/zone");

  /** The label for which each node is its own failure domain. */
  private static final String NODE = "";

  /** Maximum number of replicas for which a move is tried, because each try visits all nodes. */
  private static final int MAX_PROBED_REPLICAS = 5;

  private final ClusterState state;
  private final PlacementModel model;
  private final List<Replica> replicas;
  private final boolean pinned;

  /** The number of replicas in each domain of each label. Zones precede nodes. */
  private final Map<String, Map<String, Long>> counts = new LinkedHashMap<>();

  private record Replica(
      Service service, ServiceSpec spec, SlotKey slot, Node node, List<Volume> volumes) {}

  private ConcentrationCheck(ClusterState state, PlacementModel model, List<Replica> replicas) {
    this.state = state;
    this.model = model;
    this.replicas = replicas;
    this.pinned = replicas.stream().noneMatch(it -> it.volumes.isEmpty());
    Stream.of(
            replicas.stream().flatMap(it -> labelsOf(it.spec)),
            ZONE_LABELS.stream(),
            Stream.of(NODE))
        .flatMap(it -> it)
        .distinct()
        .forEach(label ->
            counts.put(
                label,
                replicas.stream()
                    .collect(
                        Collectors.groupingBy(
                            it -> domain(it.node, label), Collectors.counting()))));
  }

  /**
   * Returns one message with a remedy for each affected service or disruption group. The stream is
   * lazy. A service is skipped while its tasks are changing.
   */
  public static Stream<String> of(ClusterState state, Stream<Service> services) {
    PlacementModel model = new PlacementModel(state);
    Map<String, List<Service>> groups =
        services
            .sorted(Comparator.comparing(it -> it.meta().name()))
            .collect(
                Collectors.groupingBy(
                    it ->
                        state
                            .spec(it.id())
                            .flatMap(DisruptionSpec::groupKey)
                            .orElse(it.id().toString()),
                    LinkedHashMap::new,
                    Collectors.toList()));
    return groups.values().stream().flatMap(group -> check(state, model, group).stream());
  }

  private static Optional<String> check(
      ClusterState state, PlacementModel model, List<Service> group) {
    List<List<Replica>> sets = new ArrayList<>();
    group.forEach(service -> settledReplicas(state, service).ifPresent(sets::add));
    if (group.size() > 1 && sets.size() == group.size()) {
      List<Replica> members = sets.stream().flatMap(List::stream).toList();
      List<Replica> withVolumes = members.stream().filter(it -> !it.volumes.isEmpty()).toList();
      sets.add(withVolumes.isEmpty() ? members : withVolumes);
    }
    return sets.stream()
        .filter(it -> it.size() > 1)
        .flatMap(it -> new ConcentrationCheck(state, model, it).find().stream())
        .findFirst();
  }

  /** Returns the replicas of a service, or empty if their locations are about to change. */
  private static Optional<List<Replica>> settledReplicas(ClusterState state, Service service) {
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    if (!(spec.mode() instanceof ServiceSpec.Mode.Replicated(long count))
        || OneTimeWork.isPerformedBy(state, service.id())) {
      return Optional.of(List.of());
    } else if ((service.update() != null && service.update().isInProgress())
        || (service.rebalance() != null && service.rebalance().isInProgress())) {
      return Optional.empty();
    }
    List<Replica> replicas = new ArrayList<>();
    for (Task task : state.tasksOfService(service.id()).filter(Task::shouldRun).toList()) {
      List<Volume> volumes = VolumeUse.bindings(state, task);
      Optional.ofNullable(volumes.isEmpty() ? task.node() : volumes.getFirst().node())
          .flatMap(state::node)
          .filter(node -> !node.evictsTasks() && volumes.stream().noneMatch(Volume::isRelocating))
          .ifPresent(
              node -> replicas.add(new Replica(service, spec, task.slotKey(), node, volumes)));
    }
    return Optional.of(replicas).filter(it -> it.size() == count);
  }

  private static Stream<String> labelsOf(ServiceSpec spec) {
    TaskSpec.Placement placement = spec.task().placement();
    return Stream.concat(
            placement.spread().stream(),
            Stream.concat(placement.affinity().stream(), placement.antiAffinity().stream())
                .map(TaskSpec.Affinity::per))
        .filter(label -> !label.equals(NODE));
  }

  /** Returns a node's failure domain, which is empty if the node lacks the label. */
  private static String domain(Node node, String label) {
    return label.equals(NODE)
        ? node.id().toString()
        : Objects.requireNonNullElse(Constraint.label(node, label), "");
  }

  /** Returns the number of replicas in a node's domain, or 0 if the domain is unknown. */
  private long countAt(Node node, String label) {
    String domain = domain(node, label);
    return domain.isEmpty() ? 0 : counts.getOrDefault(label, Map.of()).getOrDefault(domain, 0L);
  }

  private Optional<String> find() {
    int size = replicas.size();
    return (pinned ? Stream.of(size / 2, size - 1) : Stream.of(size - 1))
        .distinct()
        .flatMap(limit -> counts.keySet().stream().flatMap(label -> find(label, limit).stream()))
        .findFirst();
  }

  /** Reports a domain with more than {@code limit} replicas, if the others can take the excess. */
  private Optional<String> find(String label, int limit) {
    return replicas.reversed().stream()
        .filter(it -> countAt(it.node, label) > limit)
        .limit(MAX_PROBED_REPLICAS)
        // The cheap check for room clears most services of a small cluster.
        .filter(it ->
            hasRoom(
                state.nodesById().stream()
                    .filter(NodeEligibility.of(it.spec)::canAcceptTask)
                    .toList(),
                it,
                label,
                limit))
        .flatMap(replica -> {
          List<Node> targets =
              targets(replica).filter(node -> relieves(replica, node, label, limit)).toList();
          return hasRoom(targets, replica, label, limit)
              ? (pinned ? adviseMove(replica, targets) : adviseRebalance(replica, label))
                  .map(advice -> describe(replica.node, label) + "; " + advice).stream()
              : Stream.<String>empty();
        })
        .findFirst();
  }

  private boolean hasRoom(List<Node> nodes, Replica replica, String label, int limit) {
    Map<String, Long> room = new HashMap<>();
    nodes.forEach(node -> room.put(domain(node, label), Math.max(0, limit - countAt(node, label))));
    room.remove("");
    return room.values().stream().mapToLong(it -> it).sum() >= countAt(replica.node, label) - limit;
  }

  private Stream<Node> targets(Replica replica) {
    Id service = replica.service.id();
    return pinned
        ? DrainPlanner.findTargets(state, replica.node, replica.volumes.getFirst().name()).stream()
        : model.rank(service, replica.slot).stream()
            .filter(it -> it.rejection().isEmpty())
            .map(PlacementModel.Verdict::node)
            .filter(node ->
                !node.hasDiskPressure() && !model.strandsFollower(service, replica.slot, node));
  }

  /** Returns whether a move lowers the concentration, causes no other one, and is not unwanted. */
  private boolean relieves(Replica replica, Node target, String label, int limit) {
    Id service = replica.service.id();
    // The scheduler also spreads a service's volumes over nodes before it considers the weights.
    boolean ignoresWeights = pinned && label.equals(NODE) && services().size() == 1;
    return !domain(target, label).isEmpty()
        && countAt(target, label) < limit
        && counts.keySet().stream()
            .allMatch(other ->
                countAt(target, other) != limit
                    || countAt(replica.node, other) > limit
                    || domain(target, other).equals(domain(replica.node, other)))
        && (ignoresWeights
            || model.score(service, replica.slot, target)
                >= model.score(service, replica.slot, replica.node));
  }

  private Optional<String> adviseMove(Replica replica, List<Node> targets) {
    Volume volume = replica.volumes.getFirst();
    List<Volume> moved =
        Stream.concat(
                Stream.of(volume),
                VolumeMoves.companions(state, volume.name(), replica.node).stream())
            .toList();
    if (replicas.stream().filter(it -> it.volumes.stream().anyMatch(moved::contains)).count() > 1) {
      return Optional.empty();
    }
    Predicate<Node> replaces =
        node ->
            moved.stream()
                .anyMatch(it ->
                    node.description().hasLocalVolume(it.name())
                        && !Switchovers.hasReusableCopy(it, node));
    return targets.stream()
        .min(Comparator.comparing(replaces::test))
        .map(node ->
            (replaces.test(node)
                    ? "run 'skep volume move --replace %s %s', which deletes the previous copy on that node"
                    : "run 'skep volume move %s %s'")
                .formatted(volume.name(), node.meta().name()));
  }

  private Optional<String> adviseRebalance(Replica replica, String label) {
    // Replicas that share files on their node would not find them on another one.
    if (MoveTargets.keepsDataOnNode(replica.spec)) {
      return Optional.empty();
    }
    // A rebalance spreads only the replicas of one service.
    Optional<String> peer =
        services().stream().filter(it -> !it.equals(replica.spec.name())).findFirst();
    if (peer.isPresent()) {
      return Optional.of(
          "add an 'apart' rule%s between services %s and %s, and apply the file"
              .formatted(
                  label.equals(NODE) ? "" : " per " + label, replica.spec.name(), peer.get()));
    }
    String command = "run 'skep service rebalance %s'".formatted(replica.spec.name());
    Optional<String> excluded = RebalancePlan.whyExcluded(state, replica.service);
    if (excluded.isPresent()) {
      return excluded.map("it cannot be rebalanced, because "::concat);
    } else if (RebalancePlan.of(state, replica.service, MAX_PROBED_REPLICAS).moves().stream()
        .anyMatch(move -> countAt(move.target(), label) == 0)) {
      return Optional.of(command);
    }
    return label.equals(NODE) || replica.spec.task().placement().spread().contains(label)
        ? Optional.empty()
        : Optional.of(
            "add 'spread: %s' to its 'deploy.placement.preferences', apply the file, and %s"
                .formatted(label, command));
  }

  private List<String> services() {
    return replicas.stream().map(it -> it.spec.name()).distinct().toList();
  }

  private String describe(Node node, String label) {
    long count = countAt(node, label);
    ServiceSpec first = replicas.getFirst().spec;
    return "%s %d replicas of %s are on %s"
        .formatted(
            count == replicas.size() ? "all" : count + " of the",
            replicas.size(),
            services().size() == 1
                ? "service " + first.name()
                : "disruption group " + Objects.requireNonNull(first.disruption()).group(),
            label.equals(NODE)
                ? "node " + node.meta().name()
                : "nodes with " + label + " == " + domain(node, label));
  }
}
