package dev.skep.cli.command.install;

import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonHost;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.TimeoutOption;
import dev.skep.cli.command.install.MaintenanceLabel.Stage;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code skep cluster maintain}. It checks the plan that {@link NodeMaintenance} runs.
 */
@Command(
    name = "maintain",
    description =
        "Drain the nodes one at a time, and run a command on them or reboot them over SSH")
final class ClusterMaintainCommand extends ClientCommand {
  /** Allows for the firmware tests of a physical server, and for the drain timeout of a job. */
  private static final String DEFAULT_TIMEOUT = "15m";

  @Option(
      names = "--run",
      paramLabel = "COMMAND",
      description = "Shell command to run as root on each drained host")
  private String command = "";

  @Option(names = "--reboot", description = "Reboot each drained host, after the command if any")
  private boolean reboot;

  @Option(
      names = "--allow-downtime",
      description = "Stop the services that cannot leave a node until the node is back")
  private boolean allowDowntime;

  @Option(
      names = "--allow-quorum-loss",
      description = "Maintain the managers of a cluster that has fewer than three")
  private boolean allowQuorumLoss;

  @Option(
      names = "--ignore",
      paramLabel = "NAME",
      description = "Service, volume, backup or node that need not be healthy or idle (repeatable)")
  private List<String> ignored = new ArrayList<>();

  @Option(names = "--repeat", description = "Also repeat the steps that a stopped run has finished")
  private boolean repeat;

  @Option(names = "--take-over", description = "Continue a run that another computer has started")
  private boolean takeOver;

  @Option(names = "--dry-run", description = "Only check the hosts and show the plan")
  private boolean dryRun;

  @Mixin private TimeoutOption timeout = new TimeoutOption(DEFAULT_TIMEOUT);

  @Parameters(
      paramLabel = "NODE",
      arity = "0..*",
      description = "Node name, or SSH address as [USER@]HOST[:PORT] (default: all nodes)")
  private List<String> selection = new ArrayList<>();

  private final NodeInventory inventory = new NodeInventory(this);

  /** The SSH addresses of the nodes that remain to be maintained, by node ID. */
  private final Map<String, DaemonHost.Ssh> remaining = new HashMap<>();

  @Override
  public Integer call() {
    if (command.isBlank() && !reboot) {
      throw CliException.usage("specify --run COMMAND, --reboot, or both");
    }
    // Only administrators can read the key, so this checks the role before any login.
    daemon().get("/swarm/unlock-key");
    NodeMaintenance maintenance =
        new NodeMaintenance(
            this,
            new ProvisioningSteps(invocation(), timeout.waiter(invocation())),
            new MaintenanceRules(allowDowntime, allowQuorumLoss, Set.copyOf(ignored)),
            new MaintenanceAction(command.strip(), reboot, repeat),
            computer() + ProcessHandle.current().pid());
    List<NodeView> selected = check(inventory.nodes(), maintenance);
    if (dryRun) {
      println(HostProblems.DRY_RUN_PASSED);
      return ok();
    }
    try (var _ = RemoteHosts.noticeOnInterrupt(invocation())) {
      selected.forEach(maintenance::takeOver);
      // The leader can change, so the order is determined again for each node.
      for (Optional<NodeView> node = next(maintenance);
          node.isPresent();
          node = next(maintenance)) {
        perform(node.get(), maintenance);
      }
      selected.forEach(maintenance::forget);
    }
    println("The maintenance is complete.");
    return ok();
  }

  private Optional<NodeView> next(NodeMaintenance maintenance) {
    return MaintenanceRules.order(maintenance.steps().fetch(inventory::nodes)).stream()
        .filter(node -> remaining.containsKey(node.id()))
        .findFirst();
  }

  private void perform(NodeView node, NodeMaintenance maintenance) {
    DaemonHost.Ssh address = Objects.requireNonNull(remaining.remove(node.id()));
    inventory.update(context -> context.withAddress(node.hostname(), address));
    HostProblems problems = new HostProblems();
    problems.attempt(node.hostname(), () -> maintenance.perform(node, address));
    problems.requireNone(
        "the maintenance stopped at %s, which may still be drained; no later node was changed"
            .formatted(node.hostname()));
  }

  /** Checks the hosts and the cluster, prints the plan, and returns the selected nodes. */
  private List<NodeView> check(List<NodeView> nodes, NodeMaintenance maintenance) {
    List<DaemonHost.Ssh> addresses =
        selection.isEmpty()
            ? nodes.stream().map(inventory::sshAddress).distinct().toList()
            : inventory.sshAddresses(selection, nodes);
    List<NodeView> selected = new ArrayList<>();
    try (RemoteHosts hosts = new RemoteHosts(addresses, invocation())) {
      hosts.requireNodes(nodes);
      HostProblems problems = hosts.problems();
      for (NodeView node : MaintenanceRules.order(nodes)) {
        Optional<RemoteHost> host =
            hosts.all().stream().filter(it -> it.facts().isHostOf(node)).findFirst();
        selectionProblem(node, host.isPresent()).ifPresent(it -> problems.add(node.hostname(), it));
        if (host.isPresent()) {
          selected.add(node);
          if (!maintenance.hasReached(node, Stage.FINISHED)) {
            remaining.put(node.id(), host.get().address());
          }
        }
      }
      checkCluster(
          selected.stream().filter(node -> remaining.containsKey(node.id())).toList(),
          nodes,
          maintenance,
          problems);
      problems.requireChecksPassed();
    }
    for (NodeView node : selected) {
      println(node.hostname() + ": " + describePlan(node, maintenance));
    }
    return selected;
  }

  private String describePlan(NodeView node, NodeMaintenance maintenance) {
    if (!remaining.containsKey(node.id())) {
      return "skipped, because an earlier run has finished it; to include it, add --repeat";
    }
    return maintenance.hasReached(node, Stage.CHANGED)
        ? "will continue where an earlier run stopped"
        : "will " + maintenance.action().describe();
  }

  private Optional<String> selectionProblem(NodeView node, boolean reached) {
    Optional<MaintenanceLabel> label = MaintenanceLabel.unfinished(node);
    if (label.isPresent() && !takeOver && !hasEnded(label.get().operator())) {
      return Optional.of(
          "%s is maintaining the node (last step at %s); if that command has ended, add --take-over"
              .formatted(label.get().operator(), label.get().time()));
    } else if (label.isPresent() && !reached) {
      return Optional.of(
          ("its maintenance is unfinished, so it must be reachable and listed; to continue without it,"
                  + " run 'skep node update --label-rm %s %s', and list the other nodes")
              .formatted(MaintenanceLabel.KEY, node.hostname()));
    }
    return selection.isEmpty() && !reached
        ? Optional.of(NodeInventory.NOT_REACHED)
        : Optional.empty();
  }

  private void checkCluster(
      List<NodeView> plan,
      List<NodeView> nodes,
      NodeMaintenance maintenance,
      HostProblems problems) {
    MaintenanceRules rules = maintenance.rules();
    // The remaining checks would fail only because a node is out of service. That node is first,
    // and each later one is checked again at its turn.
    boolean resumes = plan.stream().anyMatch(it -> MaintenanceLabel.unfinished(it).isPresent());
    boolean repairs = plan.stream().anyMatch(it -> UpgradeRules.unavailability(it).isPresent());
    List<ChangeReport> previews = new ArrayList<>();
    for (NodeView node : plan) {
      Consumer<String> report = problem -> problems.add(node.hostname(), problem);
      rules.redundancyProblem(node, nodes).ifPresent(report);
      if (node.equals(plan.getFirst()) || !repairs) {
        UpgradeRules.quorumProblem(node.id(), nodes).ifPresent(report);
      }
      if (reboot && node.self() && daemon().hosts().getFirst() instanceof DaemonHost.Unix) {
        report.accept(
            "the reboot would end this command; run it on another computer, or list only the other nodes");
      }
      if (!resumes) {
        previews.add(maintenance.previewDrain(node));
        rules.drainProblem(node, previews.getLast()).ifPresent(report);
      }
    }
    if (!resumes) {
      List<ServiceView> services = maintenance.services();
      rules.degraded(services).forEach(problem -> problems.add("cluster", problem));
      warnAboutSingleReplicas(services, previews);
    }
  }

  private void warnAboutSingleReplicas(List<ServiceView> services, List<ChangeReport> previews) {
    Set<String> affected = new TreeSet<>();
    previews.stream()
        .flatMap(preview -> Optional.ofNullable(preview.tasks()).stream())
        .flatMap(tasks -> tasks.changes().stream())
        .forEach(change -> affected.add(change.service()));
    List<String> names =
        services.stream()
            .filter(it -> affected.contains(it.name()) && it.mode().equals("replicated"))
            .filter(it -> it.desired() == 1 && !startsFirst(it))
            .map(ServiceView::name)
            .toList();
    if (!names.isEmpty()) {
      invocation()
          .printNotice(
              "warning: these services are interrupted, because their only replica stops first: "
                  + String.join(", ", names));
    }
  }

  private boolean startsFirst(ServiceView service) {
    return daemon()
        .get(DaemonClient.servicePath(service.id()), ServiceView.Detail.class)
        .swarm()
        .at("Spec")
        .at("UpdateConfig")
        .at("Order")
        .text()
        .equals("start-first");
  }

  /** Returns whether an operator was a process on this computer, and has exited. */
  private static boolean hasEnded(String operator) {
    String prefix = computer();
    if (!operator.startsWith(prefix) || !operator.substring(prefix.length()).matches("\\d{1,18}")) {
      return false;
    }
    return ProcessHandle.of(Long.parseLong(operator.substring(prefix.length())))
        .filter(process -> !process.equals(ProcessHandle.current()))
        .isEmpty();
  }

  /** Returns {@code USER@HOST:}, without the characters that would break a label. */
  private static String computer() {
    String host;
    try {
      host = InetAddress.getLocalHost().getHostName();
    } catch (UnknownHostException _) {
      // Two computers without a name must not pass for the same one.
      host = UUID.randomUUID().toString();
    }
    return (System.getProperty("user.name") + "@" + host).replaceAll("[^\\w.@-]", "_") + ":";
  }
}
