package dev.skep.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Scales a service on three hosts by real CPU load, while clients send requests to its route. */
@Tag("scenario")
class AutoscaleIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(4);

  /** The tasks burn CPU while their container has the file {@code /tmp/busy}. */
  private static final String STACK =
      """
      services:
        web:
          image: ${ECHO_IMAGE}
          entrypoint:
            - sh
            - -c
            - |
              while true; do while [ -e /tmp/busy ]; do :; done; sleep 1; done &
              exec /bin/skep-echo
          tmpfs: /tmp
          healthcheck: {test: nc 127.0.0.1 8000 -e true, interval: 1m}
          deploy:
            resources: {limits: {cpus: "0.3"}}
          x-skep:
            routes: ["chat.internal:8000"]
            autoscale: {min: 2, max: 3, cpu: 50%, requests_per_second: 500, scale_down_window: 15s}
      """;

  @RegisterExtension
  static final RealClusterExtension CLUSTER = RealClusterExtension.of(3, Engines.MIXED);

  private final RealCluster cluster = CLUSTER.get();

  private List<String> containers(Host host) {
    return RealCluster.containers(host, "chat_web");
  }

  private void awaitContainers(RouteFixture routes, int count) {
    cluster.await(
        count + " containers",
        TIMEOUT,
        () -> routes.nodes().stream().mapToInt(host -> containers(host).size()).sum() == count);
  }

  private void runInContainers(RouteFixture routes, String script) {
    for (Host host : routes.nodes()) {
      containers(host).forEach(id -> host.exec("docker", "exec", id, "sh", "-c", script).orThrow());
    }
  }

  @Test
  void cpuLoadScalesAServiceUpAndBackWithoutFailedRequests() throws IOException {
    Path packages = Repository.PACKAGES;
    try (RouteFixture routes = new RouteFixture(cluster, packages, Duration.ofHours(1))) {
      routes.apply("chat", STACK, "--wait").orThrow();
      routes.awaitOnAllNodes(RouteFixture.CHAT, _ -> true);
      try (RouteLoad load = new RouteLoad(routes, RouteFixture.CHAT, "")) {
        runInContainers(routes, ": >/tmp/busy");
        awaitContainers(routes, 3);
        runInContainers(routes, "rm -f /tmp/busy");
        awaitContainers(routes, 2);
        load.assertNoFailures("autoscaling");
      }

      Host follower = cluster.otherThan(cluster.leader(cluster.host(1)));
      assertThat(RealCluster.skep(follower, "describe", "service", "chat_web").orThrow().stdout())
          .contains("scaled from 2 to 3 replicas: cpu", "scaled from 3 to 2 replicas: cpu")
          .containsPattern("Load:.*requests_per_second [1-9]");
    }
  }
}
