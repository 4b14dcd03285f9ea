package dev.skep.manifests.input;

import dev.skep.api.Bytes;
import dev.skep.api.value.EncryptedFormat;
import dev.skep.manifests.values.EnvFile;
import dev.skep.manifests.values.InvalidValueException;
import java.io.IOException;

/**
 * The external context of a manifest: its base directory, variables and referenced files.
 *
 * @param directory the absolute base directory for relative paths
 * @param variables the variables that the manifest can reference
 * @param files reads referenced files
 */
public record FileContext(String directory, Environment variables, ReferencedFiles files) {
  /**
   * Returns the text of the env file with the given absolute path.
   *
   * @throws InvalidValueException if the file is too large, encrypted or not valid UTF-8
   */
  public String readEnvFile(String path) throws IOException, InvalidValueException {
    files.declareContent(path);
    Bytes content = files.read(path, EnvFile.MAX_BYTES + 1);
    if (content.length() > EnvFile.MAX_BYTES) {
      throw new InvalidValueException("the file is larger than " + EnvFile.MAX_BYTES + " bytes");
    }
    if (EncryptedFormat.of(content).isPresent()) {
      throw new InvalidValueException(
          "the file is encrypted, but environment variables are stored as plain text; mount it"
              + " with 'secrets' instead"
              + (path.endsWith("/.env") ? ", under a name other than .env" : ""));
    }
    return EnvFile.text(content);
  }

  /** Returns a copy with the given base directory. */
  public FileContext withDirectory(String newDirectory) {
    return new FileContext(newDirectory, variables, files);
  }

  /**
   * Resolves a path in a manifest to an absolute path. A leading {@code ~} expands to the home
   * directory, and a relative path is resolved against the base directory, including its {@code .}
   * and {@code ..} segments. An absolute path is returned unchanged.
   */
  public String absolute(String path) {
    return absoluteWithoutHome(expandHome(path));
  }

  /**
   * Resolves a path to an absolute path without expanding {@code ~}. Windows syntax is accepted if
   * the base directory is on a Windows client.
   */
  public String absoluteWithoutHome(String path) {
    String unix = ClientPaths.hasWindowsRoot(directory) ? ClientPaths.fromWindows(path) : path;
    return unix.startsWith("/") ? unix : UnixPath.clean(directory + "/" + unix);
  }

  /** Replaces a leading {@code ~} with the home directory if {@code HOME} is set. */
  public String expandHome(String path) {
    return path.startsWith("~")
        ? variables.lookup("HOME").map(home -> home + path.substring(1)).orElse(path)
        : path;
  }
}
