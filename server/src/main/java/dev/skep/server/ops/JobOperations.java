package dev.skep.server.ops;

import dev.skep.admission.service.JobAdmission;
import dev.skep.api.state.ClusterState;
import dev.skep.server.cluster.store.AdmissionFunction;
import java.util.concurrent.CompletionStage;

/** Starts, suspends and resumes triggered jobs. Each method returns the resulting state. */
public final class JobOperations {
  private final Authorizer authorizer;

  JobOperations(Authorizer authorizer) {
    this.authorizer = authorizer;
  }

  /** Queues a run of a job. */
  public CompletionStage<ClusterState> run(String ref) {
    return submit((state, request) -> JobAdmission.run(state, request, ref));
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
