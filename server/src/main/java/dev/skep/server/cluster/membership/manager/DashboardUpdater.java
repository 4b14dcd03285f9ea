package dev.skep.server.cluster.membership.manager;

import dev.skep.api.model.Cluster;
import dev.skep.api.model.Secret;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.CommitResult;
import dev.skep.api.util.CoalescingTask;
import dev.skep.api.wire.rest.DashboardView;
import dev.skep.server.cluster.membership.DashboardService;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a manager's {@link DashboardService} while the cluster's settings enable it. Otherwise, it
 * has no timer and loads none of the service's classes.
 */
public final class DashboardUpdater implements AutoCloseable {
  /** The interval between updates without a change, such as attempts to bind a port in use. */
  private static final Duration INTERVAL = Duration.ofSeconds(5);

  private final Supplier<ClusterState> state;
  private final BooleanSupplier loaded;
  private final Supplier<DashboardService> factory;
  private final CoalescingTask task;
  private final CoalescingTask timer;
  private volatile Optional<DashboardView> status = Optional.empty();
  private @Nullable DashboardService service;
  private boolean closed;

  /**
   * Creates an idle updater.
   *
   * @param loaded returns whether the state has been loaded. Until then, the state can have a
   *     setting that was turned off long ago.
   */
  DashboardUpdater(
      Supplier<ClusterState> state,
      BooleanSupplier loaded,
      Supplier<DashboardService> factory,
      Executor executor) {
    this.state = state;
    this.loaded = loaded;
    this.factory = factory;
    this.task = new CoalescingTask(executor, this::update);
    this.timer =
        new CoalescingTask(
            CompletableFuture.delayedExecutor(INTERVAL.toMillis(), TimeUnit.MILLISECONDS),
            task::request);
  }

  /** Returns the result of the last update, or empty if the dashboard is off. */
  public Optional<DashboardView> status() {
    return status;
  }

  /** Called for each commit. This method is fast and may be called from any thread. */
  void committed(CommitResult committed) {
    if (committed.changes().stream()
        .anyMatch(change ->
            change.resource() instanceof Cluster
                || (status.isPresent() && change.resource() instanceof Secret))) {
      request();
    }
  }

  /** Requests an update in the background. */
  void request() {
    task.request();
  }

  private synchronized void update() {
    if (closed || !loaded.getAsBoolean()) {
      return;
    }
    ClusterState current = state.get();
    if (current.settings().dashboard() == null) {
      stop();
      return;
    }
    timer.request();
    if (service == null) {
      service = factory.get();
    }
    status = Optional.of(service.update(current));
  }

  private void stop() {
    if (service != null) {
      service.close();
      service = null;
    }
    status = Optional.empty();
  }

  @Override
  public synchronized void close() {
    closed = true;
    stop();
  }
}
