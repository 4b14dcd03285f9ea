package dev.skep.agent.docker;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;

/** Answers on a Unix socket what it is told to, one request a connection. */
final class FakeEngine implements AutoCloseable {
  /** An answer after which nothing more is said and the connection stays open. */
  static final String SILENCE = "";

  private final Path socket;
  private final ServerSocketChannel server;
  private final Map<String, String> answers = new ConcurrentHashMap<>();
  private final Semaphore hungUp = new Semaphore(0);

  FakeEngine(Path socket) throws IOException {
    this.socket = socket;
    server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    server.bind(UnixDomainSocketAddress.of(socket));
    Thread.ofVirtual().start(this::accept);
  }

  String address() {
    return "unix://" + socket;
  }

  /**
   * What a request gets whose path contains a word, or that has a header of that name; others get
   * 200. Of several words the longest counts.
   */
  FakeEngine answer(String word, int status, String body) {
    answers.put(
        word,
        "HTTP/1.1 %d X\r\nContent-Type: application/json\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s"
            .formatted(status, body.length(), body));
    return this;
  }

  /** Exactly this, and then silence on the open connection. */
  FakeEngine raw(String word, String text) {
    answers.put(word, text);
    return this;
  }

  /** Waits until the client has closed one more of the connections that stayed open. */
  void awaitHangUp() throws InterruptedException {
    hungUp.acquire();
  }

  private void accept() {
    while (true) {
      try {
        SocketChannel connection = server.accept();
        Thread.ofVirtual().start(() -> serve(connection));
      } catch (IOException e) {
        return;
      }
    }
  }

  @SuppressWarnings("resource")
  private void serve(SocketChannel connection) {
    try {
      Scanner lines = new Scanner(Channels.newInputStream(connection), StandardCharsets.US_ASCII);
      String request = lines.nextLine();
      List<String> headers = new ArrayList<>();
      for (String line = lines.nextLine(); !line.isEmpty(); line = lines.nextLine()) {
        headers.add(line);
      }
      String answer =
          answers.entrySet().stream()
              .filter(entry ->
                  request.contains(entry.getKey())
                      || headers.stream().anyMatch(line -> line.startsWith(entry.getKey())))
              .sorted(Comparator.comparing(entry -> -entry.getKey().length()))
              .map(Map.Entry::getValue)
              .findFirst()
              .orElse("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 2\r\n\r\nOK");
      connection.write(ByteBuffer.wrap(answer.getBytes(StandardCharsets.UTF_8)));
      if (!answer.contains("Connection: close")) {
        lines.forEachRemaining(_ -> {});
        hungUp.release();
      }
      connection.close();
    } catch (IOException | RuntimeException e) {
      // The client went away.
    }
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
