package dev.skep.cli.client;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;

/**
 * A Unix socket connection with read and write timeouts. It uses non-blocking I/O, because blocking
 * Unix domain channels do not support timeouts.
 */
final class UnixChannel extends DaemonChannel {
  private final SocketChannel channel;
  private final Selector selector;
  private final DaemonAddress.LocalSocket socket;
  private final String target;
  private Duration timeout;
  private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES).limit(0);

  private UnixChannel(
      SocketChannel channel,
      Selector selector,
      DaemonAddress.LocalSocket socket,
      String target,
      Duration timeout) {
    this.socket = socket;
    this.target = target;
    this.channel = channel;
    this.selector = selector;
    this.timeout = timeout;
  }

  /**
   * Connects to a Unix socket.
   *
   * @param target describes the daemon for error messages
   * @param timeout the timeout for each read or write
   */
  static UnixChannel connect(Path socket, String target, Duration timeout) throws IOException {
    return connect(new DaemonAddress.LocalSocket(socket, ""), target, timeout);
  }

  static UnixChannel connect(DaemonAddress.LocalSocket socket, String target, Duration timeout)
      throws IOException {
    SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX);
    try {
      channel.connect(UnixDomainSocketAddress.of(socket.path()));
      channel.configureBlocking(false);
      return new UnixChannel(channel, Selector.open(), socket, target, timeout);
    } catch (IOException | RuntimeException e) {
      channel.close();
      throw e;
    }
  }

  @Override
  void send(byte[] bytes, int count) throws IOException {
    ByteBuffer remaining = ByteBuffer.wrap(bytes, 0, count);
    while (remaining.hasRemaining()) {
      if (channel.write(remaining) == 0) {
        await(SelectionKey.OP_WRITE);
      }
    }
  }

  @Override
  void shutdownOutput() throws IOException {
    channel.shutdownOutput();
  }

  @Override
  void disableTimeout() throws IOException {
    selector.close();
    channel.configureBlocking(true);
  }

  @Override
  public int read() throws IOException {
    return fill() ? buffer.get() & 0xFF : -1;
  }

  @Override
  public int read(byte[] bytes, int offset, int length) throws IOException {
    if (length == 0) {
      return 0;
    }
    if (!fill()) {
      return -1;
    }
    int count = Math.min(length, buffer.remaining());
    buffer.get(bytes, offset, count);
    return count;
  }

  @Override
  DaemonAddress address() {
    return socket;
  }

  @Override
  String describeTarget() {
    return target;
  }

  @Override
  Duration timeout() {
    return timeout;
  }

  @Override
  void setTimeout(Duration timeout) {
    this.timeout = timeout;
  }

  @Override
  boolean isIdle() {
    try {
      return !buffer.hasRemaining() && channel.read(ByteBuffer.allocate(1)) == 0;
    } catch (IOException reset) {
      return false;
    }
  }

  private boolean fill() throws IOException {
    if (buffer.hasRemaining()) {
      return true;
    }
    buffer.clear();
    try {
      int count = channel.read(buffer);
      while (count == 0) {
        await(SelectionKey.OP_READ);
        count = channel.read(buffer);
      }
      return count > 0;
    } finally {
      buffer.flip();
    }
  }

  private void await(int operation) throws IOException {
    channel.register(selector, operation);
    if (selector.select(timeout.toMillis()) == 0) {
      throw timedOut(timeout);
    }
    selector.selectedKeys().clear();
  }

  @Override
  public void close() throws IOException {
    selector.close();
    channel.close();
  }
}
