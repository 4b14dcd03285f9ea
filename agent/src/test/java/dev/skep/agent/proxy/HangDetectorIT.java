package dev.skep.agent.proxy;

import static dev.skep.agent.proxy.LocalProxy.waitUntil;
import static dev.skep.agent.proxy.ProxyFixtures.config;
import static dev.skep.agent.proxy.ProxyFixtures.entry;
import static dev.skep.agent.proxy.ProxyFixtures.host;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Route;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.SessionMessage.ProxyUpdate;
import dev.skep.testbed.process.Command;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Freezes the processes of a real HAProxy. */
class HangDetectorIT {
  private static final String HOST = "a.test";

  @TempDir Path directory;

  private LocalProxy proxy;
  private ProcessHandle master;
  private ProcessHandle worker;

  @BeforeEach
  void start() throws IOException {
    proxy = new LocalProxy(directory);
    Route route = Route.of(HOST, proxy.port()).withTls(Route.Tls.NONE);
    proxy.start(new ProxyUpdate(config(host("", entry(route))), List.of()), Backend.State.SERVING);
    master = ProcessHandle.of(proxy.pid(LocalProxy.TASK.id()).orElseThrow()).orElseThrow();
    worker = master.children().findFirst().orElseThrow();
  }

  @AfterEach
  void stop() {
    proxy.close();
  }

  private static void signal(String name, ProcessHandle process) {
    Command.of("kill", "-" + name, String.valueOf(process.pid())).run().orThrow();
  }

  @Test
  void frozenProcessesAreKilled() {
    signal("STOP", master);
    signal("STOP", worker);

    waitUntil(() -> !proxy.killReasons.isEmpty());
    assertThat(proxy.killReasons.peek()).contains("did not respond for 2 s");
  }

  @Test
  void frozenWorkerIsKilledUntilItRespondsAgain() {
    signal("STOP", worker);
    waitUntil(() -> !proxy.killReasons.isEmpty());
    assertThat(proxy.killReasons.peek()).contains("did not respond for 2 s");
    assertThat(proxy.unresponsive).isTrue();

    signal("CONT", worker);
    waitUntil(() -> !proxy.unresponsive);
  }

  @Test
  void frozenMasterIsStillDetectedWhenItsBacklogIsFull() {
    signal("STOP", master);

    waitUntil(() -> proxy.killReasons.size() >= 15);
    assertThat(proxy.killReasons).last().asString().doesNotContain("for 2 s");
  }

  @Test
  void proxyServesWithoutRoutesInTheAgentButNotWhileFrozenOrKilled() throws InterruptedException {
    proxy.restartAgent();
    waitUntil(this::isServing);
    signal("STOP", worker);
    assertThat(isServing()).isFalse();
    signal("CONT", worker);
    waitUntil(this::isServing);
    proxy.stop();
    assertThat(isServing()).isFalse();
  }

  private boolean isServing() throws InterruptedException {
    return proxy.manager().isServing(proxy, _ -> true);
  }

  @Test
  void singleExpiredProbeKillsNothing() {
    signal("STOP", worker);
    waitUntil(() -> proxy.unresponsive);
    signal("CONT", worker);

    waitUntil(() -> !proxy.unresponsive);
    assertThat(proxy.killReasons).isEmpty();
  }

  @Test
  void stoppingProxyMayFinishItsRequests() throws IOException {
    try (ProxyConnection slow =
        new ProxyConnection("127.0.0.1", proxy.address, ProxyService.HTTP_PORT)) {
      slow.send("GET", HOST, "/slow");
      proxy.slowStarted.acquireUninterruptibly();
      signal("USR1", master);
      waitUntil(() -> !isServing());

      await().during(Duration.ofSeconds(5)).until(proxy.killReasons::isEmpty);
      proxy.slowMayFinish.release();
      assertThat(slow.read().status()).isEqualTo(200);
    }
  }

  @Test
  void busyProxyIsKilledOnlyAfterTheLongerTimeout() throws IOException {
    Path socket = new ProxyDirectory(proxy).socket(LocalProxy.TASK.id()).socket();
    proxy.stop();
    Files.deleteIfExists(socket);
    try (ServerSocketChannel silent = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      silent.bind(UnixDomainSocketAddress.of(socket), 1);
      proxy.replaceProcess(new ProcessBuilder("sh", "-c", "while :; do :; done").start());

      waitUntil(() -> !proxy.killReasons.isEmpty());
      assertThat(proxy.killReasons.peek()).contains("did not respond for 6 s");
    }
  }
}
