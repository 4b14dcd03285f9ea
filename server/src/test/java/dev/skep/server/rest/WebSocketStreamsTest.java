package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.HijackedConnection;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.http.UnixListener;
import io.vertx.core.Vertx;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.Inflater;
import java.util.zip.InflaterInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests event streams over WebSockets, as browsers use them. */
class WebSocketStreamsTest {
  /** First byte of an unfragmented binary message (RFC 6455, section 5.2). */
  private static final int BINARY_FRAME = 0x82;

  /** Length value that indicates that the actual length follows in two bytes. */
  private static final int EXTENDED_LENGTH = 126;

  @TempDir private Path files;
  private final Vertx vertx = Vertx.vertx();
  private final InMemoryManager manager = new InMemoryManager();

  @BeforeEach
  void start() {
    NativeApi api = new NativeApi(vertx, manager.operations(vertx));
    UnixListener.listen(vertx, files.resolve("skep.sock"), api.router()).await();
    manager.init(InitRequest.defaults()).toCompletableFuture().join();
  }

  @AfterEach
  void stop() {
    vertx.close().await();
    manager.close();
  }

  private HijackedConnection open(String path, String origin) {
    return open(path, origin, "websocket");
  }

  private HijackedConnection open(String path, String origin, String upgrade) {
    String head =
        """
        GET %s HTTP/1.1
        Host: skep.example
        Origin: %s
        Connection: Upgrade
        Upgrade: %s
        Sec-WebSocket-Version: 13
        Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==

        """
            .formatted(NativeApi.PREFIX + path, origin, upgrade)
            .replace("\n", "\r\n");
    return new DaemonClient(files.resolve("skep.sock"))
        .hijack(head.getBytes(StandardCharsets.US_ASCII));
  }

  private static String head(InputStream response) throws IOException {
    StringBuilder head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      head.append((char) response.read());
    }
    return head.toString();
  }

  @Test
  void compressesWatchEvents() throws IOException {
    try (HijackedConnection connection =
            open("/watch?objects=true&after=1", "http://skep.example");
        DataInputStream response = new DataInputStream(connection.input())) {
      assertThat(head(response)).startsWith("HTTP/1.1 101 ");
      assertThat(response.read()).isEqualTo(BINARY_FRAME);
      int length = response.read();
      byte[] message =
          response.readNBytes(length == EXTENDED_LENGTH ? response.readUnsignedShort() : length);
      try (InputStream text =
          new InflaterInputStream(new ByteArrayInputStream(message), new Inflater(true))) {
        assertThat(new String(text.readAllBytes(), StandardCharsets.UTF_8))
            .contains("event: objects\ndata: [{\"op\":\"created\"");
      }
    }
  }

  @Test
  void rejectsCrossOriginRequests() throws IOException {
    for (String path : List.of("/watch", "/logs?service=web")) {
      try (HijackedConnection connection = open(path, "http://evil.example")) {
        assertThat(head(connection.input())).startsWith("HTTP/1.1 403 ");
      }
    }
  }

  @Test
  void rejectsCrossOriginTerminalWithAnyUpgradeHeader() throws IOException {
    for (String upgrade : List.of("websocket", "websocket, other")) {
      try (HijackedConnection connection =
          open("/tasks/x/exec/y/terminal?h=24&w=80", "http://evil.example", upgrade)) {
        assertThat(head(connection.input())).as(upgrade).startsWith("HTTP/1.1 403 ");
      }
    }
  }
}
