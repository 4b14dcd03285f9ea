package dev.skep.api.state;

import dev.skep.api.wire.rest.RecentRequestsView;
import dev.skep.api.wire.rest.UpdateCountsView.Responses;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Counts the responses of one route as a node does, on a clock that the test controls. */
public final class SimulatedProxy {
  private final String route;
  private final Instant start;
  private final NavigableMap<Instant, Responses> samples = new TreeMap<>();

  public SimulatedProxy(String route, Instant start) {
    this.route = route;
    this.start = start;
  }

  public void record(Instant at, long requests, long errors) {
    samples.merge(at, new Responses(requests, errors), Responses::plus);
  }

  /** Returns the report, without the samples that are later than the given time. */
  public RecentRequestsView report(Instant now) {
    List<Responses> windows =
        RecentRequestsView.WINDOWS.stream()
            .map(seconds ->
                samples.subMap(now.minusSeconds(seconds), false, now, true).values().stream()
                    .reduce(Responses.NONE, Responses::plus))
            .toList();
    var counts =
        new RecentRequestsView.Counts(
            windows.stream().map(Responses::requests).toList(),
            windows.stream().map(Responses::errors).toList(),
            12,
            0,
            12);
    return new RecentRequestsView(Duration.between(start, now).toSeconds(), Map.of(route, counts));
  }
}
