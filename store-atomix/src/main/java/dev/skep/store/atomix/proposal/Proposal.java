package dev.skep.store.atomix.proposal;

import dev.skep.store.atomix.log.RaftSettings;

/** An operation to be replicated through the Raft log. */
public sealed interface Proposal {
  /**
   * A state machine command of at most {@link RaftSettings#MAX_COMMAND_BYTES} bytes.
   *
   * @param compressed whether the bytes were compressed by {@link Compression}
   */
  record Command(byte[] bytes, boolean compressed) implements Proposal {
    public Command(byte[] bytes) {
      this(bytes, false);
    }
  }

  /** A no-op that completes when all earlier proposals have been applied. */
  record Barrier() implements Proposal {}

  /** A control command, such as a membership change, that gets its own log entry. */
  record Control(RaftCommand entry) implements Proposal {}
}
