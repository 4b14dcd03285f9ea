package dev.skep.cli.command.volume;

import dev.skep.api.wire.docker.ListFilters;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.VolumeView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.CommandGroup;
import dev.skep.cli.command.base.ForceOption;
import dev.skep.cli.command.list.Filters;
import dev.skep.cli.command.list.InspectCommand;
import dev.skep.cli.command.list.ListCommand;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.text.VolumeFormatter;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code skep volume} commands. */
@Command(name = "volume", description = "Manage the local volumes of all nodes")
public final class VolumeCommands extends CommandGroup {
  public VolumeCommands() {
    commands.put("ls", Ls::new);
    commands.put("inspect", Inspect::new);
    commands.put("failover", VolumeFailoverCommand::new);
    commands.put("move", VolumeMoveCommand::new);
    commands.put("release", Release::new);
    commands.put("restore", VolumeRestoreCommand::new);
    commands.put("rm", Rm::new);
    commands.put("switchover", VolumeSwitchoverCommand::new);
  }

  @Command(
      name = "ls",
      aliases = "list",
      description = "List volumes with their nodes, sizes and users")
  static final class Ls extends ListCommand {
    @Option(
        names = {"-f", "--filter"},
        paramLabel = "KEY=VALUE",
        description = "Filter by name, node or service (can be repeated)")
    private List<String> filters = new ArrayList<>();

    @Option(names = "--no-size", description = "Do not measure the volumes, which is faster")
    private boolean noSize;

    @Override
    public Integer call() {
      ListFilters filter = Filters.parse(filters, "name", "node", "service");
      boolean size = !noSize && !listsOnlyNames();
      List<Tree> items =
          read(Listing.VOLUMES.path() + "?size=" + size).items().stream()
              .filter(item -> matches(filter, RecordMapper.read(item, VolumeView.class)))
              .toList();
      print(Listing.VOLUMES, Tree.of(items));
      items.stream()
          .flatMap(item -> RecordMapper.read(item, VolumeView.class).copies().stream())
          .map(VolumeView.Copy::sizeError)
          .filter(error -> !error.isEmpty())
          .distinct()
          .forEach(error -> invocation().printNotice("warning: some sizes are unknown: " + error));
      return ok();
    }

    private static boolean matches(ListFilters filter, VolumeView volume) {
      return filter.matches("name", volume.name()::contains)
          && filter.matches(
              "node",
              node ->
                  volume.copies().stream()
                      .anyMatch(copy -> copy.node().equals(node) || copy.nodeId().equals(node)))
          && filter.matches(
              "service",
              name -> volume.copies().stream().anyMatch(copy -> copy.services().contains(name)));
    }
  }

  @Command(name = "inspect", description = "Display detailed information on one or more volumes")
  static final class Inspect extends InspectCommand {
    @Override
    protected Tree fetch(String name) {
      return daemon().get(Listing.VOLUMES.path(name) + "?fresh=true&size=true");
    }

    /** Swarm has no such object, so the output has the format of the REST API. */
    @Override
    protected Tree toSwarmJson(Tree detail) {
      return detail;
    }

    @Override
    protected String pretty(Tree detail) {
      return VolumeFormatter.pretty(RecordMapper.read(detail, VolumeView.class), now());
    }
  }

  @Command(
      name = "release",
      description =
          "Give up a volume on a lost node, or an unused anonymous one, so that its tasks can start without that data")
  static final class Release extends ClientCommand {
    @Option(
        names = "--force",
        description = "Release the volume even if that abandons data or risks two writers")
    private boolean force;

    @Parameters(paramLabel = "VOLUME", arity = "1..*", description = "Volume name, or SERVICE:PATH")
    private List<String> names = new ArrayList<>();

    @Override
    public Integer call() {
      return forEachArgument(
          names,
          name -> {
            Tree response =
                daemon().post(ForceOption.addTo(Listing.VOLUMES.path(name) + "/release", force));
            println(name);
            RecordMapper.read(response, VolumeView.Outcome.class)
                .warnings()
                .forEach(warning -> invocation().printNotice("warning: " + warning));
          });
    }
  }

  @Command(
      name = "rm",
      aliases = "remove",
      description = "Delete one or more unused volumes and their data")
  static final class Rm extends ClientCommand {
    @Option(
        names = "--node",
        paramLabel = "NODE",
        description = "Delete only the copy on this node (default: the only node that has one)")
    private String node = "";

    @Option(names = "--all-nodes", description = "Delete the copies on all nodes")
    private boolean all;

    @Option(
        names = "--force",
        description = "Delete a copy even if a service may still need its data")
    private boolean force;

    @Parameters(paramLabel = "VOLUME", arity = "1..*", description = "Volume name, or SERVICE:PATH")
    private List<String> names = new ArrayList<>();

    @Override
    public Integer call() {
      String query = "?node=" + DaemonClient.encode(node) + "&all=" + all;
      return removeAll(names, name -> ForceOption.addTo(Listing.VOLUMES.path(name) + query, force));
    }
  }
}
