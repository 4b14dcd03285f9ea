package dev.skep.server.engineproxy;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** A fake Docker Engine whose responses are written by the test. */
final class FakeEngine implements AutoCloseable {
  private static final long TIMEOUT_SECONDS = 60;

  private final ServerSocketChannel server;
  private final BlockingQueue<RawConnection> connections = new LinkedBlockingQueue<>();
  private final Thread acceptThread;

  FakeEngine(Path path) throws IOException {
    server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    server.bind(UnixDomainSocketAddress.of(path));
    acceptThread = Thread.ofVirtual().start(this::accept);
  }

  private void accept() {
    try {
      while (true) {
        connections.add(RawConnection.of(server.accept()));
      }
    } catch (IOException closed) {
      // The test has closed the server.
    }
  }

  /** Waits for the next connection from the proxy and returns it. */
  RawConnection next() throws IOException {
    try {
      RawConnection next = connections.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      if (next == null) {
        throw new IOException("timed out waiting for the proxy to connect to the engine");
      }
      return next;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException(e);
    }
  }

  /**
   * Stops accepting connections. Waits for the accept thread to exit, because clients can still
   * connect until then.
   */
  @Override
  public void close() throws IOException {
    server.close();
    try {
      acceptThread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException(e);
    }
  }
}
