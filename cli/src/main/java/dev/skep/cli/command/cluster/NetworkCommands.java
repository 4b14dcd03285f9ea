package dev.skep.cli.command.cluster;

import dev.skep.api.model.Network;
import dev.skep.api.wire.docker.ListFilters;
import dev.skep.api.wire.docker.NetworkResponse;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.NetworkView;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.CommandGroup;
import dev.skep.cli.command.base.KeyValues;
import dev.skep.cli.command.list.Filters;
import dev.skep.cli.command.list.InspectCommand;
import dev.skep.cli.command.list.ListCommand;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.command.manifest.ProblemFormatter;
import dev.skep.cli.text.NetworkFormatter;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code skep network} commands. */
@Command(name = "network", description = "Manage networks")
public final class NetworkCommands extends CommandGroup {
  public NetworkCommands() {
    commands.put("create", Create::new);
    commands.put("ls", Ls::new);
    commands.put("inspect", Inspect::new);
    commands.put("rm", Rm::new);
    commands.put("check", NetworkCheckCommand::new);
  }

  @Command(name = "create", description = "Create a cluster-wide network")
  static final class Create extends ClientCommand {
    @Option(
        names = {"-d", "--driver"},
        paramLabel = "DRIVER",
        description = "Network driver (only overlay is supported)")
    private String driver = "overlay";

    @Option(
        names = "--subnet",
        paramLabel = "CIDR",
        description = "Subnet in CIDR format (default: allocated automatically)")
    private List<String> subnets = new ArrayList<>();

    @Option(
        names = "--gateway",
        paramLabel = "ADDRESS",
        description = "Gateway address of the subnet (default: its first address)")
    private List<String> gateways = new ArrayList<>();

    @Option(
        names = "--ip-range",
        paramLabel = "CIDR",
        description = "Allocate container addresses from this sub-range of the subnet")
    private List<String> ranges = new ArrayList<>();

    @Option(
        names = "--ingress",
        description = "Create the routing mesh network (must be named ingress)")
    private boolean ingress;

    @Option(
        names = "--attachable",
        description = "Allow standalone containers to attach to the network")
    private boolean attachable;

    @Option(names = "--internal", description = "Restrict external access to the network")
    private boolean internal;

    @Option(names = "--ipv6", description = "Enable IPv6 (not supported: networks are IPv4 only)")
    private boolean ipv6;

    @Option(
        names = {"-o", "--opt"},
        paramLabel = "KEY=VALUE",
        description = "Set a driver-specific option")
    private List<String> options = new ArrayList<>();

    @Option(
        names = {"--label"},
        paramLabel = "KEY[=VALUE]",
        description = "Set a label")
    private List<String> labels = new ArrayList<>();

    @Parameters(paramLabel = "NAME", description = "Name of the new network")
    private String name = "";

    @Override
    public Integer call() {
      if (ingress && !name.equals(Network.INGRESS)) {
        throw CliException.usage(
            "the routing mesh network must be named 'ingress', not '" + name + "'");
      }
      NetworkView.CreateRequest request =
          new NetworkView.CreateRequest(
              name,
              driver,
              attachable,
              internal,
              ipv6,
              KeyValues.parse(options),
              subnets,
              gateways,
              ranges,
              KeyValues.parse(labels));
      ChangeReport report = daemon().post(Listing.NETWORKS.path(), request, ChangeReport.class);
      ProblemFormatter.printWarnings(report, invocation().err());
      println(report.changes().getFirst().id());
      return ok();
    }
  }

  @Command(name = "ls", aliases = "list", description = "List networks")
  static final class Ls extends ListCommand {
    @Option(
        names = {"-f", "--filter"},
        paramLabel = "KEY=VALUE",
        description = "Filter by id, name, label, driver or scope (can be repeated)")
    private List<String> filters = new ArrayList<>();

    @Option(names = "--no-trunc", description = "Do not truncate IDs")
    private boolean noTrunc;

    @Override
    public Integer call() {
      if (noTrunc) {
        disableTruncation();
      }
      ListFilters filter = Filters.parse(filters, "id", "name", "label", "driver", "scope");
      return list(
          Listing.NETWORKS,
          Listing.NETWORKS.path(),
          item ->
              filter.matchesPrefix("id", item.at("id").text())
                  && filter.matches("name", item.at("name").text()::contains)
                  && filter.matchesExactly("driver", item.at("driver").text())
                  && filter.matchesExactly("scope", "swarm")
                  && filter.matchesLabels("label", item.at("labels").stringMap()));
    }
  }

  @Command(name = "inspect", description = "Display detailed information on one or more networks")
  static final class Inspect extends InspectCommand {
    @Override
    protected Tree fetch(String name) {
      return daemon().get(Listing.NETWORKS.path(name));
    }

    @Override
    protected Tree toSwarmJson(Tree detail) {
      return NetworkResponse.of(RecordMapper.read(detail, NetworkView.class));
    }

    @Override
    protected String pretty(Tree detail) {
      return NetworkFormatter.pretty(RecordMapper.read(detail, NetworkView.class));
    }
  }

  @Command(name = "rm", aliases = "remove", description = "Remove one or more unused networks")
  static final class Rm extends ClientCommand {
    @Parameters(paramLabel = "NETWORK", arity = "1..*", description = "Network name or ID")
    private List<String> names = new ArrayList<>();

    @Override
    public Integer call() {
      return removeAll(names, Listing.NETWORKS::path);
    }
  }
}
