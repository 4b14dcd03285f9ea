package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.value.ImageName;
import dev.skep.api.wire.json.Tree;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class DockerEngineTest {
  private static final Duration SHORT_TIMEOUT = Duration.ofMillis(300);
  private static final DockerEngine.Timeouts SHORT_TIMEOUTS =
      new DockerEngine.Timeouts(SHORT_TIMEOUT, SHORT_TIMEOUT);
  private static final String STREAM =
      "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n16\r\n{\"status\":\"Pulling x\"}\r\n";

  @TempDir Path directory;
  private FakeEngine fake;
  private DockerEngine engine;

  @BeforeEach
  void start() throws IOException {
    fake = new FakeEngine(directory.resolve("docker.sock"));
    engine = new DockerEngine(fake.address(), DockerEngine.Timeouts.defaults());
  }

  @AfterEach
  void stop() throws IOException {
    engine.close();
    fake.close();
  }

  @Test
  void rejectionPreservesEngineMessage() {
    fake.stub("/info", 400, "{\"message\":\"bad \\\"thing\\\"\\nand \\u003cmore\\u003e\"}");

    assertThatThrownBy(this::info)
        .isInstanceOf(RuntimeFailure.Rejected.class)
        .hasMessage("bad \"thing\"\nand <more>");
  }

  @Test
  void treatsInternalErrorFromResponsiveEngineAsRejection() {
    fake.stub("/info", 500, "{\"message\":\"no such program\"}");

    assertThatThrownBy(this::info)
        .isInstanceOf(RuntimeFailure.Rejected.class)
        .hasMessage("no such program");
  }

  @Test
  void treatsInternalErrorDuringEngineShutdownAsUnavailable() {
    fake.stub("/info", 500, "{\"message\":\"context canceled\"}")
        .stub("/_ping", 503, "{\"message\":\"shutting down\"}");

    assertThatThrownBy(this::info)
        .isInstanceOf(RuntimeFailure.Unavailable.class)
        .hasMessage("engine unavailable at " + fake.address() + ": start the Docker Engine");
  }

  @Test
  void missingSocketErrorIncludesAddressAndFix() throws IOException {
    String missingSocket = "unix://" + directory.resolve("nowhere.sock");
    try (DockerEngine unreachable =
        new DockerEngine(missingSocket, DockerEngine.Timeouts.defaults())) {
      assertThatThrownBy(() -> unreachable.query(EngineRequest.get("/info")))
          .isInstanceOf(RuntimeFailure.Unavailable.class)
          .hasMessage("engine unavailable at " + missingSocket + ": start the Docker Engine");
    }
  }

  @Test
  void callTimesOutWhenEngineDoesNotRespond() throws IOException {
    fake.stubRaw("/info", FakeEngine.NO_RESPONSE);

    try (DockerEngine unresponsive = new DockerEngine(fake.address(), SHORT_TIMEOUTS)) {
      assertThatThrownBy(() -> unresponsive.query(EngineRequest.get("/info")))
          .isInstanceOf(RuntimeFailure.Unavailable.class)
          .hasMessageContaining("no response within 0 s; check the engine logs");
    }
  }

  @Test
  void pullTimesOutWithoutProgress() {
    fake.stubRaw("/images/create", STREAM);

    assertThatThrownBy(() -> pull(SHORT_TIMEOUT))
        .isInstanceOf(RuntimeFailure.Rejected.class)
        .hasMessage("failed to pull x:1: no progress for 0 s");
  }

  @Test
  void reportsErrorDuringPull() {
    fake.stub(
        "/images/create",
        200,
        "{\"status\":\"Pulling x\"}{\"errorDetail\":{\"message\":\"denied\"},\"error\":\"denied\"}");

    assertThatThrownBy(() -> pull(Duration.ofMinutes(1)))
        .isInstanceOf(RuntimeFailure.Rejected.class)
        .hasMessage("failed to pull x:1: denied");
  }

  @Test
  void interruptCancelsRequest() throws InterruptedException {
    fake.stubRaw("/images/create", STREAM);
    Thread caller = Thread.currentThread();

    assertThatThrownBy(() ->
            engine.runWithProgress(
                EngineRequest.post("/images/create"),
                Duration.ofMinutes(1),
                _ -> caller.interrupt()))
        .isInstanceOf(InterruptedException.class);
    fake.awaitDisconnect();
  }

  @Test
  void closingEventStreamReleasesConnection() throws InterruptedException {
    fake.stubRaw("/events", STREAM);
    Semaphore received = new Semaphore(0);

    // Use more iterations than the connection pool size.
    for (int i = 0; i < 40; i++) {
      try (var _ = new EngineEvents(engine, Map.of(), () -> {}, (_, _) -> received.release())) {
        received.acquire();
      }
      fake.awaitDisconnect();
    }
  }

  @Test
  void closesStreamWithoutDrainingWhenConsumerThrows() throws InterruptedException {
    fake.stubRaw("/events", STREAM);
    Consumer<Tree> failing =
        _ -> {
          throw new IllegalStateException("enough");
        };

    assertThatThrownBy(() -> engine.stream(EngineRequest.get("/events"), () -> {}, failing))
        .hasMessage("enough");
    fake.awaitDisconnect();
  }

  @Test
  void nonJsonErrorIncludesStatusCode() {
    fake.stub("/info", 403, "Forbidden\n");

    assertThatThrownBy(this::info).hasMessage("Status 403: Forbidden");
  }

  @Test
  void treatsEmptyBodyAsInvalidResponse() {
    fake.stub("/info", 200, "");

    assertThatThrownBy(this::info)
        .isInstanceOf(RuntimeFailure.Unavailable.class)
        .hasMessageContaining("invalid response");
  }

  private void pull(Duration idleTimeout) throws RuntimeFailure, InterruptedException {
    new ImagePuller(
            engine, new HostRegistryCredentials(directory.resolve("config.json")), idleTimeout)
        .pullImage(ImageName.of("x:1"), Optional.empty());
  }

  private void info() throws RuntimeFailure {
    engine.query(EngineRequest.get("/info"));
  }
}
