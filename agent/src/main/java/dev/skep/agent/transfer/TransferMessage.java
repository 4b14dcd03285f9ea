package dev.skep.agent.transfer;

import dev.skep.api.Id;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The messages of a volume transfer. Each one is a frame of a {@link TransferLink}, as JSON. */
public sealed interface TransferMessage {
  /** Sent by a node at the start of a connection and then regularly, to show that it is alive. */
  record Heartbeat() implements TransferMessage {}

  /** Sent by a node instead of any other message. The connection then ends. */
  record Failure(String message) implements TransferMessage {}

  /**
   * Asks a node for its {@link Usage}.
   *
   * @param original whether the node has the original, as opposed to a copy or nothing
   */
  record Measure(String volume, boolean original) implements TransferMessage {}

  /**
   * The response to {@link Measure}.
   *
   * @param usedBytes the disk usage of the original or of an incomplete copy
   * @param availableBytes the space below the node's disk limit
   * @param rootOwner the host's IDs of the root user of containers, as {@code UID.GID}
   */
  record Usage(long usedBytes, long availableBytes, String rootOwner) implements TransferMessage {}

  /**
   * Makes a node the source of a pass.
   *
   * @param live whether writers may run
   * @param bytesPerSecond the bandwidth limit, or 0 for none
   * @param capture the ID of the standby capture to read, or null to read the volume itself
   */
  record Send(String volume, boolean live, long bytesPerSecond, @Nullable Id capture)
      implements TransferMessage {}

  /**
   * Makes a node the target of a pass, if it has an incomplete volume with the ID {@code copy}.
   *
   * @param token orders the leaders. A node rejects a lower one than it has seen for the volume.
   * @param keep the round that the copy must not lose, or null for its newest one
   * @param round the round that the copy holds after the pass, or null for a pass of a move
   */
  record Receive(
      String volume,
      String copy,
      long token,
      boolean live,
      @Nullable Id keep,
      @Nullable HeldRound round)
      implements TransferMessage {}

  /**
   * Sent by the source before the stream that lists its files.
   *
   * @param bootId identifies the boot of the source's kernel
   * @param clockOffsetMillis the wall clock minus the monotonic clock, which only a step changes
   * @param settledSeconds the epoch second before which a ctime proves that any later write changes
   *     it, or 0 if no ctime does
   */
  record Listing(String bootId, long clockOffsetMillis, long settledSeconds)
      implements TransferMessage {}

  /**
   * Sent by the target before a stream of file names. Both nodes then run rsync for those files.
   *
   * @param linked whether the files have hard links
   * @param sparse whether the files have holes
   * @param doneBytes the size of the files in the earlier batches
   * @param totalBytes the size of the files in all batches
   */
  record Batch(boolean linked, boolean sparse, long doneBytes, long totalBytes)
      implements TransferMessage {}

  /**
   * Sent after a batch by the target and then by the source, if its rsync has succeeded. The source
   * then sends a stream with the checksums of the batch.
   */
  record BatchDone() implements TransferMessage {}

  /**
   * Sent by a node to the manager. The target reports only {@code checkedBytes}.
   *
   * @param checkedBytes the bytes of the current batch that the node has read for checksums
   */
  record Copied(long doneBytes, long totalBytes, long checkedBytes) implements TransferMessage {}

  /**
   * Sent by the target to the manager at the end of a successful pass.
   *
   * @param changedBytes the size of the files in all batches
   */
  record PassDone(long changedBytes) implements TransferMessage {}

  /**
   * Sent by the target to the manager when it has become the only writer of the copy. The manager
   * relays nothing earlier, so a request that arrives after the manager has given up has no effect.
   */
  record Accepted() implements TransferMessage {}

  /**
   * Sent by the target instead of a {@link Failure} if a round does not fit on its disk.
   *
   * @param shortage describes what is missing
   */
  record RoundTooLarge(String shortage) implements TransferMessage {}

  /** A complete state of a standby copy, with the ID and the time of its capture. */
  record HeldRound(Id capture, Instant capturedAt) {}

  /** Asks a node for the {@link Rounds} of a standby copy. */
  record ListRounds(String volume, String copy, long token) implements TransferMessage {}

  /** The response to {@link ListRounds}, with the newest round first. */
  record Rounds(List<HeldRound> rounds) implements TransferMessage {}

  /** Makes a round the data of a standby copy. */
  record Promote(String volume, String copy, long token, Id round) implements TransferMessage {}

  /** Turns an outdated copy of at most the given generation into a standby copy. */
  record CreateFromPrevious(String volume, String copy, long generation)
      implements TransferMessage {}

  /** Renames a volume, unless it is the bound copy of the given generation or a later one. */
  record Rename(String volume, String newName, long generation) implements TransferMessage {}

  /** The response to a request that has succeeded and has no result. */
  record Succeeded() implements TransferMessage {}
}
