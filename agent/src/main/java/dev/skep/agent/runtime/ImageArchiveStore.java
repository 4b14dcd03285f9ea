package dev.skep.agent.runtime;

import dev.skep.api.value.PushedImage;
import java.io.InputStream;

/** Transfers images to and from one engine as tar archives. Calls block, and can be interrupted. */
public interface ImageArchiveStore extends AutoCloseable {
  /** Returns whether the engine has an image. */
  boolean contains(PushedImage image) throws RuntimeFailure;

  /**
   * Returns the archive of an image. Reads have no timeout, and the caller must close the stream.
   */
  InputStream save(PushedImage image) throws RuntimeFailure;

  /**
   * Loads an archive without a timeout. The engine applies all tags in it, so it must be trusted.
   */
  void load(InputStream archive) throws RuntimeFailure;

  @Override
  void close();
}
