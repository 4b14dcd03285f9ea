package dev.skep.server.engineproxy;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.ServerWebSocket;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetSocket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletionStage;

/**
 * Connects an exec instance with a TTY to a WebSocket (RFC 6455), which is the only full-duplex
 * connection available to browsers. Messages carry raw terminal input and output, split at
 * arbitrary boundaries.
 */
public final class BrowserTerminal {
  private static final String SWITCHING_PROTOCOLS_PREFIX = "HTTP/1.1 101 ";
  private static final String END_OF_HEAD = "\r\n\r\n";
  private static final int MAX_HEAD_BYTES = 16 * 1024;

  /**
   * The WebSocket close code for "internal error" (RFC 6455). The close reason is limited to 123
   * bytes.
   */
  private static final short CLOSE_INTERNAL_ERROR = 1011;

  private static final int MAX_REASON_LENGTH = 100;

  /**
   * Ctrl-C followed by Ctrl-D. When the user closes the terminal, this interrupts the foreground
   * process and then exits the shell. The shell only sees input that arrives after it regains
   * control, so the sequence is sent several times until the connection closes. Processes that
   * ignore it receive a signal from their node when the connection ends.
   */
  private static final String EXIT_SEQUENCE = "\u0003\u0004";

  private static final int MAX_EXIT_ATTEMPTS = 5;
  private static final long EXIT_RETRY_DELAY_MILLIS = 500;

  /**
   * Interval between WebSocket pings. The remote API port closes connections that are idle for two
   * minutes.
   */
  private static final long PING_INTERVAL_MILLIS = 30_000;

  private final Vertx vertx;
  private final NetClient client;

  public BrowserTerminal(Vertx vertx) {
    this.vertx = vertx;
    this.client = vertx.createNetClient();
  }

  /** The size of a terminal in characters. */
  public record Size(int rows, int columns) {}

  /**
   * Starts the exec instance and connects it to the browser. Must be called on the event loop of
   * the browser's connection. All further I/O runs on that event loop.
   *
   * @param engine a stage that completes with the address of the daemon on the container's node, or
   *     fails if that node is unreachable
   * @param startPath the request path that starts the exec instance
   */
  public void attach(
      ServerWebSocket browser, CompletionStage<EngineAddress> engine, String startPath, Size size) {
    browser.pause();
    Future.fromCompletionStage(engine, vertx.getOrCreateContext())
        .compose(address -> client.connect(address.toVertx()))
        .onFailure(failure -> closeWithError(browser, String.valueOf(failure.getMessage())))
        .onSuccess(socket -> {
          socket.write(startRequest(startPath, size));
          awaitUpgrade(socket, browser);
        });
  }

  /** Closes the WebSocket and reports why the terminal could not be opened. */
  private static void closeWithError(ServerWebSocket browser, String reason) {
    String sanitized = reason.replaceAll("[^ -~]", " ");
    browser.close(
        CLOSE_INTERNAL_ERROR,
        sanitized.substring(0, Math.min(sanitized.length(), MAX_REASON_LENGTH)));
  }

  private static String startRequest(String startPath, Size size) {
    String body =
        "{\"Detach\":false,\"Tty\":true,\"ConsoleSize\":[%d,%d]}"
            .formatted(size.rows(), size.columns());
    return """
    POST %s HTTP/1.1
    Host: docker
    Connection: Upgrade
    Upgrade: tcp
    Content-Type: application/json
    Content-Length: %d

    """
            .formatted(startPath, body.length())
            .replace("\n", "\r\n")
        + body;
  }

  private void awaitUpgrade(NetSocket engine, ServerWebSocket browser) {
    Buffer received = Buffer.buffer();
    engine.closeHandler(closed -> browser.close());
    engine.handler(chunk -> {
      received.appendBuffer(chunk);
      String text = received.toString(StandardCharsets.ISO_8859_1);
      int end = text.indexOf(END_OF_HEAD);
      if (end >= 0 && browser.isClosed()) {
        engine.handler(_ -> {});
        sendExitSequence(engine, MAX_EXIT_ATTEMPTS);
      } else if (end >= 0 && text.startsWith(SWITCHING_PROTOCOLS_PREFIX)) {
        int bodyStart = end + END_OF_HEAD.length();
        if (bodyStart < received.length()) {
          browser.write(received.getBuffer(bodyStart, received.length()));
        }
        relay(engine, browser);
      } else if (end >= 0 || received.length() > MAX_HEAD_BYTES) {
        closeWithError(
            browser,
            "the Docker Engine rejected the request: " + text.substring(Math.max(end, 0)).strip());
        engine.close();
      }
    });
  }

  private void relay(NetSocket engine, ServerWebSocket browser) {
    engine.handler(output -> {
      if (browser.isClosed()) {
        return; // The browser has disconnected, so discard the output until the shell exits.
      }
      browser.write(output);
      if (browser.writeQueueFull()) {
        engine.pause();
        browser.drainHandler(_ -> engine.resume());
      }
    });
    long pingTimer =
        vertx.setPeriodic(PING_INTERVAL_MILLIS, _ -> browser.writePing(Buffer.buffer()));
    browser
        .pipe()
        .endOnComplete(false)
        .to(engine)
        .onComplete(closed -> {
          vertx.cancelTimer(pingTimer);
          sendExitSequence(engine, MAX_EXIT_ATTEMPTS);
        });
  }

  private void sendExitSequence(NetSocket engine, int attemptsLeft) {
    engine.resume();
    engine
        .write(EXIT_SEQUENCE)
        .onComplete(result -> {
          if (result.succeeded() && attemptsLeft > 1) {
            vertx.setTimer(
                EXIT_RETRY_DELAY_MILLIS, _ -> sendExitSequence(engine, attemptsLeft - 1));
          } else {
            engine.close();
          }
        });
  }
}
