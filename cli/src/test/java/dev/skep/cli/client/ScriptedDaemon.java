package dev.skep.cli.client;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/** A fake server on a Unix socket that returns predefined responses byte for byte. */
public final class ScriptedDaemon implements AutoCloseable {
  private final ServerSocketChannel server;
  private final Path socket;
  private final Map<String, String> responses = new ConcurrentHashMap<>();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final List<String> headers = new CopyOnWriteArrayList<>();
  final AtomicInteger connections = new AtomicInteger();
  volatile int responsesPerConnection = 1;

  public ScriptedDaemon(Path socket) throws IOException {
    this.socket = socket;
    this.server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    server.bind(UnixDomainSocketAddress.of(socket));
    Thread.ofVirtual().start(this::serve);
  }

  public Path socket() {
    return socket;
  }

  /** Registers a JSON response for a request such as {@code GET /nodes}. */
  public ScriptedDaemon json(String request, int status, String body) {
    int length = body.getBytes(StandardCharsets.UTF_8).length;
    return raw(
        request,
        "HTTP/1.1 "
            + status
            + " x\r\nContent-Type: application/json\r\nContent-Length: "
            + length
            + "\r\n\r\n"
            + body);
  }

  /**
   * Registers a raw HTTP response for a request. By default, the connection is closed after the
   * response.
   */
  public ScriptedDaemon raw(String request, String response) {
    responses.put(request, response);
    return this;
  }

  /** Returns the requests received so far, each with its body, such as {@code POST /x {"a":1}}. */
  public List<String> requests() {
    return requests;
  }

  /** Returns the header lines of the requests received so far. */
  public List<String> headers() {
    return headers;
  }

  private void serve() {
    while (server.isOpen()) {
      try (SocketChannel client = server.accept()) {
        connections.incrementAndGet();
        for (int remaining = responsesPerConnection - 1; remaining >= 0; remaining--) {
          respond(client, remaining == 0);
        }
      } catch (IOException | RuntimeException e) {
        // The server was closed or the client disconnected. Keep serving other clients; the test's
        // assertions detect any real failure.
      }
    }
  }

  private void respond(SocketChannel client, boolean last) throws IOException {
    InputStream in = Channels.newInputStream(client);
    String[] requestLine = line(in).split(" ");
    int length = 0;
    for (String header = line(in); !header.isEmpty(); header = line(in)) {
      headers.add(header);
      if (header.startsWith("Content-Length: ")) {
        length = Integer.parseInt(header.substring("Content-Length: ".length()));
      }
    }
    String body = new String(in.readNBytes(length), StandardCharsets.UTF_8);
    String request = requestLine[0] + " " + requestLine[1].replaceFirst("^/skep/v1", "");
    requests.add((request + " " + body).strip());
    String response =
        responses.getOrDefault(
            request,
            responses.getOrDefault(
                request.replaceFirst("\\?.*", ""), "HTTP/1.1 404 x\r\nContent-Length: 0\r\n\r\n"));
    String sent = last ? response.replaceFirst("\r\n", "\r\nConnection: close\r\n") : response;
    Channels.newOutputStream(client).write(sent.getBytes(StandardCharsets.UTF_8));
  }

  private static String line(InputStream in) throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    for (int next = in.read(); next != '\n' && next >= 0; next = in.read()) {
      line.write(next);
    }
    return line.toString(StandardCharsets.UTF_8).stripTrailing();
  }

  @Override
  public void close() throws IOException {
    server.close();
    Files.deleteIfExists(socket);
  }
}
