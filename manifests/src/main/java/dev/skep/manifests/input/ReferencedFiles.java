package dev.skep.manifests.input;

import dev.skep.api.Bytes;
import dev.skep.manifests.values.InvalidValueException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;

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
   * @throws NoSuchFileException if the file does not exist
   * @throws IOException if the file cannot be read; the message gives the reason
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

  /**
   * Returns an instance that reads from the local file system with the permissions of this process.
   */
  static ReferencedFiles onDisk() {
    return onDisk(FileSystems.getDefault());
  }

  /** Returns an instance that reads from the given file system. */
  static ReferencedFiles onDisk(FileSystem files) {
    return (path, maxBytes) -> {
      try (InputStream in = Files.newInputStream(ClientPaths.toLocal(path, files))) {
        return Bytes.of(in.readNBytes(maxBytes));
      } catch (AccessDeniedException e) {
        throw new IOException("permission denied", e);
      } catch (InvalidPathException e) {
        throw new IOException(e.getReason(), e);
      }
    };
  }
}
