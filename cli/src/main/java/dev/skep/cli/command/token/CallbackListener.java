package dev.skep.cli.command.token;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.cli.command.base.Invocation;
import java.io.BufferedInputStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URLDecoder;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Receives the redirect with which a provider ends a sign-in (RFC 8252, section 7.3). */
final class CallbackListener implements AutoCloseable {
  private static final int MAX_REQUEST_BYTES = 64 * 1024;

  /** A browser can open a connection in advance, and never use it. */
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);

  private final ServerSocket server = new ServerSocket(0, 0, InetAddress.ofLiteral("127.0.0.1"));
  private final CompletableFuture<Map<String, String>> callback = new CompletableFuture<>();

  private final String path;

  CallbackListener(String provider) throws IOException {
    path = "/callback/" + provider;
  }

  /** Returns the redirect URI. */
  String url() {
    return "http://127.0.0.1:" + server.getLocalPort() + path;
  }

  /** Returns the parameters of a callback in a URL or request line, if it has a path and state. */
  static Optional<Map<String, String>> parse(String line, String path, String state) {
    Matcher query = Pattern.compile("[^?]*" + Pattern.quote(path) + "\\?([^\\s#]*)").matcher(line);
    Map<String, String> parameters = new HashMap<>();
    try {
      for (String pair : query.lookingAt() ? query.group(1).split("&", -1) : new String[0]) {
        String[] parts = pair.split("=", 2);
        if (parts.length == 2 && List.of("code", "state", "iss", "error").contains(parts[0])) {
          parameters.putIfAbsent(parts[0], URLDecoder.decode(parts[1], UTF_8));
        }
      }
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
    return Optional.of(parameters).filter(it -> state.equals(it.get("state")));
  }

  /** Also accepts the address that a user copies from a browser on another computer. */
  void acceptPasted(Invocation invocation, String state) {
    Thread.ofVirtual()
        .start(() ->
            new BufferedReader(new InputStreamReader(invocation.in(), UTF_8))
                .lines()
                .filter(line -> !line.isBlank())
                .forEach(line ->
                    parse(line, path, state)
                        .ifPresentOrElse(
                            callback::complete,
                            () ->
                                invocation.printNotice(
                                    "That is not the last address of this sign-in. Paste all of it."))));
  }

  /** Waits for the callback. Any web page can send other requests, so they are ignored. */
  Optional<Map<String, String>> await(String state, Duration timeout) throws InterruptedException {
    Thread.ofVirtual()
        .start(() -> {
          try {
            while (true) {
              Socket connection = server.accept();
              Thread.ofVirtual().start(() -> serve(connection, state));
            }
          } catch (IOException _) {
            // The listener has been closed.
          }
        });
    try {
      return Optional.of(callback.get(timeout.toSeconds(), TimeUnit.SECONDS));
    } catch (ExecutionException | TimeoutException _) {
      return Optional.empty();
    }
  }

  private void serve(Socket connection, String state) {
    Optional<Map<String, String>> received = Optional.empty();
    try (connection) {
      connection.setSoTimeout((int) READ_TIMEOUT.toMillis());
      received =
          parse(readHead(connection.getInputStream()).lines().findFirst().orElse(""), path, state);
      String status = received.isPresent() ? "200 OK" : "400 Bad Request";
      String text =
          received.isPresent()
              ? "You can close this tab. Your terminal shows the result."
              : "This request does not belong to the current sign-in.";
      connection
          .getOutputStream()
          .write(
              "HTTP/1.1 %s\r\nContent-Type: text/plain\r\nCache-Control: no-store\r\nConnection: close\r\n\r\n%s\r\n"
                  .formatted(status, text)
                  .getBytes(UTF_8));
    } catch (IOException _) {
      // The browser has closed the connection.
    }
    received.ifPresent(callback::complete);
  }

  /** Reads all headers, because closing a socket with unread data would reset the connection. */
  private static String readHead(InputStream socket) throws IOException {
    InputStream input = new BufferedInputStream(socket);
    StringBuilder head = new StringBuilder();
    int next;
    while (head.length() < MAX_REQUEST_BYTES
        && head.indexOf("\r\n\r\n", Math.max(0, head.length() - 4)) < 0
        && (next = input.read()) >= 0) {
      head.append((char) next);
    }
    return head.toString();
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
