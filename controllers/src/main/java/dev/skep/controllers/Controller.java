package dev.skep.controllers;

import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Resource;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A control loop that observes part of the cluster state and plans the changes needed to reconcile
 * it. Controllers are stateless: all input for a plan is in the observed slice.
 *
 * @param <K> the unit of reconciliation, for example a service or a slot; keys are compared by
 *     value
 * @param <S> the slice of the cluster state that is relevant to one key
 */
public interface Controller<K, S> {
  /** Returns the class name, which identifies the controller in error reports and metrics. */
  default String name() {
    return getClass().getSimpleName();
  }

  /** Returns the source of the controller's events, which is the last segment of its package. */
  default String eventSource() {
    String packageName = getClass().getPackageName();
    return packageName.substring(packageName.lastIndexOf('.') + 1);
  }

  /** Returns a mutation that records an event from this controller. */
  default Mutation event(Resource subject, EventReason reason, String message) {
    return new Mutation.EmitEvent(Event.of(eventSource(), subject, reason, message));
  }

  /** Returns a mutation that records an event about a wait or a failure. */
  default Mutation event(Resource subject, EventReason reason, Reason detail) {
    return new Mutation.EmitEvent(Event.of(eventSource(), subject, reason, detail));
  }

  /**
   * Returns all keys that might need reconciliation. The driver calls this when it becomes the
   * leader and periodically afterward, to recover from missed changes. Unnecessary keys are
   * harmless and only cost time.
   */
  Stream<K> allKeys(ClusterState state, Observations observations);

  /**
   * Returns the keys to reconcile after a state change. The result is only a scheduling hint and
   * does not affect the plans.
   *
   * @param change any change except a recorded event, which never requires reconciliation
   * @param state a state that includes the change
   */
  Set<K> affectedKeys(Change change, ClusterState state);

  /**
   * Returns the keys to reconcile after the observation of a node changed. The result is only a
   * scheduling hint and does not affect the plans.
   */
  default Set<K> affectedByObservation(Id node) {
    return Set.of();
  }

  /**
   * Returns the keys to reconcile after a node reported an image pull for a service. The result is
   * only a scheduling hint and does not affect the plans.
   */
  default Set<K> affectedByPullResult(Id service) {
    return Set.of();
  }

  /**
   * Returns the slice of the state that is relevant to a key, or empty if there is nothing to
   * reconcile.
   */
  Optional<S> observe(ClusterState state, Observations observations, K key);

  /**
   * Computes the changes needed to reach the desired state. This function must be pure and must not
   * throw: the same slice and time always produce the same plan. If the state has converged, the
   * plan has no mutations.
   *
   * @param now the current time, which is never earlier than the commit time of the observed state
   */
  Plan plan(S observed, Instant now);
}
