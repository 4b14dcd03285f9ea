package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.Request;
import dev.skep.server.e2e.chaos.Event.Status;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * If the requests to a route through a node have failed for 30 seconds, the status is not healthy.
 */
final class OutageIsReportedCheck implements Check {
  @Override
  public List<Violation> violations(History history) {
    List<Status> healthy = history.all(Status.class).stream().filter(Status::healthy).toList();
    return history.requestsByTarget().values().stream()
        .flatMap(requests -> outages(requests).stream())
        .flatMap(outage -> violation(outage, healthy).stream())
        .toList();
  }

  /** Returns each series of consecutive failures. */
  private static List<List<Request>> outages(List<Request> requests) {
    List<List<Request>> outages = new ArrayList<>();
    boolean failing = false;
    for (Request request : requests) {
      if (!request.succeeded()) {
        if (!failing) {
          outages.add(new ArrayList<>());
        }
        outages.getLast().add(request);
      }
      failing = !request.succeeded();
    }
    return outages;
  }

  /** An outage is certain only from the end of its first request to the start of its last one. */
  private static Optional<Violation> violation(List<Request> outage, List<Status> healthy) {
    Instant begin = outage.getFirst().end();
    Request last = outage.getLast();
    return healthy.stream()
        .filter(status -> !status.start().isBefore(begin.plus(HealthyPeriod.DETECTION_TIME)))
        .filter(status -> status.end().isBefore(last.start()))
        .findFirst()
        .map(status ->
            new Violation(
                status.start(),
                "the status on %s was healthy although %s failed from %s to %s: %s"
                    .formatted(
                        status.node(),
                        last.target(),
                        Timeline.time(begin),
                        Timeline.time(last.end()),
                        last.detail())));
  }
}
