package dev.skep.cli.client;

import dev.skep.api.tree.JsonWriter;
import dev.skep.api.tree.Tree;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Sends a request to a daemon and reads the head of its answer. */
final class HttpCall {
  private static final String LAST = "Connection: close\r\n";
  private static final String UPGRADE = "Connection: Upgrade\r\nUpgrade: tcp\r\n";
  private static final String JSON = "Content-Type: application/json\r\n";

  private HttpCall() {}

  /** Asks with a body, or without. */
  static HttpAnswer ask(DaemonChannel channel, String method, String path, @Nullable Tree body)
      throws IOException {
    return ask(channel, method, path, LAST, body == null ? "" : JsonWriter.compact(body));
  }

  /** Asks with a body, or without, and lets the daemon wait for another request afterwards. */
  static HttpAnswer askAndStay(
      DaemonChannel channel, String method, String path, @Nullable Tree body) throws IOException {
    return ask(channel, method, path, "", body == null ? "" : JsonWriter.compact(body));
  }

  /** Asks for a connection on which both sides speak after the answer. */
  static HttpAnswer upgrade(DaemonChannel channel, String path, Tree body) throws IOException {
    return ask(channel, "POST", path, UPGRADE, JsonWriter.compact(body));
  }

  private static HttpAnswer ask(
      DaemonChannel channel, String method, String path, String connection, String json)
      throws IOException {
    byte[] content = json.getBytes(StandardCharsets.UTF_8);
    String type = json.isEmpty() ? "" : JSON;
    send(channel, method, path, connection + type + "Content-Length: " + content.length);
    try {
      channel.send(content);
    } catch (IOException e) {
      // A daemon that refuses a body hangs up on the rest of it, but has said why.
      return HttpAnswer.read(channel);
    }
    return HttpAnswer.read(channel);
  }

  /** Sends an archive, however long it is. */
  static HttpAnswer upload(DaemonChannel channel, String path, InputStream content)
      throws IOException {
    String type = "Content-Type: application/x-tar\r\n";
    send(channel, "PUT", path, LAST + type + "Transfer-Encoding: chunked");
    byte[] buffer = new byte[DaemonChannel.BUFFER_BYTES];
    for (int count = content.read(buffer); count >= 0; count = content.read(buffer)) {
      if (count > 0 && !sent(channel, buffer, count)) {
        return HttpAnswer.read(channel);
      }
    }
    channel.send(ascii("0\r\n\r\n"));
    return HttpAnswer.read(channel);
  }

  /** Not if the daemon has hung up on the rest; then it has said why. */
  private static boolean sent(DaemonChannel channel, byte[] chunk, int count) {
    try {
      channel.send(ascii(Integer.toHexString(count) + "\r\n"));
      channel.send(chunk, count);
      channel.send(ascii("\r\n"));
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private static void send(DaemonChannel channel, String method, String path, String headers)
      throws IOException {
    String line = method + " " + path + " HTTP/1.1\r\n";
    channel.send(ascii(line + "Host: skepd\r\nUser-Agent: skep\r\n" + headers + "\r\n\r\n"));
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }
}
