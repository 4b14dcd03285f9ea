package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.TaskSpec.RestartPolicy;

/**
 * Identifies the services whose tasks run to completion. Such a task starts again only as a retry
 * that its restart policy allows, and gets time to finish before it is evicted.
 */
public final class OneTimeWork {
  private OneTimeWork() {}

  /**
   * Returns whether a service is a job, or whether another service awaits it with {@code
   * service_completed_successfully}. Returns false if the service does not exist.
   */
  public static boolean isPerformedBy(ClusterState state, Id service) {
    return state.spec(service).filter(spec -> spec.isJob() || isAwaited(state, spec)).isPresent();
  }

  private static boolean isAwaited(ClusterState state, ServiceSpec spec) {
    return spec.restart().condition() != RestartPolicy.Condition.ANY
        && state
            .dependents(spec.name())
            .flatMap(dependent -> state.spec(dependent.id()).stream())
            .flatMap(dependent -> dependent.dependencies().stream())
            .anyMatch(dependency ->
                dependency.service().equals(spec.name())
                    && dependency.condition()
                        == Dependency.Condition.SERVICE_COMPLETED_SUCCESSFULLY);
  }
}
