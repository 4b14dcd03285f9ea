package dev.skep.manifests.normalize;

import dev.skep.api.Bytes;
import dev.skep.manifests.values.InvalidValueException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Optional;
import java.util.function.Function;

/**
 * The external context of a manifest: its base directory, variables and referenced files.
 *
 * @param directory the absolute base directory for relative paths
 * @param variables returns the value of a variable, or empty if it is not set
 * @param files reads referenced files
 */
public record FileContext(
    String directory, Function<String, Optional<String>> variables, FileAccess files) {

  /** Reads the files that a manifest references. */
  @FunctionalInterface
  public interface FileAccess {
    /**
     * Reads a file, up to the given number of bytes.
     *
     * @throws IOException if the file cannot be read
     */
    Bytes read(String path, int maxBytes) throws IOException;

    /**
     * Reads a file that a manifest requires, up to the given number of bytes.
     *
     * @param description describes the file in error messages, for example {@code the file}
     * @throws InvalidValueException if the file cannot be read
     */
    default Bytes read(String description, String path, int maxBytes) throws InvalidValueException {
      try {
        return read(path, maxBytes);
      } catch (NoSuchFileException e) {
        throw new InvalidValueException(description + " " + path + " does not exist");
      } catch (IOException e) {
        throw new InvalidValueException(
            description + " " + path + " cannot be read: " + e.getMessage());
      }
    }
  }

  /**
   * Resolves a path in a manifest to an absolute path. A leading {@code ~} expands to the home
   * directory, and a relative path is resolved against the base directory, including its {@code .}
   * and {@code ..} segments. An absolute path is returned unchanged.
   */
  public String absolute(String path) {
    return absoluteWithoutHome(expandHome(path));
  }

  /** Resolves a path to an absolute path without expanding {@code ~}. */
  public String absoluteWithoutHome(String path) {
    return path.startsWith("/") ? path : UnixPath.clean(directory + "/" + path);
  }

  /** Replaces a leading {@code ~} with the home directory if {@code HOME} is set. */
  public String expandHome(String path) {
    return path.startsWith("~")
        ? variables.apply("HOME").map(home -> home + path.substring(1)).orElse(path)
        : path;
  }
}
