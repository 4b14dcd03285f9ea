package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;

/**
 * The latest rebalance of a service, and the moves that have not started yet.
 *
 * @param id the service ID
 * @param service the service name
 * @param state the state of the latest rebalance. Allowed values: {@code in_progress}, {@code
 *     completed}, {@code failed}, or {@code none} if the service has never been rebalanced.
 * @param moved the number of tasks that the latest rebalance has moved
 * @param message the outcome of the latest rebalance; empty until it has ended
 * @param moves the moves that would spread the tasks more evenly, in order. At most 1,000 are
 *     listed.
 * @param skipped the reasons why the service, or some of its tasks or nodes, are left out. At most
 *     20 are listed.
 */
public record RebalanceView(
    String id,
    String service,
    String state,
    int moved,
    String message,
    List<PlannedMove> moves,
    List<String> skipped) {
  /** The state of a rebalance that is moving tasks. */
  public static final String IN_PROGRESS = "in_progress";

  /** The state of a rebalance that ended early. */
  public static final String FAILED = "failed";

  public RebalanceView {
    message = Immutable.string(message);
    moves = Immutable.list(moves);
    skipped = Immutable.list(skipped);
  }

  /**
   * The replacement of a task with an identical task on another node.
   *
   * @param task the task name, for example {@code web.3}
   * @param from the hostname of the task's current node
   * @param to the hostname of the node that receives the task
   */
  public record PlannedMove(String task, String from, String to) {}

  /**
   * A request to rebalance.
   *
   * @param dryRun whether to return the moves without starting them
   */
  public record StartRequest(boolean dryRun) {}

  /**
   * The response to a request to rebalance.
   *
   * @param services the selected services, sorted by name
   */
  public record StartResponse(List<RebalanceView> services) {
    public StartResponse {
      services = Immutable.list(services);
    }
  }
}
