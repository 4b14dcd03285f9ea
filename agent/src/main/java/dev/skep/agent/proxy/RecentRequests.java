package dev.skep.agent.proxy;

import dev.skep.api.wire.rest.RecentRequestsView;
import dev.skep.api.wire.rest.UpdateCountsView.Responses;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * The requests of each route in the last five minutes. The nodes keep them, so that a new leader
 * has the same evidence as its predecessor. A route without requests uses no memory. Not
 * thread-safe.
 */
final class RecentRequests {
  /** Closer samples are merged, which limits their number. */
  private static final long RESOLUTION_MILLIS = 1_000;

  private static final long RETENTION_MILLIS = RecentRequestsView.WINDOWS.getLast() * 1_000L;

  private static final long ERROR_LATENCY_MILLIS = 30_000;

  /**
   * The increase of a route's counters.
   *
   * @param responses the responses, except for the isolated errors
   * @param pending the isolated errors whose responses the proxy had not counted yet
   */
  private record Sample(
      long atMillis, Responses responses, long totalMillis, long isolated, long pending) {}

  /** The samples by route name, newest first. */
  private final Map<String, Deque<Sample>> routes = new HashMap<>();

  private final LongSupplier clock;
  private final long startMillis;

  /** Starts to count, with a monotonic clock in milliseconds. */
  RecentRequests(LongSupplier clock) {
    this.clock = clock;
    this.startMillis = clock.getAsLong();
  }

  /**
   * Adds the responses since the previous sample of a route, and the sum of their times. The time
   * of a long download is known before its response is counted.
   */
  void record(String route, Responses responses, long totalMillis, long isolatedErrors) {
    if (responses.requests() == 0 && totalMillis == 0 && isolatedErrors == 0) {
      return;
    }
    long now = clock.getAsLong();
    Deque<Sample> samples = routes.computeIfAbsent(route, _ -> new ArrayDeque<>());
    long known = isolatedErrors + (samples.isEmpty() ? 0 : samples.getFirst().pending);
    long isolated = Math.min(known, responses.errors());
    Responses others =
        new Responses(responses.requests() - isolated, responses.errors() - isolated);
    Sample latest =
        !samples.isEmpty() && now - samples.getFirst().atMillis < RESOLUTION_MILLIS
            ? samples.removeFirst()
            : new Sample(now, Responses.NONE, 0, 0, 0);
    samples.addFirst(
        new Sample(
            latest.atMillis,
            latest.responses.plus(others),
            latest.totalMillis + totalMillis,
            latest.isolated + isolated,
            known - isolated));
    expire(samples, now);
  }

  /** Discards the samples of all other routes. */
  void retain(Set<String> names) {
    routes.keySet().retainAll(names);
  }

  /** Returns the counts of the windows that end now. */
  RecentRequestsView view() {
    long now = clock.getAsLong();
    routes.values().forEach(samples -> expire(samples, now));
    routes.values().removeIf(Deque::isEmpty);
    Map<String, RecentRequestsView.Counts> counts = new HashMap<>();
    routes.forEach((route, samples) -> counts.put(route, count(List.copyOf(samples), now)));
    return new RecentRequestsView((now - startMillis) / 1_000, counts);
  }

  private static void expire(Deque<Sample> samples, long now) {
    while (!samples.isEmpty() && now - samples.getLast().atMillis >= RETENTION_MILLIS) {
      samples.removeLast();
    }
  }

  private static RecentRequestsView.Counts count(List<Sample> samples, long now) {
    List<Long> requests = new ArrayList<>();
    List<Long> errors = new ArrayList<>();
    Responses sum = Responses.NONE;
    int next = 0;
    for (int seconds : RecentRequestsView.WINDOWS) {
      while (next < samples.size() && now - samples.get(next).atMillis < seconds * 1_000L) {
        sum = sum.plus(samples.get(next++).responses);
      }
      requests.add(sum.requests());
      errors.add(sum.errors());
    }
    long totalMillis = samples.stream().mapToLong(Sample::totalMillis).sum();
    long isolated = samples.stream().mapToLong(Sample::isolated).sum();
    return new RecentRequestsView.Counts(
        requests,
        errors,
        totalMillis / Math.max(1, sum.requests() + isolated),
        isolated,
        errorLatency(samples, now));
  }

  private static long errorLatency(List<Sample> samples, long now) {
    List<Sample> failed =
        samples.stream()
            .filter(it -> now - it.atMillis < ERROR_LATENCY_MILLIS)
            .filter(it -> it.responses.errors() > 0)
            .filter(it -> it.responses.errors() == it.responses.requests())
            .toList();
    return failed.stream().mapToLong(Sample::totalMillis).sum()
        / Math.max(1, failed.stream().mapToLong(it -> it.responses.errors() + it.isolated).sum());
  }
}
