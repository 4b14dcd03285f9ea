package dev.skep.cli.client;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/**
 * A hijacked HTTP connection that carries a raw bidirectional stream through the daemon. One thread
 * may read while another writes. Reads and writes have no timeout.
 */
public final class HijackedConnection implements Closeable {
  private final DaemonChannel channel;
  private final InputStream input;
  private volatile boolean sentAll;

  HijackedConnection(DaemonChannel channel, InputStream input) {
    this.channel = channel;
    this.input = input;
  }

  /**
   * Returns the stream of data from the remote side, which ends when that side closes its output.
   */
  public InputStream input() {
    return input;
  }

  /** Sends the first {@code count} bytes of the array. */
  public void send(byte[] bytes, int count) throws IOException {
    channel.send(bytes, count);
  }

  /** Sends the entire stream and then half-closes the connection. */
  public void sendAll(InputStream source) throws IOException {
    byte[] buffer = new byte[DaemonChannel.BUFFER_BYTES];
    for (int count = source.read(buffer); count >= 0; count = source.read(buffer)) {
      channel.send(buffer, count);
    }
    channel.shutdownOutput();
  }

  /**
   * Like {@link #sendAll}, but each part starts with its length. An empty part marks the end, so
   * that the receiver can distinguish it from a lost connection.
   */
  public void sendFrames(InputStream source) throws IOException {
    ByteBuffer frame = ByteBuffer.allocate(DaemonChannel.BUFFER_BYTES);
    int count;
    do {
      count =
          Math.max(0, source.read(frame.array(), Integer.BYTES, frame.capacity() - Integer.BYTES));
      channel.send(frame.putInt(0, count).array(), Integer.BYTES + count);
    } while (count > 0);
    sentAll = true;
    channel.shutdownOutput();
  }

  /** Returns whether {@link #sendFrames} has reached the end of its stream. */
  public boolean hasSentAll() {
    return sentAll;
  }

  /** Returns the reason for a failed read or write, including the revocation of the token. */
  public String explain(IOException failure) {
    return channel.explain(failure);
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
