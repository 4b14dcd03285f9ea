package dev.skep.server.cluster.membership.manager;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Node.Role;
import dev.skep.api.state.Samples;
import dev.skep.server.cluster.pki.TestCertificateAuthority;
import dev.skep.store.atomix.transport.RejectionLogger;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.NetSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests connections without a client certificate, using real TLS over loopback. */
class AnonymousConnectionsTest {
  private static final Id MANAGER = Samples.id("m1");
  private static final Id WORKER = Samples.id("w1");
  private static final int MAX_HANDSHAKES = 20;
  private static final long TIMEOUT_SECONDS = 60;

  private final List<String> rejectionLines = new CopyOnWriteArrayList<>();
  private final RejectionLogger rejections =
      new RejectionLogger(Runnable::run, rejectionLines::add);
  private final Vertx vertx =
      Vertx.builder()
          .withTransport(new HandshakeLimitingTransport(MAX_HANDSHAKES, rejections))
          .build();
  private final TestCertificateAuthority authority =
      new TestCertificateAuthority(Samples.id("cluster"));

  @AfterEach
  void close() {
    vertx.close().await();
  }

  @Test
  void closesIdleAnonymousConnectionButNotMemberConnection() throws Exception {
    HttpServer server = serve(Duration.ofMillis(200), 10);
    TestClient member =
        new TestClient(server, authority.tls(WORKER, Role.WORKER).configureClient(clientOptions()));
    TestClient anonymous = new TestClient(server, clientOptions().setSsl(true).setTrustAll(true));

    anonymous.socket.write("GET / HTT");
    anonymous.closed.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);

    assertThat(member.sendRequest()).contains("200 OK");
    assertThat(rejectionLines)
        .singleElement()
        .asString()
        .contains("127.0.0.1:", "no enrollment request");
  }

  @Test
  void closesOldestConnectionWhenLimitIsExceeded() throws Exception {
    HttpServer server = serve(Duration.ofHours(1), 2);
    List<TestClient> anonymousConnections =
        List.of(
            new TestClient(server, clientOptions().setSsl(true).setTrustAll(true)),
            new TestClient(server, clientOptions().setSsl(true).setTrustAll(true)),
            new TestClient(server, clientOptions().setSsl(true).setTrustAll(true)));

    anonymousConnections.getFirst().closed.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);

    assertThat(anonymousConnections.get(1).sendRequest()).contains("200 OK");
    assertThat(anonymousConnections.get(2).sendRequest()).contains("200 OK");
    assertThat(rejectionLines)
        .singleElement()
        .asString()
        .contains("too many unauthenticated connections");
  }

  @Test
  void stalledHandshakesDoNotBlockMembers() throws Exception {
    HttpServer server = serve(Duration.ofHours(1), 2);
    List<TestClient> idleClients = new ArrayList<>();
    for (int i = 0; i <= MAX_HANDSHAKES; i++) {
      idleClients.add(new TestClient(server, clientOptions()));
    }

    idleClients.getFirst().closed.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);

    TestClient member =
        new TestClient(server, authority.tls(WORKER, Role.WORKER).configureClient(clientOptions()));
    assertThat(member.sendRequest()).contains("200 OK");
    assertThat(rejectionLines).first().asString().contains("too many TLS handshakes");
  }

  @Test
  void logsRejectionOfPlaintextConnection() throws Exception {
    TestClient plaintext = new TestClient(serve(Duration.ofHours(1), 2), clientOptions());

    plaintext.socket.write("GET / HTTP/1.1\r\n\r\n");
    plaintext.closed.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);

    assertThat(rejectionLines)
        .singleElement()
        .asString()
        .contains("127.0.0.1:", "not a TLS connection");
  }

  private static NetClientOptions clientOptions() {
    return new NetClientOptions().setHostnameVerificationAlgorithm("");
  }

  private HttpServer serve(Duration timeout, int maxConnections) {
    AnonymousConnections anonymousConnections =
        new AnonymousConnections(vertx, timeout, maxConnections, rejections);
    return vertx
        .createHttpServer(
            authority.tls(MANAGER, Role.MANAGER).configureServer(new HttpServerOptions()))
        .connectionHandler(anonymousConnections::onConnected)
        .requestHandler(request -> request.response().end())
        .listen(0, "127.0.0.1")
        .await();
  }

  private final class TestClient {
    /**
     * A strong reference to the client, whose connections would be closed if it were
     * garbage-collected.
     */
    private final NetClient client;

    final NetSocket socket;
    final CompletableFuture<Void> closed = new CompletableFuture<>();
    private final CompletableFuture<String> response = new CompletableFuture<>();

    TestClient(HttpServer server, NetClientOptions options) {
      client = vertx.createNetClient(options);
      socket = client.connect(server.actualPort(), "127.0.0.1").map(this::installHandlers).await();
    }

    /** Installs the handlers on the event loop so that no event is missed. */
    private NetSocket installHandlers(NetSocket connected) {
      return connected
          .closeHandler(closed::complete)
          .handler(bytes -> response.complete(bytes.toString()));
    }

    String sendRequest() throws Exception {
      socket.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
      return response.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }
  }
}
