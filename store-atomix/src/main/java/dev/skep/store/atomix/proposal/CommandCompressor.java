package dev.skep.store.atomix.proposal;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/**
 * Compresses commands before they are proposed, if they are large enough to benefit. Compressed
 * commands are replicated one at a time. While a very large command is in flight, commands that fit
 * into one entry are therefore left uncompressed, so that they can be interleaved with its
 * fragments. This class is thread-safe.
 */
public final class CommandCompressor {
  /**
   * Size in bytes above which commands are compressed, equivalent to a few hundred tasks.
   * Compressed commands cannot be batched, and smaller commands benefit more from batching.
   */
  static final int COMPRESSION_THRESHOLD_BYTES = 64 << 10;

  /** Size above which a command may need more than a few fragments. */
  static final int LARGE_COMMAND_BYTES = 1 << 20;

  private final Function<Proposal, CompletableFuture<ProposalResult>> proposer;
  private final Executor executor;
  private final AtomicInteger largeCommandsInFlight = new AtomicInteger();

  /**
   * Creates a compressor.
   *
   * @param executor the executor that runs the compression, which takes about 10 ms per MiB
   */
  public CommandCompressor(
      Function<Proposal, CompletableFuture<ProposalResult>> proposer, Executor executor) {
    this.proposer = proposer;
    this.executor = executor;
  }

  /** Proposes a command and returns the proposer's result. */
  public CompletableFuture<ProposalResult> propose(byte[] command) {
    if (command.length > LARGE_COMMAND_BYTES) {
      largeCommandsInFlight.incrementAndGet();
      return proposeCompressed(command)
          .whenComplete((_, _) -> largeCommandsInFlight.decrementAndGet());
    }
    int maxUncompressedBytes =
        largeCommandsInFlight.get() > 0 ? RaftCommand.MAX_BYTES : COMPRESSION_THRESHOLD_BYTES;
    return command.length > maxUncompressedBytes
        ? proposeCompressed(command)
        : proposer.apply(new Proposal.Command(command));
  }

  private CompletableFuture<ProposalResult> proposeCompressed(byte[] command) {
    return CompletableFuture.supplyAsync(() -> Compression.toProposal(command), executor)
        .thenCompose(proposer);
  }
}
