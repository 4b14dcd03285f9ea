package dev.skep.cli.command.container;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import dev.skep.cli.platform.PrivateFiles;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermission;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A temporary directory that holds a download until it is complete, so that a failed transfer
 * leaves the destination unchanged.
 */
final class StagedCopy implements AutoCloseable {
  private final Path destination;
  private final Path staging;
  private boolean closed;

  /** Creates the directory on the filesystem of the file or directory to create or update. */
  StagedCopy(Path destination) throws IOException {
    this.destination = destination;
    Path parent =
        Files.isDirectory(destination, NOFOLLOW_LINKS)
            ? destination
            : destination.resolveSibling("");
    try {
      this.staging = Files.createTempDirectory(parent, ".skep-");
    } catch (AccessDeniedException e) {
      throw new IOException("no permission to write to " + parent, e);
    }
  }

  /**
   * Returns the directory to extract into. Its parent stays private if an archive sets its mode.
   */
  Path directory() throws IOException {
    return Files.createDirectories(staging.resolve("content"));
  }

  /**
   * Moves an extracted entry to the destination. Directories are merged, and symbolic links are
   * never followed.
   *
   * @param name the entry, as for {@link TarProcess#unpack}
   * @throws IOException if a file would replace a directory, or vice versa
   */
  synchronized void commit(String name) throws IOException {
    if (closed) {
      throw new IOException("interrupted");
    }
    move(TarProcess.selectsAll(name) ? directory() : directory().resolve(name), destination);
  }

  private static void move(Path from, Path to) throws IOException {
    boolean directory = Files.isDirectory(from, NOFOLLOW_LINKS);
    boolean exists = Files.exists(to, NOFOLLOW_LINKS);
    if (exists && directory != Files.isDirectory(to, NOFOLLOW_LINKS)) {
      throw new IOException(to + (directory ? " is not a directory" : " is a directory"));
    }
    if (!directory) {
      try {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
      } catch (AtomicMoveNotSupportedException e) {
        // Another filesystem is mounted below the destination.
        try (StagedCopy nested = new StagedCopy(to)) {
          Path copy = Files.move(from, nested.directory().resolve("file"));
          Files.move(copy, to, StandardCopyOption.ATOMIC_MOVE);
        }
      }
    } else if (exists) {
      for (Path child : unlockAndList(from)) {
        move(child, to.resolve(from.relativize(child)));
      }
    } else if (PrivateFiles.isPosix(from) && !Files.isWritable(from)) {
      // Only a writable directory can get a new parent.
      Set<PosixFilePermission> mode = Files.getPosixFilePermissions(from);
      var _ = from.toFile().setWritable(true);
      moveNewDirectory(from, to);
      Files.setPosixFilePermissions(to, mode);
    } else {
      moveNewDirectory(from, to);
    }
  }

  private static void moveNewDirectory(Path from, Path to) throws IOException {
    try {
      Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    } catch (AtomicMoveNotSupportedException e) {
      FileTime modified = Files.getLastModifiedTime(from);
      move(from, Files.copy(from, to, StandardCopyOption.COPY_ATTRIBUTES));
      Files.setLastModifiedTime(to, modified);
    }
  }

  /** Lists a staged directory, and allows its entries to be removed even if it was read-only. */
  private static List<Path> unlockAndList(Path directory) throws IOException {
    var _ = directory.toFile().setWritable(true);
    try (Stream<Path> children = Files.list(directory)) {
      return children.toList();
    }
  }

  private static void delete(Path path) throws IOException {
    if (Files.isDirectory(path, NOFOLLOW_LINKS)) {
      for (Path child : unlockAndList(path)) {
        delete(child);
      }
    }
    Files.deleteIfExists(path);
  }

  /** Deletes the temporary directory. Any thread can call this method. */
  @Override
  public synchronized void close() {
    closed = true;
    try {
      delete(staging);
    } catch (IOException e) {
      // A leftover directory does not change the outcome of the copy.
    }
  }
}
