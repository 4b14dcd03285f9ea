package dev.skep.cli.client;

import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;

/** A connection to a daemon, whose reads are what it answers and end after a time. */
abstract class DaemonChannel extends InputStream {
  /** Room for the head of any answer and for most bodies. */
  static final int BUFFER_BYTES = 16 * 1024;

  /** Sends everything. */
  final void send(byte[] bytes) throws IOException {
    send(bytes, bytes.length);
  }

  /** Sends the first bytes. */
  abstract void send(byte[] bytes, int count) throws IOException;

  /** The other side may still answer. */
  abstract void endOutput() throws IOException;

  /** From now on a read or a write waits for as long as it takes. */
  abstract void beUnhurried() throws IOException;

  /** Closes it; a failure is a {@link DaemonException}. */
  final void hangUp() {
    try {
      close();
    } catch (IOException e) {
      throw DaemonException.unreachable("the connection did not close: " + e.getMessage());
    }
  }

  /** The daemon was silent for too long. */
  static final class SilenceException extends IOException {
    private static final long serialVersionUID = 1L;

    SilenceException(Duration patience) {
      super("no answer within " + patience.toSeconds() + " s");
    }
  }
}
