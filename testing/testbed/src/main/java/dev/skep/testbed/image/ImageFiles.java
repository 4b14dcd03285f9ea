package dev.skep.testbed.image;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/** Reads the files to include in images from this package's class path resources. */
final class ImageFiles {
  private ImageFiles() {}

  /** Reads the resource at the given path, relative to this package. */
  static byte[] read(String path) {
    try (InputStream stream = ImageFiles.class.getResourceAsStream(path)) {
      if (stream == null) {
        throw new IllegalStateException("the file " + path + " is missing from the class path");
      }
      return stream.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
