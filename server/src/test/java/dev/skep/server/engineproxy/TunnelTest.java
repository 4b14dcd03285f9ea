package dev.skep.server.engineproxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.model.Node;
import dev.skep.api.state.Samples;
import dev.skep.server.cluster.pki.ClusterTls;
import dev.skep.server.cluster.pki.TestCertificateAuthority;
import dev.skep.server.cluster.tunnel.Tunnel;
import io.vertx.core.http.HttpServerOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests proxying of hijacked connections, which carry raw bytes in both directions after the
 * response headers.
 */
@Timeout(120)
class TunnelTest {
  private static final String EXEC =
      """
      POST /v1.43/exec/e/start HTTP/1.1\r
      Host: d\r
      Connection: Upgrade\r
      Upgrade: tcp\r
      Content-Length: 2\r
      \r
      {}\
      """;

  private static final String UPGRADED =
      "HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n";

  @TempDir private Path files;
  private ProxyFixture bed;

  @BeforeEach
  void start() throws IOException {
    bed = new ProxyFixture(files);
  }

  @AfterEach
  void stop() throws IOException {
    bed.close();
  }

  @Test
  void clientReceivesResponseAfterHalfClose() throws IOException {
    try (RawConnection client = bed.client()) {
      client.send(EXEC);
      RawConnection engine = bed.engine.next();
      assertThat(engine.readHead())
          .contains("upgrade: tcp\r\n", "connection: upgrade\r\n", "connection: close\r\n");
      assertThat(engine.readString(2)).isEqualTo("{}");
      engine.send(UPGRADED + "$ ");
      assertThat(client.readHead()).isEqualTo(UPGRADED.toLowerCase(Locale.ROOT));
      assertThat(client.readString(2)).isEqualTo("$ ");
      client.send("hi").shutdownOutput();
      assertThat(engine.readToEnd()).isEqualTo("hi");
      engine.send("you said hi").close();
      assertThat(client.readToEnd()).isEqualTo("you said hi");
    }
  }

  private RawConnection attachFramed(RawConnection client, Runnable onTruncated)
      throws IOException {
    bed.join = (context, upstream) -> Tunnel.joinFramed(context, upstream, onTruncated);
    client.send(EXEC);
    RawConnection engine = bed.engine.next();
    engine.readHead();
    engine.readString(2);
    engine.send(UPGRADED);
    client.readHead();
    return engine;
  }

  @Test
  void framedInputEndsAfterItsEmptyFrame() throws IOException {
    CompletableFuture<Boolean> truncated = new CompletableFuture<>();
    try (RawConnection client = bed.client()) {
      RawConnection engine = attachFramed(client, () -> truncated.complete(true));
      client.send("\0\0\0\2ab\0\0");
      assertThat(engine.readString(2)).isEqualTo("ab");
      client.send("\1\1" + "c".repeat(257) + "\0\0\0\0").shutdownOutput();
      assertThat(engine.readToEnd()).isEqualTo("c".repeat(257));
      engine.send("done").close();
      assertThat(client.readToEnd()).isEqualTo("done");
    }
    assertThat(truncated).isNotDone();
  }

  @Test
  void disconnectionBeforeAnyFramedInputIsAnOrdinaryEnd() throws IOException {
    RawConnection client = bed.client();
    RawConnection engine = attachFramed(client, () -> {});
    client.close();
    assertThat(engine.readToEnd()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(bytes = {6, 9})
  void truncatedInputDoesNotEndUntilTheEngineCloses(byte frameLength) throws Exception {
    CompletableFuture<Boolean> truncated = new CompletableFuture<>();
    RawConnection client = bed.client();
    RawConnection engine = attachFramed(client, () -> truncated.complete(true));
    client.send(new byte[] {0, 0, 0, frameLength}).send("DELETE").close();
    assertThat(engine.readString(6)).isEqualTo("DELETE");
    FutureTask<String> rest = new FutureTask<>(engine::readToEnd);
    Thread.startVirtualThread(rest);

    truncated.get();
    // This exceeds the socket buffers, so it returns only while the proxy keeps reading.
    engine.send(new byte[4 << 20]);
    assertThat(rest.isDone()).isFalse();

    engine.shutdownOutput();
    assertThat(rest.get()).isEmpty();
  }

  @Test
  void engineReceivesInputAfterHalfClose() throws IOException {
    try (RawConnection client = bed.client()) {
      client.send(EXEC);
      RawConnection engine = bed.engine.next();
      engine.readHead();
      engine.readString(2);
      engine.send(UPGRADED + "bye").shutdownOutput();
      client.readHead();
      assertThat(client.readToEnd()).isEqualTo("bye");
      client.send("late").close();
      assertThat(engine.readToEnd()).isEqualTo("late");
    }
  }

  @Test
  void forwardsRejectedUpgradeAsRegularResponse() throws IOException {
    try (RawConnection client = bed.client()) {
      client.send(EXEC);
      RawConnection engine = bed.engine.next();
      engine.readHead();
      engine.readString(2);
      String response = "HTTP/1.1 409 Conflict\r\nConnection: close\r\nContent-Length: 2\r\n\r\n{}";
      engine.send(response).close();
      assertThat(client.readToEnd()).isEqualTo(response);
    }
  }

  @Test
  void legacyClientAttachesWithoutUpgrade() throws IOException {
    try (RawConnection client = bed.client()) {
      // Some clients send input without waiting for the response.
      client.send("POST /containers/c/attach?stdin=1 HTTP/1.1\r\nHost: d\r\n\r\nhello");
      RawConnection engine = bed.engine.next();
      assertThat(engine.readHead()).contains("connection: close\r\n").doesNotContain("upgrade");
      engine.send("HTTP/1.1 200 OK\r\nContent-Type: application/vnd.docker.raw-stream\r\n\r\n");
      assertThat(engine.readString(5)).isEqualTo("hello");
      assertThat(client.readHead()).startsWith("http/1.1 200 ok");
      client.shutdownOutput();
      assertThat(engine.readToEnd()).isEmpty();
      engine.send("bye").close();
      assertThat(client.readToEnd()).isEqualTo("bye");
    }
  }

  @Test
  void passesBuildKitHttp2SessionThroughToEngine() throws IOException {
    try (RawConnection client = bed.client()) {
      client.send(
          "POST /session HTTP/1.1\r\nHost: d\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n");
      RawConnection engine = bed.engine.next();
      assertThat(engine.readHead()).contains("upgrade: h2c\r\n");
      engine.send("HTTP/1.1 101 Switching Protocols\r\nUpgrade: h2c\r\n\r\n");
      assertThat(client.readHead()).contains("upgrade: h2c\r\n");
      client.send("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
      assertThat(engine.readString(24)).isEqualTo("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    }
  }

  @Test
  void engineWritesFailAfterClientDisconnects() throws IOException {
    RawConnection client = bed.client();
    client.send(EXEC);
    RawConnection engine = bed.engine.next();
    engine.readHead();
    engine.readString(2);
    engine.send(UPGRADED);
    client.readHead();
    client.close();
    assertThat(engine.readToEnd()).isEmpty();
    assertThatThrownBy(
            () -> {
              while (true) {
                engine.send(new byte[1024]);
              }
            })
        .isInstanceOf(IOException.class);
  }

  @Test
  void supportsAttachAndHalfCloseOverTls() throws Exception {
    TestCertificateAuthority authority = new TestCertificateAuthority(Samples.id("cluster"));
    ClusterTls tls = authority.tls(Samples.id("m1"), Node.Role.MANAGER);
    try (ProxyFixture.Port port = bed.listen(tls.configureServer(new HttpServerOptions()));
        RawConnection client =
            RawConnection.of(
                tls.context().getSocketFactory().createSocket("127.0.0.1", port.number()))) {
      client.send(EXEC);
      RawConnection engine = bed.engine.next();
      engine.readHead();
      engine.readString(2);
      engine.send(UPGRADED);
      client.readHead();
      client.send("hi").shutdownOutput();
      assertThat(engine.readToEnd()).isEqualTo("hi");
      engine.send("you said hi").close();
      assertThat(client.readToEnd()).isEqualTo("you said hi");
    }
  }
}
