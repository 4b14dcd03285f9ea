package dev.skep.server.leader.image;

/** A failure to store or copy a pushed image. The message is written for users. */
public final class ImageTransferException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final boolean unreachable;

  ImageTransferException(String message) {
    this(message, false);
  }

  ImageTransferException(String message, boolean unreachable) {
    super(message, null, false, false);
    this.unreachable = unreachable;
  }

  /** Returns whether a node did not respond, so that the same request may succeed soon. */
  public boolean isUnreachable() {
    return unreachable;
  }
}
