package dev.skep.server.dockerapi.replay;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * A recording proxy between a command and a daemon socket. It forwards all traffic unchanged and
 * keeps a copy, from which the HTTP exchanges are parsed after the command exits.
 */
final class RecordingProxy implements AutoCloseable {
  private final Path daemon;
  private final Path path;
  private final ServerSocketChannel server;
  private final List<Connection> connections = new ArrayList<>();

  /** A connection and the bytes that were sent in each direction. */
  private record Connection(
      ByteArrayOutputStream requestBytes,
      ByteArrayOutputStream responseBytes,
      List<Thread> copyThreads) {}

  RecordingProxy(Path path, Path daemon) throws IOException {
    this.path = path;
    this.daemon = daemon;
    this.server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    Files.deleteIfExists(path);
    server.bind(UnixDomainSocketAddress.of(path));
    Thread.ofVirtual().start(this::accept);
  }

  private void accept() {
    try {
      while (true) {
        connect(server.accept());
      }
    } catch (IOException e) {
      // The server socket was closed, so there are no more clients.
    }
  }

  private void connect(SocketChannel client) throws IOException {
    SocketChannel engine;
    try {
      engine = SocketChannel.open(UnixDomainSocketAddress.of(daemon));
    } catch (IOException e) {
      // The daemon is down. Close the connection so that the client notices.
      client.close();
      return;
    }
    Connection connection =
        new Connection(new ByteArrayOutputStream(), new ByteArrayOutputStream(), new ArrayList<>());
    connection.copyThreads.add(
        Thread.ofVirtual().unstarted(() -> copy(client, engine, connection.requestBytes)));
    connection.copyThreads.add(
        Thread.ofVirtual().unstarted(() -> copy(engine, client, connection.responseBytes)));
    synchronized (connections) {
      connections.add(connection);
    }
    connection.copyThreads.forEach(Thread::start);
  }

  private static void copy(SocketChannel from, SocketChannel to, OutputStream copy) {
    byte[] buffer = new byte[8192];
    try (from;
        to) {
      InputStream in = Channels.newInputStream(from);
      OutputStream out = Channels.newOutputStream(to);
      for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
        copy.write(buffer, 0, read);
        out.write(buffer, 0, read);
      }
    } catch (IOException e) {
      // One side closed the connection. The data recorded so far is still valid.
    }
  }

  /**
   * Returns the exchanges recorded since the previous call. Call this only after the client has
   * disconnected.
   */
  List<Exchange> drainExchanges() throws IOException, InterruptedException {
    List<Connection> finished;
    synchronized (connections) {
      finished = List.copyOf(connections);
      connections.clear();
    }
    List<Exchange> recorded = new ArrayList<>();
    for (Connection connection : finished) {
      for (Thread thread : connection.copyThreads) {
        thread.join();
      }
      recorded.addAll(
          exchanges(connection.requestBytes.toByteArray(), connection.responseBytes.toByteArray()));
    }
    return recorded;
  }

  private static List<Exchange> exchanges(byte[] requestBytes, byte[] responseBytes)
      throws IOException {
    InputStream requests = new ByteArrayInputStream(requestBytes);
    InputStream responses = new ByteArrayInputStream(responseBytes);
    List<Exchange> exchanges = new ArrayList<>();
    while (requests.available() > 0 && responses.available() > 0) {
      Head request = Head.read(requests);
      request.body(requests, false);
      Head response = Head.read(responses);
      String[] requestLine = request.startLine().split(" ");
      int status = Integer.parseInt(response.startLine().split(" ")[1]);
      boolean hasNoBody = requestLine[0].equals("HEAD") || status == 204;
      String body = hasNoBody ? "" : response.body(responses, true);
      exchanges.add(Exchange.fromResponse(requestLine[0], requestLine[1], status, body));
    }
    return exchanges;
  }

  /**
   * The start line and headers of an HTTP message. Headers are stored in lower case, because their
   * names are case-insensitive.
   */
  private record Head(String startLine, String headers) {
    static Head read(InputStream in) throws IOException {
      StringBuilder head = new StringBuilder();
      for (int next = in.read(); next >= 0 && !head.toString().endsWith("\r\n\r"); ) {
        head.append((char) next);
        next = in.read();
      }
      String[] parts = head.toString().split("\r\n", 2);
      return new Head(parts[0], parts[1].toLowerCase(Locale.ROOT));
    }

    String body(InputStream in, boolean readUntilClose) throws IOException {
      if (headers.contains("transfer-encoding: chunked")) {
        return chunks(in);
      }
      int length = headers.indexOf("content-length: ");
      if (length >= 0) {
        String digits = headers.substring(length + 16).lines().findFirst().orElseThrow();
        return text(in.readNBytes(Integer.parseInt(digits.strip())));
      }
      return readUntilClose ? text(in.readAllBytes()) : "";
    }

    private static String chunks(InputStream in) throws IOException {
      StringBuilder body = new StringBuilder();
      for (int size = size(in); size > 0; size = size(in)) {
        body.append(text(in.readNBytes(size)));
        line(in);
      }
      line(in);
      return body.toString();
    }

    private static int size(InputStream in) throws IOException {
      String line = line(in);
      return line.isEmpty() ? 0 : Integer.parseInt(line, 16);
    }

    private static String line(InputStream in) throws IOException {
      StringBuilder line = new StringBuilder();
      for (int next = in.read(); next >= 0 && next != '\n'; next = in.read()) {
        line.append((char) next);
      }
      return line.toString().strip();
    }

    private static String text(byte[] bytes) {
      return new String(bytes, StandardCharsets.UTF_8);
    }
  }

  /** Returns the path of the socket that clients connect to. */
  Path path() {
    return path;
  }

  @Override
  public void close() throws IOException {
    server.close();
    Files.deleteIfExists(path);
  }
}
