package dev.skep.cli.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.ServiceView;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DaemonClientTest {
  @TempDir private Path tempDir;
  private ScriptedDaemon fakeDaemon;
  private DaemonClient client;

  @BeforeEach
  void start() throws IOException {
    fakeDaemon = new ScriptedDaemon(tempDir.resolve("s"));
    client = new DaemonClient(fakeDaemon.socket());
  }

  @AfterEach
  void stop() throws IOException {
    fakeDaemon.close();
  }

  @Test
  void readsResponseWithContentLength() {
    fakeDaemon.json("GET /info", 200, "{\"version\":\"1 ž\"}");
    assertThat(client.get("/info").at("version").text()).isEqualTo("1 ž");
  }

  @Test
  void readsChunkedResponse() {
    fakeDaemon.raw(
        "GET /info",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
            + "3;x=y\r\n{\"a\r\nB\r\n\":\"12345678\r\n2\r\n\"}\r\n0\r\n\r\n");
    assertThat(client.get("/info").at("a").text()).isEqualTo("12345678");
  }

  @Test
  void readsResponseTerminatedByConnectionClose() {
    fakeDaemon.raw("GET /info", "HTTP/1.1 200 OK\r\n\r\n{\"a\":1}");
    assertThat(client.get("/info").at("a").number()).isEqualTo(1);
  }

  @Test
  void sendsRecordsAsJson() {
    fakeDaemon.json("POST /services/a%20b%2Fc/scale", 200, "{\"replicas\":3}");
    ServiceView.ScaleResponse scaled =
        client.post(
            "/services/" + DaemonClient.encode("a b/c") + "/scale",
            new ServiceView.ScaleRequest(3L),
            ServiceView.ScaleResponse.class);
    assertThat(scaled.replicas()).isEqualTo(3);
    assertThat(fakeDaemon.requests())
        .containsExactly("POST /services/a%20b%2Fc/scale {\"replicas\":3}");
  }

  @Test
  void preservesCodeAndProblemsOfErrorResponse() {
    fakeDaemon.json(
        "POST /stacks/x",
        422,
        "{\"code\":\"invalid-manifest\",\"message\":\"bad\",\"problems\":[{\"file\":\"a.yml\","
            + "\"line\":3,\"column\":5,\"severity\":\"error\",\"message\":\"m\"}]}");
    assertThatExceptionOfType(DaemonException.class)
        .isThrownBy(() -> client.post("/stacks/x", new ServiceView.ScaleRequest(1L)))
        .satisfies(e -> {
          assertThat(e.hasCode(ErrorResponse.INVALID_MANIFEST)).isTrue();
          assertThat(e.error().problems()).singleElement().extracting("line").isEqualTo(3);
        });
  }

  @Test
  void retriesWhileManagerIsLoading() {
    String loading = "{\"code\":\"loading\",\"message\":\"in a moment\"}";
    fakeDaemon.json("GET /nodes", 503, loading);
    DaemonClient retrying =
        new DaemonClient(
            DaemonTarget.local(fakeDaemon.socket()),
            () -> fakeDaemon.json("GET /nodes", 200, "{\"a\":1}"));
    assertThat(retrying.get("/nodes").at("a").number()).isEqualTo(1);

    fakeDaemon.json("GET /watch", 503, loading);
    assertThatThrownBy(() ->
            new DaemonClient(DaemonTarget.local(fakeDaemon.socket()), () -> {}).events("/watch"))
        .as("the number of retries is limited")
        .hasMessage("in a moment");
  }

  @Test
  void existsDoesNotTreat503AsMissing() {
    fakeDaemon.raw("HEAD /a", "HTTP/1.1 200 OK\r\n\r\n");
    fakeDaemon.raw("HEAD /b", "HTTP/1.1 404 x\r\n\r\n");
    fakeDaemon.raw("HEAD /c", "HTTP/1.1 503 x\r\n\r\n");
    assertThat(client.exists("/a")).isTrue();
    assertThat(client.exists("/b")).isFalse();
    assertThatThrownBy(() -> client.exists("/c")).hasMessageContaining("try again");
  }

  @Test
  void reportsStatusOfNonJsonErrorResponse() {
    fakeDaemon.raw("GET /info", "HTTP/1.1 502 Bad\r\nContent-Length: 4\r\n\r\noops");
    assertThatThrownBy(() -> client.get("/info")).hasMessageContaining("502");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "SSH-2.0-OpenSSH\\r\\n | invalid HTTP status line",
        "HTTP/1.1 200 OK\\r\\nContent-Length: 10\\r\\n\\r\\n{} | connection"
            + " closed mid-response",
        "HTTP/1.1 200 OK\\r\\nTransfer-Encoding: chunked\\r\\n\\r\\nzz\\r\\n |" + " bad chunk size",
        "HTTP/1.1 200 OK\\r\\nContent-Length: 2\\r\\n\\r\\n{] | invalid JSON",
        "HTTP/1.1 200 | connection closed mid-response"
      })
  void describesMalformedResponse(String response, String message) {
    fakeDaemon.raw("GET /info", response.replace("\\r\\n", "\r\n"));
    assertThatExceptionOfType(DaemonException.class)
        .isThrownBy(() -> client.get("/info"))
        .withMessageContaining(message)
        .satisfies(e -> assertThat(e.hasCode(DaemonException.UNREACHABLE)).isTrue());
  }

  @Test
  void suggestsStartingDaemonWhenSocketIsMissing() {
    Path missing = tempDir.resolve("no/skep.sock");
    assertThatThrownBy(() -> new DaemonClient(missing).get("/info"))
        .hasMessage(
            "cannot connect to skepd at "
                + missing
                + ": is skepd running? start it with 'systemctl start skepd', or select another"
                + " daemon with -H or 'skep context use'");
  }

  @Test
  void suggestsStartingDaemonWhenSocketIsStale() throws IOException {
    Path staleSocket = tempDir.resolve("left");
    ServerSocketChannel.open(StandardProtocolFamily.UNIX)
        .bind(UnixDomainSocketAddress.of(staleSocket))
        .close();
    assertThat(staleSocket).exists();
    assertThatThrownBy(() -> new DaemonClient(staleSocket).get("/info"))
        .hasMessageContaining("is skepd running?");
    Files.delete(staleSocket);
  }

  @Test
  void timesOutWhenDaemonDoesNotRespond() throws IOException {
    Path socket = tempDir.resolve("silent");
    try (ServerSocketChannel unresponsive = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      unresponsive.bind(UnixDomainSocketAddress.of(socket));
      try (UnixChannel channel = UnixChannel.connect(socket, "skepd", Duration.ofMillis(20))) {
        assertThatThrownBy(channel::read).hasMessageContaining("no response within");
      }
    }
  }

  @Test
  void readsEventsUntilStreamEnds() {
    String events =
        ":\n\nevent: change\ndata: {\"what\":\"a\"}\n\n"
            + ": ping\n\nid: 7\nevent: change\ndata: {\"what\":\ndata: \"b\"}\n\n";
    fakeDaemon.raw(
        "GET /watch?after=3",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
            + Integer.toHexString(events.length())
            + "\r\n"
            + events
            + "\r\n0\r\n\r\n");
    try (EventStream stream = client.events("/watch?after=3")) {
      assertThat(stream.next().orElseThrow().data().at("what").text()).isEqualTo("a");
      EventStream.Event second = stream.next().orElseThrow();
      assertThat(second.id()).isEqualTo("7");
      assertThat(second.event()).isEqualTo("change");
      assertThat(second.data().at("what").text()).isEqualTo("b");
      assertThat(stream.next()).isEmpty();
    }
  }

  @Test
  void reusesConnectionUntilEitherSideClosesIt() {
    fakeDaemon.json("GET /info", 200, "{}").raw("DELETE /a", "HTTP/1.1 204 x\r\n\r\n");
    fakeDaemon.responsesPerConnection = 3;
    DaemonClient keepAlive = client.withKeepAlive();
    keepAlive.get("/info");
    keepAlive.delete("/a");
    keepAlive.get("/info");
    assertThat(fakeDaemon.connections).hasValue(1);
    keepAlive.get("/info");
    keepAlive.disconnect();
    keepAlive.get("/info");
    keepAlive.disconnect();
    assertThat(fakeDaemon.connections).hasValue(3);
  }

  @Test
  void doesNotReuseConnectionClosedByDaemon() throws IOException {
    Path socket = tempDir.resolve("restarting");
    try (ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      server.bind(UnixDomainSocketAddress.of(socket));
      KeepAliveConnector connector =
          new KeepAliveConnector(new UnixSocketConnector(socket, Duration.ofSeconds(1)));
      DaemonChannel first = connector.connect();
      assertThat(connector.offerForReuse(first)).isTrue();
      server.accept().close();
      try (DaemonChannel second = connector.connect()) {
        assertThat(second).isNotSameAs(first);
      }
    }
  }
}
