package dev.skep.server.http;

import static dev.skep.server.RawHttp.pipelined;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.Id;
import dev.skep.api.model.Access;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Token;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.InMemoryStore;
import dev.skep.api.store.Store;
import dev.skep.api.value.AccessToken;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.AuditRecord;
import dev.skep.server.RawHttp;
import dev.skep.server.RawHttp.Response;
import dev.skep.server.audit.AuditQuery;
import dev.skep.server.audit.InMemoryAuditLog;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.ops.access.Principal;
import dev.skep.store.atomix.transport.RejectionLogger;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests bearer tokens over plain HTTP. {@code TokenAccessIT} covers TLS and real managers. */
class TokenAuthenticatorTest {
  private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
  private static final Duration TTL = Duration.ofHours(1);
  private static final SecureRandom RANDOM = new SecureRandom();

  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
  private final Store store = new InMemoryStore(new Id(1, 1), () -> START, Runnable::run);
  private final List<String> log = new CopyOnWriteArrayList<>();
  private final List<String> served = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Boolean> hijackClosed = new CompletableFuture<>();
  private final InMemoryAuditLog audit = new InMemoryAuditLog();
  private volatile Duration elapsed = Duration.ZERO;
  private volatile Supplier<Store> manager = () -> store;
  private AccessToken token;
  private int port;

  @BeforeEach
  void start() {
    token = create("ci");
    TokenAuthenticator authenticator =
        new TokenAuthenticator(
            () -> manager.get(),
            this::serve,
            new RejectionLogger(Runnable::run, log::add),
            audit,
            () -> START.plus(elapsed),
            () -> elapsed.toNanos());
    port =
        vertx
            .createHttpServer()
            .requestHandler(authenticator)
            .listen(0, "127.0.0.1")
            .await()
            .actualPort();
  }

  @AfterEach
  void stop() {
    vertx.close().await();
  }

  private void serve(HttpServerRequest request) {
    served.add(request.path());
    Principal principal = Authentication.principalOf(request);
    switch (request.path()) {
      case "/stream" -> request.response().setChunked(true).writeHead();
      case "/hijack" -> {
        HttpExchanges.channel(request).closeFuture().addListener(_ -> hijackClosed.complete(true));
        // More than the socket buffers hold, so the write stays pending.
        request.toNetSocket().onSuccess(it -> it.write(Buffer.buffer(new byte[16 << 20])));
      }
      case "/websocket" -> request.toWebSocket();
      case "/large" -> request.response().end(Buffer.buffer(new byte[16 << 20]));
      case "/echo" -> request.body().onSuccess(request.response()::end);
      case "/header" -> request.response().end("" + request.getHeader("Authorization"));
      default -> request.response().end(principal.name() + " " + principal.access().role());
    }
  }

  private static AccessToken generate() {
    return AccessToken.generate("p".repeat(50), RANDOM);
  }

  private AccessToken create(String name) {
    AccessToken created = generate();
    Metadata meta = Metadata.of(created.id(), name, Map.of());
    commit(
        new Mutation.Put(new Token(meta, Access.VIEWER, created.hash(), "", "", START.plus(TTL))));
    return created;
  }

  private void revoke() {
    commit(new Mutation.Delete(Kind.TOKEN, token.id()));
  }

  private void commit(Mutation mutation) {
    store.commit(Transaction.of(Id.random(RANDOM), List.of(mutation))).toCompletableFuture().join();
  }

  private static String bearer(AccessToken credential) {
    return "Authorization: Bearer " + credential.text();
  }

  private RawHttp connect() throws IOException {
    return new RawHttp(new Socket(InetAddress.getLoopbackAddress(), port));
  }

  private Response get(String header) throws IOException {
    try (RawHttp client = connect()) {
      return client.send("GET /", "", header).read();
    }
  }

  private RawHttp openStream() throws IOException {
    RawHttp client = connect().send("GET /stream", "", bearer(token));
    assertThat(client.read().status()).isEqualTo(200);
    return client;
  }

  private static void assertError(Response response, int status, String code, String message) {
    assertThat(response.status()).isEqualTo(status);
    assertThat(response.body()).contains("\"" + code + "\"", message);
  }

  @Test
  void eachRequestOnAConnectionHasItsOwnIdentity() throws IOException {
    try (RawHttp client = connect()) {
      assertThat(client.send("GET /", "", bearer(token)).read().body())
          .isEqualTo("token:ci VIEWER");
      assertThat(client.send("GET /", "").read().body()).isEqualTo("anonymous NONE");
      assertThat(client.send("GET /", "", bearer(create("bob"))).read().body())
          .isEqualTo("token:bob VIEWER");
      revoke();
      assertThat(client.send("GET /", "", bearer(token)).read().status()).isEqualTo(401);
    }
  }

  @Test
  void routesReceiveTheBodyButNotTheToken() throws IOException {
    try (RawHttp client = connect()) {
      assertThat(client.send("POST /echo", "hi", bearer(token)).read().body()).isEqualTo("hi");
      assertThat(client.send("GET /header", "", bearer(token)).read().body()).isEqualTo("null");
    }
  }

  @Test
  void badTokensReachNoRouteAndAreNotLogged() throws IOException {
    assertError(get("Authorization: Bearer"), 401, "unauthenticated", "malformed token");
    assertError(get(bearer(token) + "x"), 401, "unauthenticated", "malformed token");
    assertError(get(bearer(generate())), 401, "unauthenticated", "another cluster");
    elapsed = TTL;
    assertError(
        get(bearer(token)), 401, "unauthenticated", "token ci expired at 2026-01-01T01:00:00Z");

    assertThat(served).isEmpty();
    assertThat(log).hasSize(4).noneMatch(line -> line.contains(token.secret()));
    assertThat(audit.read(AuditQuery.ALL).toCompletableFuture().join())
        .extracting(AuditRecord::user)
        .containsExactly("anonymous", "anonymous", "anonymous", "token:ci");
  }

  @Test
  void clientReceivesTheRejectionOfALargeRequest() throws IOException {
    try (RawHttp client = connect()) {
      client.send("POST /echo", "x".repeat(16 << 20), bearer(generate()));

      assertThat(client.read().status()).isEqualTo(401);
    }
  }

  @Test
  void connectionAllowsOnlyOneGuess() throws IOException {
    try (RawHttp client = connect()) {
      client.send("GET /", "", bearer(generate()), pipelined("GET /"), bearer(token));

      assertThat(client.read().status()).isEqualTo(401);
      assertThat(client.awaitClose()).isEmpty();
      assertThat(served).isEmpty();
    }
  }

  /** A manager relays a client's bytes to a daemon's socket after such a request. */
  @ParameterizedTest
  @ValueSource(strings = {"Connection: close", "Connection: Upgrade, close\r\nUpgrade: tcp"})
  void noRequestIsServedAfterARelayedOne(String headers) throws IOException {
    try (RawHttp client = connect()) {
      client.send("POST /first", "", headers, pipelined("GET /second"), "Connection: close");

      client.awaitClose();
      assertThat(served).containsExactly("/first");
    }
  }

  @Test
  void revocationClosesAWebSocket() throws IOException {
    try (RawHttp client = connect()) {
      client.send(
          "GET /websocket",
          "",
          bearer(token),
          "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13",
          "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==");
      assertThat(client.read().status()).isEqualTo(101);
      revoke();

      assertThat(client.awaitClose()).isEmpty();
    }
  }

  @Test
  void responsesDoNotAccumulateForAClientThatDoesNotRead() throws IOException {
    try (RawHttp client = connect()) {
      client.send(
          "GET /large",
          "",
          bearer(token),
          pipelined("GET /second"),
          bearer(token),
          "Connection: close");
      await().atMost(Duration.ofMinutes(1)).until(() -> !served.isEmpty());
      // The only event loop has handled both requests when it responds to another client.
      get(bearer(token));

      assertThat(served).containsExactly("/large", "/");
    }
  }

  @Test
  void rateLimitDoesNotLockOutAValidClientAtTheSameAddress() throws IOException {
    for (int i = 0; i < FailureLimiter.BURST; i++) {
      assertThat(get(bearer(generate())).status()).isEqualTo(401);
    }

    assertError(get(bearer(generate())), 429, "rate-limited", "too many failed authentication");
    assertThat(get(bearer(token)).status()).isEqualTo(200);
    elapsed = FailureLimiter.INTERVAL;
    assertThat(get(bearer(generate())).status()).isEqualTo(401);
  }

  @Test
  void revocationClosesAHijackedConnectionWhoseClientDoesNotRead() throws IOException {
    try (RawHttp client = connect()) {
      client.send("GET /hijack", "", bearer(token), "Connection: Upgrade", "Upgrade: tcp");
      assertThat(client.read().status()).isEqualTo(101);

      revoke();

      assertThat(hijackClosed).succeedsWithin(Duration.ofSeconds(60));
    }
  }

  @Test
  void expiryClosesAStream() throws IOException {
    elapsed = TTL.minusSeconds(1);
    try (RawHttp stream = openStream()) {
      elapsed = TTL;

      assertThat(stream.awaitClose()).isEmpty();
    }
  }

  @Test
  void managerWithoutQuorumStopsAcceptingTokens() throws IOException {
    try (RawHttp stream = openStream()) {
      store.close();
      elapsed = ConfirmedState.MAX_AGE.minusSeconds(1);
      assertThat(get(bearer(token)).status()).isEqualTo(200);

      elapsed = ConfirmedState.MAX_AGE;

      assertError(get(bearer(token)), 503, "no-quorum", "cannot verify the token");
      assertThat(stream.awaitClose()).isEmpty();
    }
  }

  @Test
  void confirmationIsRenewedWhileTokensAreInUse() throws IOException {
    get(bearer(token));
    elapsed = ConfirmedState.MAX_AGE.minusSeconds(1);
    get(bearer(token));

    store.close();
    elapsed = ConfirmedState.MAX_AGE.plusSeconds(1);

    assertThat(get(bearer(token)).status()).isEqualTo(200);
  }

  @Test
  void nodeThatIsNoLongerAManagerStopsAcceptingTokens() throws IOException {
    try (RawHttp stream = openStream()) {
      manager =
          () -> {
            throw LifecycleException.notInCluster();
          };

      assertError(get(bearer(token)), 503, "not-manager", "cannot verify the token");
      assertThat(stream.awaitClose()).isEmpty();
    }
  }
}
