package dev.skep.controllers.backup;

import dev.skep.api.Id;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.store.Store;
import dev.skep.api.store.Subscription;

/**
 * Detects the tasks that may write to a volume while a backup reads it in place without a hold. It
 * checks every commit, because a task can start and be deleted before the save ends. This class is
 * thread-safe.
 */
public final class WriterWatch implements AutoCloseable {
  private final Store store;
  private final ClusterState idle;
  private final Id node;
  private final String volume;
  private final Subscription subscription;
  private volatile boolean seen;

  /** Watches the commits after a state in which no task could write to the volume on the node. */
  public WriterWatch(Store store, ClusterState idle, Id node, String volume) {
    this.store = store;
    this.idle = idle;
    this.node = node;
    this.volume = volume;
    subscription = store.watch(idle.revision(), commit -> check(commit.state()));
  }

  /** Returns whether a task may have written to the volume, which is so if commits were missed. */
  public boolean hasSeenWriter() {
    check(store.state());
    return seen || subscription.completion().toCompletableFuture().isDone();
  }

  private void check(ClusterState state) {
    if (state
        .tasksOnNode(node)
        .filter(task -> idle.task(task.id()).filter(it -> it.state().isTerminal()).isEmpty())
        .flatMap(task -> VolumeUse.of(state, task).stream())
        .anyMatch(use -> use.writable() && use.name().equals(volume))) {
      seen = true;
    }
  }

  @Override
  public void close() {
    subscription.close();
  }
}
