package dev.skep.net.ports;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Waits for the connections and datagrams of all published ports on one thread, so that an idle
 * port costs only its socket. This class is thread-safe.
 */
final class RelaySelector implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RelaySelector.class);

  /** Reads from a listening socket that is ready. */
  interface Handler {
    /**
     * Takes one connection or datagram, without waiting for a peer.
     *
     * @param buffer an empty direct buffer for one datagram, which all ports share
     */
    void onReady(ByteBuffer buffer);
  }

  private final Selector selector;
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(UdpRelay.MAX_DATAGRAM_BYTES);

  private RelaySelector(Selector selector) {
    this.selector = selector;
  }

  /** Starts the thread. */
  static RelaySelector start() throws IOException {
    RelaySelector started = new RelaySelector(Selector.open());
    Thread.ofPlatform().name("skep-ports").daemon().start(started::run);
    return started;
  }

  /** Starts to serve a listening socket. The socket is closed if this fails. */
  void register(SelectableChannel listener, Handler handler) throws IOException {
    int operations = listener.validOps() & (SelectionKey.OP_ACCEPT | SelectionKey.OP_READ);
    try {
      listener.configureBlocking(false).register(selector, operations, handler);
    } catch (IOException e) {
      listener.close();
      throw e;
    }
    selector.wakeup();
  }

  /**
   * Stops serving a socket, and waits for its handler. Closing the socket afterward releases its
   * port immediately, which the JDK postpones for a registered socket.
   */
  synchronized void unregister(SelectableChannel listener) {
    SelectionKey key = listener.keyFor(selector);
    if (key != null) {
      key.cancel();
      try {
        selector.wakeup().selectNow(_ -> {});
      } catch (IOException e) {
        throw new UncheckedIOException("cannot stop serving a published port", e);
      }
    }
  }

  /** The lock postpones the next selection until {@link #unregister} has finished its own. */
  private synchronized boolean isOpen() {
    return selector.isOpen();
  }

  private void run() {
    while (isOpen()) {
      try {
        selector.select(key -> ((Handler) key.attachment()).onReady(buffer.clear()));
      } catch (ClosedSelectorException e) {
        return;
      } catch (IOException | RuntimeException e) {
        LOG.warn("failed to serve a published port", e);
      }
    }
  }

  @Override
  public void close() {
    Relay.closeQuietly(selector);
  }
}
