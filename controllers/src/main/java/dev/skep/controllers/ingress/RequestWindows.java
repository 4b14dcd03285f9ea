package dev.skep.controllers.ingress;

import static dev.skep.api.wire.rest.RecentRequestsView.WINDOWS;

import dev.skep.api.wire.rest.RecentRequestsView;
import dev.skep.api.wire.rest.UpdateCountsView.Responses;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The recent responses of a route, summed over the proxies. The rules require a margin instead of a
 * ratio, like a sequential probability ratio test, so they need seconds on a busy route and few
 * requests on a quiet one.
 *
 * @param windows the responses in the first of the {@link RecentRequestsView#WINDOWS}
 */
record RequestWindows(List<Responses> windows) {
  /**
   * Errors must outnumber successes by this much, which an error rate of 5% causes once in millions
   * of requests.
   */
  private static final int FAILURE_MARGIN = 5;

  /** The margin of errors for a suspicion, which only delays the outcome of a deployment. */
  private static final int SUSPICION_MARGIN = 2;

  /**
   * The successes that offset an error in a recovery. Error rates from 25% to 50% thus change no
   * verdict.
   */
  private static final int ERROR_WEIGHT = 3;

  /** The margin of successes that makes earlier errors irrelevant. */
  private static final int SUCCESS_MARGIN = 3;

  /**
   * The margin of successes that a route that fails half of its requests rarely reaches by chance.
   */
  private static final int RECOVERY_MARGIN = 8;

  /** The shortest window that shows a failure, so that a restart does not. */
  private static final int MIN_FAILURE_SECONDS = 20;

  /** Errors that are closer together than this can come from a single page. */
  private static final int MIN_SPREAD_SECONDS = 5;

  /** A failure is current if it has an error of at most this age. */
  private static final Duration MAX_ERROR_AGE = Duration.ofSeconds(30);

  /** Adds up valid counts. */
  static RequestWindows sum(List<RecentRequestsView.Counts> proxies) {
    return new RequestWindows(
        IntStream.range(0, WINDOWS.size())
            .mapToObj(i ->
                proxies.stream()
                    .map(it -> new Responses(it.requests().get(i), it.errors().get(i)))
                    .reduce(Responses.NONE, Responses::plus))
            .toList());
  }

  /** Omits the windows that are longer than a period. */
  RequestWindows last(Duration period) {
    long count = WINDOWS.stream().filter(seconds -> seconds <= period.toSeconds()).count();
    return new RequestWindows(windows.stream().limit(count).toList());
  }

  /** Returns the responses of the longest window. */
  Responses total() {
    return windows.isEmpty() ? Responses.NONE : windows.getLast();
  }

  /**
   * Returns the shortest window that shows a lasting failure. Earlier successes do not dilute it.
   */
  Optional<Responses> failure() {
    if (last(MAX_ERROR_AGE).total().errors() == 0) {
      return Optional.empty();
    }
    int newestErrorAge = Integer.MAX_VALUE;
    boolean lasting = false;
    long previousExcess = 0;
    for (int i = 0; i < windows.size() && !succeeds(windows.get(i), SUCCESS_MARGIN); i++) {
      long excess = excessErrors(windows.get(i));
      if (excess > previousExcess) {
        newestErrorAge = Math.min(newestErrorAge, WINDOWS.get(i));
        lasting |= i > 0 && WINDOWS.get(i - 1) - newestErrorAge >= MIN_SPREAD_SECONDS;
      }
      if (lasting && excess >= FAILURE_MARGIN && WINDOWS.get(i) >= MIN_FAILURE_SECONDS) {
        return Optional.of(windows.get(i));
      }
      previousExcess = excess;
    }
    return Optional.empty();
  }

  /** Returns the shortest window that suggests a failure. Without a success, one error does. */
  Optional<Responses> suspicion() {
    return windows.stream()
        .takeWhile(it -> !succeeds(it, SUCCESS_MARGIN))
        .filter(it -> excessErrors(it) >= SUSPICION_MARGIN)
        .findFirst()
        .or(() -> failedMajority().filter(it -> it.errors() == it.requests()));
  }

  /** Returns whether a window of at least the given length has clearly succeeded. */
  boolean hasRecovered(Duration period) {
    return IntStream.range(0, windows.size())
        .anyMatch(
            i -> WINDOWS.get(i) >= period.toSeconds() && succeeds(windows.get(i), RECOVERY_MARGIN));
  }

  /**
   * Returns whether the requests succeed, by the lower standard for a route that has just changed.
   */
  boolean startsWell() {
    return succeeds(total(), SUCCESS_MARGIN) || hasRecovered(Duration.ZERO);
  }

  /** Returns whether at most a quarter of the requests failed, or there were none. */
  boolean hasFewErrors() {
    return succeeds(total(), 0);
  }

  /** Returns all responses if more than half of them are errors. */
  Optional<Responses> failedMajority() {
    return Optional.of(total()).filter(it -> excessErrors(it) > 0);
  }

  private static long excessErrors(Responses responses) {
    return 2 * responses.errors() - responses.requests();
  }

  private static boolean succeeds(Responses responses, int margin) {
    return responses.requests() - (1 + ERROR_WEIGHT) * responses.errors() >= margin;
  }
}
