package dev.skep.controllers.placement;

import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.TaskSpec.Amount;
import dev.skep.api.state.Capacity;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.index.NodeReservations;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Builds the wait reason for an unschedulable task. It starts with Swarm's message, which reports
 * how many nodes each filter excluded first, and continues with the specific causes. For example:
 * {@code no suitable node (scheduling constraints not satisfied on 3 nodes; 2 nodes not available
 * for new tasks); 0/5 nodes are available: 3 do not match node.labels.disk == ssd, 2 are drained}.
 */
final class UnschedulableReason {
  /** Maximum number of distinct causes to list. The remaining nodes are only counted. */
  private static final int MAX_DETAILS = 6;

  private final Map<NodeFilter, Integer> filters = new EnumMap<>(NodeFilter.class);
  private final Map<Cause, Integer> details = new LinkedHashMap<>();

  private UnschedulableReason() {}

  /**
   * The reason for excluding a node.
   *
   * @param values the arguments of the code that follow the number of nodes
   */
  private record Cause(ReasonCode code, List<Object> values) {
    Cause(ReasonCode code, Object... values) {
      this(code, List.of(values));
    }

    /** Returns the reason for a number of nodes, or for one named node if that is empty. */
    Reason toReason(Object nodes) {
      return code.of(Stream.concat(Stream.of(nodes), values.stream()).toArray());
    }
  }

  /** Returns a reason that explains why none of the nodes can run the task. */
  static Reason of(Collection<CandidateNode> nodes, TaskRequirements requirements) {
    UnschedulableReason explanation = new UnschedulableReason();
    for (CandidateNode node : nodes) {
      Optional.ofNullable(node.firstFailedFilterOrPressure(requirements))
          .ifPresent(failed -> explanation.count(failed, node, requirements));
    }
    return explanation.toReason(nodes.size());
  }

  /** Returns the reason for a task whose only possible node has left the cluster. */
  static Reason forRemovedNode() {
    UnschedulableReason explanation = new UnschedulableReason();
    explanation.filters.put(NodeFilter.READY, 1);
    explanation.details.put(new Cause(ReasonCode.NODE_REMOVED), 1);
    return explanation.toReason(1);
  }

  /** Returns why the node that has a task's volume cannot run the task, or empty if it can. */
  static Optional<Reason> forVolume(
      ClusterState state,
      VolumeRequirement.OnNode required,
      Function<Node, CandidateNode> toCandidate,
      TaskRequirements requirements) {
    return forNode(toCandidate.apply(required.node()), requirements)
        .map(cause ->
            VolumeWaitReasons.nodeUnsuitable(
                state,
                required.decidingVolume(),
                required.node(),
                cause,
                other -> toCandidate.apply(other).firstFailedFilter(requirements) == null));
  }

  /** Returns why no node that has a task's files can run the task, or empty if one can. */
  static Optional<Reason> forFiles(
      VolumeRequirement.WithFiles required,
      Function<Node, CandidateNode> toCandidate,
      TaskRequirements requirements) {
    List<Optional<Reason>> causes =
        required.nodes().stream().map(it -> forNode(toCandidate.apply(it), requirements)).toList();
    return causes.contains(Optional.<Reason>empty())
        ? Optional.empty()
        : causes.getFirst().map(required.explain());
  }

  /**
   * Returns why a node cannot run the task, worded to follow the node's name, or empty if it can.
   */
  static Optional<Reason> forNode(CandidateNode node, TaskRequirements requirements) {
    return Optional.ofNullable(node.firstFailedFilter(requirements))
        .map(failed -> detail(failed, node, requirements).toReason(""));
  }

  /** Like {@link #forNode}, but for a task that already runs on another node. */
  static Optional<Reason> forMove(CandidateNode node, TaskRequirements requirements) {
    return Optional.ofNullable(node.firstFailedFilterOrPressure(requirements))
        .map(failed -> detail(failed, node, requirements).toReason(""));
  }

  private void count(NodeFilter failed, CandidateNode node, TaskRequirements requirements) {
    filters.merge(failed, 1, Integer::sum);
    details.merge(detail(failed, node, requirements), 1, Integer::sum);
  }

  private Reason toReason(int nodes) {

    String counts =
        filters.entrySet().stream()
            .sorted(
                Map.Entry.<NodeFilter, Integer>comparingByValue(Comparator.reverseOrder())
                    .thenComparing(Map.Entry.comparingByKey()))
            .map(entry -> entry.getKey().explain(entry.getValue()))
            .collect(Collectors.joining("; "));
    return ReasonCode.NO_SUITABLE_NODE.of(counts, nodes).causedBy(causes());
  }

  private List<Reason> causes() {
    List<Map.Entry<Cause, Integer>> sorted =
        details.entrySet().stream()
            .sorted(
                Map.Entry.<Cause, Integer>comparingByValue(Comparator.reverseOrder())
                    .thenComparing(entry -> entry.getKey().toReason(2).message()))
            .toList();
    List<Reason> causes = new ArrayList<>();
    sorted.stream()
        .limit(MAX_DETAILS)
        .forEach(entry -> causes.add(entry.getKey().toReason(entry.getValue())));
    int omitted = sorted.stream().skip(MAX_DETAILS).mapToInt(Map.Entry::getValue).sum();
    if (omitted > 0) {
      causes.add(ReasonCode.OTHER_NODES_EXCLUDED.of(omitted));
    }
    return causes;
  }

  /** Returns the specific cause for a node that fails a filter. */
  private static Cause detail(
      NodeFilter failed, CandidateNode candidate, TaskRequirements requirements) {
    Node node = candidate.node();
    return switch (failed) {
      case READY -> new Cause(unavailable(candidate, requirements));
      case DISK_PRESSURE -> new Cause(ReasonCode.NODE_DISK_PRESSURE);
      case RESOURCES ->
          new Cause(
              ReasonCode.INSUFFICIENT_RESOURCE,
              insufficientResource(node, candidate.reservations(), requirements.reservation()));
      case PLUGINS ->
          new Cause(
              ReasonCode.PLUGIN_MISSING,
              String.valueOf(PluginFilter.findMissing(node, requirements.plugins())));
      case CONSTRAINTS ->
          mismatch(
              requirements.constraints().stream()
                  .filter(constraint -> !constraint.matches(node))
                  .findFirst()
                  .orElseThrow(),
              node);
      case AFFINITY -> {
        PlacementTerms.Rule rule =
            Objects.requireNonNull(requirements.terms().findViolated(candidate));
        yield new Cause(rule.code(), rule.link().name(), rule.link().entry().per());
      }
      case PLATFORM ->
          new Cause(
              ReasonCode.PLATFORM_MISMATCH,
              node.description().os() + "/" + node.description().architecture());
      case ENGINE_VERSION ->
          new Cause(
              ReasonCode.ENGINE_TOO_OLD,
              Objects.requireNonNull(requirements.findUnsupportedFeature(node)).requirement());
      case ENCRYPTION ->
          new Cause(ReasonCode.ENCRYPTION_UNSUPPORTED, node.description().encryptionError());
      case HOST_PORTS ->
          new Cause(
              ReasonCode.HOST_PORT_IN_USE,
              Capacity.findHostPortConflict(candidate.reservations(), requirements.spec())
                  .map(port -> port.published() + "/" + port.protocol().wireName())
                  .orElse("unknown"));
      case MAX_REPLICAS -> new Cause(ReasonCode.REPLICA_LIMIT_REACHED, requirements.maxPerNode());
    };
  }

  /** Returns the reason for a constraint that a node fails, worded to follow the node's name. */
  static Reason forConstraint(Constraint constraint, Node node) {
    return mismatch(constraint, node).toReason("");
  }

  private static Cause mismatch(Constraint constraint, Node node) {
    if (!constraint.isDedication()) {
      return new Cause(ReasonCode.CONSTRAINT_MISMATCH, constraint.text());
    }
    return constraint.positive()
        ? new Cause(ReasonCode.NODE_NOT_DEDICATED, constraint.values().getFirst())
        : new Cause(ReasonCode.NODE_DEDICATED, node.dedicated());
  }

  private static ReasonCode unavailable(CandidateNode candidate, TaskRequirements requirements) {
    Node node = candidate.node();
    return switch (node.availability()) {
      case DRAIN -> ReasonCode.NODE_DRAINED;
      case PAUSE -> ReasonCode.NODE_PAUSED;
      case ACTIVE ->
          switch (node.status().state()) {
            case READY -> ReasonCode.NODE_FLAPPING;
            case DOWN -> ReasonCode.NODE_DOWN;
            case DISCONNECTED -> ReasonCode.NODE_DISCONNECTED;
            case UNKNOWN ->
                mayAcceptTaskSoon(candidate, requirements)
                    ? ReasonCode.NODE_CONNECTING
                    : ReasonCode.NODE_STATE_UNKNOWN;
          };
    };
  }

  /**
   * Returns whether a node without a session might run the task after it connects. This is assumed
   * for a new node whose engine is not known yet. After a restore, a node can stay away for a long
   * time.
   */
  static boolean mayAcceptTaskSoon(CandidateNode candidate, TaskRequirements requirements) {
    Node node = candidate.node();
    return node.status().reconnectBy() == null
        && (node.description().engineVersion().isEmpty()
            || candidate.firstUnmetRequirement(requirements) == null);
  }

  /** Returns the name of the first resource that is insufficient on the node. */
  private static String insufficientResource(
      Node node, NodeReservations reservations, Amount requested) {
    Node.Description capacity = node.description();
    if (requested.nanoCpus() > 0
        && reservations.nanoCpus() + requested.nanoCpus() > capacity.nanoCpus()) {
      return "CPU";
    }
    if (requested.memoryBytes() > 0
        && reservations.memoryBytes() + requested.memoryBytes() > capacity.memoryBytes()) {
      return "memory";
    }
    return requested.generic().entrySet().stream()
        .filter(need ->
            reservations.reserved(need.getKey()) + need.getValue()
                > capacity.genericResources().getOrDefault(need.getKey(), 0L))
        .map(Map.Entry::getKey)
        .sorted()
        .findFirst()
        .orElse("resources");
  }
}
