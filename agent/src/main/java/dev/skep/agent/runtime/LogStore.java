package dev.skep.agent.runtime;

/** The archived logs of a node's removed containers. Implementations are thread-safe. */
public interface LogStore {
  /** Returns the size of the archived logs in bytes. */
  long sizeBytes();

  /**
   * Deletes archived logs, least valuable first, until enough bytes are freed or no log is left.
   *
   * @return the number of bytes that were freed
   */
  long free(long bytes);
}
