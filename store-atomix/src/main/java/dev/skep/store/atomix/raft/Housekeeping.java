package dev.skep.store.atomix.raft;

import dev.skep.store.atomix.log.LogPosition;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.storage.system.Configuration;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Performs a member's periodic maintenance. Runs twice per second on the Raft thread. */
final class Housekeeping {
  private static final Logger LOG = LoggerFactory.getLogger(Housekeeping.class);

  /**
   * Maximum number of rounds between syncs of the last acknowledged log position, equivalent to 5
   * seconds.
   */
  private static final int MAX_ROUNDS_BETWEEN_SYNCS = 10;

  private static final long TRANSFER_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final RaftContext raft;
  private final RaftFiles files;
  private final StrictLog log;
  private final RaftMembershipManager membership;
  private final ElectionTimer electionTimer;
  private final Consumer<Throwable> onFatalError;
  private final StuckSnapshotDetector stuckSnapshotDetector = new StuckSnapshotDetector();
  private LogPosition lastEnd = LogPosition.NONE;
  private int rounds;

  private long lastTransferNanos = System.nanoTime() - TRANSFER_INTERVAL_NANOS;

  /**
   * Creates the maintenance task.
   *
   * @param onFatalError called on a fatal error, after which this member must stop
   */
  Housekeeping(
      RaftContext raft,
      RaftFiles files,
      StrictLog log,
      RaftMembershipManager membership,
      Consumer<Throwable> onFatalError) {
    this.raft = raft;
    this.files = files;
    this.log = log;
    this.membership = membership;
    this.electionTimer = new ElectionTimer(raft);
    this.onFatalError = onFatalError;
  }

  /**
   * Runs one round of maintenance.
   *
   * @param desired the desired members
   * @param ready whether this member is the leader and accepts commands
   */
  void runOnce(Set<String> desired, boolean ready) {
    electionTimer.handleIgnoredTimeout();
    membership.maintainLogReaders();
    membership.resetStalledFollowers();
    if (ready) {
      membership.reconcile(desired);
    }
    if (raft.getRole() == RaftServer.Role.LEADER) {
      // Do not wait for readiness here, because a leader that was elected with a full disk never
      // becomes ready.
      transferLeadershipIfDiskIsFull(desired);
    }
    backUpConfiguration();
    syncHardState();
    abandonStuckSnapshot();
  }

  /**
   * Syncs the hard state, preferably while the log is idle. Under load, the extra sync would delay
   * commits.
   */
  private void syncHardState() {
    LogPosition end = log.end();
    rounds++;
    if (end.equals(lastEnd) || rounds >= MAX_ROUNDS_BETWEEN_SYNCS) {
      rounds = 0;
      try {
        files.hardStateStore().sync();
      } catch (IOException e) {
        // Do not retry, because a second sync can succeed even though the data from the first one
        // was lost.
        onFatalError.accept(
            new UncheckedIOException(
                "failed to persist the last acknowledged Raft log position", e));
      }
    }
    lastEnd = end;
  }

  /**
   * Transfers leadership if the disk is nearly full. Another member may have enough free space to
   * accept commands.
   */
  private void transferLeadershipIfDiskIsFull(Set<String> desired) {
    long now = System.nanoTime();
    if (files.disk().checkFreeSpace().isPresent()
        && now - lastTransferNanos > TRANSFER_INTERVAL_NANOS) {
      lastTransferNanos = now;
      membership.transferLeadership(desired);
    }
  }

  private void backUpConfiguration() {
    try {
      Configuration current = raft.getCluster().getConfiguration();
      if (current != null && current.index() <= raft.getCommitIndex()) {
        files.configuration().save(current);
      }
    } catch (IOException e) {
      LOG.error("failed to write the backup of the Raft configuration", e);
    }
  }

  private void abandonStuckSnapshot() {
    if (stuckSnapshotDetector.isStuck(log.compaction(), System.nanoTime())) {
      LOG.error("snapshot is stuck; taking a new one");
      log.abandonCompaction();
    }
  }
}
