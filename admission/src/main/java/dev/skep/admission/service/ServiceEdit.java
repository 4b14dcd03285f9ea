package dev.skep.admission.service;

import dev.skep.api.model.ServiceSpec;

/**
 * A function that computes the new spec of a service from its current spec. It is called again with
 * the newer spec after a write conflict, so it must be pure and must change only the fields that
 * the user specified.
 */
@FunctionalInterface
public interface ServiceEdit {
  /**
   * Returns the new spec. A secret or config reference without an object ID resolves to the current
   * version of that name.
   *
   * @throws dev.skep.admission.decision.RejectedException if the change cannot be applied to the
   *     service
   */
  ServiceSpec applyTo(ServiceSpec current);
}
