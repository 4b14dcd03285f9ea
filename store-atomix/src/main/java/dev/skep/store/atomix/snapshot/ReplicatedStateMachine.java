package dev.skep.store.atomix.snapshot;

import dev.skep.store.atomix.snapshot.files.StateSnapshot;
import java.io.IOException;
import java.io.InputStream;

/**
 * The state machine that Raft replicates. All methods are called from a single thread. Any
 * exception stops this member, because a member that skipped a command would diverge from the
 * others.
 */
public interface ReplicatedStateMachine {
  /**
   * Applies a command. The result must depend only on the current state and the command.
   *
   * @param index the index of the log entry that contains the command; one entry may contain
   *     several commands
   * @return the result for the proposer, which should be small because every member briefly retains
   *     it
   */
  byte[] apply(long index, byte[] command);

  /** Returns an immutable snapshot of the current state. This operation must be cheap. */
  StateSnapshot snapshot();

  /**
   * Replaces the state with one written by {@link StateSnapshot#writeTo}, reading to the end of the
   * stream.
   */
  void restore(InputStream in) throws IOException;
}
