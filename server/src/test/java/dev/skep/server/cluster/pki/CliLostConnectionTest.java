package dev.skep.server.cluster.pki;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Node.Role;
import dev.skep.api.pki.CaPin;
import dev.skep.api.value.AccessToken;
import dev.skep.server.InProcessCli;
import dev.skep.testbed.process.ExecResult;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how exec and cp end when a fake manager closes their connection or stops responding. */
@Timeout(120)
class CliLostConnectionTest {
  private static final ClusterTls TLS =
      new TestCertificateAuthority(new Id(1, 1)).tls(new Id(2, 2), Role.MANAGER);
  private static final String TASKS =
      """
      [{"id":"t","name":"web.1","node":"n","state":"running","desired":"running"}]\
      """;
  private static final String REVOKED =
      """
      {"code":"unauthenticated","message":"the token was revoked"}\
      """;

  private final Vertx vertx = Vertx.vertx();
  private final CompletableFuture<Void> testEnded = new CompletableFuture<>();
  private final Path directory;
  private volatile boolean revoked = true;

  CliLostConnectionTest(@TempDir Path directory) throws IOException {
    this.directory = directory;
    // This sparse file is larger than the socket buffers, so that its upload blocks.
    try (RandomAccessFile file = new RandomAccessFile(directory.resolve("large").toFile(), "rw")) {
      file.setLength(64 << 20);
    }
  }

  @AfterEach
  void close() {
    testEnded.complete(null);
    vertx.close().await();
  }

  /** Runs a command against a manager that passes the request for its stream to a handler. */
  private ExecResult run(String command, Consumer<HttpServerRequest> stream) {
    int port =
        vertx
            .createHttpServer(TLS.configureServer(new HttpServerOptions()))
            .requestHandler(request -> respond(request, stream))
            .listen(0, "127.0.0.1")
            .await()
            .actualPort();
    String token = new AccessToken(CaPin.of(TLS.credentials().root()), "s".repeat(25)).text();
    return new InProcessCli(
            directory, Map.of("SKEP_HOST", "https://127.0.0.1:" + port, "SKEP_TOKEN", token))
        .run(command.split(" "));
  }

  private void respond(HttpServerRequest request, Consumer<HttpServerRequest> stream) {
    switch (request.method() + " " + request.path().replace("/skep/v1", "")) {
      case "GET /whoami" ->
          request.response().setStatusCode(revoked ? 401 : 200).end(revoked ? REVOKED : "{}");
      case "GET /services/web/tasks" -> request.response().end(TASKS);
      case "POST /tasks/t/exec" -> request.response().end("{\"id\":\"e\"}");
      case "HEAD /tasks/t/archive" -> request.response().end();
      default -> stream.accept(request);
    }
  }

  /** Sends the start of a response, which is also an incomplete output frame of exec. */
  private static void startResponse(HttpServerRequest request, Runnable then) {
    request.response().setChunked(true).write("x").onComplete(_ -> then.run());
  }

  @ParameterizedTest
  @ValueSource(strings = {"exec web sh", "cp web:/file -", "cp web:/file .", "cp large web:/"})
  void interruptedStreamReportsTheRevocation(String command) {
    ExecResult result =
        run(
            command,
            request -> {
              if (request.method().name().equals("PUT")) {
                request.connection().close();
              } else {
                startResponse(request, () -> request.connection().close());
              }
            });

    assertThat(result.stderr()).contains("the token was revoked");
    assertThat(result.exitCode()).isEqualTo(4);
  }

  @ParameterizedTest
  @ValueSource(strings = {"cp web:/file .", "cp web:/file file", "cp web:/. ."})
  void downloadReplacesAFileOnlyWhenItIsComplete(String command) throws IOException {
    revoked = false;
    Path file = Files.write(directory.resolve("file"), new byte[100_000]);
    Process tar = new ProcessBuilder("tar", "-cf-", "-C", directory.toString(), "file").start();
    Buffer archive = Buffer.buffer(tar.getInputStream().readAllBytes());
    Files.writeString(file, "old");

    ExecResult result =
        run(
            command,
            request ->
                request
                    .response()
                    .setChunked(true)
                    .write(archive.getBuffer(0, 90_000))
                    .onComplete(_ -> request.connection().close()));

    assertThat(result.stderr()).contains("the copy from web.1 on n was interrupted");
    assertThat(result.exitCode()).isEqualTo(4);
    assertThat(file).hasContent("old");

    run(command, request -> request.response().end(archive)).orThrow();
    assertThat(file).hasSize(100_000);
    assertThat(directory.toFile().list()).containsExactlyInAnyOrder("file", "large");
  }

  @Test
  void interruptedUploadWarnsAboutTheDestination() {
    revoked = false;
    assertThat(run("cp large web:/in", request -> request.connection().close()).stderr())
        .contains("web:/in may be incomplete", "the copy to web.1 on n was interrupted");
  }

  /** The kernel still acknowledges packets, so TCP keepalive cannot detect this failure. */
  @Test
  @Tag("slow")
  void streamsEndWhenTheManagerFreezes() {
    List<String> commands = List.of("exec web sh", "cp web:/file -", "cp large web:/");
    // The managers can share an event loop, so none may freeze before all streams have started.
    List<Context> started = new CopyOnWriteArrayList<>();
    Runnable freeze =
        () -> {
          started.add(vertx.getOrCreateContext());
          if (started.size() == commands.size()) {
            started.forEach(context -> context.runOnContext(_ -> testEnded.join()));
          }
        };
    List<CompletableFuture<ExecResult>> results =
        commands.stream()
            .map(command ->
                CompletableFuture.supplyAsync(
                    () -> run(command, request -> startResponse(request.pause(), freeze)),
                    task -> Thread.ofPlatform().daemon().start(task)))
            .toList();

    assertThat(results)
        .allSatisfy(result -> {
          assertThat(result.get().stderr()).contains("the manager stopped responding");
          assertThat(result.get().exitCode()).isEqualTo(4);
        });
  }
}
