package dev.skep.cli.command.manifest;

import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.RouteView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ExitCode;
import dev.skep.cli.command.base.Invocation;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** Fetches the routes of the stacks that a command has applied. */
public final class AppliedRoutes {
  /** Maximum time to wait for the routes after the services have converged. */
  private static final Duration PENDING_TIMEOUT = Duration.ofSeconds(20);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  private AppliedRoutes() {}

  /**
   * Returns the routes. Sends no request if the files have no routes. A failed request is only a
   * warning, because the change was committed.
   *
   * @param wait whether to wait a short time for the routes that may still become ready
   */
  public static List<RouteView> fetch(
      Invocation invocation,
      DaemonClient daemon,
      ManifestUpload upload,
      ChangeReport changes,
      boolean wait)
      throws InterruptedException {
    List<String> stacks = upload.stacksWithRoutes();
    if (stacks.isEmpty() || changes.dryRun()) {
      return List.of();
    }
    String path =
        "/routes?change="
            + changes.revision()
            + (stacks.size() == 1 ? "&stack=" + DaemonClient.encode(stacks.getFirst()) : "");
    Instant deadline = invocation.clock().instant().plus(PENDING_TIMEOUT);
    try {
      while (true) {
        List<RouteView> routes =
            daemon.list(path, RouteView.class).stream()
                .filter(route -> stacks.contains(route.stack()))
                .toList();
        if (!wait
            || routes.stream().noneMatch(AppliedRoutes::isStarting)
            || !invocation.clock().instant().isBefore(deadline)) {
          return routes;
        }
        invocation.sleeper().sleep(POLL_INTERVAL);
      }
    } catch (DaemonException e) {
      invocation.err().println("warning: cannot list the routes: " + e.getMessage());
      return List.of();
    }
  }

  /** An application without a health check can be running before it opens its port. */
  private static boolean isStarting(RouteView route) {
    return route.state().equals(RouteView.PENDING) || route.reason().equals(RouteView.PORT_CLOSED);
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
            .filter(route -> !route.reason().equals(RouteView.SCALED_TO_ZERO))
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
