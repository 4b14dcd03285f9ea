package dev.skep.server.leader.backup;

import dev.skep.api.Id;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.Backup;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.Leadership;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.leader.volume.NodeVolumes;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Runs a thread for each backup run and restore in progress while this manager is the leader, and
 * interrupts it when the operation or the term ends. This class is thread-safe.
 */
public final class BackupWorker implements AutoCloseable {
  private final ClusterAccess cluster;
  private final NodeVolumes.Connector connector;
  private final Manager manager;
  private final Map<Key, Thread> threads = new HashMap<>();
  private boolean closed;

  /**
   * The manager on which the worker runs.
   *
   * @param node its node ID
   * @param clock the cluster's clock
   * @param export adds the cluster key to a state
   */
  public record Manager(Id node, InstantSource clock, Function<ClusterState, Backup> export) {}

  private record Key(Id operation, long term) {}

  /** Creates an idle worker. The caller must report commits and leadership changes to it. */
  public BackupWorker(ClusterAccess cluster, NodeVolumes.Connector connector, Manager manager) {
    this.cluster = cluster;
    this.connector = connector;
    this.manager = manager;
  }

  /** Handles a commit without blocking. */
  public void committed(CommitResult commit) {
    if (commit.changes().stream()
        .anyMatch(change ->
            change instanceof Change.TermStarted || change.resource() instanceof ScheduledBackup)) {
      reconcile();
    }
  }

  /** Starts and interrupts threads to match the operations and this manager's leadership. */
  public synchronized void reconcile() {
    Leadership.View view = cluster.store().leadership().view();
    ClusterState state = cluster.store().state();
    // Until its term has started, a leader's state can contain operations that ended long ago.
    Set<Key> active =
        closed || !view.isSelf() || state.term() != view.term()
            ? Set.of()
            : state
                .backups()
                .flatMap(backup -> backup.operations().stream())
                .map(id -> new Key(id, view.term()))
                .collect(Collectors.toSet());
    threads.forEach((key, thread) -> {
      if (!active.contains(key)) {
        thread.interrupt();
      }
    });
    threads.keySet().retainAll(active);
    for (Key key : active) {
      threads.computeIfAbsent(
          key, _ -> Thread.ofVirtual().name("skep-backup").start(() -> run(key)));
    }
  }

  private void run(Key key) {
    OperationContext context =
        new OperationContext(cluster, connector, key.operation(), key.term());
    BackupJob backupJob = new BackupJob(context, manager);
    RestoreJob restoreJob = new RestoreJob(context);
    try {
      while (isCurrent(key)) {
        ClusterState state = context.state();
        Optional<ScheduledBackup> backup = context.backup(state);
        Optional<VolumeRestore> restore = backup.flatMap(it -> it.restore(key.operation()));
        if (backup.isEmpty()) {
          context.awaitPoll();
        } else if (restore.isPresent()) {
          restoreJob.step(backup.get(), restore.get());
        } else {
          backupJob.step(state, backup.get());
        }
      }
    } catch (InterruptedException _) {
      // The operation has ended, or the next leader continues it.
    }
    // This thread may still be interrupted, which would cancel the engine calls.
    Thread.startVirtualThread(restoreJob::cleanUp);
  }

  private synchronized boolean isCurrent(Key key) {
    return Thread.currentThread().equals(threads.get(key));
  }

  @Override
  public synchronized void close() {
    closed = true;
    reconcile();
  }
}
