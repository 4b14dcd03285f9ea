package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;
import java.util.Map;

/**
 * The requests that a node's proxy has finished in the last five minutes.
 *
 * @param measuredSeconds how long the node has been counting; less than five minutes after a
 *     restart of its daemon
 * @param routes the routes that have had requests, by name
 * @param unanswered the routes with several requests that wait for a task's first response
 */
public record RecentRequestsView(
    long measuredSeconds, Map<String, Counts> routes, List<String> unanswered) {
  /**
   * The lengths in seconds of the windows, which all end now. Nodes and managers must agree on
   * them.
   */
  public static final List<Integer> WINDOWS =
      List.of(1, 2, 3, 5, 10, 15, 20, 30, 45, 60, 90, 120, 180, 300);

  /** The report of a node without a proxy. */
  public static final RecentRequestsView NONE = new RecentRequestsView(0, Map.of());

  public RecentRequestsView {
    routes = Immutable.map(routes);
    unanswered = Immutable.list(unanswered);
  }

  /** Creates a report without unanswered requests. */
  public RecentRequestsView(long measuredSeconds, Map<String, Counts> routes) {
    this(measuredSeconds, routes, List.of());
  }

  /**
   * The requests for one route.
   *
   * @param requests the number of responses in the last {@link #WINDOWS} seconds
   * @param errors the number of those with status 5xx, from a task or from the proxy
   * @param latencyMillis the average response time in the last five minutes
   * @param isolatedErrors the errors in the longest window that a single client got while others
   *     succeeded. The lists omit them.
   * @param errorLatencyMillis the average response time in the seconds of the last half minute that
   *     had only errors. It is long if the requests time out.
   */
  public record Counts(
      List<Long> requests,
      List<Long> errors,
      long latencyMillis,
      long isolatedErrors,
      long errorLatencyMillis) {
    public Counts {
      requests = Immutable.list(requests);
      errors = Immutable.list(errors);
    }
  }
}
