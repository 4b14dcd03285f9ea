package dev.skep.server.ops.network;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.wire.rest.HostView;
import dev.skep.api.wire.rest.NetworkCheckView;
import dev.skep.api.wire.rest.NetworkCheckView.Finding;
import dev.skep.api.wire.rest.NetworkProbeView;
import dev.skep.server.ops.view.NodeViews;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Combines the probe results and the stored status of all nodes. It has no side effects. */
final class NetworkDiagnosis {
  /** The conditions that a node's probe results supersede. */
  private static final Set<Condition.Type> PROBED =
      Set.of(Condition.Type.PEER_UNREACHABLE, Condition.Type.MTU_TOO_LARGE);

  private NetworkDiagnosis() {}

  /** Returns whether a node can be asked to probe its peers. */
  static boolean canProbe(Node node) {
    return !node.isDown() && node.description().network() != null;
  }

  /**
   * Returns the result of a check.
   *
   * @param results the responses of the nodes
   * @param errors the reasons why nodes did not respond. A node that can probe but has neither a
   *     result nor an error was cut off by the time limit.
   */
  static NetworkCheckView of(
      List<Node> nodes, Map<Id, NetworkProbeView> results, Map<Id, String> errors) {
    List<Node> sorted =
        nodes.stream().sorted(Comparator.comparing(node -> node.meta().name())).toList();
    List<Node> probing = sorted.stream().filter(NetworkDiagnosis::canProbe).toList();
    List<Finding> problems = new ArrayList<>();
    // A node that is too slow to respond or to set up its tunnels explains the failures to reach
    // it.
    List<Node> withTunnels = probing.stream().filter(node -> hasProbed(node, results)).toList();
    problems.addAll(new TunnelDiagnosis(false, withTunnels, results).findings());
    problems.addAll(new TunnelDiagnosis(true, withTunnels, results).findings());
    List<Finding> skipped = new ArrayList<>();
    int tested = 0;
    for (Node node : sorted) {
      Optional<NetworkProbeView> result = Optional.ofNullable(results.get(node.id()));
      boolean probed = hasProbed(node, results);
      if (probed) {
        tested++;
      } else if (node.isDown()) {
        problems.add(finding("no-response", node, "the node is down; start it or remove it"));
      } else if (canProbe(node) && result.isEmpty()) {
        String error = errors.getOrDefault(node.id(), "the check reached its time limit");
        problems.add(finding("no-response", node, error));
      } else {
        skipped.add(finding("not-tested", node, skipReason(node, probing.size())));
      }
      problems.addAll(storedProblems(node, probed));
    }
    return new NetworkCheckView(nodes.size(), tested, problems, skipped);
  }

  private static boolean hasProbed(Node node, Map<Id, NetworkProbeView> results) {
    return results.containsKey(node.id()) && !results.get(node.id()).tunnels().isEmpty();
  }

  private static String skipReason(Node node, int probingNodes) {
    if (canProbe(node)) {
      return probingNodes == 1
          ? "there is no other node to probe"
          : "the node has not set up its tunnels yet";
    }
    return node.description().runtime().equals(HostView.SIMULATED)
        ? "the node is simulated"
        : "the node has no cluster networks; check that skepd runs as root";
  }

  private static List<Finding> storedProblems(Node node, boolean probed) {
    List<Finding> problems = new ArrayList<>();
    if (node.status().clockSkewed()) {
      problems.add(finding("clock-skew", node, node.status().message()));
    }
    for (Condition condition : node.networkConditions()) {
      // An owner may accept an engine setting, and a new host must pass this check.
      if (condition.type() != Condition.Type.ENGINE_SETTING
          && (!probed || !PROBED.contains(condition.type()))) {
        problems.add(finding(NodeViews.apiName(condition.type()), node, condition.message()));
      }
    }
    return problems;
  }

  private static Finding finding(String type, Node node, String message) {
    return new Finding(type, List.of(node.meta().name()), message);
  }
}
