package dev.skep.cli.command.manifest;

import dev.skep.api.model.HealthReason;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.RouteView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ExitCode;
import dev.skep.cli.command.base.Waiter;
import dev.skep.cli.progress.WaitStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Fetches the routes of the stacks that a command has applied. */
public final class AppliedRoutes {
  /** Maximum time for an application to open its port after its service has converged. */
  private static final Duration PORT_TIMEOUT = Duration.ofSeconds(20);

  private AppliedRoutes() {}

  /**
   * Returns the routes. Sends no request if the files have no routes. A failed request is only a
   * warning, because the change was committed.
   */
  public static List<RouteView> fetch(
      ClientCommand command, ManifestUpload upload, ChangeReport changes) {
    try {
      return list(command.daemon(), upload, changes);
    } catch (DaemonException e) {
      command.invocation().err().println("warning: cannot list the routes: " + e.getMessage());
      return List.of();
    }
  }

  /** Returns the routes when none is pending. See {@link Waiter#await} for failures. */
  public static List<RouteView> await(
      ClientCommand command, Waiter waiter, ManifestUpload upload, ChangeReport changes) {
    Instant deadline = command.now().plus(PORT_TIMEOUT);
    return waiter.await(
        Waiter.continuation("The change was committed and", "skep route ls"),
        now -> {
          List<RouteView> routes = list(command.clusterClient(), upload, changes);
          // An application without a health check can be running before it opens its port.
          boolean mayOpenPort = now.isBefore(deadline) && !waiter.isExpired(now);
          Optional<RouteView> starting =
              routes.stream()
                  .filter(route ->
                      route.state().equals(RouteView.PENDING)
                          || (mayOpenPort && route.is(HealthReason.PORT_CLOSED)))
                  .findFirst();
          return starting.isEmpty()
              ? WaitStatus.done(routes)
              : WaitStatus.pending(
                  "route %s is not ready: %s"
                      .formatted(starting.get().name(), starting.get().message()));
        });
  }

  private static List<RouteView> list(
      DaemonClient daemon, ManifestUpload upload, ChangeReport changes) {
    List<String> stacks = upload.stacksWithRoutes();
    if (stacks.isEmpty() || changes.dryRun()) {
      return List.of();
    }
    String path =
        "/routes?fresh=true&change="
            + changes.revision()
            + (stacks.size() == 1 ? "&stack=" + DaemonClient.encode(stacks.getFirst()) : "");
    return daemon.list(path, RouteView.class).stream()
        .filter(route -> stacks.contains(route.stack()))
        .toList();
  }

  /**
   * Checks the routes at the end of a wait. A service without replicas is not a failure.
   *
   * @throws CliException with {@link ExitCode#NOT_CONVERGED} if a route has failed
   */
  public static void requireNoneFailed(List<RouteView> routes) {
    List<RouteView> failed =
        routes.stream()
            .filter(route -> route.state().equals(RouteView.FAILED))
            .filter(route -> !route.is(HealthReason.SCALED_TO_ZERO))
            .toList();
    if (!failed.isEmpty()) {
      RouteView first = failed.getFirst();
      throw new CliException(
          ExitCode.NOT_CONVERGED,
          "the change was applied, but route %s (%s)%s failed; run 'skep route ls'"
              .formatted(
                  first.name(),
                  first.reason(),
                  failed.size() == 1 ? "" : " and " + (failed.size() - 1) + " more"));
    }
  }
}
