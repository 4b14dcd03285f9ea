package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.ExecRequest;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.http.UnixListener;
import dev.skep.server.httpclient.BufferedResponse;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.RequestOptions;
import io.vertx.ext.web.Router;
import java.nio.file.Path;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the errors that the container routes return before they contact an engine. The integration
 * tests in {@code dev.skep.server.e2e} cover the complete path.
 */
class ContainerApiTest {
  private final Vertx vertx = Vertx.vertx();

  /** A field, because Vert.x closes a client that is garbage-collected. */
  private final HttpClientAgent client = vertx.createHttpClient();

  private final InMemoryManager manager = new InMemoryManager();

  private final DaemonClient daemon;
  private final Path socket;

  ContainerApiTest(@TempDir Path files) {
    socket = files.resolve("skep.sock");
    daemon = new DaemonClient(socket);
  }

  @BeforeEach
  void start() {
    Router router = new NativeApi(vertx, manager.operations(vertx)).router();

    UnixListener.listen(vertx, socket, router).await();
  }

  @AfterEach
  void stop() {

    vertx.close().await();
    manager.close();
  }

  private static void assertRejected(ThrowingCallable call, String code, String message) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            DaemonException.class,
            failure -> {
              if (!failure.hasCode(code)) {
                throw new AssertionError(failure.error().code(), failure);
              }
            })
        .hasMessageContaining(message);
  }

  @Test
  void rejectsRequestWhenNodeIsNotManagerOrTaskIsUnknown() {
    ExecRequest command = new ExecRequest(List.of("true"), false, false, "", "", List.of());
    assertRejected(() -> daemon.post("/tasks/x/exec", command), ErrorResponse.NOT_MANAGER, "swarm");

    manager.init(InitRequest.defaults()).toCompletableFuture().join();

    assertRejected(
        () -> daemon.post("/tasks/x/exec", command), ErrorResponse.NOT_FOUND, "task x not found");
    assertRejected(
        () -> daemon.read("/tasks/x/archive?path=/"), ErrorResponse.NOT_FOUND, "task x not found");
    assertRejected(
        () -> daemon.hijack("/tasks/x/forward?port=80", new JsonObjectBuilder().build()),
        ErrorResponse.NOT_FOUND,
        "task x not found");
  }

  /** A network client without a manager certificate is treated as anonymous. */
  @Test
  void rejectsNetworkClientsWithoutManagerCertificate() {
    Router router = new NativeApi(vertx, manager.operations(vertx)).router();
    int port =
        vertx.createHttpServer().requestHandler(router).listen(0, "127.0.0.1").await().actualPort();
    for (ApiRoute route : NativeApi.routes()) {
      RequestOptions request =
          new RequestOptions()
              .setHost("127.0.0.1")
              .setPort(port)
              .setMethod(route.method())
              .setURI(NativeApi.PREFIX + route.path().replaceAll("[{}]", ""));
      BufferedResponse response =
          BufferedResponse.send(vertx, client, request, Buffer.buffer()).await();
      assertThat(response.status()).as(route.path()).isEqualTo(403);
    }
  }
}
