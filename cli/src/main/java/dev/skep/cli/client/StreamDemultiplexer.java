package dev.skep.cli.client;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * Demultiplexes the output of a command that runs without a TTY. In Docker's API, standard output
 * and standard error share one connection, and each frame has an 8-byte header with the stream type
 * and the length.
 */
public final class StreamDemultiplexer {
  private static final int HEADER_PADDING_BYTES = 3;
  private static final int STDERR = 2;

  private StreamDemultiplexer() {}

  /** Copies each frame to the matching stream as soon as it arrives. */
  public static void copy(InputStream frames, OutputStream out, OutputStream err)
      throws IOException {
    DataInputStream in = new DataInputStream(frames);
    byte[] buffer = new byte[1 << 14];
    for (int stream = in.read(); stream >= 0; stream = in.read()) {
      in.skipNBytes(HEADER_PADDING_BYTES);
      OutputStream target = stream == STDERR ? err : out;
      long remaining = Integer.toUnsignedLong(in.readInt());
      while (remaining > 0) {
        int count = in.read(buffer, 0, (int) Math.min(remaining, buffer.length));
        if (count < 0) {
          throw new EOFException("connection closed in the middle of an output frame");
        }
        target.write(buffer, 0, count);
        remaining -= count;
      }
      target.flush();
    }
  }
}
