package dev.skep.cli.command.dashboard;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.value.AccessToken;
import dev.skep.cli.Skep;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonHost;
import dev.skep.cli.client.DaemonTarget;
import dev.skep.cli.command.base.CliException;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the proxy over real sockets, between a raw HTTP client and a fake daemon. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Execution(ExecutionMode.CONCURRENT)
class DashboardProxyTest {
  private static final String UPGRADE = "Connection: Upgrade\r\nUpgrade: websocket\r\n";
  private static final String FORGED_SSH_CLIENT =
      "Skep-Ssh-Client: 10.9.9.8\r\nskep-ssh-client: 10.9.9.9\r\n";

  /** Imitates the forwarding of a socket with a symbolic link. */
  private static final String FORWARDING_SSH =
      """
      #!/bin/sh
      while [ "$1" != -L ]; do shift; done
      ln -s "${2#*:}" "${2%:*}"
      SSH_CLIENT='10.1.2.3 40000 22' exec sh -c "$5"
      """;

  private volatile Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private final Vertx vertx = Vertx.vertx();
  private final List<HttpServerRequest> received = new CopyOnWriteArrayList<>();
  private final Semaphore closedStreams = new Semaphore(0);
  private final SessionStore sessions = new SessionStore(() -> now, new SplittableRandom(1));
  private final String session = sessions.signIn(sessions.newLink()).orElseThrow();
  private final Path socket;
  private final HttpServer daemon;
  private final DashboardProxy proxy;
  private int port;

  DashboardProxyTest(@TempDir Path directory) throws IOException {
    socket = directory.resolve("skep.sock");
    daemon = vertx.createHttpServer().requestHandler(this::serve);
    daemon.listen(SocketAddress.domainSocketAddress(socket.toString())).await();
    proxy =
        new DashboardProxy(
            new BrowserRequestFilter(sessions, "skep-0", "skep-1"),
            new DaemonClient(socket),
            () -> now);
    port = proxy.listen(0);
  }

  @AfterEach
  void stop() {
    proxy.close();
    vertx.close().await();
  }

  private void serve(HttpServerRequest request) {
    received.add(request);
    if (request.headers().contains("upgrade")) {
      request
          .toNetSocket()
          .onSuccess(echo -> echo.closeHandler(_ -> closedStreams.release()).handler(echo::write));
    } else if (request.path().endsWith("/watch")) {
      request.connection().closeHandler(_ -> closedStreams.release());
      request.response().setChunked(true).write("data: 1\n\n");
    } else {
      request.body().onSuccess(body -> request.response().end(body));
    }
  }

  private Socket send(String text) throws IOException {
    Socket browser = new Socket(InetAddress.ofLiteral("127.0.0.1"), port);
    browser.getOutputStream().write(text.getBytes(ISO_8859_1));
    return browser;
  }

  private String head(String line, String headers) {
    return line
        + " HTTP/1.1\r\nHost: localhost\r\nCookie: skep-1="
        + session
        + "\r\n"
        + headers
        + "\r\n";
  }

  private String exchange(String request) throws IOException {
    try (Socket browser = send(request)) {
      return new String(browser.getInputStream().readAllBytes(), ISO_8859_1);
    }
  }

  private static void readUntil(Socket browser, String text) throws IOException {
    StringBuilder seen = new StringBuilder();
    while (seen.indexOf(text) < 0) {
      int next = browser.getInputStream().read();
      assertThat(next).as("'%s' after '%s'", text, seen).isNotNegative();
      seen.append((char) next);
    }
  }

  private static List<InetAddress> loopbackAddresses() throws IOException {
    InetAddress ipv4 = InetAddress.ofLiteral("127.0.0.1");
    InetAddress ipv6 = InetAddress.ofLiteral("::1");
    return NetworkInterface.getByInetAddress(ipv6) == null ? List.of(ipv4) : List.of(ipv4, ipv6);
  }

  @Test
  void tokenSessionAlwaysSendsItsOwnToken() throws IOException {
    AccessToken token = new AccessToken("0".repeat(50), "1".repeat(25));

    exchange(
        head("GET /skep/v1/nodes", "Authorization: Basic eA==\r\n")
            .replace(session, sessions.signIn(token)));

    assertThat(received.getFirst().headers().getAll("Authorization"))
        .containsExactly("Bearer " + token.text());
  }

  @ParameterizedTest
  @ValueSource(strings = {"", UPGRADE})
  void signingOutClosesTheStreamsOfTheSession(String headers) throws Exception {
    try (Socket browser = send(head("GET /skep/v1/watch", headers))) {
      readUntil(browser, "\r\n\r\n");

      exchange(head("POST /sign-out", ""));

      assertThat(closedStreams.tryAcquire(30, TimeUnit.SECONDS)).isTrue();
    }
  }

  @Test
  void apiResponseCannotRunScripts() throws IOException {
    assertThat(exchange(head("GET /skep/v1/tasks/a/archive", "")))
        .contains("Content-Security-Policy: sandbox");
    assertThat(exchange(head("GET /", ""))).doesNotContain("sandbox");
  }

  @Test
  void listensOnOnePortOfAllLoopbackAddressesOnly() throws IOException {
    for (InetAddress address : loopbackAddresses()) {
      new Socket(address, port).close();
    }
    assertThatThrownBy(() -> new Socket("127.0.0.2", port).close()).isInstanceOf(IOException.class);
  }

  @Test
  void rejectsPortInUseOnEitherLoopbackAddress() throws IOException {
    for (InetAddress address : loopbackAddresses()) {
      try (ServerSocket other = new ServerSocket(0, 1, address)) {
        assertThatThrownBy(() -> proxy.listen(other.getLocalPort()))
            .isInstanceOf(CliException.class)
            .hasMessageContaining("--port");
      }
    }
  }

  @Test
  void forwardsRequestWithoutCookieAndOrigin() throws IOException {
    assertThat(
            exchange(
                head(
                    "GET /skep/v1/nodes?fresh=true",
                    "Accept: a/b\r\nOrigin: http://localhost\r\n")))
        .startsWith("HTTP/1.1 200");
    assertThat(received.getFirst().uri()).isEqualTo("/skep/v1/nodes?fresh=true");
    assertThat(received.getFirst().headers().entries())
        .map(header -> header.getKey() + ": " + header.getValue())
        .containsExactlyInAnyOrder("Host: skepd", "Connection: close", "Accept: a/b");
  }

  @Test
  void browserCannotClaimAnSshClientAddress() throws IOException {
    exchange(head("GET /skep/v1/nodes", FORGED_SSH_CLIENT));

    assertThat(received.getFirst().headers().getAll("Skep-Ssh-Client")).isEmpty();
  }

  @Test
  void sendsTheAddressThatTheSshServerSees() throws IOException {
    Path home = Objects.requireNonNull(socket.getParent());
    Path ssh = Files.writeString(home.resolve("ssh"), FORWARDING_SSH);
    Files.setPosixFilePermissions(ssh, PosixFilePermissions.fromString("rwx------"));
    DaemonClient overSsh =
        new DaemonClient(
            new DaemonTarget(
                DaemonHost.parseList("ssh://node" + socket),
                Optional.empty(),
                Map.of("PATH", home + ":/usr/bin:/bin", "TMPDIR", home.toString())));
    BrowserRequestFilter filter = new BrowserRequestFilter(sessions, "skep-0", "skep-1");

    try (DashboardProxy remote = new DashboardProxy(filter, overSsh, () -> now)) {
      port = remote.listen(0);
      exchange(head("GET /skep/v1/nodes", ""));
      exchange(head("GET /skep/v1/nodes", FORGED_SSH_CLIENT));
    } finally {
      overSsh.disconnect();
    }

    assertThat(received)
        .filteredOn(request -> request.path().endsWith("/nodes"))
        .map(request -> request.headers().getAll("Skep-Ssh-Client"))
        .containsExactly(List.of("10.1.2.3"), List.of("10.1.2.3"));
  }

  @Test
  void forwardsLargeAndChunkedBodiesCompletely() throws IOException {
    String body = "x".repeat(8_000_000);
    String response = exchange(head("POST /skep/v1/apply", "Content-Length: 8000000\r\n") + body);
    assertThat(response.length() - response.indexOf("\r\n\r\n") - 4).isEqualTo(body.length());
    assertThat(
            exchange(
                head("POST /skep/v1/apply", "Transfer-Encoding: chunked\r\n")
                    + "2\r\nab\r\n0\r\n\r\n"))
        .endsWith("\r\n\r\nab");
  }

  @Test
  void doesNotForwardPipelinedRequest() throws IOException {
    exchange(head("GET /", "") + head("GET /containers/json", ""));
    assertThat(received).map(HttpServerRequest::uri).containsExactly("/");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "GET /\r\n\r\n",
        "GET http://localhost/containers/json HTTP/1.1\r\nHost: localhost\r\nCOOKIE\r\n\r\n",
        "GET / HTTP/1.1\r\nHost: localhost\r\nHost: localhost\r\nCOOKIE\r\n\r\n",
        "GET / HTTP/1.1\r\nHost: localhost\r\nCOOKIE\r\nno header\r\n\r\n",
        "GET / HTTP/1.1\r\nHost: localhost\r\nCOOKIE\r\nA : b\r\n\r\n",
        "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"
      })
  void rejectsMalformedOrUnauthenticatedRequest(String request) throws IOException {
    assertThat(exchange(request.replace("COOKIE", "Cookie: skep-1=" + session)))
        .containsPattern("^HTTP/1.. 4");
    assertThat(received).isEmpty();
  }

  @Test
  void streamsEventsAndClosesDaemonConnectionWhenBrowserDisconnects() throws Exception {
    try (Socket browser = send(head("GET /skep/v1/watch", ""))) {
      readUntil(browser, "data: 1");
    }
    closedStreams.acquire();
  }

  @Test
  void upgradedConnectionsCarryDataAndDoNotCountAfterClosing() throws Exception {
    for (int i = 0; i <= DashboardProxy.MAX_CONNECTIONS; i++) {
      try (Socket browser = send(head("GET /skep/v1/watch", UPGRADE))) {
        readUntil(browser, "HTTP/1.1 101");
        browser.getOutputStream().write("ping".getBytes(ISO_8859_1));
        readUntil(browser, "ping");
      }
      closedStreams.acquire();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", UPGRADE})
  void closesStreamWhenSessionExpires(String headers) throws IOException {
    now = now.plus(SessionStore.SESSION_TTL).minusSeconds(1);
    assertThat(exchange(head("GET /skep/v1/watch", headers))).doesNotStartWith("HTTP/1.1 4");
  }

  @Test
  void limitsNumberAndDurationOfConnectionsWithoutRequest() throws IOException {
    List<Socket> idle = new ArrayList<>();
    for (int i = 0; i < DashboardProxy.MAX_CONNECTIONS; i++) {
      idle.add(send(i % 2 == 0 ? "" : "GET / HT"));
    }
    assertThatThrownBy(() -> readUntil(send(head("GET /", "")), "HTTP"))
        .isInstanceOfAny(AssertionError.class, IOException.class);
    for (Socket browser : idle) {
      try (browser) {
        browser.getInputStream().readAllBytes();
      }
    }
    assertThat(exchange(head("GET /", ""))).startsWith("HTTP/1.1 200");
  }

  @Test
  void returns503WhenDaemonIsUnreachable() throws IOException {
    daemon.close().await();
    Files.deleteIfExists(socket);
    assertThat(exchange(head("GET /", "")))
        .startsWith("HTTP/1.1 503")
        .contains("is skepd running?");
  }

  /** The launcher script omits these libraries from the classpath of the other commands. */
  @Test
  void helpLoadsAllCommandsWithoutVertxAndNetty() throws Exception {
    String classpath =
        Stream.of(System.getProperty("java.class.path").split(":"))
            .filter(entry -> !entry.matches(".*/(vertx|netty)-[^/]*"))
            .collect(Collectors.joining(":"));
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    Process help =
        new ProcessBuilder(
                java, "-XX:TieredStopAtLevel=1", "-cp", classpath, Skep.class.getName(), "--help")
            .redirectErrorStream(true)
            .start();
    assertThat(new String(help.getInputStream().readAllBytes(), ISO_8859_1))
        .contains("Serve the web dashboard");
    assertThat(help.waitFor()).isZero();
  }
}
