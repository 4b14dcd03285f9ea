package dev.skep.cli.client;

import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;

/** A connection to a daemon, exposed as an input stream of response bytes with a read timeout. */
abstract class DaemonChannel extends InputStream {
  /** Buffer size, large enough for any response header and for most bodies. */
  static final int BUFFER_BYTES = 16 * 1024;

  /** Sends the entire array. */
  final void send(byte[] bytes) throws IOException {
    send(bytes, bytes.length);
  }

  /** Sends the first {@code count} bytes of the array. */
  abstract void send(byte[] bytes, int count) throws IOException;

  /** Half-closes the connection. The remote side can still respond. */
  abstract void shutdownOutput() throws IOException;

  /** Returns the address that this channel is connected to. */
  abstract DaemonAddress address();

  /** Describes the daemon in the same way as the connector that opened this channel. */
  abstract String describeTarget();

  /** Returns the reason for a failed read or write. This can send a request to the daemon. */
  String explain(IOException failure) {
    return String.valueOf(failure.getMessage());
  }

  /** Converts a failed read or write to the error that the user sees. */
  final DaemonException failure(IOException cause) {
    return DaemonException.unreachable(
        "connection to " + describeTarget() + " failed: " + explain(cause));
  }

  /**
   * Returns whether the connection can be reused, which requires that the daemon has neither closed
   * it nor sent unexpected data.
   */
  abstract boolean isIdle();

  /** Returns the timeout for reads, unless it has been disabled. */
  abstract Duration timeout();

  /** Changes the timeout for subsequent reads. */
  abstract void setTimeout(Duration timeout) throws IOException;

  /** Disables the timeout for all subsequent reads and writes. */
  abstract void disableTimeout() throws IOException;

  /**
   * Closes the connection.
   *
   * @throws DaemonException if closing fails
   */
  final void disconnect() {
    try {
      close();
    } catch (IOException e) {
      throw DaemonException.unreachable("failed to close the connection: " + e.getMessage());
    }
  }

  /** Creates the exception for a daemon that did not respond within the timeout. */
  static IOException timedOut(Duration timeout) {
    return new IOException("no response within " + timeout.toSeconds() + " s");
  }
}
