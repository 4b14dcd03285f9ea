package dev.skep.cli.platform;

import dev.skep.manifests.input.ClientPaths;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Finds programs in the {@code PATH}. {@link ProcessBuilder} ignores the {@code PATH} that it is
 * given. On Windows, it also misses scripts and prefers the working directory, which can be an
 * untrusted checkout.
 */
public final class Executables {
  private Executables() {}

  /**
   * Returns the absolute path of a program. Relative entries of the {@code PATH} are ignored.
   *
   * @throws IOException if the program is not found; the message is written for users
   */
  public static String find(String name, Map<String, String> environment) throws IOException {
    return find(name, environment, FileSystems.getDefault());
  }

  static String find(String name, Map<String, String> environment, FileSystem files)
      throws IOException {
    boolean windows = ClientPaths.isWindows(files);
    String path = environment.getOrDefault("PATH", "/usr/bin:/bin");
    for (String directory : windows ? path.replace("\"", "").split(";") : path.split(":")) {
      for (String suffix : windows ? List.of(".exe", ".cmd", ".bat") : List.of("")) {
        try {
          Path file = files.getPath(directory, name + suffix);
          if (file.isAbsolute()
              && Files.isRegularFile(file)
              && (windows || Files.isExecutable(file))) {
            return file.toString();
          }
        } catch (InvalidPathException e) {
          break; // Shells also skip malformed entries.
        }
      }
    }
    throw new IOException("'" + name + "' was not found; install it or add it to the PATH");
  }
}
