package dev.skep.api.util;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Replaces files atomically: readers see either the old or the new content. Only the owner can
 * access the files and directories that this class creates. A file must have one writer at a time.
 */
public final class AtomicFile {
  private static final FileAttribute<Set<PosixFilePermission>> FILE_PERMISSIONS =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
  private static final FileAttribute<Set<PosixFilePermission>> DIRECTORY_PERMISSIONS =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));

  private AtomicFile() {}

  /**
   * Replaces a file in an existing directory. The new content is on disk when this method returns.
   * An interrupt is deferred until the write has completed.
   */
  public static void write(Path file, byte[] content) throws IOException {
    runUninterruptibly(() -> writeTemporary(file, content, true));
    rename(temporary(file), file);
  }

  /**
   * Replaces a file without waiting for the disk. After a power failure, the file can be corrupt.
   */
  public static void writeWithoutSync(Path file, byte[] content) throws IOException {
    runUninterruptibly(() -> writeTemporary(file, content, false));
    Files.move(temporary(file), file, StandardCopyOption.ATOMIC_MOVE);
  }

  /** Deletes the temporary file that a crash during {@link #write} can leave next to a file. */
  public static void deleteTemporary(Path file) throws IOException {
    Files.deleteIfExists(temporary(file));
  }

  private static Path temporary(Path file) {
    return file.resolveSibling(file.getFileName() + ".next");
  }

  private static void writeTemporary(Path file, byte[] content, boolean sync) throws IOException {
    // A file left by a crash could have other permissions.
    deleteTemporary(file);
    try (FileChannel channel =
        FileChannel.open(
            temporary(file),
            Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
            FILE_PERMISSIONS)) {
      ByteBuffer buffer = ByteBuffer.wrap(content);
      while (buffer.hasRemaining()) {
        channel.write(buffer);
      }
      if (sync) {
        channel.force(true);
      }
    }
  }

  /**
   * Reads a required file as UTF-8. Invalid bytes are replaced instead of rejected, so that the
   * caller's parser can report a more specific error.
   */
  public static String read(Path file) throws IOException {
    try {
      return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    } catch (NoSuchFileException e) {
      throw new IOException(file + " is missing", e);
    }
  }

  private interface IoAction {
    void run() throws IOException;
  }

  /**
   * Runs a step to completion even if the thread is interrupted. An interrupt closes file channels,
   * which would leave the step half done.
   */
  private static void runUninterruptibly(IoAction step) throws IOException {
    boolean interrupted = Thread.interrupted();
    try {
      while (true) {
        try {
          step.run();
          return;
        } catch (ClosedByInterruptException e) {
          interrupted = true;
          // Clear the interrupt flag so that the retry's channel is not closed as well.
          Thread.interrupted();
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Creates a directory and any missing parent directories. */
  public static Path directory(Path directory) throws IOException {
    return Files.createDirectories(directory, DIRECTORY_PERMISSIONS);
  }

  /**
   * Atomically renames a file within a directory, and replaces an existing target. The rename is on
   * disk when this method returns.
   */
  public static void rename(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    syncParent(to);
  }

  /** Syncs the parent directory so that a file creation or rename survives a power failure. */
  public static void syncParent(Path file) throws IOException {
    @Nullable Path directory = file.toAbsolutePath().getParent();
    if (directory != null) {
      syncDirectory(directory);
    }
  }

  /**
   * Syncs a directory so that file creations, renames and deletions in it survive a power failure.
   */
  public static void syncDirectory(Path directory) throws IOException {
    if (directory.getFileSystem().getSeparator().equals("\\")) {
      return; // Java cannot open a directory on Windows.
    }
    runUninterruptibly(() -> {
      try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
        channel.force(true);
      }
    });
  }

  /**
   * Deletes a file or a directory with its contents, if it exists. Symbolic links in it are not
   * followed. This is not atomic: a failure can leave some of the files in place.
   */
  public static void deleteTree(Path root) throws IOException {
    if (!Files.exists(root)) {
      return;
    }
    try (Stream<Path> tree = Files.walk(root)) {
      for (Path path : tree.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }
}
