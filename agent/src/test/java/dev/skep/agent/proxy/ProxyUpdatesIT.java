package dev.skep.agent.proxy;

import static dev.skep.agent.proxy.LocalProxy.waitUntil;
import static dev.skep.agent.proxy.ProxyFixtures.config;
import static dev.skep.agent.proxy.ProxyFixtures.entry;
import static dev.skep.agent.proxy.ProxyFixtures.host;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.DRAINING;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.SERVING;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.STARTING;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.UNAVAILABLE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.proxy.ProxyConnection.Reply;
import dev.skep.api.Bytes;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Route;
import dev.skep.api.wire.agent.ProxyConfig;
import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.agent.SessionMessage.ProxyUpdate;
import dev.skep.testbed.process.Command;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Changes tasks and routes while a real HAProxy serves requests. */
class ProxyUpdatesIT {
  private static final String HOST = "a.test";

  @TempDir Path directory;

  @Test
  void drainsCurrentAndOldWorkers() throws IOException {
    try (LocalProxy proxy = new LocalProxy(directory)) {
      proxy.start(new ProxyUpdate(routes(proxy, 0), List.of()), SERVING, STARTING);
      try (ProxyConnection first = connect(proxy);
          ProxyConnection second = connect(proxy);
          ProxyConnection slow = connect(proxy)) {
        assertThat(first.get(HOST, "/").header("task")).isEqualTo("1");
        assertThat(second.get(HOST, "/").header("task")).isEqualTo("1");
        slow.send("GET", HOST, "/slow");
        proxy.slowStarted.acquireUninterruptibly();
        proxy.reload(routes(proxy, 1));
        waitUntil(() -> proxy.log().contains("Proxy routes stopped"));

        long start = System.nanoTime();
        proxy.setTasks(DRAINING, SERVING);
        waitUntil(() -> get(proxy).header("task").equals("2"));
        boolean confirmed = proxy.isConfirmed();
        if (System.nanoTime() - start < DrainGate.TIMEOUT.toNanos()) {
          assertThat(confirmed).as("confirmed during a request").isFalse();
        }
        proxy.slowMayFinish.release();
        assertThat(slow.read().status()).isEqualTo(200);
        waitUntil(proxy::isConfirmed);
        assertThat(first.get(HOST, "/").headers())
            .containsEntry("task", "2")
            .containsEntry("connection", "close");
        assertAddedServerReusesConnections(proxy);

        proxy.restartAgent();
        proxy.setTasks(SERVING, UNAVAILABLE);
        waitUntil(proxy::isConfirmed);
        assertThat(second.get(HOST, "/").header("task")).isEqualTo("1");
        assertThat(get(proxy).header("task")).isEqualTo("1");
      }
      proxy.manager().update(new ProxyUpdate(routes(proxy, 1), List.of()));
      proxy.setTasks(SERVING);
      waitUntil(() -> proxy.log().contains("Server deleted"));
      assertThat(proxy.traffic().reloads()).isZero();
      assertThat(proxy.manager().conditions()).isEmpty();
    }
  }

  @Test
  void stoppingProxyFollowsTheTasksWithoutReportingAProblem() throws IOException {
    try (LocalProxy proxy = new LocalProxy(directory)) {
      proxy.start(new ProxyUpdate(routes(proxy, 0), List.of()), SERVING, STARTING);
      try (ProxyConnection open = connect(proxy)) {
        assertThat(open.get(HOST, "/").header("task")).isEqualTo("1");
        String master = String.valueOf(proxy.pid(LocalProxy.TASK.id()).orElseThrow());
        Command.of("kill", "-USR1", master).run().orThrow();
        waitUntil(() -> proxy.log().contains("Proxy routes stopped"));

        proxy.setTasks(DRAINING, SERVING);
        waitUntil(proxy::isConfirmed);

        assertThat(proxy.manager().conditions()).isEmpty();
        assertThat(open.get(HOST, "/").header("task")).isEqualTo("2");
      }
    }
  }

  @Test
  void forwardsAnEventBeforeTheResponseHasEnded() throws IOException {
    try (LocalProxy proxy = new LocalProxy(directory)) {
      proxy.start(new ProxyUpdate(routes(proxy, 0), List.of()), SERVING);
      try (ProxyConnection connection = connect(proxy)) {
        assertThat(connection.get(HOST, "/events").header("transfer-encoding"))
            .isEqualTo("chunked");
        assertThat(connection.readLine()).as("chunk size").isNotEqualTo("0");
        assertThat(connection.readLine()).isEqualTo("data: first");
      } finally {
        proxy.slowMayFinish.release();
      }
    }
  }

  private static void assertAddedServerReusesConnections(LocalProxy proxy) throws IOException {
    Set<String> peers = new HashSet<>();
    try (ProxyConnection connection = connect(proxy)) {
      for (int i = 0; i < 20; i++) {
        peers.add(connection.get(HOST, "/").header("peer"));
      }
    }
    assertThat(peers).hasSizeLessThan(10);
  }

  @Test
  void losesNoRequestDuringReloadsAndTaskChanges() throws Exception {
    AtomicBoolean done = new AtomicBoolean();
    try (ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor();
        LocalProxy proxy = new LocalProxy(directory)) {
      proxy.start(new ProxyUpdate(routes(proxy, 0), List.of()), SERVING, STARTING);
      Future<Integer> gets = clients.submit(() -> sendUntil(done, proxy, "GET"));
      Future<Integer> posts = clients.submit(() -> sendUntil(done, proxy, "POST"));
      int reloads = 3;
      for (int i = 1; i <= reloads; i++) {
        proxy.reload(routes(proxy, i));
        proxy.setTasks(i % 2 == 0 ? SERVING : DRAINING, i % 2 == 0 ? DRAINING : SERVING);
        waitUntil(proxy::isConfirmed);
      }
      done.set(true);
      assertThat(gets.get()).isPositive();
      assertThat(posts.get()).isPositive();
      assertThat(proxy.traffic().reloads()).isEqualTo(reloads);
    }
  }

  /** Returns the number of requests. It reconnects only when a response says so. */
  private static int sendUntil(AtomicBoolean done, LocalProxy proxy, String method)
      throws IOException {
    int sent = 0;
    while (!done.get()) {
      try (ProxyConnection connection = connect(proxy)) {
        Reply reply;
        do {
          connection.send(method, HOST, "/", "Content-Length: 0");
          reply = connection.read();
          assertThat(reply.status()).isEqualTo(200);
          sent++;
        } while (!done.get() && !reply.header("connection").equals("close"));
      }
    }
    return sent;
  }

  @Test
  void keepsPreviousConfigurationIfCheckFails() throws IOException {
    try (LocalProxy proxy = new LocalProxy(directory)) {
      assertThat(proxy.directory()).doesNotExist();
      assertThat(proxy.manager().isIdle()).isTrue();
      proxy.start(new ProxyUpdate(routes(proxy, 0), List.of()), SERVING, STARTING);
      String digest = "cd".repeat(32);
      proxy
          .manager()
          .update(
              new ProxyUpdate(
                  config(host(digest, entry(Route.of("b.test", proxy.port())))),
                  List.of(new SessionMessage.Payload(digest, Bytes.utf8("not a certificate")))));
      waitUntil(() -> !proxy.manager().conditions().isEmpty());
      assertThat(proxy.manager().conditions().getFirst().message())
          .contains("rejected its new configuration", "unable to load")
          .doesNotContain(digest);
      proxy.setTasks(DRAINING, SERVING);
      waitUntil(proxy::isConfirmed);
      assertThat(get(proxy).header("task")).isEqualTo("2");

      proxy.reload(routes(proxy, 1));
      waitUntil(() -> proxy.manager().conditions().isEmpty());
      assertThat(get(proxy).status()).isEqualTo(200);
      proxy.setTasks(SERVING);
      waitUntil(() -> proxy.traffic().routes().getFirst().counts().status2xx() == 2);

      proxy.stop();
      proxy.manager().setTasks(List.of());
      waitUntil(proxy.manager()::isIdle);
      assertThat(proxy.directory()).doesNotExist();
    }
  }

  private static ProxyConfig routes(LocalProxy proxy, int version) {
    Route route = Route.of(HOST, proxy.port()).withTls(Route.Tls.NONE);
    return config(host("", entry(route), entry(route.withPath("/v" + version))));
  }

  private static ProxyConnection connect(LocalProxy proxy) throws IOException {
    return new ProxyConnection("127.0.0.1", proxy.address, ProxyService.HTTP_PORT);
  }

  private static Reply get(LocalProxy proxy) throws IOException {
    try (ProxyConnection connection = connect(proxy)) {
      return connection.get(HOST, "/");
    }
  }
}
