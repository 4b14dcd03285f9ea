package dev.skep.server.ops.view;

import dev.skep.admission.node.Finalization;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.ManagerAlarm;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.api.wire.compose.ComposeValues;
import dev.skep.api.wire.rest.ClusterVersionView;
import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.server.cluster.membership.NodeInfo;
import dev.skep.store.atomix.log.RaftSettings;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Builds the API view of a daemon's status. */
public final class InfoViews {
  private static final DaemonInfo.Raft RAFT =
      new DaemonInfo.Raft(
          ComposeValues.duration(RaftSettings.HEARTBEAT_INTERVAL),
          ComposeValues.duration(RaftSettings.ELECTION_TIMEOUT));

  private InfoViews() {}

  /** Returns a node's status. The state is empty unless the node is an active manager. */
  public static DaemonInfo of(
      NodeInfo info, String error, Optional<ClusterState> state, List<String> waitingPinnedTasks) {
    return new DaemonInfo(
        info.host().skepVersion(),
        info.state().apiName(),
        info.node().map(Id::toString).orElse(""),
        info.cluster().map(Id::toString).orElse(""),
        info.role().map(NodeViews::apiName).orElse(""),
        info.address(),
        info.controlAvailable(),
        info.leader(),
        error,
        info.managers().stream().map(InfoViews::manager).toList(),
        NodeViews.host(info.host()),
        info.engineError(),
        state.map(InfoViews::clusterCounts).orElse(null),
        state.flatMap(ClusterState::cluster).map(ObjectViews::of).orElse(null),
        state.map(ignored -> RAFT).orElse(null),
        info.alarms().stream().map(InfoViews::alarm).toList(),
        waitingPinnedTasks);
  }

  /** Returns the cluster's feature level and the versions of its nodes. */
  public static ClusterVersionView versions(ClusterState state) {
    Finalization finalization = new Finalization(state);
    return new ClusterVersionView(
        state.featureLevel(),
        state.nodesById().stream()
            .map(InfoViews::version)
            .sorted(Comparator.comparing(ClusterVersionView.NodeVersion::hostname))
            .toList(),
        finalization.isHeld(),
        finalization.expectedAt(state.time()).orElse(null));
  }

  private static ClusterVersionView.NodeVersion version(Node node) {
    Node.Description host = node.description();
    return new ClusterVersionView.NodeVersion(
        node.id().toString(), node.meta().name(), host.skepVersion(), host.featureLevel());
  }

  private static DaemonInfo.Alarm alarm(ManagerAlarm alarm) {
    return new DaemonInfo.Alarm(alarm.manager().toString(), alarm.name(), alarm.message());
  }

  private static DaemonInfo.Manager manager(ManagerAddress manager) {
    return new DaemonInfo.Manager(manager.node().toString(), manager.address());
  }

  private static DaemonInfo.ClusterStats clusterCounts(ClusterState state) {
    return new DaemonInfo.ClusterStats(
        state.revision().value(),
        state.term(),
        state.count(Kind.NODE),
        (int) state.nodes().filter(node -> node.manager() != null).count(),
        state.count(Kind.STACK),
        (int) state.activeServices().count(),
        state.count(Kind.TASK),
        state.featureLevel());
  }
}
