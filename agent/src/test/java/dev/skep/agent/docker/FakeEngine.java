package dev.skep.agent.docker;

import dev.skep.api.wire.docker.ApiVersion;
import dev.skep.api.wire.docker.ApiVersionRange;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Scanner;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;

/**
 * A fake Docker Engine that serves stubbed responses on a Unix socket, one request per connection.
 */
final class FakeEngine implements AutoCloseable {
  /** A stub response that sends no data and leaves the connection open. */
  static final String NO_RESPONSE = "";

  private final Path socket;
  private final ServerSocketChannel server;
  private final Map<String, String> responses = new ConcurrentHashMap<>();
  private final Set<String> singleUse = ConcurrentHashMap.newKeySet();
  private final Semaphore disconnects = new Semaphore(0);
  private final List<String> paths = new CopyOnWriteArrayList<>();
  private volatile Optional<ApiVersionRange> versions = Optional.empty();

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
   * Stubs the response for matching requests. A request matches if the key appears in its request
   * line or is the name of one of its headers. If several keys match, the longest one wins.
   * Unmatched requests get status 200.
   */
  FakeEngine stub(String key, int status, String body) {
    responses.put(
        key,
        "HTTP/1.1 %d X\r\nContent-Type: application/json\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s"
            .formatted(status, body.length(), body));
    return this;
  }

  /** Stubs a response like {@link #stub}, but only for the next matching request. */
  FakeEngine stubOnce(String key, int status, String body) {
    singleUse.add(key);
    return stub(key, status, body);
  }

  private String use(Map.Entry<String, String> stub) {
    if (singleUse.remove(stub.getKey())) {
      responses.remove(stub.getKey());
    }
    return stub.getValue();
  }

  /** Stubs a raw response, which is sent verbatim. The connection then stays open. */
  FakeEngine stubRaw(String key, String text) {
    responses.put(key, text);
    return this;
  }

  /** Makes the engine report its API versions and reject all others, as a real engine does. */
  void setApiVersions(String min, String max) {
    String body = "{\"MinAPIVersion\":\"%s\",\"ApiVersion\":\"%s\"}".formatted(min, max);
    stub("/version", 200, body);
    versions = ApiVersionRange.parse(body);
  }

  /** Returns the paths of the requests since the previous call. */
  List<String> takePaths() {
    List<String> taken = List.copyOf(paths);
    paths.clear();
    return taken;
  }

  private String withVersionCheck(String path, String response, ApiVersionRange range) {
    return ApiVersion.of(path)
        .flatMap(range::unsupportedReason)
        .map(reason -> "HTTP/1.1 400 X\r\nConnection: close\r\n\r\n" + reason)
        .orElse(response)
        .replaceFirst("\r\n", "\r\nApi-Version: " + range.max() + "\r\n");
  }

  /** Waits until the client closes one of the connections that were left open. */
  void awaitDisconnect() throws InterruptedException {
    disconnects.acquire();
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
      String response =
          responses.entrySet().stream()
              .filter(entry ->
                  request.contains(entry.getKey())
                      || headers.stream().anyMatch(line -> line.startsWith(entry.getKey())))
              .sorted(Comparator.comparingInt(entry -> -entry.getKey().length()))
              .findFirst()
              .map(this::use)
              .orElse("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 2\r\n\r\nOK");
      String path = request.replaceAll("^\\S+ ([^? ]+).*", "$1");
      paths.add(path);
      if (versions.isPresent()) {
        response = withVersionCheck(path, response, versions.get());
      }
      if (headers.contains("Transfer-Encoding: chunked")) {
        while (!lines.nextLine().equals("0")) {
          // Closing the connection before the body has arrived would fail the client's write.
        }
        lines.nextLine();
      }
      Channels.newOutputStream(connection).write(response.getBytes(StandardCharsets.UTF_8));
      if (!response.contains("Connection: close")) {
        lines.forEachRemaining(_ -> {});
        disconnects.release();
      }
      connection.close();
    } catch (IOException | RuntimeException e) {
      // The client disconnected.
    }
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
