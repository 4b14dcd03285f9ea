package dev.skep.manifests;

import dev.skep.api.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;

/**
 * Provides the files that a manifest can reference, such as env files and the contents of secrets
 * and configs.
 */
@FunctionalInterface
public interface ReferencedFiles {
  /**
   * Reads a file.
   *
   * @param path the absolute path of the file
   * @param maxBytes the maximum number of bytes to return; longer content is truncated
   * @throws java.nio.file.NoSuchFileException if the file does not exist
   * @throws IOException if the file cannot be read; the message gives the reason
   */
  Bytes read(String path, int maxBytes) throws IOException;

  /**
   * Returns an instance that reads from the local file system with the permissions of this process.
   */
  static ReferencedFiles onDisk() {
    return (path, maxBytes) -> {
      try (InputStream in = Files.newInputStream(Path.of(path))) {
        return Bytes.of(in.readNBytes(maxBytes));
      } catch (AccessDeniedException e) {
        throw new IOException("permission denied", e);
      } catch (InvalidPathException e) {
        throw new IOException(e.getReason(), e);
      }
    };
  }
}
