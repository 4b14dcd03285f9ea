package dev.skep.cli.command.install;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.wire.rest.NodeView;
import dev.skep.cli.client.DaemonHost;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.TimeoutOption;
import dev.skep.cli.command.install.MaintenanceLabel.Stage;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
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
      names = "--allow-quorum-loss",
      description = "Maintain the managers of a cluster that has fewer than three")
  private boolean allowQuorumLoss;

  @Option(names = "--repeat", description = "Also repeat the steps that a stopped run has finished")
  private boolean repeat;

  @Option(names = "--dry-run", description = "Only check the hosts and show the plan")
  private boolean dryRun;

  @Mixin private MaintenanceOptions options = new MaintenanceOptions();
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
    MaintenanceAction action =
        new MaintenanceAction(
            command.strip(),
            command.isBlank() ? Optional.empty() : Optional.of((_, host) -> runCommand(host)),
            reboot,
            repeat);
    NodeMaintenance maintenance =
        options.create(this, timeout.waiter(invocation()), action, allowQuorumLoss);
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

  private void runCommand(RemoteHost host) {
    host.report("running the command");
    String encoded = Base64.getEncoder().encodeToString(command.getBytes(UTF_8));
    host.run("run_command", encoded, String.valueOf(reboot))
        .lines()
        .forEach(line -> host.report("| " + line));
  }

  private Optional<NodeView> next(NodeMaintenance maintenance) {
    return MaintenanceRules.order(maintenance.steps().fetch(inventory::nodes)).stream()
        .filter(node -> remaining.containsKey(node.id()))
        .findFirst();
  }

  private void perform(NodeView node, NodeMaintenance maintenance) {
    DaemonHost.Ssh address = Objects.requireNonNull(remaining.remove(node.id()));
    inventory.saveAddress(node, address, maintenance.steps().fetch(inventory::nodes));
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
      Map<String, RemoteHost> verified = inventory.identify(hosts, selection, nodes);
      HostProblems problems = hosts.problems();
      for (NodeView node : MaintenanceRules.order(nodes)) {
        Optional<RemoteHost> host = Optional.ofNullable(verified.get(node.id()));
        options.operatorProblem(node).ifPresent(it -> problems.add(node.hostname(), it));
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
    } else if (maintenance.hasReached(node, Stage.CHANGED)) {
      return "will continue where an earlier run stopped";
    }
    return command.isBlank()
        ? "will reboot"
        : "will run the command" + (reboot ? " and reboot" : "");
  }

  private Optional<String> selectionProblem(NodeView node, boolean reached) {
    if (MaintenanceLabel.unfinished(node).isPresent() && !reached) {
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
    // A failed node is first, and each later one is checked again at its turn.
    boolean repairs = plan.stream().anyMatch(it -> UpgradeRules.unavailability(it).isPresent());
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
    }
    maintenance.checkDrains(plan, problems);
  }
}
