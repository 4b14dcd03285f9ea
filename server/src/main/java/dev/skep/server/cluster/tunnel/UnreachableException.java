package dev.skep.server.cluster.tunnel;

/**
 * Thrown when a node, or an endpoint on it, is currently unreachable. The message states the cause
 * and, where known, the fix.
 */
public final class UnreachableException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /**
   * Creates the exception.
   *
   * @param message a human-readable description of the failure
   */
  public UnreachableException(String message) {
    // This failure is expected, so no stack trace is captured.
    super(message, null, false, false);
  }
}
