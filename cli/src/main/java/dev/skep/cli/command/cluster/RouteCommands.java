package dev.skep.cli.command.cluster;

import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.CommandGroup;
import dev.skep.cli.command.list.ListCommand;
import dev.skep.cli.command.list.Listing;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code skep route} commands. */
@Command(name = "route", description = "Manage HTTP routes and their certificates")
public final class RouteCommands extends CommandGroup {
  public RouteCommands() {
    commands.put("ls", Ls::new);
    commands.put("renew", Renew::new);
  }

  @Command(
      name = "ls",
      aliases = "list",
      description = "List routes with their certificates, traffic and problems")
  static final class Ls extends ListCommand {
    @Option(names = "--stack", paramLabel = "STACK", description = "Only list a stack's routes")
    private String stack = "";

    @Option(
        names = "--service",
        paramLabel = "SERVICE",
        description = "Only list a service's routes")
    private String service = "";

    @Override
    public Integer call() {
      String query =
          "?stack=" + DaemonClient.encode(stack) + "&service=" + DaemonClient.encode(service);
      return list(Listing.ROUTES, Listing.ROUTES.path() + query, _ -> true);
    }
  }

  @Command(name = "renew", description = "Request a new certificate now, or retry a failed request")
  static final class Renew extends ClientCommand {
    @Parameters(paramLabel = "HOST", arity = "1..*", description = "Host names of the routes")
    private List<String> hosts = new ArrayList<>();

    @Override
    public Integer call() {
      return forEachArgument(
          hosts,
          host -> {
            daemon().post(Listing.ROUTES.path(host) + "/renew");
            println(host);
          });
    }
  }
}
