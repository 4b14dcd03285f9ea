package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.Disturbance;
import dev.skep.server.e2e.chaos.Event.Request;
import dev.skep.server.e2e.chaos.Event.Status;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * If the requests to a route through a node have failed for 30 seconds, the status is not healthy.
 * A drained node is exempt, because it runs no proxy.
 */
final class OutageIsReportedCheck implements Check {
  @Override
  public List<Violation> violations(History history) {
    List<Status> healthy = history.all(Status.class).stream().filter(Status::healthy).toList();
    List<Disturbance> disturbances = history.all(Disturbance.class);
    return history.requestsByTarget().values().stream()
        .flatMap(requests -> outages(requests).stream())
        .flatMap(outage -> violation(outage, healthy, disturbances).stream())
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

  private static boolean drains(Disturbance disturbance, Request request, Instant time) {
    String node = request.target().substring(request.target().lastIndexOf(' ') + 1);
    return disturbance.description().startsWith("drain (" + node + ",")
        && time.isAfter(disturbance.start())
        && time.isBefore(disturbance.end());
  }

  /** An outage is certain only from the end of its first request to the start of its last one. */
  private static Optional<Violation> violation(
      List<Request> outage, List<Status> healthy, List<Disturbance> disturbances) {
    Instant begin = outage.getFirst().end();
    Request last = outage.getLast();
    return healthy.stream()
        .filter(status -> !status.start().isBefore(begin.plus(HealthyPeriod.DETECTION_TIME)))
        .filter(status -> status.end().isBefore(last.start()))
        .filter(status -> disturbances.stream().noneMatch(it -> drains(it, last, status.start())))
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
