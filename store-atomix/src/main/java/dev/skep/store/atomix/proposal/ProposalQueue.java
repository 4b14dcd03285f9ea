package dev.skep.store.atomix.proposal;

import dev.skep.store.atomix.log.RaftSettings;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A bounded queue of proposals that also assembles them into log entries. Commands that are
 * compressed or too large for one entry are queued separately, so that other proposals need not
 * wait for all of their fragments.
 */
final class ProposalQueue {
  private static final int MAX_PROPOSALS = 50_000;

  /**
   * Maximum total size of the queued commands in bytes. This is enough for two maximum-size
   * commands plus some smaller ones.
   */
  static final long MAX_BYTES = 128 << 20;

  private final Deque<PendingProposal> smallQueue = new ArrayDeque<>();
  private final Deque<PendingProposal> largeQueue = new ArrayDeque<>();
  private long bytes;

  int size() {
    return smallQueue.size() + largeQueue.size();
  }

  boolean isEmpty() {
    return smallQueue.isEmpty() && largeQueue.isEmpty();
  }

  /** Returns whether a proposal that fits into a single entry is queued. */
  boolean hasSmall() {
    return !smallQueue.isEmpty();
  }

  /**
   * Returns whether the queue contains a command that cannot be batched because it is compressed or
   * too large.
   */
  boolean hasLarge() {
    return !largeQueue.isEmpty();
  }

  /**
   * Adds a proposal to the end of the queue. Returns the reason if the proposal is rejected, or
   * empty if it was added.
   */
  Optional<String> add(PendingProposal next) {
    if (next.bytes() > RaftSettings.MAX_COMMAND_BYTES) {
      return Optional.of("a command of " + next.bytes() + " bytes is too large for the Raft log");
    }
    if (size() >= MAX_PROPOSALS || bytes + next.bytes() > MAX_BYTES) {
      return Optional.of("too many commands are queued for replication; try again later");
    }
    (isLarge(next.proposal()) ? largeQueue : smallQueue).add(next);
    bytes += next.bytes();
    return Optional.empty();
  }

  private static boolean isLarge(Proposal proposal) {
    return proposal instanceof Proposal.Command command
        && (command.compressed() || !fits(RaftCommand.OVERHEAD, command));
  }

  private PendingProposal take(Deque<PendingProposal> queue) {
    PendingProposal next = queue.remove();
    bytes -= next.bytes();
    return next;
  }

  /** Removes and returns the proposals whose deadlines have passed. */
  List<PendingProposal> takeExpired(long nowNanos) {
    List<PendingProposal> expired = new ArrayList<>();
    while (!smallQueue.isEmpty() && smallQueue.element().isExpired(nowNanos)) {
      expired.add(take(smallQueue));
    }
    // Large commands are rare and their timeouts vary with size, so check all of them.
    for (PendingProposal large : List.copyOf(largeQueue)) {
      if (large.isExpired(nowNanos)) {
        largeQueue.remove(large);
        bytes -= large.bytes();
        expired.add(large);
      }
    }
    return expired;
  }

  /** Removes and returns all proposals. */
  List<PendingProposal> takeAll() {
    List<PendingProposal> all = new ArrayList<>(smallQueue);
    all.addAll(largeQueue);
    smallQueue.clear();
    largeQueue.clear();
    bytes = 0;
    return all;
  }

  /** Removes the next large command and splits it into fragments. Requires {@link #hasLarge}. */
  InFlightBatch takeLarge() {
    PendingProposal large = take(largeQueue);
    Deque<byte[]> entries = new ArrayDeque<>();
    if (large.proposal() instanceof Proposal.Command command) {
      split(command, entries);
    }
    return new InFlightBatch(List.of(large), entries);
  }

  /**
   * Removes and returns the batch of proposals for the next log entry. Requires {@link #hasSmall}.
   *
   * @param interleaved whether a large command has been partially sent
   */
  InFlightBatch takeSmall(boolean interleaved) {
    PendingProposal first = take(smallQueue);
    if (first.proposal() instanceof Proposal.Control control) {
      Deque<byte[]> entries = new ArrayDeque<>();
      entries.add(RaftCommand.encode(control.entry()));
      return new InFlightBatch(List.of(first), entries);
    }
    return takeBatch(first, interleaved);
  }

  private InFlightBatch takeBatch(PendingProposal first, boolean interleaved) {
    List<PendingProposal> proposals = new ArrayList<>();
    List<byte[]> commands = new ArrayList<>();
    int size = RaftCommand.OVERHEAD;
    @Nullable PendingProposal next = first;
    while (next != null) {
      proposals.add(next);
      if (next.proposal() instanceof Proposal.Command command) {
        commands.add(command.bytes());
        size += RaftCommand.COMMAND_OVERHEAD + command.bytes().length;
      }
      PendingProposal head = smallQueue.peek();
      next = head != null && canAddToBatch(size, head.proposal()) ? take(smallQueue) : null;
    }
    Deque<byte[]> entries = new ArrayDeque<>();
    entries.add(RaftCommand.encode(new RaftCommand.Batch(commands, interleaved)));
    return new InFlightBatch(proposals, entries);
  }

  private static boolean canAddToBatch(int size, Proposal proposal) {
    return switch (proposal) {
      case Proposal.Command command -> fits(size, command);
      case Proposal.Barrier ignored -> true;
      case Proposal.Control ignored -> false;
    };
  }

  private static boolean fits(int size, Proposal.Command command) {
    return size + RaftCommand.COMMAND_OVERHEAD + command.bytes().length <= RaftCommand.MAX_BYTES;
  }

  private static void split(Proposal.Command command, Deque<byte[]> entries) {
    byte[] all = command.bytes();
    int fragmentBytes = RaftCommand.MAX_BYTES - RaftCommand.OVERHEAD;
    int parts = (all.length + fragmentBytes - 1) / fragmentBytes;
    for (int part = 0; part < parts; part++) {
      int end = Math.min(all.length, (part + 1) * fragmentBytes);
      byte[] bytes = Arrays.copyOfRange(all, part * fragmentBytes, end);
      entries.add(
          RaftCommand.encode(new RaftCommand.Fragment(part, parts, bytes, command.compressed())));
    }
  }
}
