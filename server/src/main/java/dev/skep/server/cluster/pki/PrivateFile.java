package dev.skep.server.cluster.pki;

import java.io.IOException;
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
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Manages files and directories that only the user running skepd can read. Writes are atomic and
 * durable: after a crash, a file contains either the old or the new content, and the new content is
 * on disk when the method returns.
 */
public final class PrivateFile {
  private static final FileAttribute<Set<PosixFilePermission>> FILE_PERMISSIONS =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
  private static final FileAttribute<Set<PosixFilePermission>> DIRECTORY_PERMISSIONS =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));

  private PrivateFile() {}

  /**
   * Writes a file in an existing directory. An interrupt is deferred until the write has completed.
   */
  public static void write(Path file, byte[] content) throws IOException {
    runUninterruptibly(() -> writeOnce(file, content));
  }

  private static void writeOnce(Path file, byte[] content) throws IOException {
    Path temporary = file.resolveSibling(file.getFileName() + ".next");
    Files.deleteIfExists(temporary);
    Files.createFile(temporary, FILE_PERMISSIONS);
    try (FileChannel channel = FileChannel.open(temporary, StandardOpenOption.WRITE)) {
      ByteBuffer buffer = ByteBuffer.wrap(content);
      while (buffer.hasRemaining()) {
        channel.write(buffer);
      }
      channel.force(true);
    }
    Files.move(
        temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    syncParent(file);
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
   * Atomically renames a file within a directory. The rename is on disk when this method returns.
   */
  public static void rename(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    runUninterruptibly(() -> syncParent(to));
  }

  /** Syncs the parent directory so that a file creation or rename survives a power failure. */
  private static void syncParent(Path file) throws IOException {
    @Nullable Path directory = file.toAbsolutePath().getParent();
    if (directory != null) {
      try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
        channel.force(true);
      }
    }
  }
}
