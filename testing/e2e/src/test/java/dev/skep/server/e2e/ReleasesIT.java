package dev.skep.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.e2e.RouteClient.RouteReply;
import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import dev.skep.testbed.process.ExecResult;
import io.vertx.core.Future;
import io.vertx.core.http.HttpVersion;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Releases one stateless replica from a file without update settings, while a client sends ten
 * requests per second.
 */
@Tag("scenario")
class ReleasesIT {
  private static final String STACK =
      """
      services:
        web:
          image: ${ECHO_IMAGE}
          entrypoint: [sh, -c, '%s']
          x-skep: {routes: ["%s.internal:8000"]}
          %s
      """;
  private static final String HEALTH_CHECK =
      "healthcheck: {test: nc 127.0.0.1 8000 -e true, interval: 2s}";
  private static final String SERVE = "exec /bin/skep-echo";

  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(2);

  private static RouteFixture routes;

  /** The result of an apply, and the requests that have failed until the old task was alone. */
  private record Release(ExecResult apply, long failedRequests) {}

  @BeforeAll
  static void start() throws IOException {
    routes = new RouteFixture(CLUSTER.get(), Repository.PACKAGES, Duration.ofDays(1));
  }

  @AfterAll
  static void close() {
    routes.close();
  }

  private static String url(String stack) {
    return "https://" + stack + ".internal";
  }

  private static List<String> containers(String stack) {
    return routes.nodes().stream()
        .flatMap(node -> RealCluster.containers(node, stack + "_web").stream())
        .toList();
  }

  /** Deploys a working version, and then one with the given script. */
  private static Release release(String stack, String script, String settings) {
    return release(stack, settings, _ -> STACK.formatted(script, stack, settings));
  }

  private static Release release(String stack, String settings, UnaryOperator<String> change) {
    String working = STACK.formatted(SERVE, stack, settings);
    routes.apply(stack, working, "--wait").orThrow();
    return underLoad(
        stack,
        routes.nodes().getFirst(),
        () -> routes.apply(stack, change.apply(working), "--wait"));
  }

  private static Release underLoad(String stack, Host entry, Supplier<ExecResult> command) {
    routes.awaitOnAllNodes(url(stack), _ -> true);
    List<Future<RouteReply>> replies = new CopyOnWriteArrayList<>();
    try (RouteClient client = routes.newClient(entry, HttpVersion.HTTP_1_1)) {
      long timer =
          routes.vertx().setPeriodic(100, _ -> replies.add(client.send(url(stack), Map.of())));
      ExecResult apply = command.get();
      CLUSTER.get().await("one task to remain", () -> containers(stack).size() <= 1);
      routes.vertx().cancelTimer(timer);
      long failed =
          replies.stream()
              .filter(reply -> reply.map(RouteReply::status).otherwise(0).await() != 200)
              .count();
      System.out.printf(
          "%s: %d of %d requests failed%n%s", stack, failed, replies.size(), apply.stderr());
      return new Release(apply, failed);
    }
  }

  private static void awaitVersion(String stack, int version) {
    routes.awaitOnAllNodes(url(stack), reply -> reply.body().startsWith(version + " "));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void goodReleaseThatStartsSlowlyFailsNoRequest(boolean hasHealthCheck) {
    String stack = "good-" + hasHealthCheck;
    Release release =
        hasHealthCheck
            ? release(stack, "sleep 1; VERSION=2 " + SERVE, HEALTH_CHECK)
            : release(stack, "sleep 8; VERSION=2 " + SERVE, "");

    release.apply().orThrow();
    assertThat(release.failedRequests()).isZero();
    awaitVersion(stack, 2);
  }

  @ParameterizedTest
  @CsvSource({
    "exits, exit 1, true, 0",
    "exits-unchecked, sleep 1; exit 1, false, 0",
    "exits-closed, sleep 10; exit 1, false, 0",
    "unhealthy, exec sleep 9999, true, 0",
    "errors, VERSION=2 FAIL_EVERY=1 exec /bin/skep-echo, true, 20"
  })
  void badReleaseIsRolledBack(String stack, String script, boolean checked, long maxFailed) {
    Release release = release(stack, script, checked ? HEALTH_CHECK : "");

    assertThat(release.apply().exitCode()).isEqualTo(3);
    assertThat(release.apply().stderr()).contains("rolled back");
    assertThat(release.failedRequests()).isLessThanOrEqualTo(maxFailed);
    awaitVersion(stack, 1);
  }

  @ParameterizedTest
  @CsvSource({"fixed, sleep 6; VERSION=2 exec /bin/skep-echo, 0, 2", "refailed, exit 1, 3, 1"})
  void releaseThatInterruptsTheWaitForAPortFailsNoRequest(
      String stack, String script, int exitCode, int version) {
    routes.apply(stack, STACK.formatted(SERVE, stack, ""), "--wait").orThrow();
    routes.apply(stack, STACK.formatted("PORTS=9000 " + SERVE, stack, "")).orThrow();
    CLUSTER
        .get()
        .await(
            "the wait for the port",
            () ->
                routes
                    .skep("describe", "service", stack + "_web")
                    .stdout()
                    .contains("does not listen"));

    Release release =
        underLoad(
            stack,
            routes.nodes().getFirst(),
            () -> routes.apply(stack, STACK.formatted(script, stack, ""), "--wait"));

    assertThat(release.apply().exitCode()).isEqualTo(exitCode);
    assertThat(release.failedRequests()).isZero();
    awaitVersion(stack, version);
  }

  @Test
  void drainWaitsUntilTheReplacementHasOpenedItsPort() {
    routes.apply("drained", STACK.formatted("sleep 8; " + SERVE, "drained", "")).orThrow();
    awaitVersion("drained", 1);
    List<Host> nodes = routes.nodes();
    List<Host> order =
        RealCluster.containers(nodes.getFirst(), "drained_web").isEmpty()
            ? nodes.reversed()
            : nodes;
    String source = order.getFirst().name();
    try {
      Release drain =
          underLoad(
              "drained", order.getLast(), () -> routes.skep("node", "drain", "--force", source));

      drain.apply().orThrow();
      assertThat(drain.failedRequests()).isZero();
    } finally {
      routes.skep("node", "update", "--availability=active", source).orThrow();
    }
  }

  @Test
  void releaseThatNeverOpensItsPortIsRolledBack() {
    Release release = release("closed", "VERSION=2 PORTS=9000 " + SERVE, "");

    assertThat(release.apply().exitCode()).isEqualTo(3);
    assertThat(release.apply().stdout()).contains("does not listen on port 8000 yet, only on 9000");
    assertThat(release.apply().stderr()).contains("rolled back", "routed port 8000");
    assertThat(release.failedRequests()).isZero();
    awaitVersion("closed", 1);
  }

  @Test
  void newPortOfARouteAppliesOnlyToTheNewTask() {
    Release release =
        release(
            "port",
            "environment: {PORTS: '8000'}",
            file -> file.replace(SERVE, "sleep 3; VERSION=2 " + SERVE).replace("8000", "9000"));

    release.apply().orThrow();
    assertThat(release.failedRequests()).isZero();
    awaitVersion("port", 2);
  }

  @Test
  void releaseThatCrashesLaterFailsItsProbation() throws IOException {
    // A probation blames the release only after the time in which a failed node would be noticed.
    CLUSTER.get().setMissedHeartbeats(RealCluster.DEFAULT_MISSED_HEARTBEATS);
    release("late", "VERSION=2 /bin/skep-echo & sleep 20; exit 1", HEALTH_CHECK).apply().orThrow();
    assertThat(routes.skep("describe", "service", "late_web").stdout()).contains("on probation");

    CLUSTER
        .get()
        .await(
            "the rollback",
            Duration.ofMinutes(2),
            () -> routes.skep("stack", "history", "late").stdout().contains("RolledBack"));

    awaitVersion("late", 1);
    CLUSTER.get().setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
  }

  @Test
  void successorWaitsForAStopThatTakesMoreThanAMinute() {
    Host host = routes.nodes().getFirst();
    String stack =
        """
        services:
          db:
            image: ${ECHO_IMAGE}
            entrypoint: [sh, -c, 'echo start >>/data/log; trap "sleep %d; echo stopped >>/data/log; exit" TERM; sleep 9999 & wait']
            stop_grace_period: 2m
            volumes: ["/run/slow:/data"]
            x-skep: {data: {/data: shared}}
            deploy: {placement: {constraints: ["node.hostname == %s"]}}
        """;
    host.exec("mkdir", "/run/slow").orThrow();
    routes.apply("slow", stack.formatted(65, host.name()), "--wait").orThrow();

    routes.apply("slow", stack.formatted(0, host.name()), "--wait").orThrow();

    assertThat(host.exec("cat", "/run/slow/log").orThrow().stdout().lines())
        .containsExactly("start", "stopped", "start");
  }
}
