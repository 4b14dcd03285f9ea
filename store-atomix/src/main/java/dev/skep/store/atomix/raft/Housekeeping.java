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

/** What a member looks after twice a second; on the Raft thread. */
final class Housekeeping {
  private static final Logger LOG = LoggerFactory.getLogger(Housekeeping.class);

  /** After so many rounds it is written down on the disk up to where the log goes: in 5 s. */
  private static final int ROUNDS_UNSETTLED = 10;

  private static final long HAND_OVER_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final RaftContext raft;
  private final RaftFiles files;
  private final StrictLog log;
  private final MembershipKeeper keeper;
  private final Consumer<Throwable> failed;
  private final SnapshotWatch snapshots = new SnapshotWatch();
  private LogPosition lastEnd = LogPosition.NONE;
  private int rounds;

  private long handedOverAt = System.nanoTime() - HAND_OVER_NANOS;

  /**
   * @param failed told of a fault after which this member must not go on
   */
  Housekeeping(
      RaftContext raft,
      RaftFiles files,
      StrictLog log,
      MembershipKeeper keeper,
      Consumer<Throwable> failed) {
    this.raft = raft;
    this.files = files;
    this.log = log;
    this.keeper = keeper;
    this.failed = failed;
  }

  /**
   * Looks once.
   *
   * @param wanted who shall be a member
   * @param ready whether this member leads and takes commands
   */
  void look(Set<String> wanted, boolean ready) {
    keeper.tendReaders();
    keeper.wake();
    if (ready) {
      keeper.look(wanted);
    }
    if (raft.getRole() == RaftServer.Role.LEADER) {
      // One that was elected with a full disk will never be ready.
      handOverIfDiskIsFull(wanted);
    }
    copyConfiguration();
    settlePromises();
    lookAtSnapshot();
  }

  /** In a quiet moment: under load it would make everybody wait for the disk once more. */
  private void settlePromises() {
    LogPosition end = log.end();
    rounds++;
    if (end.equals(lastEnd) || rounds >= ROUNDS_UNSETTLED) {
      rounds = 0;
      try {
        files.promises().settle();
      } catch (IOException e) {
        // A second try may succeed though what the first one should have written is gone.
        failed.accept(new UncheckedIOException("it cannot be written up to where the log goes", e));
      }
    }
    lastEnd = end;
  }

  /** Another member may have room, and then commands are accepted again. */
  private void handOverIfDiskIsFull(Set<String> wanted) {
    long now = System.nanoTime();
    if (files.disk().shortage().isPresent() && now - handedOverAt > HAND_OVER_NANOS) {
      handedOverAt = now;
      keeper.handOver(wanted);
    }
  }

  private void copyConfiguration() {
    try {
      Configuration present = raft.getCluster().getConfiguration();
      if (present != null && present.index() <= raft.getCommitIndex()) {
        files.configuration().save(present);
      }
    } catch (IOException e) {
      LOG.error("The copy of the list of members could not be written", e);
    }
  }

  private void lookAtSnapshot() {
    if (snapshots.isStuck(log.compaction(), System.nanoTime())) {
      LOG.error("A snapshot did not come into force; making another one");
      log.abandonCompaction();
    }
  }
}
