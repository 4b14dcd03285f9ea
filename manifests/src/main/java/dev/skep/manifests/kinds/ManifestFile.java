package dev.skep.manifests.kinds;

import dev.skep.manifests.input.Source;
import dev.skep.manifests.input.UnixPath;

/**
 * A file in an apply set.
 *
 * @param name the name used in error messages: the path as the user specified it, its path within a
 *     specified directory, or {@code -} for standard input
 * @param text the file content
 * @param path the absolute path on the user's machine; relative paths in the file are resolved
 *     against its directory
 * @param explicit whether the user specified the file explicitly. Explicitly specified Compose
 *     files are merged into one stack, whereas each Compose file found in a directory is a separate
 *     stack.
 */
public record ManifestFile(String name, String text, String path, boolean explicit) {
  /** Returns the directory that contains the file. */
  String directory() {
    return UnixPath.parent(path);
  }

  /** Returns the name and content of the file as a {@link Source}. */
  public Source source() {
    return new Source(name, text);
  }
}
