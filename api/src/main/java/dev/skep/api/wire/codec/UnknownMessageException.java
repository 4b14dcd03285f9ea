package dev.skep.api.wire.codec;

/**
 * Thrown when a session message has an unknown type, which means that the peer runs a newer
 * version.
 */
public final class UnknownMessageException extends IllegalArgumentException {
  private final String type;

  UnknownMessageException(String type) {
    super("session message type '" + type + "' is not supported by this version");
    this.type = type;
  }

  /**
   * Returns the name of the unknown type. The name is short and contains only letters and hyphens.
   */
  public String type() {
    return type;
  }
}
