package dev.skep.api.model;

import dev.skep.api.Withers;

/**
 * The release settings of a service that its author has left to skep. The spec has their effective
 * values. A service from the Docker API has no such record, and gets Swarm's defaults.
 *
 * @param updateOrder whether the order of updates is unset
 * @param rollbackOrder whether the order of rollbacks is unset
 * @param failureAction whether the failure action of updates is unset
 * @param errorRate whether {@code x-skep.rollout} is unset
 */
@Withers
public record ReleaseDefaults(
    boolean updateOrder, boolean rollbackOrder, boolean failureAction, boolean errorRate)
    implements ReleaseDefaultsBuilder.With {
  /** The settings of a service whose author has set none. */
  public static final ReleaseDefaults ALL = new ReleaseDefaults(true, true, true, true);

  /** The settings of a service whose author has set all. */
  public static final ReleaseDefaults NONE = new ReleaseDefaults(false, false, false, false);

  /** Returns the settings that remain unset if a client changes one spec to another. */
  public ReleaseDefaults afterChange(ServiceSpec before, ServiceSpec after) {
    return withUpdateOrder(updateOrder && before.update().order() == after.update().order())
        .withRollbackOrder(rollbackOrder && before.rollback().order() == after.rollback().order())
        .withFailureAction(
            failureAction && before.update().onFailure() == after.update().onFailure());
  }
}
