package dev.skep.cli.command.install;

import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.api.wire.rest.UnlockKeyView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonHost;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.TimeoutOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code skep cluster upgrade}. */
@Command(
    name = "upgrade",
    description =
        "Upgrade the nodes over SSH, one at a time, by default without restarting containers")
final class ClusterUpgradeCommand extends ClientCommand {
  @Mixin private ReleaseOption release = new ReleaseOption();

  @Option(
      names = "--allow-downgrade",
      description = "Allow a release that is older than the installed one")
  private boolean allowDowngrade;

  @Option(
      names = "--drain",
      description = "Move each node's tasks to other nodes before its skepd restarts")
  private boolean drain;

  @Mixin private MaintenanceOptions drainOptions = new MaintenanceOptions();

  @Option(names = "--dry-run", description = "Only check the hosts and show the plan")
  private boolean dryRun;

  @Mixin private TimeoutOption timeout = new TimeoutOption(ProvisioningSteps.DEFAULT_TIMEOUT);

  @Parameters(
      paramLabel = "NODE",
      arity = "0..*",
      description = "Node name, or SSH address as [USER@]HOST[:PORT] (default: all nodes)")
  private List<String> selection = new ArrayList<>();

  private final NodeInventory inventory = new NodeInventory(this);

  @Override
  public Integer call() {
    if (!drain && drainOptions.affectsDrain()) {
      throw CliException.usage("--allow-downtime, --ignore and --ignore-budget require --drain");
    }
    ReleaseFiles files = release.read(invocation());
    // Only administrators can read the key, so this also checks the role.
    String unlockKey = daemon().get("/swarm/unlock-key", UnlockKeyView.class).key();
    List<NodeView> nodes = inventory.nodes();
    try (RemoteHosts hosts = new RemoteHosts(addresses(nodes, files.version()), invocation())) {
      Map<NodeView, RemoteHost> plan = plan(nodes, hosts, files.version());
      MaintenanceAction action =
          new MaintenanceAction(
              drain ? "upgrade to " + files.version() : MaintenanceAction.UPGRADE,
              Optional.of(
                  (node, host) -> upgrade(node, host, files.archiveFor(host.facts()), unlockKey)),
              false,
              false);
      NodeMaintenance maintenance =
          drainOptions.create(this, timeout.waiter(invocation()), action, true);
      if (drain) {
        checkDrains(List.copyOf(plan.keySet()), maintenance, hosts.problems());
      } else {
        checkLabels(nodes, action, hosts.problems());
      }
      check(plan, nodes, files, hosts.problems());
      plan.forEach((node, host) ->
          host.report(
              "will change from skep %s to %s"
                  .formatted(node.host().skepVersion(), files.version())));
      if (dryRun) {
        println(HostProblems.DRY_RUN_PASSED);
        return ok();
      }
      hosts.inParallel(host -> {
        if (plan.containsValue(host)) {
          stage(host, files.archiveFor(host.facts()));
        }
      });
      hosts.problems().requireNone("the release cannot be installed, and no node was changed");
      if (drain) {
        plan.keySet().forEach(maintenance::takeOver);
      } else {
        for (NodeView node : nodes) {
          if (MaintenanceLabel.unfinished(node).isPresent()) {
            maintenance.takeOver(node);
            maintenance.steps().retry(() -> maintenance.release(node));
          }
        }
      }
      plan.forEach((node, host) -> {
        inventory.saveAddress(node, host.address(), nodes);
        hosts
            .problems()
            .attempt(
                node.hostname(),
                () -> {
                  if (drain) {
                    maintenance.perform(node, host.address());
                    maintenance.forget(node);
                  } else {
                    maintenance.performUndrained(
                        node, () -> upgrade(node, host, files.archiveFor(host.facts()), unlockKey));
                  }
                });
        hosts
            .problems()
            .requireNone("the upgrade stopped, and the remaining nodes were not changed");
      });
    }
    print(ClusterCommands.summary(ClusterCommands.versions(daemon())));
    return ok();
  }

  private List<DaemonHost.Ssh> addresses(List<NodeView> nodes, String version) {
    if (selection.isEmpty()) {
      return nodes.stream()
          .filter(node -> needsUpgrade(node, version))
          .map(inventory::sshAddress)
          .distinct()
          .toList();
    }
    return inventory.sshAddresses(selection, nodes);
  }

  /**
   * Returns why a node is not finished. After a failed upgrade, its reported version is outdated.
   */
  private static Optional<String> pending(NodeView node, String version) {
    return UpgradeRules.unavailability(node)
        .or(() ->
            Optional.of(node.host().skepVersion())
                .filter(running -> !running.equals(version))
                .map(running -> "node " + node.hostname() + " runs skep " + running));
  }

  /** A node that an earlier run has drained is not finished, even if it has the new version. */
  private boolean needsUpgrade(NodeView node, String version) {
    return pending(node, version).isPresent()
        || (drain && MaintenanceLabel.unfinished(node).isPresent());
  }

  private void checkDrains(
      List<NodeView> plan, NodeMaintenance maintenance, HostProblems problems) {
    for (NodeView node : plan) {
      drainOptions.operatorProblem(node).ifPresent(it -> problems.add(node.hostname(), it));
    }
    maintenance.checkDrains(plan, problems);
  }

  /** The label of another kind of run has the availability that its node must get back. */
  private void checkLabels(List<NodeView> nodes, MaintenanceAction action, HostProblems problems) {
    for (NodeView node : nodes) {
      MaintenanceLabel.unfinished(node)
          .flatMap(label ->
              label.action().equals(action.digest())
                  ? drainOptions.operatorProblem(node)
                  : Optional.of(
                      ("%s has not finished its maintenance; wait for that command or repeat it, or run"
                              + " 'skep node update --label-rm %s %s'")
                          .formatted(label.operator(), MaintenanceLabel.KEY, node.hostname())))
          .ifPresent(problem -> problems.add(node.hostname(), problem));
    }
  }

  /** Returns the nodes to upgrade with their hosts, in order. */
  private Map<NodeView, RemoteHost> plan(List<NodeView> nodes, RemoteHosts hosts, String version) {
    Map<String, RemoteHost> verified = inventory.identify(hosts, selection, nodes);
    Map<NodeView, RemoteHost> plan = new LinkedHashMap<>();
    for (NodeView node : UpgradeRules.order(nodes, version)) {
      Optional.ofNullable(verified.get(node.id()))
          .filter(_ -> needsUpgrade(node, version))
          .ifPresent(host -> plan.put(node, host));
    }
    return plan;
  }

  private void check(
      Map<NodeView, RemoteHost> plan,
      List<NodeView> nodes,
      ReleaseFiles files,
      HostProblems problems) {
    List<NodeView> skipped = nodes.stream().filter(node -> !plan.containsKey(node)).toList();
    plan.forEach((node, host) -> {
      Consumer<String> report = problem -> problems.add(node.hostname(), problem);
      host.facts().problems().forEach(report);
      problems.attempt(node.hostname(), () -> files.archiveFor(host.facts()));
      if (!allowDowngrade && UpgradeRules.isDowngrade(node, files.version())) {
        report.accept(
            "skep %s is older than the installed %s; to downgrade, add --allow-downgrade"
                .formatted(files.version(), node.host().skepVersion()));
      }
    });
    if (selection.isEmpty()) {
      skipped.stream()
          .filter(node -> needsUpgrade(node, files.version()))
          .forEach(node -> problems.add(node.hostname(), NodeInventory.NOT_REACHED));
    }
    plan.keySet().stream()
        .findFirst()
        .ifPresent(first ->
            UpgradeRules.quorumProblem(first.id(), nodes)
                .ifPresent(problem -> problems.add(first.hostname(), problem)));
    problems.requireChecksPassed();
  }

  /** Copies the release, and checks that it runs on the host and supports the cluster's level. */
  private static void stage(RemoteHost host, ReleaseFiles.Archive archive) {
    host.stage(archive);
    String output = host.run("validate_staged", archive.name());
    if (output.lines().noneMatch(("skepd version " + archive.version())::equals)) {
      throw CliException.failed(archive.name() + " contains another version: " + output);
    }
  }

  private void upgrade(
      NodeView node, RemoteHost host, ReleaseFiles.Archive archive, String unlockKey) {
    ProvisioningSteps steps = new ProvisioningSteps(invocation(), timeout.waiter(invocation()));
    steps.await("", Duration.ZERO, () -> UpgradeRules.quorumProblem(node.id(), inventory.nodes()));
    Set<String> healthy =
        services(HealthView.HEALTHY).map(ServiceView::id).collect(Collectors.toSet());
    // Without the announcement, a slow restart would make the cluster replace the node's tasks.
    String plannedRestart = "/nodes/" + DaemonClient.encode(node.id()) + "/planned-restart";
    steps.retry(() -> daemon().post(plannedRestart));
    host.report("installing skep " + archive.version());
    // The host also unlocks the manager, so that a lost connection does not leave it locked.
    host.run("install_staged", archive.name(), UpgradeRules.isManager(node) ? unlockKey : "");
    // The cluster may still show the node's previous session, so ask the new process first.
    steps.await(Duration.ZERO, host::daemonProblem);
    steps.await(
        ProvisioningSteps.STABLE_PERIOD,
        () ->
            inventory.nodes().stream()
                .filter(current -> current.id().equals(node.id()))
                .findFirst()
                .flatMap(current -> pending(current, archive.version()))
                .or(() ->
                    services(HealthView.DEGRADED)
                        .filter(service -> healthy.contains(service.id()))
                        .findFirst()
                        .map(UpgradeRules::describeDegraded)));
    steps.retry(() -> daemon().delete(plannedRestart));
    host.report("healthy");
  }

  private Stream<ServiceView> services(String health) {
    return daemon().list("/services", ServiceView.class).stream()
        .filter(service -> service.healthOfTasks().is(health));
  }
}
