package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.server.InProcessCli;
import dev.skep.server.RawHttp;
import dev.skep.server.RawHttp.Response;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.server.leader.certificate.TestCertificate;
import dev.skep.testbed.ReservedPorts;
import dev.skep.testbed.process.ExecResult;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Tests the dashboard's HTTPS port on two managers in this process. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DashboardServerIT {
  private static final String LEADER = "127.0.0.1";
  private static final String FOLLOWER = "127.0.0.2";

  /** The host that {@link RawHttp} sends. */
  private static final String HOST = "skep";

  private Path files;
  private Manager leader;
  private Manager follower;
  private int port;
  private String root = "";

  private record Manager(Daemon daemon, Settings settings) {
    ExecResult skep(String arguments, String input) {
      Path socket = settings.socket();
      return new InProcessCli(socket.resolveSibling(""), Map.of("SKEP_SOCKET", socket.toString()))
          .run(
              new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)),
              arguments.split(" "));
    }

    ExecResult skep(String arguments) {
      return skep(arguments, "");
    }

    String run(String arguments) {
      return skep(arguments).orThrow().text();
    }
  }

  /** The two headers of a session. */
  private record Session(String cookie, String key) {}

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    files = directory;
    leader = start(LEADER);
    follower = start(FOLLOWER);
    HostPort address = leader.settings().listen();
    leader.run("swarm init --advertise-addr " + address);
    follower.run(
        "swarm join --advertise-addr %s --token %s %s"
            .formatted(
                follower.settings().listen(), leader.run("swarm join-token -q manager"), address));
  }

  private Manager start(String host) throws Exception {
    Settings settings =
        Settings.read(
            List.of(
                "--runtime=simulated",
                "--data-dir=" + files.resolve(host + "/data"),
                "--socket=" + files.resolve(host + "/skep.sock"),
                "--metrics-addr=" + reserveAddress(host),
                "--listen-addr=" + reserveAddress(host),
                "--raft-addr=" + reserveAddress(host)),
            files.resolve("none.yml"));
    return new Manager(new Daemon(settings), settings);
  }

  private static HostPort reserveAddress(String host) {
    return new HostPort(host, ReservedPorts.reserve());
  }

  @AfterEach
  void disable() {
    leader.run("swarm update --dashboard=false");
    awaitClosed(LEADER);
    awaitClosed(FOLLOWER);
  }

  @AfterAll
  void stop() {
    follower.daemon().close();
    leader.daemon().close();
  }

  private String enable() throws IOException {
    port = reserveAddress(LEADER).port();
    root = leader.run("swarm ca");
    return leader.run("swarm update --dashboard-host %s --dashboard-port %d".formatted(HOST, port));
  }

  private static void eventually(ThrowingRunnable assertion) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .pollDelay(Duration.ZERO)
        .ignoreExceptions()
        .untilAsserted(assertion);
  }

  private void awaitClosed(String address) {
    eventually(() ->
        assertThatThrownBy(() -> new Socket(address, port).close())
            .isInstanceOf(ConnectException.class));
  }

  /** Connects like a browser that trusts only {@link #root}, and verifies the server's name. */
  private RawHttp connect(String address, String name) throws Exception {
    KeyStore roots = KeyStore.getInstance("JKS");
    roots.load(null, null);
    roots.setCertificateEntry("root", Pem.certificate(root));
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(roots);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(null, trust.getTrustManagers(), null);
    SSLSocket socket =
        (SSLSocket)
            tls.getSocketFactory().createSocket(new Socket(address, port), name, port, true);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    parameters.setApplicationProtocols(new String[] {"h2", "http/1.1"});
    socket.setSSLParameters(parameters);
    return new RawHttp(socket);
  }

  private Response send(String address, String request, String... headers) throws Exception {
    try (RawHttp client = connect(address, HOST)) {
      return client.send(request, "", headers).read();
    }
  }

  private Response send(Session session, String request) throws Exception {
    return send(FOLLOWER, request, session.cookie(), session.key());
  }

  private static String find(String pattern, String text) {
    return Pattern.compile(pattern).matcher(text).results().findFirst().orElseThrow().group();
  }

  private String createToken(String name) {
    return find("SKEPTKN-\\S+", leader.run("token create --role viewer " + name));
  }

  private Session signIn(String token) throws Exception {
    Response response = send(FOLLOWER, "POST /sign-in", "Authorization: Bearer " + token);
    assertThat(response.status()).as(response.body()).isEqualTo(200);
    assertThat(response.head())
        .contains("; Path=/; Max-Age=43200; Secure; HttpOnly; SameSite=Strict")
        .doesNotContain(token)
        .doesNotContainIgnoringCase("Strict-Transport-Security");
    return new Session(
        "Cookie: other=\"; " + find("__Host-skep-session=\\w+", response.head()),
        "Skep-Session-Key: " + JsonReader.read(response.body()).at("key").text());
  }

  private RawHttp watch(Session session) throws Exception {
    RawHttp stream = connect(FOLLOWER, HOST);
    stream.send("GET /skep/v1/watch", "", session.cookie(), session.key());
    assertThat(stream.read().status()).isEqualTo(200);
    return stream;
  }

  @Test
  void everyManagerServesTheSignInPageUnderItsOwnNames() throws Exception {
    String output = enable();

    for (String address : List.of(LEADER, FOLLOWER)) {
      assertThat(output).contains("https://" + address + ":" + port, "https://skep:" + port);
      try (RawHttp client = connect(address, address)) {
        assertThat(client.send("GET /", "").read().head()).contains("303", "location: /sign-in");
        assertThat(client.send("GET /sign-in", "").read().body()).contains("Sign in to skep");
      }
    }
    leader.run("swarm update --dashboard-host other.test");
    try (RawHttp client = connect(FOLLOWER, "other.test")) {
      Response rebound = client.send("GET /sign-in", "").read();
      assertThat(rebound.status()).isEqualTo(421);
      assertThat(rebound.body()).contains("--dashboard-host");
    }
  }

  @Test
  void requestNeedsBothSecretsAndTheSameOriginAndHasTheTokensRole() throws Exception {
    enable();
    String token = createToken("ann");
    Session session = signIn(token);
    Session other = signIn(token);
    String whoami = "GET /skep/v1/whoami";

    assertThat(send(session, whoami).body()).contains("token:ann", "VIEWER");
    assertThat(send(session, "POST /skep/v1/swarm/update").status()).isEqualTo(403);
    assertThat(send(session, "POST /skep/v1/../../swarm/leave").status()).isEqualTo(404);
    assertThat(send(session, "GET /metrics").status()).isEqualTo(404);
    assertThat(send(new Session(session.cookie(), other.key()), whoami).status()).isEqualTo(401);
    for (String header :
        List.of(session.cookie(), session.key(), "Authorization: Bearer " + token)) {
      assertThat(send(FOLLOWER, whoami, header).status()).isEqualTo(401);
      assertThat(send(FOLLOWER, "POST /sign-out", header).status()).isEqualTo(401);
    }
    for (String header : List.of("Origin: https://skep:8443", "Sec-Fetch-Site: same-site")) {
      assertThat(send(FOLLOWER, whoami, session.cookie(), session.key(), header).status())
          .isEqualTo(403);
    }
    eventually(() ->
        assertThat(leader.run("audit"))
            .containsPattern("token:ann +127\\.0\\.0\\.\\d .*POST /sign-in")
            .containsPattern("token:ann +127\\.0\\.0\\.\\d .*POST /skep/v1/swarm/update")
            .doesNotContain(token));
  }

  @Test
  void signOutAndRevocationEndSessionsAndTheirStreams() throws Exception {
    enable();
    String token = createToken("bob");
    Session first = signIn(token);
    Session second = signIn(token);
    try (RawHttp firstStream = watch(first);
        RawHttp secondStream = watch(second)) {
      assertThat(send(first, "POST /sign-out").head()).contains("Max-Age=0");
      firstStream.awaitClose();
      assertThat(send(first, "GET /skep/v1/whoami").status()).isEqualTo(401);
      assertThat(send(second, "GET /skep/v1/whoami").status()).isEqualTo(200);

      leader.run("token revoke bob");
      secondStream.awaitClose();
      assertThat(send(second, "GET /skep/v1/whoami").status()).isEqualTo(401);
    }
  }

  @Test
  void wrongTokenIsRejectedWithARemedyAndRateLimited() throws Exception {
    enable();
    String token = createToken("eve");
    String wrong = "Authorization: Bearer " + token.replaceFirst("-\\w+$", "-" + "0".repeat(25));

    Response response = send(LEADER, "POST /sign-in", wrong);
    assertThat(response.status()).isEqualTo(401);
    assertThat(response.head()).doesNotContainIgnoringCase("Set-Cookie");
    assertThat(response.body()).contains("ask an administrator for a new one");
    for (int attempt = 0; attempt < 1_000 && response.status() == 401; attempt++) {
      response = send(LEADER, "POST /sign-in", wrong);
    }
    assertThat(response.status()).isEqualTo(429);
    assertThat(send(LEADER, "POST /sign-in", "Authorization: Bearer " + token).status())
        .isEqualTo(200);
  }

  @Test
  void portInUseIsReportedByTheCommandAndTheStatus() throws Exception {
    enable();
    int metrics = follower.settings().metrics().orElseThrow().port();
    assertThat(leader.skep("swarm update --dashboard-port " + metrics).stderr())
        .contains("skepd uses port " + metrics + " for metrics");

    port = ReservedPorts.reserve();
    try (var _ = new ServerSocket(port, 1, InetAddress.ofLiteral(FOLLOWER))) {
      ExecResult result = leader.skep("swarm update --dashboard-port " + port);

      String problem = "cannot serve the dashboard: cannot listen on " + FOLLOWER + ":" + port;
      assertThat(result.exitCode()).isEqualTo(3);
      assertThat(result.stderr()).contains(problem, "--dashboard-port");
      assertThat(result.stdout()).contains(LEADER).doesNotContain(FOLLOWER);
      eventually(() -> assertThat(leader.skep("status").stdout()).contains("DashboardUnavailable"));
    }
  }

  @Test
  void usersCertificateIsCheckedServedReplacedAndKept() throws Exception {
    enable();
    Session session = signIn(createToken("own"));
    TestCertificate first = TestCertificate.of(HOST);
    TestCertificate second = TestCertificate.of(HOST);
    leader.skep("secret create pem -", first.pem() + first.keyPem()).orThrow();
    leader
        .skep(
            "secret create --label com.docker.stack.namespace=shop shop_pem -",
            first.pem() + first.keyPem())
        .orThrow();
    assertThat(leader.skep("swarm update --dashboard-cert shop_pem").stderr())
        .contains("it belongs to stack shop");
    assertThat(leader.skep("swarm update --dashboard-cert pem --dashboard-host a.test").stderr())
        .contains("the certificate is not valid for a.test");

    assertThat(leader.run("swarm update --dashboard-cert pem")).doesNotContain(LEADER);
    root = first.pem();
    assertThat(send(session, "GET /skep/v1/whoami").status()).isEqualTo(200);

    TestCertificate expired = TestCertificate.of(HOST, Instant.now().minus(Duration.ofDays(91)));
    assertThat(leader.skep("secret update pem -", expired.pem() + expired.keyPem()).stderr())
        .contains("certificate in secret pem expired");
    assertThat(leader.skep("secret update pem -", second.pem() + first.keyPem()).stderr())
        .contains("the private key does not belong");
    assertThat(leader.skep("secret rm pem").stderr()).contains("in use by the dashboard");
    leader.skep("secret update pem -", second.pem() + second.keyPem()).orThrow();
    root = second.pem();
    eventually(() -> assertThat(send(session, "GET /skep/v1/whoami").status()).isEqualTo(200));
  }

  @Test
  void manifestSetsTheDashboardTogetherWithItsSecrets() throws Exception {
    TestCertificate own = TestCertificate.of(HOST);
    port = reserveAddress(LEADER).port();
    root = own.pem();
    Files.writeString(files.resolve("crt"), own.pem());
    Files.writeString(files.resolve("key"), "not a key");
    Path manifest = files.resolve("dashboard.yml");
    Files.writeString(
        manifest,
        """
        apiVersion: skep.dev/v1
        kind: Cluster
        metadata: {name: default}
        spec:
          dashboard: {enabled: true, port: %d, hosts: [skep], tlsCertificate: crt, tlsKey: key}
        ---
        {apiVersion: skep.dev/v1, kind: Secret, metadata: {name: crt}, spec: {file: ./crt}}
        ---
        {apiVersion: skep.dev/v1, kind: Secret, metadata: {name: key}, spec: {file: ./key}}
        """
            .formatted(port));
    String options = " --set dashboard -f " + manifest;

    assertThat(leader.skep("apply" + options).stderr()).contains("key in secret key is invalid");
    Files.writeString(files.resolve("key"), own.keyPem());
    leader.run("apply" + options);

    eventually(() -> assertThat(send(FOLLOWER, "GET /sign-in").status()).isEqualTo(200));
    assertThat(leader.skep("delete" + options).stderr()).contains("in use by the dashboard");
  }

  @Test
  void managersFollowRootRotationRoleChangesAndAutolock() throws Exception {
    enable();
    String oldRoot = root;
    leader.run("swarm ca --rotate");
    for (String trusted : List.of(leader.run("swarm ca"), oldRoot)) {
      root = trusted;
      eventually(() -> assertThat(send(FOLLOWER, "GET /sign-in").status()).isEqualTo(200));
    }

    String node = follower.run("info --format {{.Swarm.NodeID}}");
    leader.run("node demote " + node);
    awaitClosed(FOLLOWER);
    leader.run("node promote " + node);
    eventually(() -> assertThat(send(FOLLOWER, "GET /sign-in").status()).isEqualTo(200));

    String key = find("SWMKEY-\\S+", follower.run("swarm update --autolock"));
    follower.daemon().close();
    follower = new Manager(new Daemon(follower.settings()), follower.settings());
    awaitClosed(FOLLOWER);
    follower.skep("swarm unlock", key + "\n").orThrow();
    eventually(() -> assertThat(send(FOLLOWER, "GET /sign-in").status()).isEqualTo(200));
  }
}
