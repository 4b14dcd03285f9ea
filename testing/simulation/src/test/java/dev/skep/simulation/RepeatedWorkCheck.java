package dev.skep.simulation;

import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Stack;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.state.ClusterState;
import dev.skep.simulation.Invariant.Commit;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that no rollback starts a job again with which its stack has converged, and excuses the
 * operations that leave an earlier job out.
 */
final class RepeatedWorkCheck {
  private RepeatedWorkCheck() {}

  /** Checks the commit of an operation, and corrects the expected specs of the skipped jobs. */
  static void check(Commit commit, Map<String, String> expected) {
    for (Service service : commit.after().activeServices().toList()) {
      ServiceRevision now = commit.after().serviceRevision(service.revision()).orElseThrow();
      ServiceSpec spec = now.spec();
      if (spec.restart().condition() == RestartPolicy.Condition.ANY || spec.isTriggeredJob()) {
        continue;
      }
      Optional<ServiceSpec> before = commit.before().spec(service.id());
      boolean starts =
          !isEmpty(spec)
              && before.filter(it -> !isEmpty(it) && it.hasSameTaskConfig(spec)).isEmpty();
      String key = OperationInvariant.service(spec.name());
      if (!starts
          && earlier(commit.before(), spec, false)
              .anyMatch(it -> isSameWork(OperationInvariant.of(it), expected.get(key)))) {
        expected.put(key, OperationInvariant.of(spec));
      } else if (starts
          && spec.isJob()
          && before.isPresent()
          && ServiceRevision.Cause.isManualRollback(now.cause())
          && earlier(commit.before(), spec, true)
              .anyMatch(it -> !isEmpty(it) && it.withForceUpdateOf(spec).hasSameTaskConfig(spec))) {
        throw new InvariantViolation("a rollback repeats no job", spec.name() + " runs again");
      }
    }
  }

  /** Compares two descriptions of specs. The number of completions does not identify a job. */
  private static boolean isSameWork(String earlier, @Nullable String requested) {
    String count = "totalCompletions=[1-9]\\d*";
    return requested != null
        && earlier.replaceFirst(count, "").equals(requested.replaceFirst(count, ""));
  }

  private static boolean isEmpty(ServiceSpec spec) {
    return spec.mode() instanceof Mode.ReplicatedJob job
        ? job.totalCompletions() == 0
        : spec.replicas().orElse(1) == 0;
  }

  private static Stream<ServiceSpec> earlier(
      ClusterState state, ServiceSpec spec, boolean converged) {
    return state.stackByName(Stack.nameIn(spec.labels())).stream()
        .flatMap(stack -> stack.revisions().stream())
        .filter(
            it -> !converged || (it.hasConverged() && !it.alreadyDegraded().contains(spec.name())))
        .flatMap(it -> Stream.ofNullable(it.services().get(spec.name())))
        .flatMap(id -> state.serviceRevision(id).stream())
        .map(ServiceRevision::spec);
  }
}
