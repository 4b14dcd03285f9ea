package dev.skep.bench.swarm;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.URLEncoder;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.stream.Collectors;

/**
 * A minimal Docker Engine API client. Each call uses its own connection and HTTP/1.0, so a response
 * ends when the connection closes.
 *
 * @param path the path of the engine's Unix socket
 */
record EngineSocket(Path path) {
  /**
   * A response that may still be streaming. Closing it unblocks any thread that is reading it.
   *
   * @param body the response body, without the status line and headers
   */
  record Response(SocketChannel channel, BufferedReader body) implements AutoCloseable {
    @Override
    public void close() throws IOException {
      // Close the channel rather than the reader, because a thread that is waiting for the next
      // line holds the reader's lock.
      channel.close();
    }
  }

  /**
   * Sends a request and returns the response body.
   *
   * @param method the HTTP method
   * @param target the API path and query
   * @param body the JSON request body, or an empty string for none
   * @throws IOException if the engine is unavailable or rejects the request; the message includes
   *     its response
   */
  String call(String method, String target, String body) throws IOException {
    try (Response response = open(method, target, body)) {
      return response.body().lines().collect(Collectors.joining("\n"));
    }
  }

  /**
   * Sends a request and returns the response as a stream, for endpoints that stream indefinitely.
   */
  Response open(String method, String target, String body) throws IOException {
    SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX);
    try {
      channel.connect(UnixDomainSocketAddress.of(path));
      byte[] content = body.getBytes(StandardCharsets.UTF_8);
      String head =
          "%s %s HTTP/1.0\r\nHost: engine\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n"
              .formatted(method, target, content.length);
      channel.write(
          new ByteBuffer[] {
            ByteBuffer.wrap(head.getBytes(StandardCharsets.US_ASCII)), ByteBuffer.wrap(content)
          });
      BufferedReader response =
          new BufferedReader(Channels.newReader(channel, StandardCharsets.UTF_8));
      String status = String.valueOf(response.readLine());
      String line = response.readLine();
      while (line != null && !line.isEmpty()) {
        line = response.readLine();
      }
      if (!status.matches("HTTP/1\\.\\d 2.*")) {
        throw new IOException(
            "%s %s at %s: %s %s".formatted(method, target, path, status, response.readLine()));
      }
      return new Response(channel, response);
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }

  /** URL-encodes a query parameter value. */
  static String encode(String value) {
    return URLEncoder.encode(value, StandardCharsets.UTF_8);
  }
}
