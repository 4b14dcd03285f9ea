package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.skep.api.pki.CaPin;
import dev.skep.api.pki.ClusterTrustManager;
import dev.skep.api.pki.UserIdentity;
import dev.skep.api.value.AccessToken;
import dev.skep.api.wire.rest.QuotaView;
import dev.skep.api.wire.rest.TokenView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.server.InProcessCli;
import dev.skep.server.RawHttp;
import dev.skep.server.RawHttp.Response;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.dispatcher.SessionSocket;
import dev.skep.server.cluster.membership.enrollment.EnrollmentProtocol;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.server.cluster.pki.UserCertificate;
import dev.skep.server.cluster.tunnel.NodeTunnels;
import dev.skep.testbed.ReservedPorts;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Tests tokens and client certificates on two managers in this process, and the Docker CLI. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class TokenAccessIT {
  /** The ID of a group that does not need to exist. Only root can assign it. */
  private static final int GROUP = 4_711;

  private Path files;
  private Manager leader;
  private Manager follower;

  private record Manager(Daemon daemon, Settings settings) {
    ExecResult skep(String arguments) {
      Path socket = settings.socket();
      return new InProcessCli(socket.resolveSibling(""), Map.of("SKEP_SOCKET", socket.toString()))
          .run(arguments.split(" "));
    }

    String run(String arguments) {
      return skep(arguments).orThrow().text();
    }
  }

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    files = directory;
    leader = start("a");
    follower = start("b");
    HostPort address = leader.settings().listen();
    leader.run("swarm init --advertise-addr " + address);
    follower.run(
        "swarm join --advertise-addr %s --token %s %s"
            .formatted(
                follower.settings().listen(), leader.run("swarm join-token -q manager"), address));
    leader.run("service create --detach --name web nginx:1");
  }

  private Manager start(String name) throws Exception {
    Settings settings =
        Settings.read(
            List.of(
                "--runtime=simulated",
                "--data-dir=" + files.resolve(name + "/data"),
                "--socket=" + files.resolve(name + "/skep.sock"),
                "--socket-group=" + GROUP,
                "--listen-addr=127.0.0.1:" + ReservedPorts.reserve(),
                "--raft-addr=127.0.0.1:" + ReservedPorts.reserve()),
            files.resolve("none.yml"));
    return new Manager(new Daemon(settings), settings);
  }

  @AfterAll
  void stop() {
    follower.daemon().close();
    leader.daemon().close();
  }

  private TokenView.Credentials create(String name, String role) {
    return new DaemonClient(leader.settings().socket())
        .post(
            "/tokens",
            new TokenView.CreateRequest(
                name,
                role,
                List.of(),
                List.of(),
                List.of(),
                new QuotaView.Amounts(0, 0, 0, 0),
                0,
                true),
            TokenView.Credentials.class);
  }

  private static RawHttp connect(HostPort address, String pin, KeyManager... keys)
      throws Exception {
    SSLContext tls = SSLContext.getInstance("TLSv1.3");
    tls.init(keys, new TrustManager[] {ClusterTrustManager.forPin(pin)}, null);
    return new RawHttp(tls.getSocketFactory().createSocket(address.host(), address.port()));
  }

  private static RawHttp connect(HostPort address, String ca, UserCertificate user)
      throws Exception {
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    store.setKeyEntry("user", user.key(), new char[0], new Certificate[] {user.certificate()});
    KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
    keys.init(store, new char[0]);
    return connect(address, CaPin.of(Pem.certificate(ca)), keys.getKeyManagers());
  }

  private static UserCertificate certificateOf(TokenView.Credentials credentials) {
    return new UserCertificate(
        Pem.certificate(credentials.certificate()), Pem.privateKey(credentials.key()));
  }

  private static RawHttp send(Manager manager, String token, String request, String body)
      throws Exception {
    RawHttp client = connect(manager.settings().listen(), AccessToken.parse(token).caPin());
    // A connection has one identity at a time, so a manager must not select HTTP/2.
    SSLSocket socket = (SSLSocket) client.socket();
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setApplicationProtocols(new String[] {"h2", "http/1.1"});
    socket.setSSLParameters(parameters);
    return client.send(request, body, "Authorization: Bearer " + token);
  }

  private static Response call(Manager manager, String token, String request, String body)
      throws Exception {
    try (RawHttp client = send(manager, token, request, body)) {
      return client.read();
    }
  }

  private Response call(String ca, UserCertificate user, String request) throws Exception {
    try (RawHttp client = connect(leader.settings().listen(), ca, user)) {
      return client.send(request, "").read();
    }
  }

  private ExecResult docker(String arguments) {
    return Command.of(List.of("docker"), arguments.split(" "))
        .withEnvironment(Map.of("DOCKER_CONFIG", files.resolve("docker").toString()))
        .run();
  }

  @Test
  void socketHasTheConfiguredGroup() throws IOException {
    assertThat(Files.getAttribute(leader.settings().socket(), "unix:gid")).isEqualTo(GROUP);
  }

  @Test
  void changeThroughAFollowerRecordsTheTokensName() throws Exception {
    String token = leader.run("token create ops --role admin");

    Response scaled = call(follower, token, "POST /skep/v1/services/web/scale", "{\"replicas\":2}");

    assertThat(scaled.status()).as(scaled.body()).isEqualTo(200);
    assertThat(leader.run("describe service web")).contains("token:ops: scaled to 2 replicas");
  }

  @Test
  void auditListsTheChangesAndRejectionsOfAllManagers() throws Exception {
    String token = leader.run("token create audited --role admin");
    String wrong = new AccessToken(AccessToken.parse(token).caPin(), "0".repeat(25)).text();
    call(follower, token, "POST /skep/v1/services/web/scale", "{\"replicas\":3}");
    call(follower, wrong, "GET /skep/v1/wrong-token", "");

    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() ->
            assertThat(leader.skep("audit").text())
                .containsPattern("local .* succeeded +POST /skep/v1/tokens")
                .containsPattern("join token +127.0.0.1")
                .containsPattern("token:audited +127.0.0.1 .* service web updated")
                .containsPattern("anonymous .* denied \\(401\\) +GET /skep/v1/wrong-token")
                .doesNotContain(AccessToken.parse(token).secret()));
    assertThat(follower.run("audit --user audited -o json")).containsOnlyOnce("\"request\"");
  }

  @Test
  void listShowsRightsButNoCredentialAndNeitherDoesTheDisk() throws IOException {
    String token =
        leader.run(
            "token create ci --role deployer --stack shop-* --grant host-ports --domain *.test --ttl 3d");
    String secret = AccessToken.parse(token).secret();

    assertThat(follower.run("token ls"))
        .containsPattern("ci +deployer +shop-\\* +host-ports +\\*.test .* ago +root +in 3 days");
    assertThat(follower.run("token ls -o json")).doesNotContain(secret, "hash");
    try (Stream<Path> paths = Files.walk(leader.settings().dataDir())) {
      for (Path file : paths.filter(Files::isRegularFile).toList()) {
        String content = Files.readString(file, StandardCharsets.ISO_8859_1);
        assertThat(content.contains(secret)).as("secret in %s", file).isFalse();
      }
    }
  }

  @Test
  void invalidCreateCommandsLeaveNoTokenAndNoFile() {
    String create = "token create bad --role ";

    assertThat(leader.skep(create + "root --docker-context bad.zip").stderr())
        .contains("invalid role 'root'");
    assertThat(leader.skep(create + "viewer --ttl 1ms").stderr()).contains("at least 1s");
    assertThat(leader.skep(create + "viewer --docker-context data").stderr())
        .contains("the file exists");

    assertThat(files.resolve("a/bad.zip")).doesNotExist();
    assertThat(leader.run("token ls -q")).doesNotContain("bad");
  }

  @Test
  void revocationEndsTheStreamsOnEveryManager() throws Exception {
    TokenView.Credentials eve = create("eve", "viewer");
    String watch = "GET /skep/v1/watch";
    try (RawHttp onLeader = send(leader, eve.token(), watch, "");
        RawHttp onFollower = send(follower, eve.token(), watch, "");
        RawHttp withCertificate =
            connect(follower.settings().listen(), eve.ca(), certificateOf(eve)).send(watch, "")) {
      List<RawHttp> streams = List.of(onLeader, onFollower, withCertificate);
      for (RawHttp stream : streams) {
        assertThat(stream.read().status()).isEqualTo(200);
      }

      leader.run("token revoke eve");

      for (RawHttp stream : streams) {
        stream.awaitClose();
      }
    }
    assertThat(call(follower, eve.token(), watch, "").body()).contains("the token was revoked");
    assertThat(call(eve.ca(), certificateOf(eve), watch).body()).doesNotContain("token:eve");
    String id = AccessToken.parse(eve.token()).id().toString();
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() ->
            assertThat(leader.skep("audit --search " + id).text())
                .contains("token eve created")
                .containsPattern("token:eve .* denied .* the token was revoked")
                .containsPattern("anonymous .* denied .*claims to be token:eve"));
  }

  @Test
  void adminCredentialsAreNotAcceptedAsANode() throws Exception {
    TokenView.Credentials admin = create("mallory", "admin");
    UserCertificate certificate = certificateOf(admin);
    assertThat(call(admin.ca(), certificate, "GET /skep/v1/tokens").status()).isEqualTo(200);

    for (String path :
        List.of(SessionSocket.PATH, NodeTunnels.PATH, EnrollmentProtocol.RENEW_PATH)) {
      assertThat(
              List.of(
                  call(admin.ca(), certificate, "POST " + path),
                  call(leader, admin.token(), "POST " + path, "")))
          .allMatch(it -> it.status() == 403 && it.body().contains("current cluster member"));
    }
    try (RawHttp raft = connect(leader.settings().raftListen(), admin.ca(), certificate)) {
      // The manager can close the connection before the client has written its whole handshake.
      assertThatThrownBy(() -> raft.socket().getInputStream().read())
          .satisfiesAnyOf(
              alert -> assertThat(alert).hasMessageContaining("certificate_unknown"),
              closed -> assertThat(closed).isInstanceOf(SocketException.class));
    }
  }

  /** Simulated nodes have no engine, so the daemon that should start the exec instance fails. */
  @Test
  void deployerCannotSendRequestsOverTheRelayOfAFailedExec() throws Exception {
    Files.writeString(files.resolve("a/shop.yml"), "services: {web: {image: 'nginx:1'}}");
    leader.run("apply -f shop.yml --stack shop");
    String token = leader.run("token create shop --role deployer --stack shop");
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> leader.run("service ps shop_web").matches("(?s).*Running +Running.*"));
    String task = leader.run("service ps -q shop_web");

    try (RawHttp client = connect(leader.settings().listen(), AccessToken.parse(token).caPin())) {
      String start = "POST /skep/v1/tasks/" + task + "/exec/1/start";
      client.send(start, "", "Authorization: Bearer " + token, "Upgrade: tcp");
      assertThat(client.read().body()).contains("no Docker Engine");

      client.send("GET /skep/v1/whoami", "", "Connection: close");
      assertThat(client.awaitClose()).isEmpty();
    }
  }

  @Test
  void connectionWithoutCredentialsGetsOnlyOneResponse() throws Exception {
    String pin = AccessToken.parse(create("unused", "viewer").token()).caPin();
    try (RawHttp client = connect(leader.settings().listen(), pin)) {
      client.send("GET /info", "", RawHttp.pipelined("GET /info"), "Connection: close");

      assertThat(client.read())
          .matches(it -> it.status() == 401 && it.body().contains("\"unauthenticated\""))
          .matches(it -> it.body().contains("authentication is required"));
      assertThat(client.awaitClose()).isEmpty();
    }
  }

  @Test
  void tokenInPlaceOfItsNameIsNeitherPrintedNorAudited() {
    String token = create("leaked", "viewer").token();
    String secret = AccessToken.parse(token).secret();

    for (String command : List.of("token ls ", "service rm ")) {
      assertThat(leader.skep(command + token).stderr()).isNotEmpty().doesNotContain(secret);
    }
    assertThat(leader.run("token revoke " + token).strip()).isEqualTo("leaked");
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> leader.run("audit").contains("/tokens/leaked"));
    assertThat(leader.run("audit")).contains("/services/SKEPTKN");
    assertThat(leader.run("audit -o json")).doesNotContain(secret);
  }

  @Test
  void certificateWithTheSubjectOfAnotherIsRejected() throws Exception {
    TokenView.Credentials victim = create("victim", "admin");
    UserIdentity identity = UserIdentity.of(Pem.certificate(victim.certificate())).orElseThrow();
    UserIdentity foreign = new UserIdentity(identity.token(), identity.token());

    assertThat(call(victim.ca(), UserCertificate.create(identity), "GET /info").status())
        .isEqualTo(401);
    assertThat(call(victim.ca(), UserCertificate.create(foreign), "GET /info").body())
        .contains("another cluster");
  }

  @Test
  void dockerCliHasTheTokensRoleUntilItIsRevoked() throws IOException {
    follower.run("token create alice --role viewer --docker-context alice.zip");
    Path archive = files.resolve("b/alice.zip");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(archive)))
        .isEqualTo("rw-------");
    docker("context import skep " + archive).orThrow();

    assertThat(docker("--context skep service ls").orThrow().text()).contains("web", "nginx:1");
    assertThat(docker("--context skep service rm web").succeeded()).isFalse();

    follower.run("token revoke alice");
    assertThat(docker("--context skep service ls").stderr())
        .contains("the client certificate was revoked");
  }
}
