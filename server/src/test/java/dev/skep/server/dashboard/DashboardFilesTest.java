package dev.skep.server.dashboard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.MAP;

import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.http.UnixListener;
import dev.skep.server.httpclient.BufferedResponse;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.ext.web.Router;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DashboardFilesTest {
  private final Vertx vertx = Vertx.vertx();
  private final HttpClientAgent client = vertx.createHttpClient();
  private final DashboardFiles dashboard = new DashboardFiles();
  private EngineAddress address;

  @BeforeEach
  void start(@TempDir Path directory) {
    Path socket = directory.resolve("skep.sock");
    Router router = Router.router(vertx);
    dashboard.addTo(router);
    UnixListener.listen(vertx, socket, router).await();
    address = EngineAddress.parse("unix://" + socket);
  }

  @AfterEach
  void stop() {
    vertx.close().await();
  }

  private BufferedResponse get(String path, String etag) {
    RequestOptions request = address.request(HttpMethod.GET, path).putHeader("If-None-Match", etag);
    return BufferedResponse.send(vertx, client, request, Buffer.buffer()).await();
  }

  @Test
  void unchangedFileIsNotSentAgain() {
    String etag = get("/", "").headers().get("ETag");

    assertThat(get("/", etag).status()).isEqualTo(304);
    assertThat(get("/dashboard/app.js", etag).status()).isEqualTo(200);
  }

  @Test
  void requestsForMissingFilesDoNotGrowTheCache() {
    assertThat(get("/dashboard/missing.js", "").status()).isEqualTo(404);

    assertThat(dashboard).extracting("files", MAP).isEmpty();
  }
}
