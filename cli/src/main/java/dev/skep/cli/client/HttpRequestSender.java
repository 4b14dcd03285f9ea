package dev.skep.cli.client;

import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.AuditRecord;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Sends HTTP requests to a daemon and reads the response headers. */
final class HttpRequestSender {
  private static final String CLOSE = "Connection: close\r\n";
  private static final String UPGRADE = "Connection: Upgrade\r\nUpgrade: tcp\r\n";
  private static final String JSON = "Content-Type: application/json\r\n";
  private static final byte[] CRLF = {'\r', '\n'};

  /** Maximum size of an uploaded chunk. With its framing, it fits in eight TLS records. */
  private static final int CHUNK_BYTES = 127 * 1024;

  /** Space for the size of a chunk and two line breaks. */
  private static final int CHUNK_FRAMING_BYTES = 12;

  private HttpRequestSender() {}

  /** Sends a request with an optional JSON body and with {@code Connection: close}. */
  static HttpResponse request(
      DaemonChannel channel, String method, String path, @Nullable Tree body) throws IOException {
    return request(channel, method, path, CLOSE, body == null ? "" : JsonWriter.compact(body));
  }

  /**
   * Sends a request with an optional JSON body and keeps the connection open for another request.
   */
  static HttpResponse requestKeepAlive(
      DaemonChannel channel, String method, String path, @Nullable Tree body) throws IOException {
    return request(channel, method, path, "", body == null ? "" : JsonWriter.compact(body));
  }

  /** Sends a request to upgrade the connection to a raw bidirectional stream. */
  static HttpResponse upgrade(DaemonChannel channel, String path, @Nullable Tree body)
      throws IOException {
    return request(channel, "POST", path, UPGRADE, body == null ? "" : JsonWriter.compact(body));
  }

  private static HttpResponse request(
      DaemonChannel channel, String method, String path, String connection, String json)
      throws IOException {
    byte[] content = json.getBytes(StandardCharsets.UTF_8);
    String type = json.isEmpty() ? "" : JSON;
    sendHead(channel, method, path, connection + type + "Content-Length: " + content.length);
    try {
      channel.send(content);
    } catch (IOException e) {
      // A daemon that rejects a body sends its error response and closes the connection without
      // reading the rest.
      return HttpResponse.read(channel);
    }
    return HttpResponse.read(channel);
  }

  /** Uploads a body of any length with chunked transfer encoding. */
  static HttpResponse upload(
      DaemonChannel channel, String path, String mediaType, InputStream content)
      throws IOException {
    String type = "Content-Type: " + mediaType + "\r\n";
    sendHead(channel, "PUT", path, CLOSE + type + "Transfer-Encoding: chunked");
    byte[] buffer = new byte[CHUNK_BYTES];
    ByteBuffer frame = ByteBuffer.allocate(CHUNK_BYTES + CHUNK_FRAMING_BYTES);
    for (int count = content.read(buffer); count >= 0; count = content.read(buffer)) {
      // Each write is a system call, and at least one TLS record.
      frame
          .clear()
          .put(ascii(Integer.toHexString(count)))
          .put(CRLF)
          .put(buffer, 0, count)
          .put(CRLF);
      if (count > 0 && !trySendChunk(channel, frame.array(), frame.position())) {
        return HttpResponse.read(channel);
      }
    }
    channel.send(ascii("0\r\n\r\n"));
    return HttpResponse.read(channel);
  }

  /**
   * Sends one chunk. Returns false if the daemon has closed the connection, in which case its
   * response contains the reason.
   */
  private static boolean trySendChunk(DaemonChannel channel, byte[] chunk, int count) {
    try {
      channel.send(chunk, count);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private static void sendHead(DaemonChannel channel, String method, String path, String headers)
      throws IOException {
    String line = method + " " + path + " HTTP/1.1\r\n";
    channel.send(
        ascii(
            line
                + "Host: skepd\r\nUser-Agent: skep\r\n"
                + identity(channel.address())
                + headers
                + "\r\n\r\n"));
  }

  private static String identity(DaemonAddress address) {
    // A pattern switch would add its bootstrap time to every command.
    if (address instanceof RemoteManager manager) {
      return manager.authorization().map(value -> "Authorization: " + value + "\r\n").orElse("");
    }
    String client = ((DaemonAddress.LocalSocket) address).sshClient();
    return client.isEmpty() ? "" : AuditRecord.SSH_CLIENT_HEADER + ": " + client + "\r\n";
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }
}
