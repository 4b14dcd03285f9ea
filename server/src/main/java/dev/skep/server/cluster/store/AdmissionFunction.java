package dev.skep.server.cluster.store;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.api.state.ClusterState;

/**
 * An admission operation that can be evaluated against any cluster state, for example {@code
 * (state, request) -> ServiceAdmission.scale(state, request, "web", 3)}.
 *
 * <p>The function must be pure. After a conflicting write, it is called again with a newer state
 * and a new transaction ID.
 */
@FunctionalInterface
public interface AdmissionFunction {
  /**
   * Evaluates the operation against the given state.
   *
   * @throws dev.skep.admission.decision.RejectedException if the request is rejected
   */
  AdmittedRequest evaluate(ClusterState state, Request request);
}
