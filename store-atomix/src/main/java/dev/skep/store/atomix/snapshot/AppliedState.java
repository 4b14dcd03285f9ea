package dev.skep.store.atomix.snapshot;

import dev.skep.store.atomix.proposal.BatchResults;
import dev.skep.store.atomix.proposal.Compression;
import dev.skep.store.atomix.proposal.RaftCommand;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * The state derived from the Raft log: the state machine, the desired members, and the fragments of
 * a partially received command. This class is confined to the state machine thread, except that any
 * thread may read the index and the members.
 */
public final class AppliedState {
  private final ReplicatedStateMachine machine;
  private final NavigableMap<Long, CompletableFuture<Void>> waiters = new TreeMap<>();
  private volatile long index;
  private volatile Set<String> members = Set.of();
  private ByteArrayOutputStream fragments = new ByteArrayOutputStream();
  private int nextFragment;

  public AppliedState(ReplicatedStateMachine machine) {
    this.machine = machine;
  }

  /** Returns the index of the last applied entry that carried commands. */
  long index() {
    return index;
  }

  /** Returns the desired members, or an empty set if they have not been set yet. */
  public Set<String> members() {
    return members;
  }

  /** Applies an entry and returns the encoded results of its commands. */
  byte[] apply(long entryIndex, byte[] payload) {
    byte[] results =
        switch (RaftCommand.decode(payload)) {
          case RaftCommand.Batch batch -> {
            if (!batch.interleaved()) {
              discardFragments();
            }
            yield applyAll(entryIndex, batch.commands());
          }
          case RaftCommand.Fragment fragment -> applyFragment(entryIndex, fragment);
          case RaftCommand.Members memberSet -> {
            if (members.isEmpty() || !memberSet.onlyIfUnset()) {
              members = Set.copyOf(memberSet.ids());
            }
            yield new byte[0];
          }
          case RaftCommand.MemberChange change -> {
            applyChange(change);
            yield new byte[0];
          }
        };
    advanceTo(entryIndex);
    return results;
  }

  /** Completes when the given index has been applied. Callbacks run on the state machine thread. */
  public CompletableFuture<Void> awaitApplied(long targetIndex) {
    synchronized (waiters) {
      if (index >= targetIndex) {
        return CompletableFuture.completedFuture(null);
      }
      return waiters.computeIfAbsent(targetIndex, w -> new CompletableFuture<>());
    }
  }

  private void advanceTo(long entryIndex) {
    List<CompletableFuture<Void>> completed;
    synchronized (waiters) {
      index = entryIndex;
      NavigableMap<Long, CompletableFuture<Void>> due = waiters.headMap(entryIndex, true);
      completed = List.copyOf(due.values());
      due.clear();
    }
    completed.forEach(waiter -> waiter.complete(null));
  }

  private void applyChange(RaftCommand.MemberChange change) {
    Set<String> next = new TreeSet<>(members);
    if (next.isEmpty()) {
      // The initial members have not been set yet. Leaders never propose a change in this state.
      return;
    }
    if (change.add()) {
      next.add(change.id());
    } else if (next.size() > 1) {
      next.remove(change.id());
    }
    members = Set.copyOf(next);
  }

  private byte[] applyAll(long entryIndex, List<byte[]> commands) {
    List<byte[]> results = new ArrayList<>(commands.size());
    for (byte[] command : commands) {
      results.add(machine.apply(entryIndex, command));
    }
    return BatchResults.encode(results);
  }

  private byte[] applyFragment(long entryIndex, RaftCommand.Fragment fragment) {
    if (fragment.part() == 0) {
      discardFragments();
    } else if (fragment.part() != nextFragment) {
      // The leader that sent the earlier fragments has been replaced, so the command was abandoned.
      return new byte[0];
    }
    fragments.writeBytes(fragment.bytes());
    nextFragment++;
    if (nextFragment < fragment.parts()) {
      return new byte[0];
    }
    byte[] joined = fragments.toByteArray();
    byte[] command = fragment.compressed() ? Compression.decompress(joined) : joined;
    discardFragments();
    return applyAll(entryIndex, List.of(command));
  }

  private void discardFragments() {
    fragments = new ByteArrayOutputStream();
    nextFragment = 0;
  }

  /** Returns the metadata that must be stored with a snapshot of the state machine. */
  Header header() {
    return new Header(index, members, nextFragment, fragments.toByteArray());
  }

  void restore(Header header) {
    members = header.members;
    discardFragments();
    fragments.writeBytes(header.fragments);
    nextFragment = header.nextFragment;
    advanceTo(header.index);
  }

  /** The part of the applied state that is not held by the state machine. */
  record Header(long index, Set<String> members, int nextFragment, byte[] fragments) {
    byte[] encode() {
      byte[] ids = RaftCommand.encode(new RaftCommand.Members(members, false));
      return ByteBuffer.allocate(Long.BYTES + 2 * Integer.BYTES + ids.length + fragments.length)
          .putLong(index)
          .putInt(nextFragment)
          .putInt(ids.length)
          .put(ids)
          .put(fragments)
          .array();
    }

    static Header decode(byte[] bytes) {
      ByteBuffer in = ByteBuffer.wrap(bytes);
      long index = in.getLong();
      int nextFragment = in.getInt();
      byte[] ids = new byte[in.getInt()];
      in.get(ids);
      byte[] fragments = new byte[in.remaining()];
      in.get(fragments);
      if (!(RaftCommand.decode(ids) instanceof RaftCommand.Members members)) {
        throw new IllegalArgumentException("the snapshot header contains no member list");
      }
      return new Header(index, members.ids(), nextFragment, fragments);
    }
  }
}
