package dev.skep.cli.command.dashboard;

import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.client.HijackedConnection;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;

/** Proxies permitted browser requests to the daemon, one request per connection. */
final class DashboardProxy {
  /** Maximum number of concurrent connections. A browser typically opens six. */
  private static final int MAX_CONNECTIONS = 256;

  private static final Duration HEADER_TIMEOUT = Duration.ofSeconds(10);
  private static final int BUFFER_BYTES = 16 * 1024;
  private static final Duration ACCEPT_RETRY_DELAY = Duration.ofMillis(100);

  private final BrowserRequestFilter filter;
  private final DaemonClient daemon;
  private final InstantSource clock;
  private final Semaphore connectionPermits = new Semaphore(MAX_CONNECTIONS);

  DashboardProxy(BrowserRequestFilter filter, DaemonClient daemon, InstantSource clock) {
    this.filter = filter;
    this.daemon = daemon;
    this.clock = clock;
  }

  /** Accepts connections until the server socket is closed. */
  void serve(ServerSocket server) {
    while (!server.isClosed()) {
      connectionPermits.acquireUninterruptibly();
      try {
        Socket browser = server.accept();
        Thread.startVirtualThread(() -> {
          try (browser) {
            handle(browser);
          } catch (IOException e) {
            return; // The browser disconnected or sent no valid request, so there is no client to
            // respond
            // to.
          } finally {
            connectionPermits.release();
          }
        });
      } catch (IOException e) {
        connectionPermits.release();
        // The process may be out of file descriptors, so wait for other connections to close.
        LockSupport.parkNanos(ACCEPT_RETRY_DELAY.toNanos());
      }
    }
  }

  private void handle(Socket browser) throws IOException {
    browser.setTcpNoDelay(true);
    InputStream in = new BufferedInputStream(browser.getInputStream());
    RequestHead head = head(browser, in);
    switch (filter.decide(head)) {
      case BrowserRequestFilter.Decision.Respond response ->
          browser.getOutputStream().write(response.bytes());
      case BrowserRequestFilter.Decision.Forward(Instant expiresAt) ->
          forward(browser, in, head, expiresAt);
    }
  }

  /**
   * Reads the request head within an overall deadline. With a per-read timeout, a client could hold
   * its connection indefinitely by sending one byte at a time.
   */
  private static RequestHead head(Socket browser, InputStream in) throws IOException {
    Thread deadlineThread =
        Thread.startVirtualThread(() -> {
          try {
            Thread.sleep(HEADER_TIMEOUT);
            browser.close();
          } catch (InterruptedException | IOException e) {
            return; // The request head has been read, or the browser has disconnected.
          }
        });
    try {
      return RequestHead.read(in);
    } finally {
      deadlineThread.interrupt();
    }
  }

  private void forward(Socket browser, InputStream in, RequestHead head, Instant expiresAt)
      throws IOException {
    try (HijackedConnection upstream = daemon.hijack(head.toForwardedBytes())) {
      Thread.startVirtualThread(() -> {
        try (upstream) {
          send(browser, in, upstream, expiresAt);
        } catch (IOException e) {
          return; // Closing the connection also ends the response, so no other cleanup is needed.
        }
      });
      upstream.input().transferTo(browser.getOutputStream());
    } catch (DaemonException e) {
      String message = String.valueOf(e.getMessage());
      browser
          .getOutputStream()
          .write(BrowserRequestFilter.errorResponse(503, "unreachable", message).bytes());
    }
  }

  /**
   * Forwards the browser's data to the daemon until the browser disconnects or its session expires.
   */
  private void send(Socket browser, InputStream in, HijackedConnection upstream, Instant expiresAt)
      throws IOException {
    byte[] buffer = new byte[BUFFER_BYTES];
    int count = 0;
    while (count >= 0) {
      upstream.send(buffer, count);
      long remainingMillis = Duration.between(clock.instant(), expiresAt).toMillis();
      browser.setSoTimeout((int) Math.clamp(remainingMillis, 1, Integer.MAX_VALUE));
      count = remainingMillis > 0 ? in.read(buffer) : -1;
    }
  }
}
