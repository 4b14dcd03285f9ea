package dev.skep.manifests.input;

import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * String-based Unix path operations. {@code java.nio.file.Path} is not used because manifest paths
 * refer to Linux hosts regardless of the system that reads them, and because the server resolves
 * paths on the client's disk.
 */
public final class UnixPath {
  /** Maximum number of missing directories in a path to resolve, each of which costs a lookup. */
  private static final int MAX_MISSING = 32;

  private UnixPath() {}

  /** Resolves the symbolic links in a path, or throws {@link NoSuchFileException}. */
  @FunctionalInterface
  public interface LinkResolver {
    String resolve(String path) throws IOException;
  }

  /**
   * Resolves the longest prefix of a normalized path that exists. A path that cannot be resolved is
   * unchanged, because reading it reports the error.
   */
  public static String resolveExisting(String path, LinkResolver resolver) {
    String prefix = path;
    for (int missing = 0; missing <= MAX_MISSING; missing++) {
      try {
        return clean(resolver.resolve(prefix) + "/" + path.substring(prefix.length()));
      } catch (NoSuchFileException _) {
        prefix = parent(prefix);
      } catch (IOException | InvalidPathException _) {
        break;
      }
    }
    return path;
  }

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
