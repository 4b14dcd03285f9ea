package dev.skep.manifests.input;

import java.io.IOException;

/** Thrown when a path that is read as a file is a directory. */
public final class IsDirectoryException extends IOException {
  public IsDirectoryException() {
    super("it is a directory");
  }
}
