package dev.skep.server.cluster.membership.manager;

import dev.skep.api.model.Cluster;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.CommitResult;
import dev.skep.api.util.CoalescingTask;
import dev.skep.server.cluster.membership.ManagerKeys;
import dev.skep.server.cluster.membership.MemberFiles;
import dev.skep.server.cluster.pki.ClusterKey;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a manager's key files encrypted with the cluster's current unlock key, or unencrypted if
 * autolock is off. It is level-triggered, so a manager that missed a change or crashed during one
 * catches up after it starts.
 */
public final class KeyFileUpdater implements AutoCloseable {
  private static final Duration RETRY_DELAY = Duration.ofSeconds(10);
  private static final Logger LOG = LoggerFactory.getLogger(KeyFileUpdater.class);

  private final Supplier<ClusterState> state;
  private final BooleanSupplier loaded;
  private final MemberFiles files;
  private final ClusterKey clusterKey;
  private final CoalescingTask task;
  private final CoalescingTask retry;
  private boolean closed;

  /**
   * Creates an idle updater.
   *
   * @param loaded returns whether the state has been loaded. Until then, the state can predate the
   *     unlock key, and following it would write unencrypted keys to disk.
   */
  KeyFileUpdater(
      Supplier<ClusterState> state,
      BooleanSupplier loaded,
      MemberFiles files,
      ClusterKey clusterKey,
      Executor executor) {
    this.state = state;
    this.loaded = loaded;
    this.files = files;
    this.clusterKey = clusterKey;
    this.task = new CoalescingTask(executor, this::updateOrRetry);
    this.retry =
        new CoalescingTask(
            CompletableFuture.delayedExecutor(RETRY_DELAY.toMillis(), TimeUnit.MILLISECONDS),
            task::request);
  }

  /** Called for each commit. This method is fast and may be called from any thread. */
  void committed(CommitResult committed) {
    if (committed.changes().stream().anyMatch(change -> change.resource() instanceof Cluster)) {
      request();
    }
  }

  /** Requests an update in the background. */
  void request() {
    task.request();
  }

  /** Updates the files from the current state. Blocks until they are on disk. */
  public synchronized void update() throws IOException {
    if (!closed && loaded.getAsBoolean()) {
      files.save(ManagerKeys.of(clusterKey, state.get().cluster().orElseThrow()));
    }
  }

  private void updateOrRetry() {
    try {
      update();
    } catch (IOException | RuntimeException e) {
      LOG.error(
          "failed to apply the autolock setting to the key files; will retry: {}", e.toString());
      retry.request();
    }
  }

  /** Waits for a running update, so that no file is written after a demotion or leave. */
  @Override
  public synchronized void close() {
    closed = true;
  }
}
