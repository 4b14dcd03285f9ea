package dev.skep.server.dockerapi;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.dashboard.DashboardFiles;
import dev.skep.server.httpclient.BufferedResponse;
import dev.skep.server.ops.Operations;
import dev.skep.server.ops.Principal;
import dev.skep.server.prometheus.MetricsHandler;
import dev.skep.server.prometheus.ScrapeTargets;
import dev.skep.server.rest.InMemoryManager;
import dev.skep.server.rest.NativeApi;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.ext.web.Router;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that a network client without a certificate cannot use the routes outside the REST API. */
class AnonymousAccessTest {
  private final Vertx vertx = Vertx.vertx();
  private final InMemoryManager manager = new InMemoryManager();
  private final HttpClientAgent client = vertx.createHttpClient();
  private int port;

  @BeforeEach
  void start() {
    Operations.Factory ops = manager.operations(vertx);
    Router router = new NativeApi(vertx, ops).router();
    new MetricsHandler(
            vertx,
            new PrometheusRegistry(),
            ScrapeTargets.of(vertx, ops.forPrincipal(Principal.METRICS)))
        .addTo(router);
    new DashboardFiles().addTo(router);
    new DockerApi(vertx, ops, Optional.empty()).addTo(router);
    port =
        vertx.createHttpServer().requestHandler(router).listen(0, "127.0.0.1").await().actualPort();
  }

  @AfterEach
  void stop() {
    vertx.close().await();
    manager.close();
  }

  private void assertForbidden(HttpMethod method, String path) {
    RequestOptions request =
        new RequestOptions().setHost("127.0.0.1").setPort(port).setMethod(method).setURI(path);
    BufferedResponse response =
        BufferedResponse.send(vertx, client, request, Buffer.buffer()).await();
    assertThat(response.status()).as("%s %s", method, path).isEqualTo(403);
  }

  @Test
  void rejectsDockerApiRequests() {
    for (DockerRoute route : DockerApi.routes()) {
      assertForbidden(route.method(), route.path().replaceAll("[{}]", ""));
    }
    assertForbidden(HttpMethod.GET, "/_ping");
    assertForbidden(HttpMethod.GET, "/events");
    assertForbidden(HttpMethod.GET, "/services/web/logs?stdout=1");
  }

  @Test
  void rejectsRequestsForTheEngine() {
    assertForbidden(HttpMethod.GET, "/v1.44/containers/json");
    assertForbidden(HttpMethod.POST, "/exec/id/start");
    assertForbidden(HttpMethod.GET, "/skep/v1/../../containers/json");
  }

  @Test
  void rejectsRequestsForMetricsAndTheDashboard() {
    assertForbidden(HttpMethod.GET, MetricsHandler.PATH);
    assertForbidden(HttpMethod.GET, "/");
    assertForbidden(HttpMethod.GET, "/dashboard/preact.js");
  }
}
