package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.Disturbance;
import dev.skep.server.e2e.chaos.Event.Request;
import java.util.List;

/**
 * If the status has been healthy for 30 seconds, requests succeed.
 *
 * <p>No status can predict a fault. A request therefore counts only if no fault or action was in
 * progress during those 30 seconds, and if the status was still healthy afterward. A timeout is
 * left to {@link OutageIsReportedCheck}, because an overloaded machine can cause a single one.
 */
final class HealthyMeansServingCheck implements Check {
  @Override
  public List<Violation> violations(History history) {
    List<Disturbance> disturbances = history.all(Disturbance.class);
    List<Request> failures =
        history.all(Request.class).stream()
            .filter(request -> request.outcome() == Request.Outcome.FAILED)
            .filter(request -> disturbances.stream().noneMatch(each -> explains(each, request)))
            .toList();
    return HealthyPeriod.in(history).stream()
        .flatMap(period ->
            failures.stream()
                .filter(request -> covers(period, request))
                .limit(1)
                .map(request ->
                    new Violation(
                        request.start(),
                        "%s failed although the status had been healthy since %s: %s"
                            .formatted(
                                request.target(),
                                Timeline.time(period.start()),
                                request.detail()))))
        .toList();
  }

  private static boolean explains(Disturbance disturbance, Request request) {
    return disturbance.start().isBefore(request.end())
        && disturbance.end().plus(HealthyPeriod.DETECTION_TIME).isAfter(request.start());
  }

  private static boolean covers(HealthyPeriod period, Request request) {
    return !period.start().plus(HealthyPeriod.DETECTION_TIME).isAfter(request.start())
        && !period.end().isBefore(request.end().plus(HealthyPeriod.MAX_GAP));
  }
}
