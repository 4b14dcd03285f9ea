package dev.skep.cli.command.install;

import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.cli.text.NaturalOrder;
import java.lang.module.ModuleDescriptor.Version;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Decides in which order nodes are upgraded, and when a node can safely restart. */
final class UpgradeRules {
  private UpgradeRules() {}

  /** Returns why a node is not ready or, for a manager, does not replicate the Raft log. */
  static Optional<String> unavailability(NodeView node) {
    if (!node.state().equals("ready")) {
      return Optional.of(
          "node %s is %s%s"
              .formatted(
                  node.hostname(),
                  node.state(),
                  node.message().isEmpty() ? "" : " (" + node.message() + ")"));
    }
    return isManager(node) && !isReplicating(node)
        ? Optional.of("manager " + node.hostname() + " is unreachable")
        : Optional.empty();
  }

  /** Returns whether a node runs a later version. A prerelease precedes its release. */
  static boolean isDowngrade(NodeView node, String version) {
    try {
      return Version.parse(node.host().skepVersion()).compareTo(Version.parse(version)) > 0;
    } catch (IllegalArgumentException _) {
      return false; // The node has not reported a valid version.
    }
  }

  /**
   * Returns the nodes in the order in which to restart them.
   *
   * <p>Managers are upgraded first and downgraded last, so that they know everything that workers
   * report. An unreachable manager always comes first, because its restart cannot break the quorum.
   * The leader is the last manager, so that only one election is needed.
   */
  static List<NodeView> order(List<NodeView> nodes, String version) {
    return nodes.stream()
        .sorted(
            Comparator.comparing((NodeView node) -> phase(node, version))
                .thenComparing(NodeView::hostname, NaturalOrder.ORDER))
        .toList();
  }

  private enum Phase {
    UNREACHABLE_MANAGER,
    WORKER_DOWNGRADE,
    FOLLOWER,
    LEADER,
    WORKER_UPGRADE
  }

  private static Phase phase(NodeView node, String version) {
    if (!isManager(node)) {
      return isDowngrade(node, version) ? Phase.WORKER_DOWNGRADE : Phase.WORKER_UPGRADE;
    }
    if (!isReplicating(node)) {
      return Phase.UNREACHABLE_MANAGER;
    }
    return node.manager() != null && node.manager().leader() ? Phase.LEADER : Phase.FOLLOWER;
  }

  static String describeDegraded(ServiceView service) {
    return "service %s became degraded: %s"
        .formatted(service.name(), service.healthOfTasks().message());
  }

  /**
   * Returns why restarting a node would break the quorum. With fewer than three managers, every
   * restart interrupts it, so the restart is allowed.
   */
  static Optional<String> quorumProblem(String nodeId, List<NodeView> nodes) {
    List<NodeView> managers = nodes.stream().filter(UpgradeRules::isManager).toList();
    List<String> unreachable =
        managers.stream()
            .filter(manager -> !isReplicating(manager))
            .map(NodeView::hostname)
            .toList();
    long remaining =
        managers.stream()
            .filter(manager -> isReplicating(manager) && !manager.id().equals(nodeId))
            .count();
    return unreachable.isEmpty() || remaining > managers.size() / 2
        ? Optional.empty()
        : Optional.of(
            "a restart would break the quorum while these managers are unreachable: %s; wait for them, or demote those that are lost"
                .formatted(String.join(", ", unreachable)));
  }

  static boolean isManager(NodeView node) {
    return node.role().equals("manager");
  }

  private static boolean isReplicating(NodeView node) {
    return node.manager() != null && node.manager().reachability().equals("reachable");
  }
}
