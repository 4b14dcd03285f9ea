package dev.skep.server.cluster.pki;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Id;
import dev.skep.api.model.Node.Role;
import dev.skep.api.pki.CaPin;
import dev.skep.api.value.AccessToken;
import dev.skep.api.value.SealedValue;
import dev.skep.cli.client.DaemonClient;
import dev.skep.server.dashboard.DashboardCommandRunner;
import dev.skep.store.atomix.transport.CipherSuites;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the CLI fails over to another manager when the local daemon is unavailable. */
class CliFailoverTest {
  private static final Id CLUSTER = new Id(1, 1);
  private static final Id LOCAL_NODE = new Id(2, 2);
  private static final Id REMOTE_NODE = new Id(3, 3);
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  @TempDir private Path runDirectory;
  private final Vertx vertx = Vertx.vertx();
  private final TestCertificateAuthority authority = new TestCertificateAuthority(CLUSTER);
  private DaemonClient cluster;

  @BeforeEach
  void setUp() throws IOException {
    Files.createDirectory(runDirectory.resolve("identity"));
    saveCredentials(Role.MANAGER);
    cluster =
        new DaemonClient(runDirectory.resolve("skep.sock")).withFailover(InstantSource.system());
  }

  @AfterEach
  void close() {
    vertx.close().await();
  }

  private void saveCredentials(Role role) throws IOException {
    Files.writeString(
        runDirectory.resolve("identity/node.pem"), authority.credentials(LOCAL_NODE, role).text());
  }

  /**
   * Starts a fake manager that responds with the caller's node ID, and adds it to this node's list
   * of managers.
   */
  private void serve(ClusterTls tls) throws IOException {
    int port =
        vertx
            .createHttpServer(tls.configureServer(new HttpServerOptions()))
            .requestHandler(request -> {
              String caller =
                  ClusterTls.peerIdentity(request.connection().sslSession())
                      .map(peer -> peer.node().toString())
                      .orElse("no certificate");
              request.response().end("{\"by\":\"" + caller + "\",\"name\":\"token:ann\"}");
            })
            .listen(0, "127.0.0.1")
            .await()
            .actualPort();
    writeManagerList(port);
  }

  private void writeManagerList(int port) throws IOException {
    Files.writeString(
        runDirectory.resolve("identity/node.json"),
        """
        {"managers": [{"node": "%s", "address": "127.0.0.1:1"},
                      {"node": "%s", "address": "127.0.0.1:%d"}]}
        """
            .formatted(LOCAL_NODE, REMOTE_NODE, port));
  }

  @Test
  void failsOverUsingLocalManagerCertificate() throws IOException {
    serve(authority.tls(REMOTE_NODE, Role.MANAGER));
    assertThat(cluster.get("/nodes").at("by").text()).isEqualTo(LOCAL_NODE.toString());
    assertThat(cluster.get("/nodes").at("by").text()).isEqualTo(LOCAL_NODE.toString());
  }

  @Test
  void dashboardFailsOverUsingLocalManagerCertificate() throws IOException {
    serve(authority.tls(REMOTE_NODE, Role.MANAGER));
    URI link = URI.create(new DashboardCommandRunner(runDirectory.resolve("skep.sock")).link());
    String signIn = get(link.getPort(), link.getPath() + "?" + link.getQuery(), "a=b");
    String cookie = signIn.replaceFirst("(?is).*set-cookie: ([^;]+).*", "$1");
    assertThat(get(link.getPort(), "/skep/v1/nodes", cookie)).contains(LOCAL_NODE.toString());
  }

  /** The routes for nodes, such as certificate renewal, use the certificate and ignore a token. */
  @Test
  void dashboardSessionOfATokenUsesItsPinAndNeverTheNodeCertificate() throws IOException {
    serve(authority.tls(REMOTE_NODE, Role.MANAGER));
    int port =
        URI.create(new DashboardCommandRunner(runDirectory.resolve("skep.sock")).link()).getPort();
    String signIn = signIn(port, CaPin.of(authority.credentials(LOCAL_NODE, Role.MANAGER).root()));
    String cookie = signIn.replaceFirst("(?is).*set-cookie: ([^;]+).*", "$1");

    assertThat(get(port, "/skep/v1/nodes", cookie)).contains("no certificate");
    assertThat(signIn(port, "0".repeat(50))).contains("belongs to another cluster");
  }

  private static String signIn(int port, String caPin) throws IOException {
    String form = "token=" + new AccessToken(caPin, "s".repeat(25)).text();
    return send(
        port,
        "POST /sign-in HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s"
            .formatted(form.length(), form));
  }

  static String get(int port, String target, String cookie) throws IOException {
    return send(
        port, "GET %s HTTP/1.1\r\nHost: localhost\r\nCookie: %s\r\n\r\n".formatted(target, cookie));
  }

  private static String send(int port, String request) throws IOException {
    try (Socket browser = new Socket(InetAddress.ofLiteral("127.0.0.1"), port)) {
      browser.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
      return new String(browser.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @Test
  void failsOverWhenLocalDaemonHangs() throws IOException {
    serve(authority.tls(REMOTE_NODE, Role.MANAGER));
    try (ServerSocketChannel unresponsive = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      unresponsive.bind(UnixDomainSocketAddress.of(runDirectory.resolve("skep.sock")));
      assertThat(cluster.get("/nodes").at("by").text()).isEqualTo(LOCAL_NODE.toString());
    }
  }

  @Test
  void rejectsPeerThatIsWorkerOrFromAnotherCluster() throws IOException {
    serve(authority.tls(REMOTE_NODE, Role.WORKER));
    assertThatThrownBy(() -> cluster.get("/nodes"))
        .hasMessageContaining("is skepd running?")
        .hasMessageContaining("cannot connect to skepd at 127.0.0.1:")
        .hasMessageContaining("is not a manager");
    serve(new TestCertificateAuthority(CLUSTER).tls(REMOTE_NODE, Role.MANAGER));
    assertThatThrownBy(() -> cluster.get("/nodes"))
        .hasMessageContaining("the certificate was not signed by this cluster's CA");
  }

  @Test
  void offersPreferredCipherSuiteFirst() throws Exception {
    SSLContext tls = authority.tls(REMOTE_NODE, Role.MANAGER).context();
    try (SSLServerSocket server =
        (SSLServerSocket) tls.getServerSocketFactory().createServerSocket()) {
      SSLParameters parameters = server.getSSLParameters();
      parameters.setUseCipherSuitesOrder(false);
      server.setSSLParameters(parameters);
      server.bind(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0));
      writeManagerList(server.getLocalPort());
      CompletableFuture<String> negotiated = CompletableFuture.supplyAsync(() -> cipher(server));
      assertThatThrownBy(() -> cluster.get("/nodes"))
          .hasMessageContaining("connection closed mid-response");
      assertThat(negotiated).succeedsWithin(TIMEOUT).isEqualTo(CipherSuites.PREFERRED.getFirst());
    }
  }

  private static String cipher(SSLServerSocket server) {
    try (SSLSocket client = (SSLSocket) server.accept()) {
      client.startHandshake();
      client.getInputStream().read();
      return client.getSession().getCipherSuite();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void errorOnWorkerSuggestsRunningCommandOnManager() throws IOException {
    serve(authority.tls(REMOTE_NODE, Role.MANAGER));
    saveCredentials(Role.WORKER);
    assertThatThrownBy(() -> cluster.get("/nodes"))
        .hasMessageContaining(
            "this node is a worker; run the command on a manager, such as 127.0.0.1");
  }

  @Test
  void explainsThatAutolockPreventsFailover() throws IOException {
    SecureRandom random = new SecureRandom();
    SealedValue encrypted = new EnvelopeCipher(ClusterKey.generate(random), random).encrypt("key");
    Files.writeString(runDirectory.resolve("identity/node.pem"), Pem.of(encrypted));
    assertThatThrownBy(() -> cluster.get("/nodes"))
        .hasMessageEndingWith("this node's key is encrypted because autolock is on");
  }

  @Test
  void doesNotFailOverWhenNodeIsNotInCluster() throws IOException {
    Files.delete(runDirectory.resolve("identity/node.pem"));
    assertThatThrownBy(() -> cluster.get("/nodes"))
        .hasMessageEndingWith("or select another daemon with -H or 'skep context use'");
  }
}
