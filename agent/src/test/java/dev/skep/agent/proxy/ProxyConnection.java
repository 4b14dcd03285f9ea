package dev.skep.agent.proxy;

import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** An HTTP/1.1 connection that sends requests exactly as they are written. */
final class ProxyConnection implements AutoCloseable {
  private final Socket socket;
  private final BufferedReader input;

  /** A response, with lowercase header names. */
  record Reply(int status, Map<String, String> headers, String body) {
    String header(String name) {
      return headers.getOrDefault(name, "");
    }
  }

  ProxyConnection(String source, String address, int port) throws IOException {
    socket = new Socket(InetAddress.ofLiteral(address), port, InetAddress.ofLiteral(source), 0);
    socket.setSoTimeout(30_000);
    input =
        new BufferedReader(
            new InputStreamReader(socket.getInputStream(), StandardCharsets.ISO_8859_1));
  }

  void write(String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
  }

  void send(String method, String host, String path, String... headers) throws IOException {
    String lines = Stream.of(headers).map(line -> line + "\r\n").collect(Collectors.joining());
    write("%s %s HTTP/1.1\r\nHost: %s\r\n%s\r\n".formatted(method, path, host, lines));
  }

  Reply get(String host, String path, String... headers) throws IOException {
    send("GET", host, path, headers);
    return read();
  }

  Reply read() throws IOException {
    int status = Integer.parseInt(readLine().split(" ", -1)[1]);
    Map<String, String> headers = new HashMap<>();
    for (String line = readLine(); !line.isEmpty(); line = readLine()) {
      String[] parts = line.split(":", 2);
      headers.put(parts[0].toLowerCase(Locale.ROOT), parts[1].strip());
    }
    StringBuilder body = new StringBuilder();
    for (int i = Integer.parseInt(headers.getOrDefault("content-length", "0")); i > 0; i--) {
      body.append((char) input.read());
    }
    return new Reply(status, headers, body.toString());
  }

  String readLine() throws IOException {
    String line = input.readLine();
    if (line == null) {
      throw new EOFException("the proxy closed the connection");
    }
    return line;
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
