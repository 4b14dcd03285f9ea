package dev.skep.server.leader.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Volume;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.Leadership;
import dev.skep.server.cluster.store.ClusterAccess;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a job for each volume that is being moved while this manager is the leader. It has no thread
 * unless a move is in progress. This class is thread-safe.
 */
public final class VolumeMover implements AutoCloseable {
  private static final Duration RETRY_DELAY = Duration.ofSeconds(10);
  private static final Logger LOG = LoggerFactory.getLogger(VolumeMover.class);

  private final ClusterAccess access;
  private final NodeVolumes.Connector connector;

  /** The job of each volume by name. A later move waits until the earlier one has cleaned up. */
  private final Map<String, Thread> jobs = new HashMap<>();

  private boolean closed;

  /** Creates an idle mover. The caller must report commits and leadership changes to it. */
  public VolumeMover(ClusterAccess access, NodeVolumes.Connector connector) {
    this.access = access;
    this.connector = connector;
  }

  /** Handles a commit without blocking. */
  public void committed(CommitResult commit) {
    if (commit.changes().stream()
        .anyMatch(change -> change.resource() instanceof Volume volume && volume.move() != null)) {
      reconcile();
    }
  }

  /** Starts the missing jobs, for example after an election or after commits were missed. */
  public synchronized void reconcile() {
    Leadership.View view = access.store().leadership().view();
    if (closed || !view.isSelf()) {
      return;
    }
    for (Volume volume : access.store().state().volumes().toList()) {
      Id source = volume.node();
      Volume.Move move = volume.move();
      if (source != null && move != null && !jobs.containsKey(volume.name())) {
        MoveJob job = new MoveJob(access, connector, volume.name(), source, move, view.term());
        jobs.put(
            volume.name(),
            Thread.ofVirtual().name("skep-volume-move").start(() -> run(volume.name(), job)));
      }
    }
  }

  private void run(String name, MoveJob job) {
    try {
      job.run();
    } catch (InterruptedException _) {
      // The manager is stopping, and the next leader continues the move.
    } catch (RuntimeException e) {
      LOG.error("failed to move volume {}; will retry", name, e);
      LockSupport.parkNanos(RETRY_DELAY.toNanos());
    }
    synchronized (this) {
      jobs.remove(name);
      reconcile();
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    jobs.values().forEach(Thread::interrupt);
  }
}
