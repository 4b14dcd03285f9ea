package dev.skep.net.vrrp;

/** This node cannot take part in the election. The message states how to fix the problem. */
public final class VrrpException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Creates an exception with a message for the operator. */
  public VrrpException(String message) {
    super(message);
  }

  VrrpException(String message, Throwable cause) {
    super(message, cause);
  }
}
