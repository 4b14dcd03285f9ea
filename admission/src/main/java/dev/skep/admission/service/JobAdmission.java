package dev.skep.admission.service;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.JobHistory;
import dev.skep.api.model.JobSpec;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import java.util.List;
import java.util.Optional;

/**
 * Admits the requests that start, cancel, suspend and resume {@linkplain JobSpec triggered jobs}.
 */
public final class JobAdmission {
  private JobAdmission() {}

  /** Returns the service of a triggered job, or rejects a reference to another service. */
  public static Service find(ClusterState state, String reference) {
    Service service = ObjectLookup.service(state, reference);
    specOf(state, service);
    return service;
  }

  private static JobSpec specOf(ClusterState state, Service service) {
    String name = service.meta().name();
    Optional<ServiceSpec> spec = state.spec(service.id());
    return spec.map(ServiceSpec::job)
        .orElseThrow(() ->
            Rejection.invalid(
                "service %s is not a job with triggers; %s"
                    .formatted(
                        name,
                        spec.filter(ServiceSpec::isJob).isPresent()
                            ? "to run it again, use 'skep service update --force " + name + "'"
                            : "list the jobs with 'skep job ls'")));
  }

  /** Queues a run. The job's concurrency policy applies, but its suspension does not. */
  public static AdmittedRequest run(ClusterState state, Request request, String reference) {
    Service service = ObjectLookup.service(state, reference);
    JobSpec job = specOf(state, service);
    String name = service.meta().name();
    if (!job.manual()) {
      throw Rejection.failedPrecondition(
          "job " + name + " runs only on its schedule; remove 'manual: false' from its triggers");
    }
    JobHistory history = service.jobHistoryOrEmpty();
    Optional<JobHistory.Run> blocking = history.blockingRun(job.concurrency());
    if (blocking.isPresent()) {
      throw Rejection.failedPrecondition(
          "run %d of job %s is %s; wait until it has finished"
              .formatted(blocking.get().number(), name, blocking.get().state().wireName()));
    }
    JobHistory queued = history.enqueue(null);
    TransactionBuilder tx = new TransactionBuilder(request, "job run");
    tx.update(service, service.withJobHistory(queued), false, List.of());
    return tx.event(
            service,
            EventReason.JOB_RUN_REQUESTED,
            "requested run " + queued.runs().getLast().number())
        .build();
  }

  /** Fails the run in progress, which stops its task. A queued run starts afterward. */
  public static AdmittedRequest cancel(ClusterState state, Request request, String reference) {
    Service service = find(state, reference);
    JobHistory history = service.jobHistoryOrEmpty();
    JobHistory.Run run =
        history
            .find(JobHistory.State.RUNNING)
            .orElseThrow(() ->
                Rejection.failedPrecondition(
                    "job " + service.meta().name() + " has no run in progress"))
            .finish(JobHistory.State.FAILED, request.receivedAt(), "it was canceled");
    TransactionBuilder tx = new TransactionBuilder(request, "job cancel");
    tx.update(service, service.withJobHistory(history.replace(run)));
    return tx.event(
            service,
            EventReason.JOB_RUN_FAILED,
            "run " + run.number() + " failed: " + run.message())
        .build();
  }

  /** Suspends or resumes a schedule. Due times that pass during a suspension never run. */
  public static AdmittedRequest setSuspended(
      ClusterState state, Request request, String reference, boolean suspended) {
    Service service = find(state, reference);
    JobHistory history = service.jobHistoryOrEmpty();
    TransactionBuilder tx =
        new TransactionBuilder(request, suspended ? "job suspend" : "job resume");
    if (history.suspended() == suspended) {
      tx.reportUnchanged(service);
      return tx.build();
    }
    tx.update(service, service.withJobHistory(history.withSuspended(suspended)), false, List.of());
    return suspended
        ? tx.event(service, EventReason.JOB_SUSPENDED, "suspended the schedule").build()
        : tx.event(service, EventReason.JOB_RESUMED, "resumed the schedule").build();
  }
}
