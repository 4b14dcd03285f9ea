package dev.skep.api.state;

/**
 * Thrown when the Raft log or a snapshot contains data that this build does not support. The member
 * must stop, because continuing would make its state diverge from that of the other members.
 */
public final class UnknownFeatureException extends RuntimeException {
  public UnknownFeatureException(String message) {
    super(message + "; upgrade skepd on this host to the version of the other managers");
  }

  public UnknownFeatureException(String message, Throwable cause) {
    super(message + "; upgrade skepd on this host to the version of the other managers", cause);
  }
}
