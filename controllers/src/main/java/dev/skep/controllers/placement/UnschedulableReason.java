package dev.skep.controllers.placement;

import dev.skep.api.model.Node;
import dev.skep.api.model.TaskSpec.Amount;
import dev.skep.api.state.Capacity;
import dev.skep.api.state.index.NodeReservations;
import dev.skep.api.value.WaitPhrases;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;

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
   * The reason for excluding a node, worded to follow a node count.
   *
   * @param singular the wording for one node, for example {@code is drained}
   * @param plural the wording for several nodes, for example {@code are drained}
   */
  private record Cause(String singular, String plural) {
    static Cause is(String state) {
      return new Cause("is " + state, "are " + state);
    }

    static Cause has(String property) {
      return new Cause("has " + property, "have " + property);
    }

    static Cause doesNot(String predicate) {
      return new Cause("does not " + predicate, "do not " + predicate);
    }

    String format(int nodes) {
      return nodes + " " + (nodes == 1 ? singular : plural);
    }
  }

  /** Returns a message that explains why none of the nodes can run the task. */
  static String of(Collection<CandidateNode> nodes, TaskRequirements requirements) {
    UnschedulableReason explanation = new UnschedulableReason();
    for (CandidateNode node : nodes) {
      Optional.ofNullable(node.firstFailedFilter(requirements))
          .ifPresent(failed -> explanation.count(failed, node, requirements));
    }
    return explanation.toMessage(nodes.size());
  }

  /** Returns the message for a task whose only possible node has left the cluster. */
  static String forRemovedNode() {
    UnschedulableReason explanation = new UnschedulableReason();
    explanation.filters.put(NodeFilter.READY, 1);
    explanation.details.put(Cause.has("left the cluster"), 1);
    return explanation.toMessage(1);
  }

  /** Returns why the node that has a task's volume cannot run the task, or empty if it can. */
  static Optional<String> forVolume(
      VolumeRequirement.OnNode required, CandidateNode node, TaskRequirements requirements) {
    return forNode(node, requirements)
        .map(cause ->
            VolumeWaitReasons.nodeUnsuitable(required.decidingVolume(), required.node(), cause));
  }

  /**
   * Returns why a node cannot run the task, worded to follow the node's name, or empty if it can.
   */
  static Optional<String> forNode(CandidateNode node, TaskRequirements requirements) {
    return Optional.ofNullable(node.firstFailedFilter(requirements))
        .map(failed -> detail(failed, node, requirements).singular());
  }

  private void count(NodeFilter failed, CandidateNode node, TaskRequirements requirements) {
    filters.merge(failed, 1, Integer::sum);
    details.merge(detail(failed, node, requirements), 1, Integer::sum);
  }

  private String toMessage(int nodes) {
    if (filters.isEmpty()) {
      return WaitPhrases.NO_SUITABLE_NODE;
    }
    String counts =
        filters.entrySet().stream()
            .sorted(
                Map.Entry.<NodeFilter, Integer>comparingByValue(Comparator.reverseOrder())
                    .thenComparing(Map.Entry.comparingByKey()))
            .map(entry -> entry.getKey().explain(entry.getValue()))
            .collect(Collectors.joining("; "));
    return WaitPhrases.NO_SUITABLE_NODE
        + " ("
        + counts
        + "); 0/"
        + nodes
        + " nodes are available: "
        + details();
  }

  private String details() {
    List<Map.Entry<Cause, Integer>> sorted =
        details.entrySet().stream()
            .sorted(
                Map.Entry.<Cause, Integer>comparingByValue(Comparator.reverseOrder())
                    .thenComparing(entry -> entry.getKey().plural()))
            .toList();
    String listed =
        sorted.stream()
            .limit(MAX_DETAILS)
            .map(entry -> entry.getKey().format(entry.getValue()))
            .collect(Collectors.joining(", "));
    int omitted = sorted.stream().skip(MAX_DETAILS).mapToInt(Map.Entry::getValue).sum();
    return omitted == 0
        ? listed
        : listed + ", " + Cause.is("excluded for other reasons").format(omitted);
  }

  /** Returns the specific cause for a node that fails a filter. */
  private static Cause detail(
      NodeFilter failed, CandidateNode candidate, TaskRequirements requirements) {
    Node node = candidate.node();
    return switch (failed) {
      case READY -> Cause.is(unavailable(candidate, requirements));
      case RESOURCES ->
          Cause.has(
              "insufficient "
                  + insufficientResource(
                      node, candidate.reservations(), requirements.reservation()));
      case PLUGINS ->
          Cause.is("missing plugin " + PluginFilter.findMissing(node, requirements.plugins()));
      case CONSTRAINTS ->
          Cause.doesNot(
              "match "
                  + requirements.constraints().stream()
                      .filter(constraint -> !constraint.matches(node))
                      .findFirst()
                      .map(Constraint::text)
                      .orElse(""));
      case PLATFORM ->
          Cause.has(
              "platform " + node.description().os() + "/" + node.description().architecture());
      case ENGINE_VERSION ->
          Cause.doesNot(
              "have "
                  + Objects.requireNonNull(requirements.findUnsupportedFeature(node))
                      .requirement());
      case ENCRYPTION ->
          Cause.doesNot(
              "support encrypted networks (" + node.description().encryptionError() + ")");
      case HOST_PORTS ->
          Cause.has(
              Capacity.findHostPortConflict(candidate.reservations(), requirements.spec())
                      .map(port -> "port " + port.published() + "/" + port.protocol().wireName())
                      .orElse("a required port")
                  + " in use");
      case MAX_REPLICAS ->
          Cause.has("reached the per-node replica limit of " + requirements.maxPerNode());
    };
  }

  private static String unavailable(CandidateNode candidate, TaskRequirements requirements) {
    Node node = candidate.node();
    return switch (node.availability()) {
      case DRAIN -> "drained";
      case PAUSE -> "paused";
      case ACTIVE ->
          switch (node.status().state()) {
            case READY -> "flapping";
            case DOWN -> "down";
            case DISCONNECTED -> "disconnected";
            case UNKNOWN ->
                mayAcceptTaskSoon(candidate, requirements)
                    ? WaitPhrases.NODE_CONNECTING
                    : "in an unknown state";
          };
    };
  }

  /**
   * Returns whether a node without a session might run the task after it connects. This is assumed
   * for a new node whose engine is not known yet. After a restore, a node can stay away for a long
   * time.
   */
  private static boolean mayAcceptTaskSoon(CandidateNode candidate, TaskRequirements requirements) {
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
