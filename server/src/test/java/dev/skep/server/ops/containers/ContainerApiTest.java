package dev.skep.server.ops.containers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.ExecRequest;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.http.BufferedResponse;
import dev.skep.server.ops.images.ImageLookup;
import dev.skep.server.rest.AuthorizedRoute;
import dev.skep.server.rest.InMemoryManager;
import dev.skep.server.rest.NativeApi;
import dev.skep.server.rest.UnixListener;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.RequestOptions;
import io.vertx.ext.web.Router;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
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
  private final InMemoryManager manager = new InMemoryManager();
  private final ContainerApi containers =
      new ContainerApi(
          vertx,
          manager,
          node -> CompletableFuture.failedStage(new UnreachableException("node is down")),
          node -> CompletableFuture.failedStage(new UnreachableException("node is down")),
          Optional.empty());
  private final DaemonClient daemon;
  private final Path socket;

  ContainerApiTest(@TempDir Path files) {
    socket = files.resolve("skep.sock");
    daemon = new DaemonClient(socket);
  }

  @BeforeEach
  void start() {
    Router router =
        new NativeApi(vertx, manager, ImageLookup.none(), InMemoryManager.noLogs(vertx)).router();
    containers.addTo(router);
    UnixListener.listen(vertx, socket, router).await();
  }

  @AfterEach
  void stop() {
    containers.close();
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
    Router router = Router.router(vertx);
    containers.addTo(router);
    int port =
        vertx.createHttpServer().requestHandler(router).listen(0, "127.0.0.1").await().actualPort();
    for (AuthorizedRoute<ContainerApi> route : ContainerApi.routes()) {
      RequestOptions request =
          new RequestOptions()
              .setHost("127.0.0.1")
              .setPort(port)
              .setMethod(route.method())
              .setURI(NativeApi.PREFIX + route.path().replaceAll("[{}]", ""));
      BufferedResponse response =
          BufferedResponse.send(vertx, vertx.createHttpClient(), request, Buffer.buffer()).await();
      assertThat(response.status()).as(route.path()).isEqualTo(403);
    }
  }
}
