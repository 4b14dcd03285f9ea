package dev.skep.server.ops.stacks;

import dev.skep.admission.access.AccessReview;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.service.JobAdmission;
import dev.skep.admission.service.OneOffAdmission;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.ExecRequest;
import dev.skep.api.wire.rest.RunRequest;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.ChangeRequest;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** Controls triggered jobs and one-off tasks. */
public final class JobOperations {
  private final Authorizer authorizer;

  public JobOperations(Authorizer authorizer) {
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

  /** Creates the job of a one-off task. The report's only change names that job. */
  public CompletionStage<ChangeReport> createOneOff(String ref, RunRequest body) {
    ChangeRequest change = authorizer.changeStacks();
    return change.commit(
        change.forManaged(
            Kind.SERVICE,
            ref,
            (state, request) ->
                OneOffAdmission.create(
                    state, request, ref, container -> withProcess(container, body))));
  }

  private static ContainerSpec withProcess(ContainerSpec container, RunRequest body) {
    ExecRequest process = body.process();
    Map<String, String> variables = new LinkedHashMap<>();
    Stream.concat(container.env().stream(), process.environment().stream())
        .forEach(variable -> variables.put(variable.split("=", 2)[0], variable));
    boolean keepsEntrypoint = body.entrypoint().isEmpty();
    return container.toBuilder()
        .command(keepsEntrypoint ? container.command() : body.entrypoint())
        .args(keepsEntrypoint && process.command().isEmpty() ? container.args() : process.command())
        .env(List.copyOf(variables.values()))
        .user(process.user().isEmpty() ? container.user() : process.user())
        .workingDir(process.directory().isEmpty() ? container.workingDir() : process.directory())
        .tty(process.terminal())
        .openStdin(process.input())
        .build();
  }

  /** Starts a one-off task whose container is ready. */
  public CompletionStage<ChangeReport> startOneOff(String task) {
    return authorizer
        .changeStacks()
        .commit((state, request) -> {
          AccessReview.checkTask(
              state, authorizer.principal().access(), ObjectLookup.task(state, task));
          return OneOffAdmission.start(state, request, task);
        });
  }

  /** Postpones the removal of a one-off task's job. */
  public CompletionStage<ChangeReport> renewOneOff(String ref) {
    ChangeRequest change = authorizer.changeStacks();
    return change.commit(
        change.forManaged(
            Kind.SERVICE, ref, (state, request) -> OneOffAdmission.renew(state, request, ref)));
  }

  private CompletionStage<ClusterState> submit(AdmissionFunction admission) {
    return authorizer
        .changeStacks()
        .submit(admission)
        .thenApply(result -> result.committed().state());
  }
}
