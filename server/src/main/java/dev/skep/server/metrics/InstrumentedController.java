package dev.skep.server.metrics;

import dev.skep.api.Id;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import io.prometheus.metrics.core.datapoints.DistributionDataPoint;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Wraps a controller to time its reconciliation passes.
 *
 * @param duration records the duration of each pass, from observing the state to the end of
 *     planning
 */
record InstrumentedController<K, S>(Controller<K, S> controller, DistributionDataPoint duration)
    implements Controller<K, InstrumentedController.TimedSlice<S>> {
  /**
   * The observed state together with the start time of the pass.
   *
   * @param startNanos the start time, from {@link System#nanoTime}
   */
  record TimedSlice<S>(S observed, long startNanos) {}

  @Override
  public String name() {
    return controller.name();
  }

  @Override
  public Stream<K> allKeys(ClusterState state, Observations observations) {
    return controller.allKeys(state, observations);
  }

  @Override
  public Set<K> affectedKeys(Change change, ClusterState state) {
    return controller.affectedKeys(change, state);
  }

  @Override
  public Set<K> affectedByObservation(Id node) {
    return controller.affectedByObservation(node);
  }

  @Override
  public Set<K> affectedByPullResult(Id service) {
    return controller.affectedByPullResult(service);
  }

  @Override
  public Optional<TimedSlice<S>> observe(ClusterState state, Observations observations, K key) {
    long startNanos = System.nanoTime();
    return controller
        .observe(state, observations, key)
        .map(observed -> new TimedSlice<>(observed, startNanos));
  }

  @Override
  public Plan plan(TimedSlice<S> slice, Instant now) {
    Plan plan = controller.plan(slice.observed(), now);
    duration.observe((System.nanoTime() - slice.startNanos()) / 1e9);
    return plan;
  }
}
