package dev.skep.manifests.kinds;

import dev.skep.manifests.input.Source;
import dev.skep.manifests.input.UnixPath;
import dev.skep.manifests.interpolate.DotEnvFiles;
import java.util.List;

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
 * @param readError why a path in a directory cannot be read, or empty. This is an error unless a
 *     stack uses the path as content.
 */
public record ManifestFile(
    String name, String text, String path, boolean explicit, String readError) {
  /** Creates a file that has been read. */
  public ManifestFile(String name, String text, String path, boolean explicit) {
    this(name, text, path, explicit, "");
  }

  /** Returns the entry for a file or directory that may have manifests, but cannot be read. */
  public static ManifestFile unreadable(String name, String path, String readError) {
    return new ManifestFile(name, "", path, false, readError);
  }

  /**
   * Returns the entry for a {@code .env} file that sets {@code COMPOSE_FILE}. Its text has only the
   * listed paths, one per line, so that the other variables stay on the client.
   */
  public static ManifestFile fileList(String name, String path, List<String> files) {
    return new ManifestFile(name, String.join("\n", files), path, false);
  }

  /** Returns whether this entry is a {@link #fileList}. */
  boolean isFileList() {
    return !explicit && DotEnvFiles.isDotEnv(path);
  }

  /** Returns the directory that contains the file. */
  String directory() {
    return UnixPath.parent(path);
  }

  /** Returns the name and content of the file as a {@link Source}. */
  public Source source() {
    return new Source(name, text);
  }
}
