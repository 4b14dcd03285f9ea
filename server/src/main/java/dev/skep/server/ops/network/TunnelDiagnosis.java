package dev.skep.server.ops.network;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.util.TunnelNames;
import dev.skep.api.wire.rest.NetworkCheckView.Finding;
import dev.skep.api.wire.rest.NetworkProbeView;
import dev.skep.server.ops.view.NodeViews;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Summarizes the broken node pairs of one tunnel. Each pair is reported once, with the node that
 * has more broken pairs, because that node is the more likely cause.
 */
final class TunnelDiagnosis {
  private final String protocol;
  private final List<Node> nodes;

  /**
   * The broken pairs in both directions, by index in {@link #nodes}. A value is the MTU that works
   * between the hosts, or 0 if none does.
   */
  private final Map<Integer, SortedMap<Integer, Integer>> pairs = new TreeMap<>();

  private int port;

  /** The number of peers that each node has on this tunnel. */
  private int peers;

  /** Collects the failures between the given nodes. Failures to reach other nodes are ignored. */
  TunnelDiagnosis(boolean encrypted, List<Node> nodes, Map<Id, NetworkProbeView> results) {
    this.protocol = TunnelNames.protocol(encrypted);
    this.nodes = nodes;
    Map<String, Integer> indexes = new HashMap<>();
    nodes.forEach(node -> indexes.put(node.id().toString(), indexes.size()));
    for (int from = 0; from < nodes.size(); from++) {
      @Nullable NetworkProbeView result = results.get(nodes.get(from).id());
      for (var tunnel : result == null ? List.<NetworkProbeView.Tunnel>of() : result.tunnels()) {
        if (tunnel.encrypted() == encrypted) {
          add(from, tunnel, indexes);
        }
      }
    }
  }

  private void add(int from, NetworkProbeView.Tunnel tunnel, Map<String, Integer> indexes) {
    port = tunnel.port();
    peers = Math.max(peers, tunnel.peers());
    for (NetworkProbeView.Failure failure : tunnel.failures()) {
      @Nullable Integer to = indexes.get(failure.node());
      if (to != null && to != from) {
        pairs.computeIfAbsent(from, _ -> new TreeMap<>()).merge(to, failure.mtu(), Math::min);
        pairs.computeIfAbsent(to, _ -> new TreeMap<>()).merge(from, failure.mtu(), Math::min);
      }
    }
  }

  /** Returns at most one finding for each node and type. */
  List<Finding> findings() {
    return Stream.of(Condition.Type.PEER_UNREACHABLE, Condition.Type.MTU_TOO_LARGE)
        .flatMap(type -> findings(type).stream())
        .toList();
  }

  private List<Finding> findings(Condition.Type type) {
    boolean unreachable = type == Condition.Type.PEER_UNREACHABLE;
    Map<Integer, SortedMap<Integer, Integer>> broken = new TreeMap<>();
    pairs.forEach((node, others) -> {
      SortedMap<Integer, Integer> matching = new TreeMap<>(others);
      matching.values().removeIf(mtu -> (mtu == 0) != unreachable);
      if (!matching.isEmpty()) {
        broken.put(node, matching);
      }
    });
    if (!broken.isEmpty() && broken.values().stream().allMatch(this::includesAllPeers)) {
      int mtu = broken.values().stream().mapToInt(TunnelDiagnosis::minMtu).min().orElseThrow();
      return List.of(finding(type, broken.keySet(), message("any two nodes", "all hosts", mtu)));
    }
    List<Map.Entry<Integer, SortedMap<Integer, Integer>>> order =
        broken.entrySet().stream()
            .sorted(Comparator.comparingInt(entry -> -entry.getValue().size()))
            .toList();
    Set<Integer> reported = new HashSet<>();
    List<Finding> findings = new ArrayList<>();
    for (var entry : order) {
      int node = entry.getKey();
      SortedMap<Integer, Integer> others = entry.getValue();
      reported.add(node);
      boolean isolated = includesAllPeers(others);
      if (!isolated) {
        others.keySet().removeAll(reported);
      }
      if (!others.isEmpty()) {
        findings.add(finding(type, node, others, isolated));
      }
    }
    return findings;
  }

  private boolean includesAllPeers(Map<Integer, Integer> others) {
    return peers > 1 && others.size() >= peers;
  }

  private static int minMtu(Map<Integer, Integer> others) {
    return others.values().stream().min(Comparator.naturalOrder()).orElseThrow();
  }

  private Finding finding(
      Condition.Type type, int node, Map<Integer, Integer> others, boolean isolated) {
    int mtu = minMtu(others);
    String peerNames =
        isolated
            ? "any other node"
            : TunnelNames.nodes(others.keySet().stream().map(this::describe).toList());
    String hosts = isolated || mtu > 0 ? name(node) : "these hosts";
    List<Integer> affected = new ArrayList<>(List.of(node));
    affected.addAll(isolated ? List.of() : others.keySet());
    return finding(type, affected, message(describe(node) + " and " + peerNames, hosts, mtu));
  }

  private Finding finding(Condition.Type type, Collection<Integer> affected, String message) {
    return new Finding(
        NodeViews.apiName(type), affected.stream().map(this::name).toList(), message);
  }

  private String message(String between, String hosts, int mtu) {
    return mtu == 0
        ? "no %s traffic passes between %s; open UDP port %d on %s, inbound and outbound"
            .formatted(protocol, between, port, hosts)
        : "large %s packets do not pass between %s; set the MTU of the data path interface to %d on %s"
            .formatted(protocol, between, mtu, hosts);
  }

  private String name(int node) {
    return nodes.get(node).meta().name();
  }

  private String describe(int node) {
    return name(node) + " (" + nodes.get(node).dataPathAddress() + ")";
  }
}
