package dev.skep.api.value;

import java.util.Locale;

/**
 * Rules for the locations that identify where manifests come from. In a Git repository with a
 * remote, a location has the form {@code example.com/acme/shop.git/deploy}, which is the same in
 * every checkout. Any other location is an absolute path on the client.
 */
public final class SourceLocation {
  /** Maximum length of a location, which is stored with many objects. */
  public static final int MAX_LENGTH = 1_024;

  private SourceLocation() {}

  /**
   * Returns the location of a repository's top directory. It omits the scheme, the credentials and
   * the port, so that the SSH and HTTPS addresses of a repository have the same one.
   */
  public static String ofRepository(String url) {
    String address =
        url.contains("://")
            ? url.replaceFirst("^.*?://(.*@)?([^/]*?)(:\\d*)?/", "$2/")
            : url.replaceFirst("^(.*@)?([^/:]*):/*", "$2/");
    return address
            .replaceFirst("[?#].*", "")
            .replaceFirst("(/?\\.git)?/*$", "")
            .toLowerCase(Locale.ROOT)
        + ".git";
  }

  /** Returns whether a location is in a repository with a remote. */
  public static boolean isInRepository(String location) {
    return !location.startsWith("/") && (location + "/").contains(".git/");
  }

  /** Returns the location of a relative path in a directory, or the directory if it is empty. */
  public static String resolve(String directory, String path) {
    return path.isEmpty() ? directory : withSlash(directory) + path;
  }

  /** Returns whether a location is the given file or directory, or is below that directory. */
  public static boolean isWithin(String location, String root) {
    return location.equals(root) || location.startsWith(withSlash(root));
  }

  /** Returns the directory that contains a location. */
  public static String parent(String location) {
    return location.substring(
        0, Math.min(location.length(), Math.max(1, location.lastIndexOf('/'))));
  }

  /** Returns the last part of a location. */
  public static String name(String location) {
    return location.substring(location.lastIndexOf('/') + 1);
  }

  private static String withSlash(String directory) {
    return directory.endsWith("/") ? directory : directory + "/";
  }
}
