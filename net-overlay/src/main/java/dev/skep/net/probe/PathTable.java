package dev.skep.net.probe;

import dev.skep.api.Id;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.util.TunnelNames;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Endpoint;
import dev.skep.api.wire.agent.NodeNetworks.Member;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import dev.skep.api.wire.rest.NetworkProbeView;
import dev.skep.net.TunnelPath;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The state of all paths from this node, and the decisions that follow from it. */
record PathTable(List<PeerPath> paths) {
  static final PathTable EMPTY = new PathTable(List.of());

  /** The number of peers up to which every peer is probed in every round. */
  private static final int PEERS_PER_ROUND = 50;

  /** The maximum number of rounds between two probes of a peer. */
  private static final int MAX_ROUNDS_BETWEEN_PROBES = 10;

  PathTable {
    paths = List.copyOf(paths);
  }

  /** Returns the table for the current tunnels and members. Existing paths keep their state. */
  PathTable update(List<TunnelPath> tunnels, List<Member> members) {
    Map<PeerPath.Key, PathState> states = new HashMap<>();
    paths.forEach(path -> states.put(path.key(), path.state()));
    return new PathTable(
        PeerPath.all(tunnels, members).stream()
            .map(path -> path.withState(states.getOrDefault(path.key(), PathState.HEALTHY)))
            .toList());
  }

  /**
   * Returns the paths to probe in a round. In a large cluster the peers take turns, but a path that
   * has just missed a round is always included.
   */
  List<PeerPath> due(long round) {
    long peers = paths.stream().map(path -> path.peer().id()).distinct().count();
    int period = Math.clamp(Math.ceilDiv(peers, PEERS_PER_ROUND), 1, MAX_ROUNDS_BETWEEN_PROBES);
    return IntStream.range(0, paths.size())
        .filter(index -> (index + round) % period == 0 || paths.get(index).state().isSuspect())
        .mapToObj(paths::get)
        .toList();
  }

  /** Returns the table after a round with the given {@linkplain Prober#probe replies}. */
  PathTable next(Map<PeerPath, Integer> replies) {
    return new PathTable(
        paths.stream()
            .map(path -> replies.containsKey(path) ? path.next(replies.get(path)) : path)
            .toList());
  }

  /** Returns the table without the paths to the given peers. */
  PathTable without(Set<Id> peers) {
    return new PathTable(paths.stream().filter(path -> !peers.contains(path.peer().id())).toList());
  }

  Set<PeerPath.Key> broken() {
    return paths.stream()
        .filter(path -> path.state().isBroken())
        .map(PeerPath::key)
        .collect(Collectors.toSet());
  }

  /**
   * Marks the backends behind broken paths as draining. They are not removed, because their
   * connections can survive a short outage.
   */
  NodeNetworks drain(NodeNetworks networks) {
    Set<PeerPath.Key> broken = broken();
    return broken.isEmpty()
        ? networks
        : networks.withOverlays(
            networks.overlays().stream().map(overlay -> drain(overlay, broken)).toList());
  }

  private static Overlay drain(Overlay overlay, Set<PeerPath.Key> broken) {
    Set<Ipv4> unreachable =
        overlay.endpoints().stream()
            .filter(
                endpoint -> broken.contains(new PeerPath.Key(overlay.encrypted(), endpoint.host())))
            .map(Endpoint::address)
            .collect(Collectors.toSet());
    return overlay.withServices(
        overlay.services().stream().map(service -> drain(service, unreachable)).toList());
  }

  private static Service drain(Service service, Set<Ipv4> unreachable) {
    List<Backend> tasks =
        service.tasks().stream()
            .map(task ->
                (isServing(task) || task.state() == Backend.State.CANARY)
                        && unreachable.contains(task.address())
                    ? task.withState(Backend.State.DRAINING)
                    : task)
            .toList();
    // Some requests may still succeed on a broken path, but none can without a backend.
    return tasks.stream().anyMatch(PathTable::isServing) ? service.withTasks(tasks) : service;
  }

  private static boolean isServing(Backend task) {
    return task.state() == Backend.State.SERVING;
  }

  /**
   * Returns at most one condition for each tunnel and cause.
   *
   * @param lagging selects the paths on which a node has not applied its networks yet
   */
  List<Condition> conditions(Predicate<PeerPath> lagging) {
    List<Condition> conditions = new ArrayList<>();
    for (TunnelPath tunnel : tunnels()) {
      List<PeerPath> reported =
          through(tunnel).stream().filter(path -> path.state().reported().isPresent()).toList();
      Map<Boolean, List<PeerPath>> silentByLag =
          reported.stream()
              .filter(path -> reportedMtu(path) == 0)
              .collect(Collectors.partitioningBy(lagging));
      List<PeerPath> silent = silentByLag.getOrDefault(false, List.of());
      List<PeerPath> unconfigured = silentByLag.getOrDefault(true, List.of());
      List<PeerPath> limited = reported.stream().filter(path -> reportedMtu(path) > 0).toList();
      if (!silent.isEmpty()) {
        conditions.add(
            new Condition(
                Condition.Type.PEER_UNREACHABLE,
                "cannot reach %s; if the hosts are up, open UDP port %d between them in both directions"
                    .formatted(describe(silent, tunnel), tunnel.port())));
      }
      if (!unconfigured.isEmpty()) {
        conditions.add(
            new Condition(
                Condition.Type.PEER_UNREACHABLE,
                ("cannot reach %s yet, because a node is slow to apply the network configuration;"
                        + " check the CPU load of these hosts")
                    .formatted(describe(unconfigured, tunnel))));
      }
      if (!limited.isEmpty()) {
        int mtu = limited.stream().mapToInt(PathTable::reportedMtu).min().orElseThrow();
        conditions.add(
            new Condition(
                Condition.Type.MTU_TOO_LARGE,
                "large packets do not reach %s; set the MTU of this host's data path interface to %d"
                    .formatted(describe(limited, tunnel), mtu)));
      }
    }
    return List.copyOf(conditions);
  }

  private static int reportedMtu(PeerPath path) {
    return path.hostMtu(path.state().reported().orElseThrow());
  }

  private static String describe(List<PeerPath> paths, TunnelPath tunnel) {
    List<String> peers =
        paths.stream()
            .map(path -> path.peer().hostname() + " (" + path.peer().host() + ")")
            .sorted()
            .toList();
    return TunnelNames.nodes(peers) + " over " + TunnelNames.protocol(tunnel.encrypted());
  }

  /** Returns the number of peers and the broken paths of each tunnel. */
  NetworkProbeView view() {
    return new NetworkProbeView(tunnels().stream().map(this::view).toList());
  }

  private NetworkProbeView.Tunnel view(TunnelPath tunnel) {
    List<PeerPath> all = through(tunnel);
    List<NetworkProbeView.Failure> failures =
        all.stream()
            .filter(path -> path.state().isBroken())
            .map(path ->
                new NetworkProbeView.Failure(
                    path.peer().id().toString(), path.hostMtu(path.state().largest())))
            .toList();
    return new NetworkProbeView.Tunnel(tunnel.encrypted(), tunnel.port(), all.size(), failures);
  }

  private List<TunnelPath> tunnels() {
    return paths.stream().map(PeerPath::tunnel).distinct().toList();
  }

  private List<PeerPath> through(TunnelPath tunnel) {
    return paths.stream().filter(path -> path.tunnel().equals(tunnel)).toList();
  }
}
