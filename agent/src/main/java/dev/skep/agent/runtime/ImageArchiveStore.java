package dev.skep.agent.runtime;

import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.rest.ImageSpaceView;
import java.io.InputStream;
import java.util.Map;
import java.util.Optional;

/** Transfers images to and from one engine as tar archives. Calls block, and can be interrupted. */
public interface ImageArchiveStore extends AutoCloseable {
  /** Returns whether the engine has an image. */
  boolean contains(PushedImage image) throws RuntimeFailure;

  /** Returns the size in bytes that the engine reports for each of its pushed images. */
  default Map<PushedImage, Long> sizes() throws RuntimeFailure {
    return Map.of();
  }

  /** Measures the space for further images. Returns empty if it is unknown or not limited. */
  default Optional<ImageSpaceView> space() {
    return Optional.empty();
  }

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
