package dev.skep.controllers.placement;

import dev.skep.api.Id;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import java.util.Optional;

/**
 * Selects the spec that is used to schedule a task and to enforce its constraints. This is the
 * service's current spec if the task's own revision has an equivalent task template. The two can
 * differ only in the constraints of a job, which change without starting a new run.
 */
public final class SchedulingSpec {
  private SchedulingSpec() {}

  /**
   * Returns the spec that applies to the tasks of a revision, or empty if the revision does not
   * exist.
   *
   * @param service the ID of the service that owns the revision
   */
  public static Optional<ServiceSpec> of(ClusterState state, Id service, Id revision) {
    Optional<ServiceSpec> revisionSpec = state.serviceRevision(revision).map(ServiceRevision::spec);
    return revisionSpec
        .flatMap(spec -> state.spec(service).filter(spec::hasSameTaskConfig))
        .or(() -> revisionSpec);
  }
}
