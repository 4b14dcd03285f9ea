package dev.skep.controllers.runtime;

import dev.skep.api.state.ClusterState;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import java.time.Instant;
import java.util.Optional;

/** A controller and one of its keys, queued for reconciliation. */
record WorkItem<K, S>(Controller<K, S> controller, K key) {
  /**
   * Observes the state for the key and computes its plan. Returns empty if there is nothing to
   * reconcile.
   */
  Optional<Plan> plan(ClusterState state, Observations observations, Instant now) {
    return controller.observe(state, observations, key).map(slice -> controller.plan(slice, now));
  }

  @Override
  public String toString() {
    return controller.name() + " " + key;
  }
}
