package dev.skep.manifests.input;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * String-based Unix path operations. {@code java.nio.file.Path} is not used because manifest paths
 * refer to Linux hosts regardless of the system that reads them, and because the server resolves
 * paths on the client's disk.
 */
public final class UnixPath {
  private UnixPath() {}

  /** Returns the directory that contains the file with the given absolute path. */
  public static String parent(String path) {
    int slash = path.lastIndexOf('/');
    return slash <= 0 ? "/" : path.substring(0, slash);
  }

  /**
   * Normalizes an absolute path by removing empty segments and resolving {@code .} and {@code ..}.
   */
  public static String clean(String path) {
    Deque<String> parts = new ArrayDeque<>();
    for (String part : path.split("/")) {
      if (part.equals("..")) {
        parts.pollLast();
      } else if (!part.isEmpty() && !part.equals(".")) {
        parts.addLast(part);
      }
    }
    return "/" + String.join("/", parts);
  }

  /** Returns whether a normalized absolute path is the given directory or is below it. */
  public static boolean isWithin(String path, String directory) {
    return directory.equals("/") || (path + "/").startsWith(directory + "/");
  }

  /** Returns the longest path that is or contains each of two absolute paths. */
  public static String commonAncestor(String first, String second) {
    String ancestor = clean(first);
    String other = clean(second);
    while (!isWithin(other, ancestor)) {
      ancestor = parent(ancestor);
    }
    return ancestor;
  }

  /** Returns an absolute path relative to a directory. The result starts with a dot. */
  public static String relativize(String directory, String path) {
    String ancestor = commonAncestor(directory, path);
    String up = clean(clean(directory).substring(ancestor.length())).replaceAll("[^/]+", "..");
    String down = clean(clean(path).substring(ancestor.length()));
    return (up.equals("/") ? "." : up.substring(1)) + (down.equals("/") ? "" : down);
  }
}
