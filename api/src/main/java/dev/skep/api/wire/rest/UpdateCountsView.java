package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;

/**
 * The responses that a node's proxy has counted for the updates that are in progress.
 *
 * @param updates one entry for each service whose update compares error rates
 */
public record UpdateCountsView(List<Update> updates) {
  public UpdateCountsView {
    updates = Immutable.list(updates);
  }

  /**
   * The responses of one service.
   *
   * @param service the service ID
   * @param rollout identifies the service's rollout
   * @param updated the responses of the new tasks
   * @param concurrent the responses of the old tasks since the first new task began to serve
   * @param earlier the most recent responses before that
   * @param refused the failed attempts to reach a new task, after which the proxy tried again
   * @param pending the requests in progress to which a new task has not responded yet
   */
  public record Update(
      String service,
      long rollout,
      Responses updated,
      Responses concurrent,
      Responses earlier,
      long refused,
      long pending) {}

  /**
   * A number of requests, and how many of them failed.
   *
   * @param errors the requests that got status 5xx, or no valid response
   */
  public record Responses(long requests, long errors) {
    /** No requests. */
    public static final Responses NONE = new Responses(0, 0);

    /** Returns the sum of both counts. */
    public Responses plus(Responses other) {
      return new Responses(requests + other.requests, errors + other.errors);
    }

    /** Returns the fraction of the requests that failed, or 0 if there are none. */
    public double errorRate() {
      return requests == 0 ? 0 : (double) errors / (double) requests;
    }
  }
}
