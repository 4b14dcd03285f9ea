package dev.skep.server.daemon;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.server.UnixSocketHttp;
import dev.skep.testbed.ReservedPorts;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests {@code examples/monitoring} with a real Prometheus and three managers that use the
 * simulated runtime, all on the loopback interface. The tests share state and run in order.
 */
@TestMethodOrder(OrderAnnotation.class)
class MonitoringIT {
  private static final Path EXAMPLE = Path.of("..", "examples", "monitoring");
  private static final Path CASES =
      Path.of("src", "test", "resources", "dev/skep/server/prometheus/alerts-test.yaml");
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String STACK =
      """
      services:
        web:
          image: web:1
          deploy: {replicas: 3}
        nowhere:
          image: web:1
          deploy: {placement: {constraints: [node.labels.disk == none]}}
      """;

  @TempDir static Path files;

  private static final List<SkepdProcess> DAEMONS = new ArrayList<>();
  private static final List<Integer> PORTS = new ArrayList<>();

  @BeforeAll
  static void startOneManager() throws Exception {
    Prerequisites.ensureForMonitoring();
    launch();
    DAEMONS.getFirst().init();
    eventually().until(() -> DAEMONS.getFirst().apply("shop", STACK).revision() > 0);
    eventually().until(() -> DAEMONS.getFirst().runningTasks() == 3);
  }

  /**
   * Starts a daemon and waits until it is ready. Daemons start one at a time because each uses a
   * full CPU core during startup.
   */
  private static SkepdProcess launch() throws IOException {
    int number = DAEMONS.size();
    PORTS.add(ReservedPorts.reserve());
    SkepdProcess daemon =
        SkepdProcess.launch(
            files.resolve("node" + number),
            "--runtime",
            "simulated",
            "--metrics-addr",
            "127.0.0.1:" + PORTS.getLast());
    DAEMONS.add(daemon);
    eventually().until(daemon::isReady);
    return daemon;
  }

  private static void join(SkepdProcess daemon) {
    daemon.join(DAEMONS.getFirst(), "manager");
  }

  @AfterAll
  static void stopAll() throws InterruptedException {
    for (SkepdProcess daemon : DAEMONS) {
      daemon.close();
    }
  }

  /** Returns the leader's metrics, or an empty string if there is no leader. */
  private static String leaderMetrics() throws IOException {
    for (int port : PORTS) {
      URI address = URI.create("http://127.0.0.1:" + port + "/metrics");
      try (InputStream stream = address.toURL().openStream()) {
        String body = new String(stream.readAllBytes(), UTF_8);
        if (body.contains("\nskep_store_is_leader 1.0\n")) {
          return body;
        }
      }
    }
    return "";
  }

  private static ConditionFactory eventually() {
    return await().ignoreExceptions().atMost(TIMEOUT).pollInterval(Duration.ofMillis(200));
  }

  /** Runs promtool and returns its output. Throws if promtool fails. */
  private static String promtool(String input, String... arguments) {
    ExecResult result =
        Command.of(List.of("promtool"), arguments).withInput(input).run(TIMEOUT).orThrow();
    return result.stdout() + result.stderr();
  }

  @Test
  @Order(1)
  void leaderMetricsPassPromtoolCheck() throws IOException {
    String metrics = leaderMetrics();

    assertThat(metrics).contains("skep_service_replicas_running{");
    assertThat(promtool(metrics, "check", "metrics")).isBlank();
    assertThat(UnixSocketHttp.get(DAEMONS.getFirst().socket, "/metrics"))
        .as("metrics served on the Unix socket")
        .startsWith("HTTP/1.0 200")
        .contains("skep_store_has_leader 1");
  }

  @Test
  @Order(2)
  void alertRulesPassPromtoolUnitTests() throws IOException {
    Path directory = Files.createDirectory(files.resolve("rules"));
    Files.copy(EXAMPLE.resolve("alerts.yml"), directory.resolve("alerts.yml"));
    Path cases = Files.copy(CASES, directory.resolve("cases.yaml"));

    assertThat(promtool("", "test", "rules", cases.toString())).contains("SUCCESS");
  }

  /**
   * Writes the example's Prometheus configuration with shorter intervals and with nodes that are
   * distinguished by port.
   */
  private static Path writePrometheusConfig() throws IOException {
    Path alerts = files.resolve("alerts.yml");
    String rules = Files.readString(EXAMPLE.resolve("alerts.yml"));
    Files.writeString(alerts, rules.replaceAll("for: \\d+m", "for: 1s"));
    StringBuilder text =
        new StringBuilder(
            Files.readString(EXAMPLE.resolve("prometheus.yml"))
                .replaceAll("\\d+s\n", "1s\n")
                .replace("manager:9377", "127.0.0.1:" + PORTS.getFirst())
                .replace("/etc/prometheus/alerts.yml", alerts.toString()));
    for (int i = 0; i < DAEMONS.size(); i++) {
      text.append(
          """
                - {source_labels: [__meta_skep_node_id], regex: %1$s, target_label: __address__, replacement: "127.0.0.1:%2$d"}
                - {source_labels: [__meta_skep_node_id], regex: %1$s, target_label: instance, replacement: node%3$d}
          """
              .formatted(DAEMONS.get(i).info().nodeId(), PORTS.get(i), i));
    }
    return Files.writeString(files.resolve("prometheus.yml"), text);
  }

  private static List<String> queries() throws IOException {
    List<String> queries = new ArrayList<>();
    for (String dashboard : List.of("cluster.json", "nodes.json")) {
      queries.addAll(
          JsonMapper.shared()
              .readTree(Files.readString(EXAMPLE.resolve(dashboard)))
              .findValuesAsString("expr"));
    }
    // Simulated tasks use no resources and receive no connections, so these queries return no data.
    queries.removeIf(
        query -> query.contains("skep_container_") || query.contains("skep_network_connections_"));
    return queries;
  }

  @Test
  @Order(3)
  void prometheusDiscoversNodesServesDashboardQueriesAndFiresAlerts() throws Exception {
    join(launch());
    join(launch());
    eventually().until(() -> leaderMetrics().contains("\nskep_store_quorum_margin 1.0\n"));

    try (PrometheusProcess prometheus = new PrometheusProcess(files, writePrometheusConfig())) {
      eventually().until(() -> prometheus.countSeries("up{job=\"skep\"} == 1") == 3);
      assertThat(queries()).hasSizeGreaterThan(20);
      for (String query : queries()) {
        eventually()
            .alias("data for " + query)
            .until(() -> prometheus.countSeries(query.replace("$__rate_interval", "10s")) > 0);
      }
      eventually()
          .until(() ->
              Set.copyOf(prometheus.firingAlerts())
                  .equals(Set.of("BelowReplicas", "LongBelowReplicas")));

      DAEMONS.get(1).kill();
      eventually()
          .until(() ->
              prometheus
                  .firingAlerts()
                  .containsAll(List.of("QuorumMargin", "NodeDown", "MetricsMissing")));

      DAEMONS.get(2).kill();
      eventually().until(() -> prometheus.firingAlerts().contains("NoQuorum"));
    }
  }
}
