package dev.skep.server.leader.image;

/** A failure to store or copy a pushed image. The message is written for users. */
public final class ImageTransferException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  ImageTransferException(String message) {
    super(message, null, false, false);
  }
}
