package dev.skep.server.ops.view;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.volume.DataLossWarnings;
import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.pki.ClusterRoots;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.ManagerAlarm;
import dev.skep.api.wire.compose.ManifestSpecs;
import dev.skep.api.wire.rest.HostView;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.ReasonView;
import dev.skep.controllers.health.BudgetForecast;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.slots.DisruptionBudget;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Builds the API views of nodes. */
public final class NodeViews {
  private static final String REACHABLE = "reachable";

  private NodeViews() {}

  public static List<NodeView> all(
      ClusterHealth health, Optional<Id> self, List<ManagerAlarm> alarms) {
    return health
        .state()
        .nodes()
        .sorted(Comparator.comparing(Node::id))
        .map(node -> of(health, node, self, alarms))
        .toList();
  }

  public static NodeView.Detail detail(
      ClusterHealth health, Node node, Optional<Id> self, List<ManagerAlarm> alarms) {
    ClusterState state = health.state();
    NodeView view = of(health, node, self, alarms);
    Optional<Cluster.Trust> trust = state.cluster().map(Cluster::trust);
    List<AdmissionWarning> harms =
        DataLossWarnings.ofNodeRemovalAfterDrain(state, node).stream()
            .filter(AdmissionWarning::requiresForce)
            .toList();
    List<String> blockers =
        AdmissionWarning.truncate(harms.stream().map(AdmissionWarning::message).toList());
    List<String> volumes = harms.stream().flatMap(it -> it.volumes().stream()).toList();
    BudgetForecast budgets = new BudgetForecast(state, health.now());
    List<NodeView.Member> members =
        DisruptionBudget.tasksOn(state, node.id()).stream()
            .map(task -> new NodeView.Member(task.id().toString(), budgets.mayStayStopped(task)))
            .toList();
    @Nullable ReasonView obstacle =
        budgets.findDrainObstacle(node, false).map(ReasonView::of).orElse(null);
    List<NodeView.Address> addresses = NodeAddressViews.of(state, node);
    Node.Tls tls = node.description().tls();
    if (tls == null || trust.isEmpty()) {
      String root = trust.map(Cluster.Trust::caCertificate).orElse("");
      return new NodeView.Detail(view, root, root, blockers, volumes, members, obstacle, addresses);
    }
    ClusterRoots roots = new ClusterRoots(trust.get());
    return new NodeView.Detail(
        view,
        roots.certificateOf(tls.trustRoot()).orElse(""),
        roots.certificateOf(tls.issuer()).orElse(""),
        blockers,
        volumes,
        members,
        obstacle,
        addresses);
  }

  /**
   * Returns the view of a node.
   *
   * @param self the node that serves the request
   * @param alarms the manager alarms known to that node
   */
  public static NodeView of(
      ClusterHealth health, Node node, Optional<Id> self, List<ManagerAlarm> alarms) {
    ClusterState state = health.state();
    return new NodeView(
        node.id().toString(),
        node.meta().name(),
        self.filter(node.id()::equals).isPresent(),
        apiName(node.role()),
        apiName(node.availability()),
        apiName(node.status().state()),
        node.status().message(),
        node.networkConditions().stream()
            .map(
                condition -> new NodeView.Condition(apiName(condition.type()), condition.message()))
            .toList(),
        health.of(node, alarms),
        node.status().address(),
        manager(state, node, alarms),
        node.meta().labels(),
        ManifestSpecs.of(node),
        host(node.description().withHostname(node.meta().name())),
        state.reservations(node.id()).activeTasks(),
        node.meta().version(),
        node.meta().createdAt(),
        node.meta().updatedAt());
  }

  private static NodeView.@Nullable ManagerStatus manager(
      ClusterState state, Node node, List<ManagerAlarm> alarms) {
    Node.Manager manager = node.manager();
    if (manager == null) {
      return null;
    }
    boolean isLeader = state.leader().filter(node.id()::equals).isPresent();
    String reachability = isLeader ? REACHABLE : reachability(manager);
    String alarm =
        alarms.stream()
            .filter(candidate -> candidate.manager().equals(node.id()))
            .map(ManagerAlarm::message)
            .findFirst()
            .orElse("");
    return new NodeView.ManagerStatus(
        isLeader, reachability, manager.apiAddress(), manager.raftAddress(), alarm);
  }

  /**
   * Returns Docker Swarm's reachability value for a manager, which indicates whether the leader can
   * replicate the Raft log to it.
   */
  public static String reachability(Node.Manager manager) {
    @Nullable Boolean reached = manager.reachable();
    return reached == null ? "unknown" : reached ? REACHABLE : "unreachable";
  }

  public static HostView host(Node.Description description) {
    return new HostView(
        description.hostname(),
        description.os(),
        description.architecture(),
        description.nanoCpus(),
        description.memoryBytes(),
        description.genericResources(),
        description.engineVersion(),
        description.engineLabels(),
        description.plugins(),
        description.runtime(),
        description.skepVersion(),
        description.namedResources());
  }

  /** Returns the API spelling of an enum constant: lower case, with hyphens. */
  public static String apiName(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
