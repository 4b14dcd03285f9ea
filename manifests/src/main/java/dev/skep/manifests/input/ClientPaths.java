package dev.skep.manifests.input;

import java.nio.file.FileSystem;
import java.nio.file.Path;

/**
 * Converts between paths on the client's disk and the Unix paths that identify files in manifests
 * and requests. {@code C:\app} becomes {@code /C:/app}, and {@code \\host\share} becomes {@code
 * /UNC:/host/share}. A server can therefore resolve references exactly as the client did.
 */
public final class ClientPaths {
  private static final String UNC = "/UNC:/";

  private ClientPaths() {}

  /** Returns whether a file system uses Windows paths. */
  public static boolean isWindows(FileSystem files) {
    return files.getSeparator().equals("\\");
  }

  /** Returns the Unix form of a local path. A relative path stays relative. */
  public static String toUnix(Path path) {
    return isWindows(path.getFileSystem()) ? fromWindows(path.toString()) : path.toString();
  }

  /** Returns the local path for a result of {@link #toUnix}. */
  public static Path toLocal(String path, FileSystem files) {
    if (!isWindows(files) || !hasWindowsRoot(path)) {
      return files.getPath(path);
    }
    String local = path.startsWith(UNC) ? "//" + path.substring(UNC.length()) : path.substring(1);
    return files.getPath(local + "/");
  }

  /** Returns whether a Unix path represents an absolute Windows path. */
  static boolean hasWindowsRoot(String path) {
    return path.startsWith(UNC) || path.startsWith("/") && hasDrive(path.substring(1) + "/");
  }

  static String fromWindows(String path) {
    String slashes = path.replace('\\', '/');
    if (slashes.startsWith("//")) {
      return UNC + slashes.substring(2);
    }
    return hasDrive(slashes) ? "/" + slashes : slashes;
  }

  private static boolean hasDrive(String path) {
    return path.startsWith(":/", 1) && Character.isLetter(path.charAt(0));
  }
}
