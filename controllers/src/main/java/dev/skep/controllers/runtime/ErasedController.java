package dev.skep.controllers.runtime;

import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Wraps a controller and erases its key type, so that all controllers can share one work queue.
 *
 * @param controller the wrapped controller, which only receives keys that it produced itself
 */
record ErasedController<K, S>(Controller<K, S> controller) {

  /** A controller and one of its keys, queued for reconciliation. */
  record WorkItem(ErasedController<?, ?> controller, Object key) {
    @Override
    public String toString() {
      return controller.controller.name() + " " + key;
    }
  }

  Stream<WorkItem> allWork(ClusterState state, Observations observations) {
    return controller.allKeys(state, observations).map(this::work);
  }

  void forEachAffected(Change change, ClusterState state, Consumer<WorkItem> consumer) {
    enqueue(controller.affectedKeys(change, state), consumer);
  }

  void forEachAffected(Observations.NodeChange change, Consumer<WorkItem> consumer) {
    enqueue(controller.affectedKeys(change), consumer);
  }

  /**
   * Passes each key to the consumer as a work item. The key set is usually empty, so that case must
   * be fast.
   */
  private void enqueue(Set<K> keys, Consumer<WorkItem> consumer) {
    if (!keys.isEmpty()) {
      keys.forEach(key -> consumer.accept(work(key)));
    }
  }

  private WorkItem work(K key) {
    return new WorkItem(this, key);
  }

  /**
   * Observes the state for a key and computes its plan. Returns empty if there is nothing to
   * reconcile.
   */
  @SuppressWarnings("unchecked")
  Optional<Plan> plan(ClusterState state, Observations observations, Object key, Instant now) {
    return controller
        .observe(state, observations, (K) key)
        .map(slice -> controller.plan(slice, now));
  }

  /** Compares by identity, because two controllers can have the same name. */
  @Override
  public boolean equals(Object other) {
    return this == other;
  }

  @Override
  public int hashCode() {
    return System.identityHashCode(this);
  }
}
