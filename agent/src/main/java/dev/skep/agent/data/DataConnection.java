package dev.skep.agent.data;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * An encrypted byte stream between two authenticated nodes. One thread can read while another one
 * writes. Both block and run the cipher, so use platform threads and never an event loop.
 *
 * <p>A connection can be idle, or wait for a slow reader, for any time. It fails about 30 seconds
 * after the peer's daemon, a relay, or the network stops responding.
 */
public interface DataConnection extends Closeable {
  /**
   * Returns the buffered input. It ends only if the peer has called {@link #closeOutput}, and
   * throws an {@link IOException} if the data is truncated or modified. Closing it has no effect.
   */
  InputStream input();

  /**
   * Returns the unbuffered output, which is fastest with 64 KiB writes. Closing it has no effect.
   */
  OutputStream output();

  /** Marks the output as complete. The input stays open. This method can block like a write. */
  void closeOutput() throws IOException;

  /**
   * Closes the connection without blocking, and fails the reads and writes of other threads. The
   * peer still receives the completed writes, unless it keeps sending data.
   */
  @Override
  void close();
}
