package dev.skep.cli.command.install;

import dev.skep.api.model.HealthReason;
import dev.skep.api.wire.rest.BackupView;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.ChangeReport.TaskChange;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.api.wire.rest.StandbyView;
import dev.skep.api.wire.rest.VolumeView;
import dev.skep.cli.text.NaturalOrder;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides in which order nodes are maintained, and when a node can be taken out of service. Each
 * problem is a message with a remedy.
 *
 * @param allowDowntime whether a service may stop until its node is active again
 * @param allowQuorumLoss whether a manager may restart in a cluster with fewer than three
 * @param ignored the names of the services, volumes, backups, floating addresses and nodes whose
 *     state does not matter
 */
record MaintenanceRules(boolean allowDowntime, boolean allowQuorumLoss, Set<String> ignored) {
  /** The smallest number of managers that keeps its quorum while one restarts. */
  private static final int MIN_MANAGERS = 3;

  MaintenanceRules {
    ignored = Set.copyOf(ignored);
  }

  /**
   * Returns the nodes in the order in which to maintain them. Nodes that are already out of service
   * come first. Workers precede managers, so that a harmful command fails where it costs least. The
   * leader is last, so that only one election is needed.
   */
  static List<NodeView> order(List<NodeView> nodes) {
    return nodes.stream()
        .sorted(
            Comparator.comparing((NodeView node) -> MaintenanceLabel.unfinished(node).isEmpty())
                .thenComparing(node -> UpgradeRules.unavailability(node).isEmpty())
                .thenComparing(UpgradeRules::isManager)
                .thenComparing(node -> node.manager() != null && node.manager().leader())
                .thenComparing(NodeView::hostname, NaturalOrder.ORDER))
        .toList();
  }

  /** Returns why a node must not be taken out of service in a cluster with few managers. */
  Optional<String> redundancyProblem(NodeView node, List<NodeView> nodes) {
    long managers = nodes.stream().filter(UpgradeRules::isManager).count();
    return allowQuorumLoss || !UpgradeRules.isManager(node) || managers >= MIN_MANAGERS
        ? Optional.empty()
        : Optional.of(
            "with fewer than three managers, the cluster has no quorum while one restarts, and"
                + " singletons stop; add managers, or add --allow-quorum-loss");
  }

  /** Returns why a drain would stop a service, given the result of its dry run. */
  Optional<String> drainProblem(NodeView node, ChangeReport preview) {
    boolean leavesTasksPending =
        preview.tasks() != null
            && preview.tasks().changes().stream().anyMatch(it -> it.action().equals("pending"));
    if (node.availability().equals("pause") && (preview.requiresForce() || leavesTasksPending)) {
      return Optional.of(
          ("the node is paused, so the tasks that can only run there would not start again; run"
                  + " 'skep node update --availability active %s'")
              .formatted(node.hostname()));
    }
    return allowDowntime || !preview.requiresForce()
        ? Optional.empty()
        : Optional.of(
            preview.warnings().stream()
                .map(warning -> warning.message() + "\n")
                .collect(
                    Collectors.joining(
                        "",
                        "a service would stop:\n",
                        "To stop it until its node is back, add --allow-downtime.")));
  }

  /**
   * Returns a service whose replicas a drain would all stop before it moves them. A rebalance
   * spreads most services beforehand, but not those that keep data in their containers.
   */
  Optional<String> interruptedService(
      ChangeReport preview, List<ServiceView> services, Predicate<ServiceView> startsFirst) {
    Map<String, Long> moves =
        Stream.ofNullable(preview.tasks())
            .flatMap(tasks -> tasks.changes().stream())
            .filter(change -> change.action().equals("move"))
            .collect(Collectors.groupingBy(TaskChange::service, Collectors.counting()));
    return checked(services)
        .filter(it -> !allowDowntime && it.running() > 1)
        .filter(it -> moves.getOrDefault(it.name(), 0L) >= it.running() && !startsFirst.test(it))
        .findFirst()
        .map(it ->
            ("all replicas of service %s run on this node, and would stop together; give it the"
                    + " update order start-first and declare its anonymous volumes disposable, or add --allow-downtime")
                .formatted(it.name()));
  }

  /** Returns a service that ran before a drain, and has no running task after it. */
  Optional<String> stoppedService(List<ServiceView> before, List<ServiceView> after) {
    Set<String> running =
        checked(before)
            .filter(service -> service.running() > 0)
            .map(ServiceView::id)
            .collect(Collectors.toSet());
    return checked(after)
        .filter(it -> !allowDowntime && running.contains(it.id()))
        .filter(
            it -> it.running() == 0 && it.desired() > 0 && !it.health().is(HealthReason.COMPLETED))
        .findFirst()
        .map(it ->
            "service %s does not run on the other nodes: %s; to accept that, add --allow-downtime"
                .formatted(it.name(), it.healthOfTasks().message()));
  }

  /** Returns why a node cannot restart now, because of the state of the other nodes. */
  Optional<String> restartBlocker(NodeView node, List<NodeView> nodes) {
    return UpgradeRules.quorumProblem(node.id(), nodes)
        .or(() ->
            nodes.stream()
                .filter(it -> !it.id().equals(node.id()))
                .filter(it ->
                    it.health().is(HealthView.PROGRESSING) || it.health().is(HealthReason.STALLED))
                .flatMap(it -> problem("node", it.hostname(), it.health()))
                .findFirst());
  }

  /** Returns why a node that has been maintained cannot take tasks again. */
  Optional<String> nodeProblem(NodeView node) {
    return UpgradeRules.unavailability(node)
        .or(() ->
            problem("node", node.hostname(), node.health())
                .filter(_ -> node.health().is(HealthView.DEGRADED))
                // An owner may accept such a setting, and waiting does not change it.
                .filter(_ -> !node.health().is(HealthReason.ENGINE_SETTING))
                .findFirst());
  }

  /** Returns why a node that is back in service cannot hold one of its floating addresses. */
  Optional<String> addressProblem(NodeView.Detail node) {
    return node.floatingAddresses().stream()
        .filter(it -> it.state().equals(NodeView.Address.UNREADY))
        .flatMap(it ->
            problem("floating address", it.name(), "cannot use this node yet: " + it.message()))
        .findFirst();
  }

  /**
   * Returns the services that need an intervention. Even those that were degraded from the start
   * count, because a repeated command cannot know whether its first run has broken them.
   */
  Stream<String> degraded(List<ServiceView> services) {
    return unhealthy(
        services.stream()
            .filter(service -> service.healthOfTasks().is(HealthView.DEGRADED))
            .toList());
  }

  /** Returns why the cluster is not ready to lose a node, or empty if it is. */
  Optional<String> workloadBlocker(
      List<ServiceView> services, List<VolumeView> volumes, List<BackupView> backups) {
    return Stream.of(
            unhealthy(services),
            volumes.stream().flatMap(this::volumeProblems),
            backups.stream()
                .filter(MaintenanceRules::isBusy)
                .flatMap(backup -> problem("backup", backup.name(), "is running")))
        .flatMap(problems -> problems)
        .findFirst();
  }

  private Stream<String> unhealthy(List<ServiceView> services) {
    // After an automatic rollback, the previous version works.
    return checked(services)
        .filter(it ->
            !(it.healthOfTasks().is(HealthReason.ROLLED_BACK) && it.running() >= it.desired()))
        .flatMap(it -> problem("service", it.name(), it.healthOfTasks()));
  }

  /** Omits jobs, because a drain gives them time to finish, and their failures do not heal. */
  private Stream<ServiceView> checked(List<ServiceView> services) {
    return services.stream()
        .filter(service -> !service.mode().endsWith("-job") && !ignored.contains(service.name()));
  }

  private Stream<String> volumeProblems(VolumeView volume) {
    @Nullable StandbyView standby = volume.standby();
    if (volume.move() != null || !volume.hold().isEmpty()) {
      return problem(
          "volume", volume.name(), "is " + (volume.move() != null ? "being moved" : volume.hold()));
    } else if (standby == null) {
      return Stream.empty();
    }
    return standby.health().is(HealthView.HEALTHY) && !standby.node().equals(standby.target())
        ? problem("volume", volume.name(), "is moving its standby away from " + standby.node())
        : problem("the standby of volume", volume.name(), standby.health());
  }

  private static boolean isBusy(BackupView backup) {
    return Stream.concat(backup.runs().stream(), backup.verification().runs().stream())
            .anyMatch(run -> run.state().equals("running"))
        || backup.restores().stream().anyMatch(it -> !it.phase().matches("succeeded|failed"));
  }

  private Stream<String> problem(String kind, String name, HealthView health) {
    return health.is(HealthView.HEALTHY)
        ? Stream.empty()
        : problem(
            kind,
            name,
            "is %s (%s): %s".formatted(health.state(), health.reason(), health.message()));
  }

  private Stream<String> problem(String kind, String name, String state) {
    return ignored.contains(name)
        ? Stream.empty()
        : Stream.of(
            "%1$s %2$s %3$s (to continue anyway, add --ignore %2$s)".formatted(kind, name, state));
  }
}
