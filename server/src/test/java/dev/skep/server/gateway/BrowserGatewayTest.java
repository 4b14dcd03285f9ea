package dev.skep.server.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import dev.skep.api.model.Access;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Token;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.value.AccessToken;
import dev.skep.server.RawHttp;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.gateway.BrowserSessions.Session;
import dev.skep.server.http.TokenAuthenticator;
import dev.skep.server.rest.InMemoryManager;
import dev.skep.store.atomix.transport.RejectionLogger;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BrowserGatewayTest {
  private static final AccessToken TOKEN = new AccessToken("p".repeat(50), "s".repeat(25));

  private final Vertx vertx = Vertx.vertx();
  private final InMemoryManager manager = new InMemoryManager();
  private final BrowserSessions sessions =
      new BrowserSessions(InstantSource.system(), new SecureRandom());

  @AfterEach
  void stop() {
    vertx.close().await();
    manager.close();
  }

  /** Some routes relay a request's headers to a worker. */
  @ParameterizedTest
  @ValueSource(strings = {"Skep-Session-Key: ", "Sec-WebSocket-Protocol: skep, "})
  void routesReceiveNeitherTheTokenNorTheSecretsOfTheSession(String keyHeader) throws IOException {
    createToken();
    Session session = sessions.start(TOKEN, "token:ann");
    String cookie = "Cookie: __Host-skep-session=" + session.cookie();

    try (RawHttp client =
        new RawHttp(new Socket(InetAddress.getLoopbackAddress(), listenAndEchoHeaders()))) {
      RawHttp.Response response =
          client.send("GET /skep/v1/echo", "", cookie, keyHeader + session.key()).read();

      assertThat(response.status()).isEqualTo(200);
      assertThat(response.body())
          .contains("Host")
          .doesNotContain(TOKEN.secret(), session.cookie(), session.key());
    }
  }

  private void createToken() {
    manager.init(InitRequest.defaults()).toCompletableFuture().join();
    Metadata meta = Metadata.of(TOKEN.id(), "ann", Map.of());
    Token token =
        new Token(meta, Access.VIEWER, TOKEN.hash(), "", "", Instant.now().plusSeconds(3_600));
    manager
        .store()
        .commit(Transaction.of(TOKEN.id(), List.of(new Mutation.Put(token))))
        .toCompletableFuture()
        .join();
  }

  private int listenAndEchoHeaders() {
    TokenAuthenticator api =
        new TokenAuthenticator(
            manager::store,
            request -> request.response().end(request.headers().toString()),
            RejectionLogger.create(),
            manager.auditLog(),
            InstantSource.system(),
            System::nanoTime);
    BrowserGateway gateway =
        new BrowserGateway(api, () -> fail("no provider is used"), sessions, manager.auditLog());
    gateway.setHosts(List.of("skep"));
    return vertx
        .createHttpServer()
        .requestHandler(gateway)
        .listen(0, "127.0.0.1")
        .await()
        .actualPort();
  }
}
