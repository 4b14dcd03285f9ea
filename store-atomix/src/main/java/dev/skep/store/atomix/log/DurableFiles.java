package dev.skep.store.atomix.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Utility methods for durable file I/O. */
public final class DurableFiles {
  private DurableFiles() {}

  /**
   * Syncs a directory so that file creations, renames and deletions in it survive a power failure.
   */
  public static void syncDirectory(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  /** Syncs a file's parent directory so that changes to the directory survive a power failure. */
  public static void syncDirectoryOf(Path file) throws IOException {
    Path parent = file.toAbsolutePath().getParent();
    if (parent != null) {
      syncDirectory(parent);
    }
  }

  /**
   * Writes all remaining bytes at the given position. A single write call may be incomplete if the
   * disk is nearly full.
   */
  public static void writeFully(FileChannel channel, ByteBuffer bytes, long position)
      throws IOException {
    long offset = position;
    while (bytes.hasRemaining()) {
      offset += channel.write(bytes, offset);
    }
  }

  /** Reads from the given position until the buffer is full or the end of the file is reached. */
  public static void readFully(FileChannel channel, ByteBuffer buffer, long position)
      throws IOException {
    long offset = position;
    while (buffer.hasRemaining()) {
      int read = channel.read(buffer, offset);
      if (read < 0) {
        return;
      }
      offset += read;
    }
  }
}
