package dev.skep.server.ops;

import dev.skep.admission.service.JobAdmission;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.server.cluster.store.AdmissionFunction;
import java.util.concurrent.CompletionStage;

/**
 * Starts, cancels, suspends and resumes triggered jobs. Each method returns the resulting state.
 */
public final class JobOperations {
  private final Authorizer authorizer;

  JobOperations(Authorizer authorizer) {
    this.authorizer = authorizer;
  }

  /** Queues a run of a job. */
  public CompletionStage<ClusterState> run(String ref) {
    return submit((state, request) -> JobAdmission.run(state, request, ref));
  }

  /** Cancels the run in progress. */
  public CompletionStage<ClusterState> cancel(String ref) {
    return submit((state, request) -> {
      // A denial takes precedence over the error that the job is not running.
      authorizer.changeStack(Stack.nameIn(JobAdmission.find(state, ref).meta().labels()));
      return JobAdmission.cancel(state, request, ref);
    });
  }

  /** Suspends or resumes the schedule of a job. */
  public CompletionStage<ClusterState> setSuspended(String ref, boolean suspended) {
    return submit((state, request) -> JobAdmission.setSuspended(state, request, ref, suspended));
  }

  private CompletionStage<ClusterState> submit(AdmissionFunction admission) {
    return authorizer
        .changeStacks()
        .submit(admission)
        .thenApply(result -> result.committed().state());
  }
}
