package dev.skep.cli.command.cluster;

import dev.skep.api.wire.rest.SuspendRouteRequest;
import dev.skep.api.wire.rest.SuspensionView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.CommandGroup;
import dev.skep.cli.command.base.TimeoutOption;
import dev.skep.cli.command.base.Waiter;
import dev.skep.cli.command.list.ListCommand;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.progress.WaitStatus;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code skep route} commands. */
@Command(name = "route", description = "Manage HTTP routes and their certificates")
public final class RouteCommands extends CommandGroup {
  public RouteCommands() {
    commands.put("ls", Ls::new);
    commands.put("renew", Renew::new);
    commands.put("resume", Resume::new);
    commands.put("suspend", Suspend::new);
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

  /** Changes the suspension of a host, and waits until all proxies have confirmed that. */
  abstract static class SuspensionCommand extends ClientCommand {
    @Parameters(paramLabel = "HOST", description = "Host name of the routes")
    private String host = "";

    @Mixin private final TimeoutOption timeout = new TimeoutOption("2m");

    String path(String action) {
      return Listing.ROUTES.path(host) + "/" + action;
    }

    int awaitProxies(boolean suspended, List<String> allow, boolean ignoresDownNodes) {
      SuspensionView result =
          timeout
              .waiter(invocation())
              .await(
                  Waiter.continuation("The change was committed and", "skep route ls"),
                  _ -> {
                    SuspensionView view =
                        clusterClient().get(path("suspension?fresh=true"), SuspensionView.class);
                    if (view.suspended() != suspended || !view.allow().equals(allow)) {
                      return new WaitStatus.Failed<>(
                          "another request has changed the suspension of %s; run 'skep route ls'"
                              .formatted(host),
                          false);
                    }
                    if (!ignoresDownNodes && !view.downNodes().isEmpty()) {
                      return WaitStatus.failed(
                          "%s is suspended, but node %s is down and can still serve it to the clients that reach it; if none can, repeat the command with --force"
                              .formatted(host, view.downNodes().getFirst()));
                    }
                    return view.pendingNodes().isEmpty()
                        ? WaitStatus.done(view)
                        : WaitStatus.pending(describeWait(view));
                  });
      for (String node : result.downNodes()) {
        invocation()
            .printNotice(
                "warning: node %s is down; if clients can still reach it or its floating addresses, its proxy ignores this change until the node reconnects"
                    .formatted(node));
      }
      println(host);
      return 0;
    }

    private static String describeWait(SuspensionView view) {
      return view.pendingNodes().stream()
          .filter(view.downNodes()::contains)
          .findFirst()
          .map(
              "node %s is down, and no other node has taken its floating address; run 'skep status' for the cause"
                  ::formatted)
          .orElse(
              "the proxy on %s has not confirmed the change"
                  .formatted(String.join(", ", view.pendingNodes())));
    }
  }

  @Command(
      name = "suspend",
      description = "Answer the requests for a host with its maintenance page")
  static final class Suspend extends SuspensionCommand {
    @Option(
        names = "--allow",
        paramLabel = "CIDR",
        description = "Address or range of clients that still reach the service (repeatable)")
    private List<String> allow = new ArrayList<>();

    @Option(names = "--force", description = "Succeed even if a node with a proxy is down")
    private boolean force;

    @Override
    public Integer call() {
      daemon().post(path("suspend"), new SuspendRouteRequest(allow));
      return awaitProxies(true, allow, force);
    }
  }

  @Command(name = "resume", description = "Forward the requests for a suspended host again")
  static final class Resume extends SuspensionCommand {
    @Override
    public Integer call() {
      daemon().post(path("resume"));
      return awaitProxies(false, List.of(), true);
    }
  }
}
