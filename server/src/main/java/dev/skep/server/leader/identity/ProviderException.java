package dev.skep.server.leader.identity;

/**
 * A failed exchange with an identity provider. It has no cause, because the exceptions of libraries
 * can quote a token.
 */
public final class ProviderException extends Exception {
  private static final long serialVersionUID = 1L;

  /** The categories of failures. */
  public enum Type {
    /** The provider refuses the user, or a token is invalid. */
    REJECTED,
    /** The provider has not answered, or is not configured for the cluster. */
    UNAVAILABLE,
    /** The discovery document is not that of the issuer, or is not safe to use. */
    INVALID_DISCOVERY,
    /** The provider lacks the requested flow. */
    UNSUPPORTED,
    /** The user has not confirmed the device yet. */
    PENDING,
    /** The request can succeed later. */
    SLOW_DOWN
  }

  private final Type type;

  /** Creates an exception whose message can be shown to an unauthenticated client. */
  public ProviderException(Type type, String message) {
    super(message, null, false, false);
    this.type = type;
  }

  /** Returns the category of the failure. */
  public Type type() {
    return type;
  }

  @Override
  public String getMessage() {
    return String.valueOf(super.getMessage());
  }
}
