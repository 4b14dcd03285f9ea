package dev.skep.store.atomix.proposal;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/**
 * Packs commands on their way to the proposer where that pays. Packed ones wait for each other, so
 * while a long one is under way, what fits into an entry stays as it is and travels between its
 * parts. Safe for any thread.
 */
public final class Packer {
  /**
   * Some hundred tasks. Smaller commands gain more by sharing an entry, which packed ones do not.
   */
  static final int SMALL = 64 << 10;

  /** A command of more bytes may have more than a few parts. */
  static final int LONG = 1 << 20;

  private final Function<Proposal, CompletableFuture<Proposed>> proposer;
  private final Executor executor;
  private final AtomicInteger longOnes = new AtomicInteger();

  /**
   * @param executor packs, which takes about 10 ms for each MiB
   */
  public Packer(Function<Proposal, CompletableFuture<Proposed>> proposer, Executor executor) {
    this.proposer = proposer;
    this.executor = executor;
  }

  /** Proposes a command; the result is the proposer's. */
  public CompletableFuture<Proposed> propose(byte[] command) {
    if (command.length > LONG) {
      longOnes.incrementAndGet();
      return packed(command).whenComplete((_, _) -> longOnes.decrementAndGet());
    }
    int unpackedUpTo = longOnes.get() > 0 ? RaftCommand.MAX_BYTES : SMALL;
    return command.length > unpackedUpTo
        ? packed(command)
        : proposer.apply(new Proposal.Command(command));
  }

  private CompletableFuture<Proposed> packed(byte[] command) {
    return CompletableFuture.supplyAsync(() -> Packing.of(command), executor).thenCompose(proposer);
  }
}
