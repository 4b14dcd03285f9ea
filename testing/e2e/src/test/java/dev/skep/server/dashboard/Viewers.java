package dev.skep.server.dashboard;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Simulates the load that open dashboard pages put on a manager. Each viewer follows the watch
 * stream and polls node usage every ten seconds.
 */
final class Viewers {
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(10);
  private static final int BUFFER_BYTES = 16 * 1024;

  private final Path socket;
  private final AtomicLong bytes = new AtomicLong();
  private final CountDownLatch connected;

  private Viewers(Path socket, int count) {
    this.socket = socket;
    this.connected = new CountDownLatch(count);
  }

  /**
   * Starts the viewers. Each time a line is read from standard input, prints the total number of
   * bytes received so far.
   */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    int count = Integer.parseInt(arguments[1]);
    Viewers viewers = new Viewers(Path.of(arguments[0]), count);
    for (int i = 0; i < count; i++) {
      Duration initialDelay = POLL_INTERVAL.multipliedBy(i).dividedBy(count);
      Thread.startVirtualThread(viewers::follow);
      Thread.startVirtualThread(() -> viewers.pollUsage(initialDelay));
    }
    viewers.connected.await();
    System.out.println("all viewers are connected");
    while (System.in.read() >= 0) {
      System.out.println(viewers.bytes.get());
    }
    System.exit(0);
  }

  private void follow() {
    get(
        "/watch?objects=true",
        """
        Connection: Upgrade
        Upgrade: websocket
        Sec-WebSocket-Version: 13
        Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==
        """,
        connected::countDown);
  }

  private void pollUsage(Duration initialDelay) {
    try {
      Thread.sleep(initialDelay);
      while (true) {
        get("/usage?tasks=false", "Connection: close\n", () -> {});
        Thread.sleep(POLL_INTERVAL);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void get(String path, String headers, Runnable onData) {
    String head = "GET /skep/v1%s HTTP/1.1\nHost: localhost\n%s\n".formatted(path, headers);
    try (SocketChannel manager = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      manager.connect(UnixDomainSocketAddress.of(socket));
      manager.write(
          ByteBuffer.wrap(head.replace("\n", "\r\n").getBytes(StandardCharsets.US_ASCII)));
      ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
      for (int read = manager.read(buffer); read >= 0; read = manager.read(buffer.clear())) {
        bytes.addAndGet(read);
        onData.run();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
