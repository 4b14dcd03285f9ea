package dev.skep.manifests.input;

import dev.skep.api.Bytes;
import dev.skep.api.value.FileArchive;
import dev.skep.manifests.values.InvalidValueException;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.NoSuchFileException;
import java.util.function.Supplier;

/**
 * Provides the files that a manifest can reference, such as env files and the contents of secrets
 * and configs.
 */
@FunctionalInterface
public interface ReferencedFiles {
  /** The prefix of the path under which {@link Inputs} and requests have the archive of a path. */
  String ARCHIVE_PREFIX = "archive:";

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
    return new DiskFiles(files);
  }

  /**
   * Returns a file or directory as an encoded {@link FileArchive}. Symbolic links are replaced with
   * their targets. By default, this validates the archive that a client has recorded.
   *
   * @param path the absolute path of the file or directory
   * @param project the absolute directory that symbolic links must not leave
   * @throws NoSuchFileException if the path does not exist
   * @throws IOException if it cannot be archived; the message gives the reason and the fix
   */
  default Bytes archive(String path, String project) throws IOException {
    return FileArchive.decode(read(ARCHIVE_PREFIX + path, FileArchive.MAX_BYTES)).encode();
  }

  /**
   * Reports that a manifest uses a path as content, for example as a mount or a build context. The
   * path is not necessarily read. By default, this does nothing.
   *
   * @param path the absolute path of the file or directory
   */
  default void declareContent(String path) {}

  /**
   * Resolves the symbolic links in the part of a normalized absolute path that exists. By default,
   * no links are known.
   */
  default String realPath(String path) {
    return path;
  }

  /** Returns whether an absolute path is known to be that of a regular file. */
  default boolean isFile(String path) {
    try {
      read(path, 1);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Returns the variables of an included project's env file. {@link Inputs} have only the variables
   * that are looked up, and neither the file's content nor the variables that it refers to.
   *
   * @param key identifies this use of the file, and is the same each time the manifests are read
   * @param parser reads and parses the file; it is not called if the variables were recorded
   */
  default Environment envFile(String key, Supplier<Environment> parser) {
    return parser.get();
  }

  /** Returns the error for a path that a symbolic link leads out of the project directory. */
  static IOException linkLeavesProject(String path) {
    return new IOException(
        path
            + " leaves the project directory through a symbolic link; replace the link with a copy");
  }

  /** Returns the error for a symbolic link whose target does not exist. */
  static IOException brokenLink(String path) {
    return new IOException(
        path + " is a symbolic link whose target does not exist; remove the link");
  }
}
