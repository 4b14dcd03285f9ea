package dev.skep.server.cluster.data;

import dev.skep.agent.data.DataConnection;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A blocking TLS stream on a non-blocking socket. Unlike an {@code SSLSocket}, it transfers several
 * records per system call, closes during a blocked write, and always reports truncation.
 *
 * <p>Both ends send heartbeats, because the kernel of a frozen peer or relay still answers TCP
 * keepalives. A heartbeat is a zero byte between two TLS records, which never start with zero.
 *
 * <p>The buffers are in read mode. The two network buffers are their own locks, and no thread waits
 * for the network while it holds one.
 */
final class TlsConnection implements DataConnection {
  /** Larger than any TLS record. */
  private static final int RECORD_BYTES = 17 << 10;

  /** Holds the five records of a 64 KiB write, and a response to the peer's key update. */
  private static final int BUFFER_BYTES = 6 * RECORD_BYTES;

  private static final byte HEARTBEAT = 0;
  private static final int HEARTBEATS_PER_TIMEOUT = 6;

  /** How long a slow peer can take to read the data that was written before the close. */
  private static final Duration MAX_LINGER = Duration.ofMinutes(10);

  private static final Logger LOG = LoggerFactory.getLogger(TlsConnection.class);

  private final SocketChannel socket;
  private final Selector readable;
  private final Selector writable;
  private final LongConsumer onReceived;
  private final ByteBuffer incoming = ByteBuffer.allocate(BUFFER_BYTES).flip();
  private final ByteBuffer outgoing = ByteBuffer.allocate(BUFFER_BYTES).flip();
  private final ByteBuffer plaintext = ByteBuffer.allocate(RECORD_BYTES).flip();
  private final InputStream input = new Input();
  private final OutputStream output = new Output();
  private final CountDownLatch closed = new CountDownLatch(1);
  private final AtomicInteger missedHeartbeats = new AtomicInteger();

  /** Why all reads and writes fail, or null. */
  private final AtomicReference<@Nullable String> failure = new AtomicReference<>();

  /** Why no more bytes can arrive, or null. The buffered ones can still be read. */
  private volatile @Nullable String disconnection;

  private SSLEngine engine;
  private boolean inputComplete;

  /**
   * @param socket a connected socket, which the caller closes after this connection
   * @param onReceived counts the bytes that arrive
   */
  TlsConnection(SocketChannel socket, SSLEngine engine, LongConsumer onReceived)
      throws IOException {
    this.socket = socket;
    this.engine = engine;
    this.onReceived = onReceived;
    socket.setOption(StandardSocketOptions.TCP_NODELAY, true).configureBlocking(false);
    this.readable = selector(SelectionKey.OP_READ);
    try {
      this.writable = selector(SelectionKey.OP_WRITE);
    } catch (IOException e) {
      readable.close();
      throw e;
    }
  }

  private Selector selector(int operation) throws IOException {
    Selector selector = Selector.open();
    try {
      socket.register(selector, operation);
      return selector;
    } catch (IOException e) {
      selector.close();
      throw e;
    }
  }

  /** Abandons the TLS session without a message, so that another handshake can follow. */
  void replaceEngine(SSLEngine next) {
    engine = next;
    // Data of the previous session must not appear to come from the next peer.
    plaintext.limit(0);
    inputComplete = false;
  }

  /** Runs a handshake, or updates the keys of an established session. It has no timeout. */
  SSLSession handshake() throws IOException {
    engine.beginHandshake();
    continueHandshake();
    flush();
    while (engine.getHandshakeStatus() == SSLEngineResult.HandshakeStatus.NEED_UNWRAP) {
      if (!decrypt()) {
        awaitBytes();
      }
      flush();
    }
    return engine.getSession();
  }

  /** Performs the steps of a handshake or a key update that need no input. */
  private void continueHandshake() throws SSLException {
    while (true) {
      switch (engine.getHandshakeStatus()) {
        case NEED_TASK -> engine.getDelegatedTask().run();
        case NEED_WRAP -> {
          if (!encrypt(ByteBuffer.allocate(0))) {
            return;
          }
        }
        default -> {
          return;
        }
      }
    }
  }

  /** Appends a record to the outgoing bytes, and returns false if the engine produced none. */
  private boolean encrypt(ByteBuffer data) throws SSLException {
    synchronized (outgoing) {
      if (!outgoing.hasRemaining()) {
        outgoing.limit(0);
      }
      int start = outgoing.position();
      outgoing.position(outgoing.limit()).limit(BUFFER_BYTES);
      try {
        SSLEngineResult result = engine.wrap(data, outgoing);
        if (result.getStatus() == SSLEngineResult.Status.BUFFER_OVERFLOW) {
          throw new SSLException("too many key updates");
        }
        return result.bytesProduced() > 0;
      } finally {
        outgoing.flip().position(start);
      }
    }
  }

  /** Replaces the plaintext with that of the next record, or returns false if it is incomplete. */
  private boolean decrypt() throws IOException {
    try {
      SSLEngineResult result;
      synchronized (incoming) {
        skipHeartbeats();
        if (!incoming.hasRemaining()) {
          return false;
        }
        result = engine.unwrap(incoming, plaintext.clear());
        plaintext.flip();
      }
      continueHandshake();
      return switch (result.getStatus()) {
        case OK -> true;
        case BUFFER_UNDERFLOW -> false;
        case BUFFER_OVERFLOW -> throw new SSLException("the record is too large");
        case CLOSED -> {
          if (result.bytesConsumed() == 0) {
            throw new SSLException("the session has ended");
          }
          inputComplete = true;
          yield true;
        }
      };
    } catch (SSLException e) {
      String message = "TLS failed on the data connection: " + e.getMessage();
      fail(message);
      throw new IOException(message, e);
    }
  }

  private void skipHeartbeats() {
    while (incoming.hasRemaining() && incoming.get(incoming.position()) == HEARTBEAT) {
      incoming.get();
    }
  }

  /** Reads from the socket without blocking, and returns whether anything changed. */
  private boolean receive() {
    synchronized (incoming) {
      skipHeartbeats();
      try {
        int count = socket.read(incoming.compact());
        if (count < 0) {
          disconnection = "the data connection was closed by the other node or a relay";
        } else if (count > 0) {
          missedHeartbeats.set(0);
          onReceived.accept(count);
        }
        return count != 0;
      } catch (IOException e) {
        disconnection = describeLoss(e);
        return true;
      } finally {
        incoming.flip();
      }
    }
  }

  private static String describeLoss(IOException cause) {
    return "the data connection was lost"
        + (cause.getMessage() == null ? "" : ": " + cause.getMessage());
  }

  private boolean isInputFull() {
    synchronized (incoming) {
      return incoming.remaining() == BUFFER_BYTES;
    }
  }

  /** Waits until it is worth decrypting again. */
  private void awaitBytes() throws IOException {
    checkUsable();
    yieldIfVirtual();
    if (disconnection != null) {
      // The monitor may have received the last bytes since the previous attempt.
      if (!decrypt()) {
        throw new IOException(disconnection);
      }
    } else if (!receive()) {
      await(readable);
    }
  }

  /** Writes to the socket without blocking, and returns whether all bytes are sent. */
  private boolean send() throws IOException {
    synchronized (outgoing) {
      if (outgoing.hasRemaining()) {
        if (disconnection != null) {
          throw new IOException(disconnection);
        }
        try {
          socket.write(outgoing);
        } catch (IOException e) {
          checkUsable();
          throw new IOException(describeLoss(e), e);
        }
      }
      return !outgoing.hasRemaining();
    }
  }

  private void flush() throws IOException {
    while (!send()) {
      await(writable);
    }
  }

  private void await(Selector selector) throws IOException {
    try {
      selector.select(_ -> {});
    } catch (ClosedSelectorException e) {
      // The failure or the disconnection has the reason.
    }
    checkUsable();
  }

  private void checkUsable() throws IOException {
    if (Thread.currentThread().isInterrupted()) {
      close();
      throw new InterruptedIOException("the transfer was canceled");
    }
    if (failure.get() != null) {
      throw new IOException(failure.get());
    }
  }

  /** Virtual threads are not preempted, so a fast transfer would occupy its carrier thread. */
  @SuppressWarnings("ThreadPriorityCheck")
  private static void yieldIfVirtual() {
    if (Thread.currentThread().isVirtual()) {
      Thread.yield();
    }
  }

  /**
   * Exchanges heartbeats until the socket is no longer needed. An interrupt aborts the connection.
   *
   * @param timeout how long the peer can be silent
   */
  void monitor(Duration timeout) {
    long interval = timeout.toMillis() / HEARTBEATS_PER_TIMEOUT;
    try {
      while (!closed.await(interval, TimeUnit.MILLISECONDS)) {
        if (receive()) {
          readable.wakeup();
        }
        if (disconnection != null) {
          closeSelectors();
          return;
        }
        // Heartbeats cannot arrive while this node's reader is behind.
        if (!isInputFull() && missedHeartbeats.incrementAndGet() > HEARTBEATS_PER_TIMEOUT) {
          fail(
              "the data connection timed out: the other node or a relay has not responded for %d s"
                  .formatted(timeout.toSeconds()));
          return;
        }
        sendHeartbeat();
      }
      linger(timeout);
    } catch (InterruptedException e) {
      close();
    }
  }

  private void sendHeartbeat() {
    synchronized (outgoing) {
      if (!outgoing.hasRemaining()) {
        outgoing.clear().put(HEARTBEAT).flip();
      }
      try {
        send();
        writable.wakeup();
      } catch (IOException e) {
        LOG.debug("failed to send a heartbeat: {}", e.getMessage());
      }
    }
  }

  /**
   * Waits for the peer to close. If a heartbeat reached a closed socket, the kernel would reset the
   * connection and discard the unsent data. A peer that keeps sending data gets that reset.
   */
  private void linger(Duration timeout) {
    long deadline = System.nanoTime() + MAX_LINGER.toNanos();
    try (Selector selector = selector(SelectionKey.OP_READ)) {
      socket.shutdownOutput();
      while (disconnection == null
          && !isInputFull()
          && System.nanoTime() - deadline < 0
          && selector.select(_ -> {}, timeout.toMillis()) > 0) {
        receive();
      }
    } catch (IOException e) {
      LOG.debug("the data connection was lost while closing: {}", e.toString());
    }
  }

  @Override
  public InputStream input() {
    return input;
  }

  @Override
  public OutputStream output() {
    return output;
  }

  @Override
  public void closeOutput() throws IOException {
    checkUsable();
    engine.closeOutbound();
    continueHandshake();
    try {
      flush();
    } catch (IOException e) {
      // A peer that knows the length of the data can close first, which is not an error.
      checkUsable();
    }
  }

  @Override
  public void close() {
    fail("the data connection is closed");
  }

  private void fail(String reason) {
    failure.compareAndSet(null, reason);
    closeSelectors();
    closed.countDown();
  }

  private void closeSelectors() {
    try (writable) {
      readable.close();
    } catch (IOException e) {
      LOG.debug("failed to close a selector", e);
    }
  }

  private final class Input extends InputStream {
    @Override
    public int read() throws IOException {
      return awaitPlaintext() ? plaintext.get() & 0xff : -1;
    }

    @Override
    public int read(byte[] data, int offset, int length) throws IOException {
      if (length == 0) {
        return 0;
      }
      if (!awaitPlaintext()) {
        return -1;
      }
      int done = 0;
      do {
        int count = Math.min(length - done, plaintext.remaining());
        plaintext.get(data, offset + done, count);
        done += count;
      } while (done < length && !inputComplete && decrypt());
      return done;
    }

    private boolean awaitPlaintext() throws IOException {
      checkUsable();
      while (!plaintext.hasRemaining() && !inputComplete) {
        if (!decrypt()) {
          awaitBytes();
        }
      }
      return plaintext.hasRemaining();
    }

    @Override
    public int available() {
      return plaintext.remaining();
    }
  }

  private final class Output extends OutputStream {
    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value});
    }

    @Override
    public void write(byte[] data, int offset, int length) throws IOException {
      ByteBuffer source = ByteBuffer.wrap(data, offset, length);
      while (source.hasRemaining()) {
        checkUsable();
        synchronized (outgoing) {
          while (source.hasRemaining() && hasRoom()) {
            if (!encrypt(source)) {
              throw new IOException("the output of the data connection is closed");
            }
          }
        }
        TlsConnection.this.flush();
        yieldIfVirtual();
      }
    }

    private boolean hasRoom() {
      return !outgoing.hasRemaining() || outgoing.limit() <= BUFFER_BYTES - 2 * RECORD_BYTES;
    }
  }
}
