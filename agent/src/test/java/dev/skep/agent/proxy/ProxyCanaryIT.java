package dev.skep.agent.proxy;

import static dev.skep.agent.proxy.LocalProxy.waitUntil;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.CANARY;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.DRAINING;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.SERVING;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.STARTING;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.UNAVAILABLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Route;
import dev.skep.api.value.PasswordFile;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.ProxyConfig;
import dev.skep.api.wire.agent.SessionMessage.ProxyUpdate;
import dev.skep.api.wire.rest.UpdateCountsView;
import dev.skep.api.wire.rest.UpdateCountsView.Responses;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the share and the counts of a canary with a real HAProxy. Task 2 is the canary. */
class ProxyCanaryIT {
  private static final String HOST = "a.test";

  @TempDir Path directory;

  @Test
  void shareAndCountsSurviveAReloadAndEndWithTheCanary() throws IOException {
    try (LocalProxy proxy = new LocalProxy(directory)) {
      proxy.start(new ProxyUpdate(routes(proxy, Duration.ofSeconds(30)), List.of()), SERVING);
      setCanary(proxy, 10, SERVING, CANARY);
      assertThat(canaryRequests(proxy, 100)).isBetween(9, 11);
      awaitCounts(
          proxy, counts -> counts.updated().requests() + counts.concurrent().requests() == 100);

      proxy.reload(routes(proxy, Duration.ofSeconds(31)));
      setCanary(proxy, 10, SERVING, CANARY, STARTING);
      assertThat(canaryRequests(proxy, 100)).isBetween(9, 11);
      awaitCounts(
          proxy, counts -> counts.updated().requests() + counts.concurrent().requests() == 200);

      setCanary(proxy, 75, SERVING, CANARY);
      assertThat(canaryRequests(proxy, 100)).isBetween(72, 78);
      setCanary(proxy, 75, SERVING, DRAINING);
      assertThat(canaryRequests(proxy, 20)).isZero();
      setCanary(proxy, 10, UNAVAILABLE, CANARY);
      assertThat(canaryRequests(proxy, 20)).isEqualTo(20);
      proxy.setTasks(SERVING, SERVING);
      waitUntil(proxy::isConfirmed);
      assertThat(canaryRequests(proxy, 100)).isBetween(48, 52);
      assertThat(proxy.traffic().updates()).isEmpty();
      assertThat(proxy.manager().conditions()).isEmpty();
    }
  }

  @Test
  void errorsOfTheProxyCountForTheTask() throws IOException {
    try (LocalProxy proxy = new LocalProxy(directory)) {
      proxy.start(new ProxyUpdate(routes(proxy, Duration.ofSeconds(2)), List.of()), SERVING);
      setCanary(proxy, 10, DRAINING, CANARY);

      assertThat(send(proxy, "POST", "/abort").status()).isEqualTo(502);
      awaitCounts(proxy, counts -> hasBrokenErrors(counts, 1, 1));
      assertThat(send(proxy, "GET", "/missing").status()).isEqualTo(404);
      assertThat(send(proxy, "GET", "/error").status()).isEqualTo(500);
      awaitCounts(proxy, counts -> hasBrokenErrors(counts, 3, 2));
      assertThat(send(proxy, "GET", "/slow").status()).isEqualTo(504);
      awaitCounts(proxy, counts -> hasBrokenErrors(counts, 4, 3));

      // Nothing listens on the address of task 3, and the proxy tries task 1 instead.
      setCanary(proxy, 50, SERVING, DRAINING, CANARY);
      assertThat(canaryRequests(proxy, 4)).isZero();
      awaitCounts(proxy, counts -> counts.refused() >= 2 && counts.updated().requests() == 4);
    }
  }

  @Test
  void onlyRequestsThatNeverSucceededAreBrokenEvenAfterAReload() throws IOException {
    try (LocalProxy proxy = new LocalProxy(directory)) {
      proxy.start(new ProxyUpdate(routes(proxy, Duration.ofSeconds(30)), List.of()), SERVING);
      setCanary(proxy, 10, SERVING, STARTING);
      assertThat(send(proxy, "GET", "/regression").status()).isEqualTo(200);
      assertThat(send(proxy, "GET", "/error").status()).isEqualTo(500);
      proxy.reload(routes(proxy, Duration.ofSeconds(31)));
      setCanary(proxy, 10, DRAINING, CANARY);

      for (int i = 0; i < 5; i++) {
        assertThat(send(proxy, "GET", "/regression").status()).isEqualTo(500);
        assertThat(send(proxy, "GET", "/error").status()).isEqualTo(500);
      }

      awaitCounts(proxy, counts -> counts.updated().errors() == 10);
      UpdateCountsView.Update counts = proxy.traffic().updates().getFirst();
      assertThat(counts.updated().brokenRequests())
          .hasSize(1)
          .containsValue(5L)
          .containsOnlyKeys(counts.earlier().brokenRequests().keySet());
    }
  }

  @Test
  void responseTimesAreSummedAcrossReloadsAndIncludeTimeouts() throws IOException {
    try (LocalProxy proxy = new LocalProxy(directory)) {
      proxy.start(new ProxyUpdate(routes(proxy, Duration.ofSeconds(1)), List.of()), SERVING);
      setCanary(proxy, 10, SERVING, STARTING);
      assertThat(send(proxy, "GET", "/slow").status()).isEqualTo(504);
      proxy.slowStarted.acquireUninterruptibly();
      proxy.slowMayFinish.release();
      assertThat(awaitRequests(proxy, 1).totalMillis()).isEqualTo(1_000);

      proxy.reload(routes(proxy, Duration.ofSeconds(30)));
      setCanary(proxy, 10, SERVING, STARTING);
      Thread.startVirtualThread(() -> {
        proxy.slowStarted.acquireUninterruptibly();
        CompletableFuture.delayedExecutor(300, TimeUnit.MILLISECONDS)
            .execute(proxy.slowMayFinish::release);
      });
      assertThat(send(proxy, "GET", "/slow").status()).isEqualTo(200);
      long total = awaitRequests(proxy, 2).totalMillis();
      assertThat(total).isBetween(1_200L, 30_000L);
      assertThat(proxy.traffic().recent().routes().values())
          .singleElement()
          .matches(counts -> counts.latencyMillis() == total / 2);
      assertThat(proxy.log()).doesNotContain("parsing [");
    }
  }

  @Test
  void routeIsUnansweredUntilItsTaskHasResponded() throws IOException {
    try (LocalProxy proxy = new LocalProxy(directory)) {
      proxy.start(new ProxyUpdate(routes(proxy, Duration.ofMinutes(2)), List.of()), SERVING);
      setCanary(proxy, 10, SERVING, STARTING);
      try (var first = new ProxyConnection("127.0.0.1", proxy.address, ProxyService.HTTP_PORT);
          var second = new ProxyConnection("127.0.0.1", proxy.address, ProxyService.HTTP_PORT)) {
        first.send("GET", HOST, "/slow");
        second.send("GET", HOST, "/slow");
        waitUntil(() -> proxy.traffic().recent().unanswered().equals(List.of(HOST)));

        assertThat(send(proxy, "GET", "/").status()).isEqualTo(200);

        waitUntil(() -> proxy.traffic().recent().unanswered().isEmpty());
      } finally {
        proxy.slowMayFinish.release(2);
      }
    }
  }

  @Test
  void errorsOfOneClientAreIsolatedOnlyWhileOthersSucceed() throws IOException {
    try (LocalProxy proxy = new LocalProxy(directory)) {
      proxy.start(new ProxyUpdate(routes(proxy, Duration.ofSeconds(30)), List.of()), SERVING);
      setCanary(proxy, 10, SERVING, STARTING);
      getFrom(proxy, 1, "/regression", "/error", "/", "/error");
      assertThat(awaitRequests(proxy, 4).isolatedErrors()).as("the only client").isZero();

      setCanary(proxy, 10, DRAINING, CANARY);
      getFrom(proxy, 2, "/error?1", "/error?2");
      getFrom(proxy, 1, "/");
      getFrom(proxy, 2, "/error?3", "/error?4", "/error?4");
      assertThat(awaitRequests(proxy, 10).isolatedErrors()).isEqualTo(3);
      awaitCounts(proxy, counts -> counts.updated().brokenRequests().containsValue(5L));

      getFrom(proxy, 1, "/error");
      getFrom(proxy, 2, "/error", "/error");
      assertThat(awaitRequests(proxy, 13).isolatedErrors()).as("an outage").isEqualTo(3);

      getFrom(proxy, 1, "/regression");
      getFrom(proxy, 2, "/");
      getFrom(proxy, 1, "/regression");
      assertThat(awaitRequests(proxy, 16).isolatedErrors()).as("a regression").isEqualTo(3);
    }
  }

  private static void getFrom(LocalProxy proxy, int client, String... paths) throws IOException {
    for (String path : paths) {
      try (ProxyConnection connection =
          new ProxyConnection("127.0.0." + client, proxy.address, ProxyService.HTTP_PORT)) {
        connection.send("GET", HOST, path);
        connection.read();
      }
    }
  }

  private static RouteCounts awaitRequests(LocalProxy proxy, int requests) {
    waitUntil(
        () -> proxy.traffic().routes().getFirst().counts().responses().requests() == requests);
    return proxy.traffic().routes().getFirst().counts();
  }

  private static boolean hasBrokenErrors(UpdateCountsView.Update counts, int requests, int errors) {
    Responses updated = counts.updated();
    return updated.requests() == requests
        && updated.errors() == errors
        && updated.brokenRequests().keySet().stream()
                .filter(key -> !key.startsWith(Responses.CLIENT_PREFIX))
                .count()
            == errors;
  }

  private static ProxyConfig routes(LocalProxy proxy, Duration timeout) {
    Route route = Route.of(HOST, proxy.port()).withTls(Route.Tls.NONE).withTimeout(timeout);
    var entry =
        new ProxyConfig.ProxyRoute(
            ProxyFixtures.SERVICE, "web", route, PasswordFile.EMPTY, true, List.of());
    return ProxyFixtures.config(ProxyFixtures.host("", entry));
  }

  /** Starts or changes an update in which all tasks except the first are new. */
  private static void setCanary(LocalProxy proxy, int percent, Backend.State... states) {
    Overlay ingress = ProxyFixtures.ingress(states);
    NodeNetworks.Service service = ingress.services().getFirst();
    List<Backend> tasks =
        service.tasks().stream()
            .map(task -> task.withUpdated(!task.id().equals(ProxyFixtures.task(1))))
            .toList();
    proxy.setIngress(
        ingress.withServices(
            List.of(
                service
                    .withTasks(tasks)
                    .withRoutedPorts(List.of(proxy.port()))
                    .withUpdate(new NodeNetworks.WatchedUpdate(7, percent)))));
    waitUntil(proxy::isConfirmed);
  }

  private static void awaitCounts(LocalProxy proxy, Predicate<UpdateCountsView.Update> condition) {
    await()
        .atMost(Duration.ofSeconds(30))
        .untilAsserted(
            () -> assertThat(proxy.traffic().updates()).singleElement().matches(condition));
  }

  private static int canaryRequests(LocalProxy proxy, int requests) throws IOException {
    int count = 0;
    for (int i = 0; i < requests; i++) {
      count += send(proxy, "GET", "/").header("task").equals("1") ? 0 : 1;
    }
    return count;
  }

  private static ProxyConnection.Reply send(LocalProxy proxy, String method, String path)
      throws IOException {
    try (ProxyConnection connection =
        new ProxyConnection("127.0.0.1", proxy.address, ProxyService.HTTP_PORT)) {
      connection.send(method, HOST, path);
      return connection.read();
    }
  }
}
