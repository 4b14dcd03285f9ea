package dev.skep.server.cluster.pki;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Id;
import dev.skep.api.model.Node.Role;
import dev.skep.server.httpclient.BufferedResponse;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.RequestOptions;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSession;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ClusterTlsTest {
  private static final Id CLUSTER = new Id(1, 1);
  private static final Id MANAGER = new Id(2, 2);
  private static final Id WORKER = new Id(3, 3);

  private final Vertx vertx = Vertx.vertx();
  private final Set<String> suites = ConcurrentHashMap.newKeySet();
  private final TestCertificateAuthority authority = new TestCertificateAuthority(CLUSTER);

  @AfterEach
  void close() throws Exception {
    vertx.close().toCompletionStage().toCompletableFuture().get(60, TimeUnit.SECONDS);
  }

  @Test
  void identifiesMemberByCertificate() throws Exception {
    int port = serve(authority.tls(MANAGER, Role.MANAGER));

    assertThat(sendRequest(port, authority.tls(WORKER, Role.WORKER).configureClient(options())))
        .isEqualTo(WORKER + " WORKER");
  }

  @Test
  void warmUpCompletesAHandshake() throws Exception {
    assertThat(TlsWarmUp.handshake(authority.tls(WORKER, Role.WORKER).credentials())).isTrue();
  }

  @Test
  void joiningNodeConnectsWithoutCertificate() throws Exception {
    int port = serve(authority.tls(MANAGER, Role.MANAGER));

    assertThat(
            sendRequest(port, ClusterTls.configureEnrollmentClient(options(), authority.token())))
        .isEqualTo("anonymous");
  }

  @Test
  void joiningNodeRejectsCaThatDoesNotMatchToken() throws Exception {
    int port = serve(authority.tls(MANAGER, Role.MANAGER));
    SwarmJoinToken otherClusterToken = new TestCertificateAuthority(CLUSTER).token();

    assertThatThrownBy(() ->
            sendRequest(port, ClusterTls.configureEnrollmentClient(options(), otherClusterToken)))
        .hasStackTraceContaining("remote CA does not match fingerprint");
  }

  @Test
  void joiningNodeDoesNotSendTokenToWorker() throws Exception {
    int port = serve(authority.tls(WORKER, Role.WORKER));

    assertThatThrownBy(() ->
            sendRequest(port, ClusterTls.configureEnrollmentClient(options(), authority.token())))
        .hasStackTraceContaining("is not a manager");
  }

  @Test
  void workerCannotImpersonateManager() throws Exception {
    int port = serve(authority.tls(WORKER, Role.WORKER));

    assertThatThrownBy(() ->
            sendRequest(port, authority.tls(MANAGER, Role.MANAGER).configureClient(options())))
        .hasStackTraceContaining("is not a manager");
  }

  @Test
  void rejectsCertificateFromAnotherCluster() throws Exception {
    int port = serve(authority.tls(MANAGER, Role.MANAGER));
    Credentials foreign = new TestCertificateAuthority(CLUSTER).credentials(WORKER, Role.WORKER);
    Credentials own = authority.credentials(WORKER, Role.WORKER);
    // The client trusts the cluster's root but presents a certificate signed by another root.
    Credentials mixed =
        new Credentials(foreign.key(), foreign.certificate(), own.root(), foreign.identity());

    assertThatThrownBy(
            () -> sendRequest(port, new ClusterTls(() -> mixed).configureClient(options())))
        .isInstanceOf(ExecutionException.class);
  }

  /**
   * ChaCha20 is preferred over all other cipher suites because it is the only one that is fast
   * without the optimizing JIT compiler.
   */
  @Test
  void membersNegotiateChaCha20() throws Exception {
    int port = serve(authority.tls(MANAGER, Role.MANAGER));

    sendRequest(port, authority.tls(WORKER, Role.WORKER).configureClient(options()));

    assertThat(suites).containsExactly("TLS_CHACHA20_POLY1305_SHA256");
  }

  private static HttpClientOptions options() {
    return new HttpClientOptions().setVerifyHost(false);
  }

  private int serve(ClusterTls tls) throws Exception {
    HttpServer server =
        vertx
            .createHttpServer(tls.configureServer(new HttpServerOptions()))
            .requestHandler(request -> {
              SSLSession session = request.connection().sslSession();
              suites.add(session.getCipherSuite());
              request
                  .response()
                  .end(
                      ClusterTls.peerIdentity(session)
                          .map(peer -> peer.node() + " " + peer.role())
                          .orElse("anonymous"));
            });
    return server
        .listen(0, "127.0.0.1")
        .toCompletionStage()
        .toCompletableFuture()
        .get(60, TimeUnit.SECONDS)
        .actualPort();
  }

  private String sendRequest(int port, HttpClientOptions options) throws Exception {
    // Keep a reference to the client, because an unreferenced client is closed on garbage
    // collection.
    HttpClientAgent client = vertx.createHttpClient(options);
    try {
      RequestOptions target = new RequestOptions().setHost("127.0.0.1").setPort(port).setURI("/");
      return BufferedResponse.send(vertx, client, target, Buffer.buffer())
          .map(reply -> reply.body().toString())
          .toCompletionStage()
          .toCompletableFuture()
          .get(60, TimeUnit.SECONDS);
    } finally {
      client.close();
    }
  }
}
