package dev.skep.server.metrics;

import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.net.DataPlane;
import io.prometheus.metrics.core.metrics.Counter;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a data plane to count repairs. A repair is a change to the network configuration that is
 * applied although the desired state has not changed.
 */
final class InstrumentedDataPlane implements DataPlane {
  private static final String LINKS = "links";
  private static final String NEIGHBORS = "neighbors";
  private static final String VIRTUAL_SERVICES = "virtual_services";

  private final DataPlane dataPlane;
  private final Counter repairs;
  private volatile @Nullable NodeNetworks lastApplied;

  /**
   * Creates a wrapper that counts repairs with one label value per part of {@link DataPlane.Drift}.
   */
  InstrumentedDataPlane(DataPlane dataPlane, Counter repairs) {
    this.dataPlane = dataPlane;
    this.repairs = repairs;
    List.of(LINKS, NEIGHBORS, VIRTUAL_SERVICES).forEach(repairs::initLabelValues);
  }

  @Override
  public CompletionStage<Drift> reconcile(NodeNetworks desired) {
    // Changes that were delayed while waiting for a port or a bridge do not count as repairs.
    boolean unchanged = desired.equals(lastApplied) && !dataPlane.hasResourceConflict();
    return dataPlane
        .reconcile(desired)
        .whenComplete((drift, failure) -> {
          lastApplied = failure == null ? desired : null;
          if (failure == null && unchanged) {
            repairs.labelValues(LINKS).inc(drift.links());
            repairs.labelValues(NEIGHBORS).inc(drift.neighbors());
            repairs.labelValues(VIRTUAL_SERVICES).inc(drift.virtualServices());
          }
        });
  }

  @Override
  public void restore(NodeNetworks networks) {
    dataPlane.restore(networks);
  }

  @Override
  public boolean hasResourceConflict() {
    return dataPlane.hasResourceConflict();
  }

  @Override
  public void close() {
    dataPlane.close();
  }
}
