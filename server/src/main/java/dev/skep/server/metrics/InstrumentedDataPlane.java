package dev.skep.server.metrics;

import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.net.DataPlane;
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

  /** The categories of repairs; see {@link DataPlane.Drift}. */
  static final List<String> CATEGORIES = List.of(LINKS, NEIGHBORS, VIRTUAL_SERVICES);

  private final DataPlane dataPlane;
  private final Listener listener;
  private volatile @Nullable NodeNetworks lastApplied;

  /** Receives the number of repairs after each reconciliation. */
  @FunctionalInterface
  interface Listener {
    /**
     * Called with the number of repaired objects in one category.
     *
     * @param category one of {@link #CATEGORIES}
     */
    void onRepaired(String category, int count);
  }

  InstrumentedDataPlane(DataPlane dataPlane, Listener listener) {
    this.dataPlane = dataPlane;
    this.listener = listener;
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
            listener.onRepaired(LINKS, drift.links());
            listener.onRepaired(NEIGHBORS, drift.neighbors());
            listener.onRepaired(VIRTUAL_SERVICES, drift.virtualServices());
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
