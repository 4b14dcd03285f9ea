package dev.skep.server.leader.backup;

import dev.skep.admission.volume.BackupAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.StoreException;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.leader.runtime.TermContext;
import dev.skep.server.leader.volume.NodeVolumes;
import dev.skep.server.leader.volume.VolumeException;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Adds the nodes and the retries of one backup run or restore to its term. Not thread-safe. */
final class OperationContext {
  private static final Duration RETRY_DELAY = Duration.ofSeconds(2);

  /** Maximum retries of a step, which take about a minute. Nodes reconnect within seconds. */
  private static final int MAX_RETRIES = 30;

  private static final Logger LOG = LoggerFactory.getLogger(OperationContext.class);

  private final TermContext term;
  private final NodeVolumes.Connector connector;
  private final Id id;
  private int retries;

  OperationContext(TermContext term, NodeVolumes.Connector connector, Id id) {
    this.term = term;
    this.connector = connector;
    this.id = id;
  }

  TermContext term() {
    return term;
  }

  Id id() {
    return id;
  }

  ClusterState state() {
    return term.state();
  }

  /** Returns the operation's backup, or empty if the operation or the term has ended. */
  Optional<ScheduledBackup> backup(ClusterState state) {
    return BackupAdmission.ownerOf(state, id).filter(_ -> term.isActive());
  }

  /** Returns the latest state, and fails unless a quorum confirms this leader. */
  ClusterState confirmedState() throws InterruptedException {
    try {
      return term.confirmedState();
    } catch (StoreException e) {
      LOG.debug("cannot confirm the cluster state", e);
      throw new VolumeException("the leader has changed or lost its quorum", true);
    }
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
    return new ResticClient(term.cluster(), backup, node, id);
  }

  /** Commits progress, but only in this term, because the next leader repeats the step. */
  void commit(AdmissionFunction admission) throws InterruptedException {
    retries = 0;
    term.commitWithRetry(ScheduledBackup.EVENT_SOURCE, admission);
  }

  /** Waits before a retry, and returns whether the step has attempts left. */
  boolean awaitRetry() throws InterruptedException {
    term.sleep(RETRY_DELAY);
    return ++retries <= MAX_RETRIES;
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
