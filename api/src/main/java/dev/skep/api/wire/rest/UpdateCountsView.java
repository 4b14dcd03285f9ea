package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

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
   * @param requests the number of requests
   * @param errors the requests that got status 5xx, or no valid response
   * @param brokenRequests the errors of requests that no task has recently answered successfully,
   *     by a hash of their client, method and URL. Errors of a client without any success are also
   *     counted under {@link #CLIENT_PREFIX} and a hash of the client. A node of an earlier release
   *     reports none.
   */
  public record Responses(long requests, long errors, Map<String, Long> brokenRequests) {
    /** The prefix of the keys of {@link #brokenRequests} that identify a client. */
    public static final String CLIENT_PREFIX = "client";

    /** No requests. */
    public static final Responses NONE = new Responses(0, 0);

    /** Maximum size of {@link #brokenRequests} in a sum. */
    private static final int MAX_BROKEN_REQUESTS = 64;

    public Responses {
      brokenRequests = Immutable.map(brokenRequests);
    }

    /** Creates counts without broken requests. */
    public Responses(long requests, long errors) {
      this(requests, errors, Map.of());
    }

    /**
     * Returns the sum of both counts. It keeps the most frequent broken requests of each, so that a
     * new one can overtake the earlier ones.
     */
    public Responses plus(Responses other) {
      Map<String, Long> broken = new HashMap<>(brokenRequests);
      other.brokenRequests.forEach((hash, count) -> broken.merge(hash, count, Long::sum));
      if (broken.size() > MAX_BROKEN_REQUESTS) {
        broken
            .keySet()
            .retainAll(
                Stream.concat(mostFrequent(), other.mostFrequent()).collect(Collectors.toSet()));
      }
      return new Responses(requests + other.requests, errors + other.errors, broken);
    }

    private Stream<String> mostFrequent() {
      return brokenRequests.entrySet().stream()
          .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
          .limit(MAX_BROKEN_REQUESTS / 2)
          .map(Map.Entry::getKey);
    }

    /** Returns the fraction of the requests that failed, or 0 if there are none. */
    public double errorRate() {
      return requests == 0 ? 0 : (double) errors / (double) requests;
    }
  }
}
