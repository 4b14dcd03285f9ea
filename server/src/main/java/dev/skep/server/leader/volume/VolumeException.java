package dev.skep.server.leader.volume;

/** Thrown when an operation on a node's volume fails. The message is intended for the user. */
public final class VolumeException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final boolean unreachable;

  /** Creates an exception. See {@link #isUnreachable} for the second parameter. */
  public VolumeException(String message, boolean unreachable) {
    super(message);
    this.unreachable = unreachable;
  }

  /** Returns whether the node did not respond, in which case a later attempt may succeed. */
  public boolean isUnreachable() {
    return unreachable;
  }
}
