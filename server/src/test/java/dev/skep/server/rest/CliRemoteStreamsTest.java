package dev.skep.server.rest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Access;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node.Role;
import dev.skep.api.model.Task;
import dev.skep.api.model.Token;
import dev.skep.api.pki.CaPin;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.AccessToken;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.SessionMessage.ConnectEngine;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.api.wire.agent.SessionMessage.TunnelRequest;
import dev.skep.cli.command.RootCommand;
import dev.skep.cli.command.base.Invocation;
import dev.skep.server.InProcessCli;
import dev.skep.server.RawHttp;
import dev.skep.server.cluster.data.InMemoryDataConnections;
import dev.skep.server.cluster.pki.ClusterTls;
import dev.skep.server.cluster.pki.TestCertificateAuthority;
import dev.skep.server.cluster.tunnel.NodeTunnels;
import dev.skep.server.cluster.tunnel.ReverseTunnelConnector;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.http.TokenAuthenticator;
import dev.skep.server.ops.images.ImageLookup;
import dev.skep.store.atomix.transport.RejectionLogger;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.internal.VertxInternal;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the long-running commands over TLS with a token. Two listeners for one in-memory manager
 * act as two managers.
 */
@Timeout(180)
class CliRemoteStreamsTest {
  private static final TestCertificateAuthority AUTHORITY =
      new TestCertificateAuthority(new Id(1, 1));
  private static final ClusterTls TLS = AUTHORITY.tls(InMemoryManager.SELF, Role.MANAGER);

  private final AccessToken token =
      AccessToken.generate(CaPin.of(TLS.credentials().root()), new SecureRandom());
  private final NodeTunnels tunnels = new NodeTunnels(this::connectWorker, new SecureRandom());
  private final AtomicBoolean dropsNextPost = new AtomicBoolean();
  private final AtomicBoolean failsNextTunnel = new AtomicBoolean();
  private final Path directory;
  private final CliFixture cli;
  private final HttpServer first;
  private final HttpServer second;
  private final ReverseTunnelConnector worker;
  private final Map<String, String> environment;

  CliRemoteStreamsTest(@TempDir Path directory) {
    this.directory = directory;
    cli = new CliFixture(directory, ImageLookup.none(), new InMemoryManager(tunnels));
    first = listen();
    second = listen();
    EngineAddress container = EngineAddress.parse("unix://" + directory.resolve("container"));
    worker =
        new ReverseTunnelConnector(
            ((VertxInternal) cli.vertx()).nettyEventLoopGroup(),
            AUTHORITY.tls(InMemoryManager.OTHER, Role.WORKER),
            (_, loop) ->
                failsNextTunnel.getAndSet(false)
                    ? CompletableFuture.supplyAsync(() -> {
                      throw new UnreachableException("the container is gone");
                    })
                    : container.connect(loop),
            new InMemoryDataConnections());
    String hosts = "https://" + addressOf(first) + ",https://" + addressOf(second);
    environment =
        Map.of("SKEP_HOST", hosts, "SKEP_TOKEN", token.text(), "HOME", directory.toString());
  }

  @BeforeEach
  void deploy() {
    Metadata meta = Metadata.of(token.id(), "ann", Map.of());
    cli.manager()
        .commit(new Mutation.Put(new Token(meta, Access.ADMIN, token.hash(), "", "", null)));
    cli.runOk("service", "create", "-d", "--name=web", "--constraint=node.role==worker", "web:1");
    Polling.until(() ->
        cli.manager().store().state().tasks().anyMatch(task -> task.state() == TaskState.RUNNING));
  }

  @AfterEach
  void stop() {
    worker.close();
    tunnels.close();
    cli.close();
  }

  private HttpServer listen() {
    TokenAuthenticator api =
        new TokenAuthenticator(
            cli.manager()::store,
            cli.router(),
            new RejectionLogger(Runnable::run, _ -> {}),
            cli.manager().auditLog(),
            InstantSource.system(),
            System::nanoTime);
    return cli.vertx()
        .createHttpServer(TLS.configureServer(new HttpServerOptions()))
        .requestHandler(request -> {
          if (NodeTunnels.PATH.equals(request.path())) {
            var peer = ClusterTls.peerIdentity(request.connection().sslSession());
            tunnels.onConnection(peer.orElseThrow(), request);
          } else if (request.method().equals(HttpMethod.POST) && dropsNextPost.getAndSet(false)) {
            request.connection().close();
          } else {
            api.handle(request);
          }
        })
        .listen(0, "127.0.0.1")
        .await();
  }

  private static String addressOf(HttpServer server) {
    return "127.0.0.1:" + server.actualPort();
  }

  private boolean connectWorker(TunnelRequest request) {
    ManagerAddress manager = new ManagerAddress(InMemoryManager.SELF, addressOf(second));
    worker.connect(new ConnectEngine(request.token(), manager));
    return true;
  }

  private void log(int second, String line) {
    Id task = cli.manager().store().state().tasks().findFirst().orElseThrow().id();
    cli.containers().write(task.toString(), 1, second, line);
  }

  private void revoke() {
    cli.runOk("token", "revoke", "ann");
  }

  private static Socket connect(int port) throws IOException {
    return new Socket(InetAddress.ofLiteral("127.0.0.1"), port);
  }

  /** A command that runs in the background, with both of its output streams in one buffer. */
  private final class RunningCommand implements AutoCloseable {
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private final FutureTask<Integer> exitCode;

    RunningCommand(String line) {
      this(line, delay -> Thread.sleep(delay.dividedBy(20)));
    }

    RunningCommand(String line, Invocation.Sleeper sleeper) {
      PrintStream stream = new PrintStream(output, true, UTF_8);
      Invocation invocation =
          new Invocation(
              InputStream.nullInputStream(),
              stream,
              stream,
              false,
              environment,
              directory,
              InstantSource.system(),
              sleeper,
              _ -> () -> {});
      exitCode = new FutureTask<>(() -> RootCommand.run(invocation, line.split(" ")));
      Thread.ofPlatform().daemon().start(exitCode);
    }

    String awaitOutput(String text) {
      Polling.until(() -> exitCode.isDone() || output.toString(UTF_8).contains(text));
      assertThat(output.toString(UTF_8)).contains(text);
      return output.toString(UTF_8);
    }

    int awaitLocalPort() {
      String printed = awaitOutput(" to port 80");
      return Integer.parseInt(printed.replaceFirst("(?s).*127.0.0.1:(\\d+).*", "$1"));
    }

    @Override
    public void close() {
      exitCode.cancel(true);
    }
  }

  @Test
  void watchAndLogsFailOverWithoutGapsAndEndOnRevocation() throws Exception {
    log(1, "before");
    try (RunningCommand watch = new RunningCommand("watch --after " + cli.revision());
        RunningCommand logs = new RunningCommand("logs -f --raw web")) {
      cli.runOk("token", "create", "before", "--role=viewer");
      watch.awaitOutput("before");
      logs.awaitOutput("before");

      first.close().await();
      cli.runOk("token", "create", "after", "--role=viewer");
      log(2, "after");
      assertThat(watch.awaitOutput("after")).containsOnlyOnce("before");
      assertThat(logs.awaitOutput("after")).containsOnlyOnce("before");

      revoke();
      assertThat(watch.exitCode.get()).isOne();
      assertThat(logs.exitCode.get()).isOne();
      watch.awaitOutput("revoked");
      logs.awaitOutput("revoked");
    }
  }

  @Test
  void portForwardFailsOverAndRevocationClosesBothEnds() throws Exception {
    try (ServerSocketChannel container = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
        RunningCommand forward = new RunningCommand("port-forward web 0:80")) {
      container.bind(UnixDomainSocketAddress.of(directory.resolve("container")));
      int port = forward.awaitLocalPort();
      first.close().await();

      try (Socket client = connect(port);
          SocketChannel server = container.accept()) {
        client.getOutputStream().write("ping".getBytes(UTF_8));
        client.shutdownOutput();
        assertThat(Channels.newInputStream(server).readAllBytes()).asString().isEqualTo("ping");
        Channels.newOutputStream(server).write("pong".getBytes(UTF_8));
        server.shutdownOutput();
        assertThat(client.getInputStream()).hasContent("pong");
      }

      try (Socket client = connect(port);
          SocketChannel server = container.accept()) {
        Channels.newOutputStream(server).write('x');
        assertThat(client.getInputStream().read()).isEqualTo('x');
        revoke();
        assertThat(new RawHttp(client).awaitClose()).isEmpty();
        assertThat(Channels.newInputStream(server).readAllBytes()).isEmpty();
      }
      assertThat(forward.exitCode.get()).isOne();
      forward.awaitOutput("revoked");
    }
  }

  @Test
  void portForwardRetriesIfManagerStopsDuringRequest() throws Exception {
    try (ServerSocketChannel container = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
        RunningCommand forward = new RunningCommand("port-forward web 0:80")) {
      container.bind(UnixDomainSocketAddress.of(directory.resolve("container")));
      int port = forward.awaitLocalPort();
      dropsNextPost.set(true);

      try (Socket client = connect(port)) {
        client.getOutputStream().write('x');
        try (SocketChannel server = container.accept()) {
          assertThat(Channels.newInputStream(server).read()).isEqualTo('x');
        }
      }
      assertThat(dropsNextPost).isFalse();
    }
  }

  @Test
  void portForwardReportsAFailedConnectionAndFollowsAReplacedTask() throws Exception {
    try (ServerSocketChannel container = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
        RunningCommand forward = new RunningCommand("port-forward web 0:80")) {
      container.bind(UnixDomainSocketAddress.of(directory.resolve("container")));
      int port = forward.awaitLocalPort();
      failsNextTunnel.set(true);
      connect(port).close();
      forward.awaitOutput("web.1 on node node-2: the container is gone");

      Id old = cli.manager().store().state().tasks().findFirst().orElseThrow().id();
      cli.runOk("service", "update", "-d", "--force", "web");
      Polling.until(() ->
          cli.manager()
              .store()
              .state()
              .tasks()
              .anyMatch(task -> task.state() == TaskState.RUNNING && !task.id().equals(old)));
      failsNextTunnel.set(true);

      try (Socket client = connect(port)) {
        client.getOutputStream().write('x');
        forward.awaitOutput("Forwarding new connections to web.1 on node-2");
        try (SocketChannel server = container.accept()) {
          assertThat(Channels.newInputStream(server).read()).isEqualTo('x');
        }
      }
    }
  }

  @Test
  void portForwardChangesItsReplicaOnlyIfTheSlotIsRemoved() throws Exception {
    Task chosen = cli.manager().store().state().tasks().findFirst().orElseThrow();
    cli.runOk("service", "scale", "web=2");
    try (ServerSocketChannel container = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
        RunningCommand forward = new RunningCommand("port-forward web 0:80")) {
      container.bind(UnixDomainSocketAddress.of(directory.resolve("container")));
      int port = forward.awaitLocalPort();
      cli.manager().holdStarts(true);
      cli.manager()
          .commit(
              new Mutation.ReportTask(
                  chosen.id(), chosen.node(), chosen.status().withState(TaskState.FAILED)));

      failsNextTunnel.set(true);
      connect(port).close();
      forward.awaitOutput("web.1 has no running task");

      cli.runOk("service", "scale", "web=1");
      failsNextTunnel.set(true);
      connect(port).close();
      forward.awaitOutput("Forwarding new connections to web.2");
    }
  }

  @Test
  void portForwardReportsDenialBeforeItListens() {
    AccessToken deployer = AccessToken.generate(token.caPin(), new SecureRandom());
    Access access = new Access(Access.Role.DEPLOYER, List.of("shop"), Set.of());
    Metadata meta = Metadata.of(deployer.id(), "ci", Map.of());
    cli.manager().commit(new Mutation.Put(new Token(meta, access, deployer.hash(), "", "", null)));
    Map<String, String> asDeployer =
        Map.of("SKEP_HOST", "https://" + addressOf(first), "SKEP_TOKEN", deployer.text());

    var result = new InProcessCli(directory, asDeployer).run("port-forward", "web", "0:80");

    assertThat(result.exitCode()).isOne();
    assertThat(result.stdout()).isEmpty();
    assertThat(result.stderr()).contains("permission denied");
  }

  @Test
  void revokesLeakedTokenByItsValue() {
    assertThat(cli.runOk("token", "revoke", token.text())).isEqualTo("ann\n");
    assertThat(new InProcessCli(directory, environment).run("info").stderr()).contains("revoked");
  }

  @Test
  void revokesTheCreatorOfATokenAndFailsWhileThatTokenIsValid() {
    createTokenAsAnn();

    var result = cli.skep("token", "revoke", "ann");

    assertThat(result.code()).isEqualTo(1);
    assertThat(result.err()).contains("still valid", "'skep token revoke ci'");
    assertThat(cli.runOk("token", "ls", "--format", "{{.name}}")).isEqualTo("ci\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ci", "--keep-created"})
  void revocationSucceedsIfTheCreatedTokenIsRevokedOrKept(String argument) {
    createTokenAsAnn();

    cli.runOk("token", "revoke", "ann", argument);
  }

  private void createTokenAsAnn() {
    new InProcessCli(directory, environment)
        .run("token", "create", "ci", "--role=viewer")
        .orThrow();
  }

  @Test
  void topShowsTheUsageFromTheManagerThatResponds() {
    first.close().await();

    assertThat(new InProcessCli(directory, environment).run("top").orThrow().stdout())
        .contains("node-1", "web");
  }

  @Test
  void dashboardStreamReconnectsToAnotherManagerAndEndsOnRevocation() throws Exception {
    CountDownLatch tokenCheck = new CountDownLatch(1);
    try (RunningCommand dashboard =
        new RunningCommand("dashboard --port 0", _ -> tokenCheck.await())) {
      streamUntilRevoked(URI.create(dashboard.awaitOutput("\n").strip()));

      tokenCheck.countDown();
      assertThat(dashboard.exitCode.get()).isOne();
      dashboard.awaitOutput("revoked");
    }
  }

  private void streamUntilRevoked(URI link) throws IOException {
    String cookie;
    try (RawHttp browser = browse(link, link.getPath() + "?" + link.getQuery(), "a=b")) {
      cookie = browser.read().head().replaceFirst("(?is).*set-cookie: ([^;]+).*", "$1");
    }

    try (RawHttp stream = browse(link, "/skep/v1/watch", cookie)) {
      assertThat(stream.read().status()).isEqualTo(200);
      first.close().await();
      stream.awaitClose();
    }
    try (RawHttp stream = browse(link, "/skep/v1/watch", cookie)) {
      assertThat(stream.read().status()).isEqualTo(200);
      revoke();
      stream.awaitClose();
    }
    try (RawHttp stream = browse(link, "/skep/v1/watch", cookie)) {
      assertThat(stream.read().body()).contains("unauthenticated", "revoked");
    }
  }

  private static RawHttp browse(URI dashboard, String target, String cookie) throws IOException {
    Socket socket = connect(dashboard.getPort());
    String request = "GET %s HTTP/1.1\r\nHost: localhost\r\nCookie: %s\r\n\r\n";
    socket.getOutputStream().write(request.formatted(target, cookie).getBytes(UTF_8));
    return new RawHttp(socket);
  }
}
