package dev.skep.agent.runtime;

import dev.skep.api.wire.rest.ImageSpaceView;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;

/** Loads images into one engine as tar archives. Calls block, and can be interrupted. */
public interface ImageArchiveStore extends AutoCloseable {
  /**
   * Returns the diff IDs of an image's layers, from the base to the top. Returns empty if the
   * engine lacks the image or cannot run it.
   *
   * @param image a reference or an image ID
   */
  Optional<List<String>> layers(String image) throws RuntimeFailure;

  /** Returns the IDs of the engine's images, newest first. */
  List<String> list() throws RuntimeFailure;

  /** Measures the space for further images. Returns empty if it is unknown or not limited. */
  Optional<ImageSpaceView> space();

  /**
   * Loads an archive without a timeout. The engine applies all tags in it, so it must be trusted.
   */
  void load(InputStream archive) throws RuntimeFailure;

  @Override
  void close();
}
