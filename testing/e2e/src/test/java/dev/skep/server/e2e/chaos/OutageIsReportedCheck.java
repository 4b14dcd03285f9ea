package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.Disturbance;
import dev.skep.server.e2e.chaos.Event.Status;
import java.time.Instant;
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
    return Outage.longerThan(HealthyPeriod.DETECTION_TIME, history).stream()
        .flatMap(outage -> violation(outage, healthy, disturbances).stream())
        .toList();
  }

  private static boolean drains(Disturbance disturbance, String node, Instant time) {
    return disturbance.is("drain", node)
        && time.isAfter(disturbance.start())
        && time.isBefore(disturbance.end());
  }

  private static Optional<Violation> violation(
      Outage outage, List<Status> healthy, List<Disturbance> disturbances) {
    return healthy.stream()
        .filter(
            status -> !status.start().isBefore(outage.start().plus(HealthyPeriod.DETECTION_TIME)))
        .filter(status -> status.end().isBefore(outage.end()))
        .filter(status ->
            disturbances.stream().noneMatch(it -> drains(it, outage.node(), status.start())))
        .findFirst()
        .map(status ->
            new Violation(
                status.start(),
                "the status on %s was healthy although %s"
                    .formatted(status.node(), outage.describe())));
  }
}
