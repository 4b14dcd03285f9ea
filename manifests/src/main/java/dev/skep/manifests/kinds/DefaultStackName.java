package dev.skep.manifests.kinds;

import java.util.Locale;

/** Derives the default name of a stack from the directory that contains its Compose file. */
public final class DefaultStackName {
  private DefaultStackName() {}

  /**
   * Returns the directory name without the characters that a stack name cannot contain, as Compose
   * does. The result is empty if no valid characters remain.
   *
   * @param path the path of the directory
   */
  public static String of(String path) {
    return path.substring(path.lastIndexOf('/') + 1)
        .toLowerCase(Locale.ROOT)
        .replaceAll("[^a-z0-9_-]", "")
        .replaceAll("^[_-]+|[_-]+$", "");
  }
}
