package dev.skep.store.atomix;

import dev.skep.api.Id;
import dev.skep.api.model.Resource;
import dev.skep.api.state.ApplyResult;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Revision;
import dev.skep.api.state.Snapshot;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.WatchHub;
import dev.skep.api.wire.codec.StoreCodec;
import dev.skep.store.atomix.snapshot.ReplicatedStateMachine;
import dev.skep.store.atomix.snapshot.files.StateSnapshot;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * The store's replicated state machine. It applies transactions to the cluster state and notifies
 * watchers and pending commits.
 */
final class StoreStateMachine implements ReplicatedStateMachine {
  /**
   * The first byte of a command that contains a part of an imported snapshot. These commands come
   * first in a Raft log, and only the last one sets the revision. Transactions start with their
   * format version, which is never 0.
   */
  static final byte IMPORT = 0;

  private final WatchHub watches;
  private final LocalEntryCache localEntries;
  private final PendingCommits pending;
  private volatile ClusterState state = ClusterState.EMPTY;

  StoreStateMachine(Executor executor, LocalEntryCache localEntries, PendingCommits pending) {
    this.localEntries = localEntries;
    this.watches = new WatchHub(Revision.ZERO, executor);
    this.pending = pending;
  }

  ClusterState state() {
    return state;
  }

  WatchHub watches() {
    return watches;
  }

  @Override
  public byte[] apply(long index, byte[] command) {
    if (command[0] == IMPORT && state.revision().equals(Revision.ZERO)) {
      importPart(command);
      return new byte[0];
    }
    LogEntry entry = localEntries.read(command);
    Transaction transaction = entry.transaction();
    boolean duplicate = state.outcomeOf(transaction.id()).isPresent();
    ApplyResult applied = state.apply(entry);
    ClusterState next = applied.state();
    state = next;
    CommitResult committed =
        committed(transaction.id(), applied.outcome(), next, applied.changes());
    boolean shouldPublish = applied.outcome() instanceof TransactionOutcome.Accepted && !duplicate;
    Runnable notifyWatchers = shouldPublish ? watches.add(committed) : () -> {};
    // Complete the pending commit first, so that watchers do not compete for CPU time with the
    // waiting caller.
    pending.onApplied(transaction, applied.outcome(), committed);
    notifyWatchers.run();
    return StoreCodec.encode(applied.outcome());
  }

  private void importPart(byte[] command) {
    try {
      List<Resource> resources = new ArrayList<>();
      InputStream part = new ByteArrayInputStream(command, 1, command.length - 1);
      install(Snapshot.extend(state, StoreCodec.readSnapshot(part, resources::add), resources));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static CommitResult committed(
      Id transaction, TransactionOutcome outcome, ClusterState state, List<Change> changes) {
    Revision revision =
        outcome instanceof TransactionOutcome.Accepted accepted
            ? accepted.revision()
            : state.revision();
    return new CommitResult(revision, transaction, state.time(), changes, state);
  }

  @Override
  public StateSnapshot snapshot() {
    ClusterState current = state;
    return out -> StoreCodec.writeSnapshot(current, out);
  }

  @Override
  public void restore(InputStream in) throws IOException {
    install(StoreCodec.readSnapshot(in));
  }

  private void install(ClusterState restored) {
    state = restored;
    watches.reset(restored.revision());
    pending.onSnapshotRestored(restored);
  }
}
