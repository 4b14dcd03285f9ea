package dev.skep.agent.transfer;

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
   */
  record Send(String volume, boolean live, long bytesPerSecond) implements TransferMessage {}

  /** Makes a node the target of a pass, if it has an incomplete volume with the ID {@code copy}. */
  record Receive(String volume, String copy, long term, boolean live) implements TransferMessage {}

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
}
