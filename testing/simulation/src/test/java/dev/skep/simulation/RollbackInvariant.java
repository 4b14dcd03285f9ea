package dev.skep.simulation;

import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.Change;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Checks the handover from the rolling update controller to the rollback controller. {@link
 * OperationInvariant} checks which spec a rollback restores.
 */
final class RollbackInvariant implements Invariant {
  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      if (commit.planned().isPresent()
          && change instanceof Change.Updated(Service before, Service after)) {
        check(before, after, commit.before().spec(before.id()).orElseThrow());
      }
    }
  }

  private static void check(Service before, Service after, ServiceSpec spec) {
    boolean requestsRollback =
        spec.update().onFailure() == FailureAction.ROLLBACK
            && update(before).filter(UpdateStatus::isRollback).isEmpty();
    if (!before.revision().equals(after.revision())) {
      if (RouteInvariant.isProxy(after)) {
        return; // Its spec follows the ingress settings.
      }
      require(hasFailed(before), "only a failed update is rolled back", after);
      require(after.previousRevision() == null, "a failed spec is not a rollback target", after);
    } else if (hasFailed(after)) {
      require(requestsRollback, "only the update policy requests a rollback", after);
    } else if (hasFailed(before)) {
      require(isPaused(after), "a failed update is rolled back or paused", after);
    } else if (isPaused(after) && !isPaused(before)) {
      // An undecided error rate is not a failure.
      boolean undecided = update(after).orElseThrow().reason().has(ReasonCode.ERROR_RATE_UNDECIDED);
      require(!requestsRollback || undecided, "an update is not paused before its rollback", after);
    }
  }

  @Override
  public void checkConvergence(SimWorld world, Consumer<String> problem) {
    world
        .consensus()
        .state()
        .services()
        .filter(RollbackInvariant::hasFailed)
        .forEach(service -> problem.accept(service.meta().name() + " is waiting for a rollback"));
  }

  private static void require(boolean holds, String invariant, Service service) {
    if (!holds) {
      throw new InvariantViolation(invariant, service.meta().name() + ": " + service.update());
    }
  }

  private static boolean hasFailed(Service service) {
    return update(service).filter(UpdateStatus::awaitsRollback).isPresent();
  }

  private static boolean isPaused(Service service) {
    return update(service).filter(UpdateStatus::isPaused).isPresent();
  }

  private static Optional<UpdateStatus> update(Service service) {
    return Optional.ofNullable(service.update());
  }
}
