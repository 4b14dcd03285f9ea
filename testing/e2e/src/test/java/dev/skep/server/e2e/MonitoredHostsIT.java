package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.skep;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import dev.skep.testbed.WebPageClient;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Deploys {@code examples/monitoring} as documented, on three hosts. A real Prometheus runs in a
 * container that has no access to the managers.
 */
class MonitoredHostsIT {
  private static final Path EXAMPLE = Repository.resolve("examples", "monitoring");
  private static final int PROMETHEUS_PORT = 9090;
  private static final int WEB_PORT = 8080;

  /**
   * Overrides for the test environment. The Prometheus image is built from a Debian package and has
   * no entrypoint, and Grafana is not available.
   */
  private static final String OVERRIDES =
      """
      services:
        prometheus:
          entrypoint: [prometheus]
          ports: ["%d:%d"]
        grafana:
          healthcheck: {test: [NONE]}
      """
          .formatted(PROMETHEUS_PORT, PROMETHEUS_PORT);

  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(3);

  private static RealCluster cluster() {
    return CLUSTER.get();
  }

  private static Host managerHost() {
    return cluster().host(1);
  }

  /**
   * Returns the time series that currently match a PromQL query. The result is empty if Prometheus
   * is not responding yet.
   */
  private static JsonNode series(String query) {
    String path = "/api/v1/query?query=" + URLEncoder.encode(query, UTF_8);
    return WebPageClient.of(managerHost(), PROMETHEUS_PORT, path)
        .read()
        .map(response -> JsonMapper.shared().readTree(response).at("/data/result"))
        .orElseGet(() -> JsonMapper.shared().createArrayNode());
  }

  private static List<String> queries() throws IOException {
    List<String> queries = new ArrayList<>();
    for (String dashboard : List.of("cluster.json", "nodes.json")) {
      queries.addAll(
          JsonMapper.shared()
              .readTree(Files.readString(EXAMPLE.resolve(dashboard)))
              .findValuesAsString("expr"));
    }
    return queries;
  }

  private static Host hostOf(String service) {
    return cluster().bed().hosts().stream()
        .filter(host -> !containers(host, service).isEmpty())
        .findFirst()
        .orElseThrow();
  }

  private static void requestWebOnAllHosts() {
    cluster()
        .bed()
        .hosts()
        .forEach(host -> assertThat(WebPageClient.of(host, WEB_PORT, "/").read()).isPresent());
  }

  @Test
  void servesAllDashboardQueriesAndReportsFailedNodeAsDown(@TempDir Path files) throws IOException {
    for (Host host : cluster().bed().hosts()) {
      cluster().daemon(host).kill();
      cluster().startDaemon(host, "--metrics-addr", host.address());
    }
    Map<String, String> variables =
        new HashMap<>(ExampleImages.MONITORING.publish(cluster().bed(), Repository.PACKAGES));
    variables.put("MANAGER_ADDR", managerHost().address());
    String overrides = Files.writeString(files.resolve("here.yml"), OVERRIDES).toString();
    cluster()
        .await(
            "the secret to be created",
            () ->
                RealCluster.skepWithInput(
                        "secret", managerHost(), "secret", "create", "grafana_password", "-")
                    .succeeded());
    String stack = EXAMPLE.resolve("stack.yml").toString();
    skep(managerHost(), variables, "apply", "-s", "monitoring", "-f", stack, "-f", overrides)
        .orThrow();
    String web = cluster().image("skep/web:1");
    skep(
            managerHost(),
            "service",
            "create",
            "--name=web",
            "--replicas=3",
            "-p",
            WEB_PORT + ":80",
            web)
        .orThrow();

    cluster().await("all nodes to be scraped", () -> series("up{job=\"skep\"} == 1").size() == 3);
    for (String query : queries()) {
      String resolvedQuery = query.replace("$__rate_interval", "1m");
      cluster()
          .await(
              "data for " + query,
              () -> {
                requestWebOnAllHosts();
                return !series(resolvedQuery).isEmpty();
              });
    }
    assertThat(series("sum(skep_network_connections_total{service=\"web\"}) >= 3")).hasSize(1);

    Host lost = cluster().otherThan(managerHost(), hostOf("monitoring_prometheus"));
    lost.killHard();
    cluster()
        .await(
            "the lost node to be reported as down",
            () ->
                series("up{job=\"skep\"} == 0")
                    .findValuesAsString("instance")
                    .equals(List.of(lost.name())));
  }
}
