package dev.skep.server.leader.backup;

import dev.skep.admission.volume.BackupAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.Leadership;
import dev.skep.api.util.Futures;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.leader.volume.NodeVolumes;
import dev.skep.server.leader.volume.VolumeException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives a backup run or restore access to the cluster during one leader term. Not thread-safe. */
final class OperationContext {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
  private static final Duration RETRY_DELAY = Duration.ofSeconds(2);

  /** Maximum retries of a step, which take about a minute. Nodes reconnect within seconds. */
  private static final int MAX_RETRIES = 30;

  private static final Logger LOG = LoggerFactory.getLogger(OperationContext.class);

  private final ClusterAccess cluster;
  private final NodeVolumes.Connector connector;
  private final Id id;
  private final long term;
  private int retries;

  OperationContext(ClusterAccess cluster, NodeVolumes.Connector connector, Id id, long term) {
    this.cluster = cluster;
    this.connector = connector;
    this.id = id;
    this.term = term;
  }

  Id id() {
    return id;
  }

  ClusterState state() {
    return cluster.store().state();
  }

  /** Returns the operation's backup, or empty if the operation or the term has ended. */
  Optional<ScheduledBackup> backup(ClusterState state) {
    return BackupAdmission.ownerOf(state, id).filter(_ -> isLeader());
  }

  boolean isLeader() {
    Leadership.View view = cluster.store().leadership().view();
    return view.isSelf() && view.term() == term;
  }

  /** Returns the latest state, and fails unless a quorum confirms this leader. */
  ClusterState confirmedState() throws InterruptedException {
    try {
      ClusterState state = cluster.store().latest().toCompletableFuture().get();
      if (state.term() == term) {
        return state;
      }
    } catch (ExecutionException e) {
      LOG.debug("cannot confirm the cluster state", e);
    }
    throw new VolumeException("the leader has changed or lost its quorum", true);
  }

  NodeVolumes connect(Id node) {
    return new NodeVolumes(
        connector,
        state()
            .node(node)
            .orElseThrow(
                () -> new VolumeException("node " + node + " has left the cluster", false)));
  }

  ResticClient restic(ScheduledBackup backup, NodeVolumes node) {
    return new ResticClient(cluster, backup, node, id);
  }

  /** Commits progress, but only in this term, because the next leader repeats the step. */
  void commit(AdmissionFunction admission) throws InterruptedException {
    retries = 0;
    while (backup(state()).isPresent()) {
      // The step may have failed only because this manager is shutting down.
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      try {
        cluster
            .submitInTerm(term, ScheduledBackup.EVENT_SOURCE, admission)
            .toCompletableFuture()
            .get();
        return;
      } catch (ExecutionException e) {
        LOG.warn("cannot record the progress of a backup: {}", Futures.unwrap(e).getMessage());
        Thread.sleep(RETRY_DELAY);
      }
    }
  }

  /** Waits before a retry, and returns whether the step has attempts left. */
  boolean awaitRetry() throws InterruptedException {
    Thread.sleep(RETRY_DELAY);
    return ++retries <= MAX_RETRIES;
  }

  /** Waits briefly for the cluster state to change. */
  void awaitPoll() throws InterruptedException {
    Thread.sleep(POLL_INTERVAL);
  }

  /** Returns the user-facing form of a step's failure, and logs it if it is unexpected. */
  static VolumeException classify(RuntimeException failure) {
    if (failure instanceof VolumeException expected) {
      return expected;
    }
    LOG.error("a step of a backup or restore failed", failure);
    return new VolumeException("internal error; see the leader's daemon log for details", false);
  }
}
