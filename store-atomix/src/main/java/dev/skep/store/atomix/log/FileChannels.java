package dev.skep.store.atomix.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/** Positional reads and writes that transfer a whole buffer. */
public final class FileChannels {
  private FileChannels() {}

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
