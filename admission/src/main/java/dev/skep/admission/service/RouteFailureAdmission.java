package dev.skep.admission.service;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.RouteFailure;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import java.util.List;
import java.util.Optional;

/** Records which routes of a service fail. */
public final class RouteFailureAdmission {
  private RouteFailureAdmission() {}

  /**
   * Stores a report, with an event if the service starts or stops failing. Ignores a removed
   * service.
   */
  public static AdmittedRequest record(
      ClusterState state, Request request, Mutation.ReportRoutes report) {
    TransactionBuilder tx = new TransactionBuilder(request, "route health");
    state
        .service(report.service())
        .filter(
            service -> !service.isRemoving() && !service.routeFailures().equals(report.failures()))
        .ifPresent(service -> {
          tx.mutate(report);
          Optional<RouteFailure> before = first(service.routeFailures());
          Optional<RouteFailure> after = first(report.failures());
          if (before.isEmpty() && after.isPresent()) {
            tx.event(service, EventReason.REQUESTS_FAILING, after.get().reason());
          } else if (before.isPresent() && after.isEmpty()) {
            tx.event(
                service,
                EventReason.REQUESTS_RECOVERED,
                "route " + before.get().route() + " no longer fails most requests");
          }
        });
    return tx.build();
  }

  private static Optional<RouteFailure> first(List<RouteFailure> failures) {
    return failures.stream().filter(failure -> !failure.suspected()).findFirst();
  }
}
