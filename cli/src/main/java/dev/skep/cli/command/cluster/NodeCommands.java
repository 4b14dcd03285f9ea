package dev.skep.cli.command.cluster;

import dev.skep.api.state.FeatureLevel;
import dev.skep.api.wire.docker.ListFilters;
import dev.skep.api.wire.docker.NodeResponse;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.CommandGroup;
import dev.skep.cli.command.base.FeatureLevels;
import dev.skep.cli.command.base.ForceOption;
import dev.skep.cli.command.base.IgnoreBudgetOption;
import dev.skep.cli.command.base.KeyValues;
import dev.skep.cli.command.base.RebalanceCommand;
import dev.skep.cli.command.install.NodeAddCommand;
import dev.skep.cli.command.install.NodeRemoveCommand;
import dev.skep.cli.command.install.NodeRenameCommand;
import dev.skep.cli.command.list.Filters;
import dev.skep.cli.command.list.InspectCommand;
import dev.skep.cli.command.list.ListCommand;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.command.manifest.ChangeFormatter;
import dev.skep.cli.command.manifest.ProblemFormatter;
import dev.skep.cli.command.manifest.WaitOptions;
import dev.skep.cli.command.service.TaskListCommand;
import dev.skep.cli.progress.DrainCheck;
import dev.skep.cli.text.NodePrettyPrinter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code skep node} commands. */
@Command(name = "node", description = "Manage nodes")
public final class NodeCommands extends CommandGroup {
  public NodeCommands() {
    commands.put("ls", Ls::new);
    commands.put("add", NodeAddCommand::new);
    commands.put("inspect", Inspect::new);
    commands.put("ps", Ps::new);
    commands.put("update", Update::new);
    commands.put("rename", NodeRenameCommand::new);
    commands.put("drain", NodeDrainCommand::new);
    commands.put("promote", Promote::new);
    commands.put("demote", Demote::new);
    commands.put("rebalance", Rebalance::new);
    commands.put("start-pinned", StartPinned::new);
    commands.put("rm", NodeRemoveCommand::new);
  }

  static String path(String node) {
    return "/nodes/" + DaemonClient.encode(node);
  }

  /** Prints the warnings in the response to a change, and returns the decoded response. */
  static ChangeReport printWarnings(ClientCommand command, Tree response) {
    ChangeReport report = RecordMapper.read(response, ChangeReport.class);
    ProblemFormatter.printWarnings(report, command.invocation().err());
    return report;
  }

  @Command(name = "ls", aliases = "list", description = "List nodes")
  static final class Ls extends ListCommand {
    /**
     * The membership state of every node. skep has no pending state, because nodes are accepted
     * when they join.
     */
    private static final String MEMBERSHIP = "accepted";

    @Option(
        names = {"-f", "--filter"},
        paramLabel = "KEY=VALUE",
        description =
            "Filter by id, name, role, node.label, label (engine label) or membership (can be"
                + " repeated)")
    private List<String> filters = new ArrayList<>();

    @Override
    public Integer call() {
      ListFilters filter =
          Filters.parse(filters, "id", "name", "role", "node.label", "label", "membership");
      return list(
          Listing.NODES,
          "/nodes",
          node ->
              filter.matchesPrefix("id", node.at("id").text())
                  && filter.matchesPrefix("name", node.at("hostname").text())
                  && filter.matchesExactly("role", node.at("role").text())
                  && filter.matchesExactly("membership", MEMBERSHIP)
                  && filter.matchesLabels("node.label", node.at("labels").stringMap())
                  && filter.matchesLabels("label", node.at("host").at("engineLabels").stringMap()));
    }
  }

  @Command(name = "inspect", description = "Display detailed information on one or more nodes")
  static final class Inspect extends InspectCommand {
    @Override
    protected Tree fetch(String node) {
      // Only the leader knows which managers are reachable for Raft replication.
      return daemon().get(path(node) + "?fresh=true");
    }

    @Override
    protected Tree toSwarmJson(Tree detail) {
      return NodeResponse.of(RecordMapper.read(detail, NodeView.Detail.class));
    }

    @Override
    protected String pretty(Tree detail) {
      return NodePrettyPrinter.format(RecordMapper.read(detail, NodeView.Detail.class));
    }
  }

  @Command(name = "ps", description = "List the tasks on one or more nodes")
  static final class Ps extends TaskListCommand {
    @Parameters(
        paramLabel = "NODE",
        arity = "0..*",
        description = "Node name or ID (default: the current node)")
    private List<String> nodes = new ArrayList<>();

    @Override
    public Integer call() {
      return list(
          nodes.isEmpty() ? List.of("self") : nodes,
          node -> read("/tasks?node=" + DaemonClient.encode(node)));
    }
  }

  @Command(name = "update", description = "Update a node")
  static final class Update extends ClientCommand {
    @Option(
        names = "--availability",
        paramLabel = "active|pause|drain",
        description =
            "Availability of the node: active accepts new tasks, pause keeps only existing tasks,"
                + " drain moves tasks to other nodes")
    private @Nullable String availability;

    @Option(names = "--role", paramLabel = "manager|worker", description = "Role of the node")
    private @Nullable String role;

    @Option(
        names = "--label-add",
        paramLabel = "KEY=VALUE",
        description = "Add or update a node label")
    private List<String> labelsToAdd = new ArrayList<>();

    @Option(names = "--label-rm", paramLabel = "KEY", description = "Remove a node label")
    private List<String> labelsToRemove = new ArrayList<>();

    @Option(
        names = "--dedicated",
        paramLabel = "NAME",
        description =
            "Reserve the node for services with 'dedicated: NAME'; \"\" ends the reservation")
    private @Nullable String dedicated;

    @Option(
        names = "--dry-run",
        description = "Show what would change, and which tasks would move, without applying it")
    private boolean dryRun;

    @Mixin private IgnoreBudgetOption ignoreBudget = new IgnoreBudgetOption();

    @Option(
        names = "--force",
        description =
            "Update the node even if a running service or a floating address is left without a node")
    private boolean force;

    @Option(
        names = {"-w", "--wait"},
        description = "With --availability drain, wait until the tasks have moved off the node")
    private boolean wait;

    @Mixin private WaitOptions waitOptions = new WaitOptions();

    @Parameters(paramLabel = "NODE", description = "Hostname, ID or unique ID prefix")
    private String node = "";

    @Override
    public Integer call() {
      if (!wait) {
        return update();
      }
      if (!"drain".equalsIgnoreCase(availability)) {
        throw CliException.usage("--wait requires --availability drain");
      }
      if (dryRun) {
        throw CliException.usage("--wait and --dry-run cannot be used together");
      }
      DrainCheck check = DrainCheck.beforeDrain(clusterClient(), node, this::println);
      update();
      waitOptions.awaitDrain(this, check.requireReplacements(!force), node);
      return ok();
    }

    private int update() {
      if (role == null
          && availability == null
          && dedicated == null
          && labelsToAdd.isEmpty()
          && labelsToRemove.isEmpty()) {
        throw CliException.usage(
            "nothing to change: use --role, --availability, --dedicated, --label-add or --label-rm");
      }
      if (dedicated != null) {
        FeatureLevels.require(daemon(), FeatureLevel.DEDICATED_NODES, "--dedicated");
      }
      ChangeReport report =
          printWarnings(
              this,
              daemon()
                  .patch(
                      ignoreBudget.addTo(
                          ForceOption.addTo(path(node) + (dryRun ? "?dryRun=true" : ""), force)),
                      new NodeView.Patch(
                          role,
                          availability,
                          KeyValues.parse(labelsToAdd),
                          labelsToRemove,
                          dedicated)));
      print(dryRun ? ChangeFormatter.format(report, true) : node + "\n");
      return ok();
    }
  }

  @Command(name = "promote", description = "Promote one or more nodes to manager")
  static final class Promote extends RoleCommand {
    Promote() {
      super("manager", "Node %s promoted to a manager in the swarm.");
    }
  }

  @Command(name = "demote", description = "Demote one or more managers to worker")
  static final class Demote extends RoleCommand {
    Demote() {
      super("worker", "Manager %s demoted in the swarm.");
    }
  }

  /** Base class for commands that change node roles. The output matches Docker Swarm's. */
  abstract static class RoleCommand extends ClientCommand {
    private final String role;
    private final String successMessage;

    @Option(
        names = "--force",
        description =
            "Change the role even if a running service or a floating address is left without a node")
    private boolean force;

    @Parameters(paramLabel = "NODE", arity = "1..*", description = "Node name or ID")
    private List<String> nodes = new ArrayList<>();

    RoleCommand(String role, String successMessage) {
      this.role = role;
      this.successMessage = successMessage;
    }

    @Override
    public Integer call() {
      return forEachArgument(nodes, this::changeRole);
    }

    private void changeRole(String node) {
      NodeView.Detail current = RecordMapper.read(daemon().get(path(node)), NodeView.Detail.class);
      if (current.node().role().equals(role)) {
        println("Node " + current.node().id() + " is already a " + role + ".");
        return;
      }
      printWarnings(
          this,
          daemon()
              .patch(
                  ForceOption.addTo(path(node), force),
                  new NodeView.Patch(role, null, Map.of(), List.of())));
      println(successMessage.formatted(node));
    }
  }

  @Command(
      name = "rebalance",
      description = "Spread the tasks of all replicated services evenly across the nodes")
  static final class Rebalance extends RebalanceCommand {
    @Override
    public Integer call() {
      start("/rebalance");
      return awaitOutcomes();
    }
  }

  @Command(
      name = "start-pinned",
      description =
          "Start this node's pinned tasks after a reboot, although no leader is reachable")
  static final class StartPinned extends ClientCommand {
    @Option(
        names = {"-f", "--force"},
        description = "Start the tasks although their volumes may be outdated")
    private boolean force;

    @Override
    public Integer call() {
      List<String> waiting = nodeClient().get("/info", DaemonInfo.class).waitingPinnedTasks();
      if (waiting.isEmpty()) {
        println("No pinned task on this node is waiting for a leader.");
      } else if (force) {
        nodeClient().post("/swarm/start-pinned");
        waiting.forEach(task -> println("Starting " + task));
      } else {
        throw CliException.failed(
            "cannot rule out that the volumes of "
                + String.join(", ", waiting)
                + " are now in use on another node. In that case, both copies would accept writes, and those on this node would be lost."
                + " Restore the connection to the managers, or add --force if no volume was restored or released while this node was away");
      }
      return ok();
    }
  }
}
