package dev.skep.cli.command.container;

import dev.skep.cli.platform.ClientPlatform;

/**
 * The source or destination argument of {@code skep cp}.
 *
 * @param task the task reference as the user entered it; empty for the local host
 * @param path the file path; {@code -} means standard input or output
 */
record CopyLocation(String task, String path) {
  static final String STREAM = "-";

  /**
   * Parses {@code TASK:PATH} or a local path. An argument that starts with a dot or has a slash
   * before the first colon is a local path.
   */
  static CopyLocation parse(String text) {
    int colon = text.indexOf(':');
    boolean local = colon < 1 || text.startsWith(".") || text.substring(0, colon).contains("/");
    return local
        ? new CopyLocation("", text)
        : new CopyLocation(text.substring(0, colon), text.substring(colon + 1));
  }

  /** Parses an argument. On Windows, a local path can also have a drive and backslashes. */
  static CopyLocation parse(String text, ClientPlatform platform) {
    if (platform == ClientPlatform.WINDOWS) {
      String slashes = text.replace('\\', '/');
      if (slashes.matches("[a-zA-Z]:/.*") || !parse(slashes).isInContainer()) {
        return new CopyLocation("", slashes);
      }
    }
    return parse(text);
  }

  boolean isInContainer() {
    return !task.isEmpty();
  }

  boolean isStream() {
    return !isInContainer() && path.equals(STREAM);
  }

  /** Returns the last element of the path. */
  String name() {
    String trimmed = path.replaceAll("/+$", "");
    return trimmed.substring(trimmed.lastIndexOf('/') + 1);
  }

  /** Returns the parent directory of the path. */
  String parent() {
    String trimmed = path.replaceAll("/+$", "");
    int slash = trimmed.lastIndexOf('/');
    return slash < 0 ? "." : trimmed.substring(0, slash + 1);
  }
}
