package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.model.Event;
import dev.skep.agent.docker.host.HostRegistryCredentials;
import dev.skep.agent.runtime.ImageStore;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.value.ImageName;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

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

  @ParameterizedTest
  @CsvSource({"1.12, 1.41, /v1.41", "1.44, 1.53, /v1.51", "1.55, 1.60, /v1.55"})
  void usesTheAcceptedVersionThatIsClosestToTheNewestTestedOne(
      String min, String max, String prefix) throws RuntimeFailure {
    fake.stub("/info", 200, "{}").setApiVersions(min, max);
    info();
    fake.takePaths();

    info();

    assertThat(fake.takePaths()).containsExactly(prefix + "/info");
    assertThat(engine.versionPrefix()).isEqualTo(prefix);
  }

  @ParameterizedTest
  @CsvSource({
    "1.12, 1.41, 1.24, 1.51, /v1.51",
    "1.12, 1.41, 1.44, 1.52, /v1.51",
    "1.24, 1.51, 1.55, 1.60, /v1.55",
    "1.44, 1.52, 1.12, 1.41, /v1.41"
  })
  void noCallFailsWhenTheEngineIsReplaced(
      String oldMin, String oldMax, String min, String max, String prefix) throws RuntimeFailure {
    fake.stub("/info", 200, "{}").setApiVersions(oldMin, oldMax);
    info();

    fake.setApiVersions(min, max);
    info();
    info();

    assertThat(fake.takePaths()).endsWith(prefix + "/info");
  }

  @Test
  void uploadIsSentOnceAfterTheEngineIsReplaced() throws RuntimeFailure {
    fake.stub("/info", 200, "{}").stub("/images/load", 200, "{}").setApiVersions("1.12", "1.41");
    info();
    fake.takePaths();

    fake.setApiVersions("1.44", "1.52");
    engine.loadImage(new ByteArrayInputStream(new byte[] {'x'}));

    assertThat(fake.takePaths()).containsExactly("/_ping", "/version", "/v1.51/images/load");
  }

  @Test
  void invalidRequestIsNotRepeated() {
    fake.stub("/info", 400, "{\"message\":\"bad\"}").setApiVersions("1.44", "1.52");

    assertThatThrownBy(this::info).hasMessage("bad");
    assertThat(fake.takePaths()).containsOnlyOnce("/v1.51/info");
  }

  @Test
  void rejectionPreservesEngineMessage() {
    fake.stub("/info", 400, "{\"message\":\"bad \\\"thing\\\"\\nand \\u003cmore\\u003e\"}");

    assertThatThrownBy(this::info)
        .isInstanceOf(RuntimeFailure.Rejected.class)
        .hasMessage("bad \"thing\"\nand <more>");
  }

  @Test
  void removesImageOfRegistryWithIpv6Address() {
    fake.stub("/images/%5Bfd00::1%5D:5000/app:1", 409, "{\"message\":\"in use\"}");
    var image = new ImageStore.StoredImage("id", List.of("[fd00::1]:5000/app:1"), 1, false);

    assertThatThrownBy(() -> new DockerImageStore(engine, null).remove(image)).hasMessage("in use");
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
      assertThatThrownBy(() -> unreachable.query(DockerClient::infoCmd))
          .isInstanceOf(RuntimeFailure.Unavailable.class)
          .hasMessage("engine unavailable at " + missingSocket + ": start the Docker Engine");
    }
  }

  @Test
  void callTimesOutWhenEngineDoesNotRespond() throws IOException {
    fake.stubRaw("/info", FakeEngine.NO_RESPONSE);

    try (DockerEngine unresponsive = new DockerEngine(fake.address(), SHORT_TIMEOUTS)) {
      assertThatThrownBy(() -> unresponsive.query(DockerClient::infoCmd))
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
            engine.stream(
                docker -> docker.pullImageCmd("x:1"),
                Duration.ofMinutes(1),
                () -> {},
                _ -> caller.interrupt()))
        .isInstanceOf(InterruptedException.class);
    fake.awaitDisconnect();
  }

  @Test
  void closingEventStreamReleasesConnection() throws InterruptedException {
    fake.stubRaw("/events", STREAM);
    Semaphore received = new Semaphore(0);

    for (int i = 0; i < 3; i++) {
      try (var _ =
          new EngineEvents(engine, events -> events, () -> {}, (_, _) -> received.release())) {
        received.acquire();
      }
      fake.awaitDisconnect();
    }
  }

  @Test
  void closesStreamWithoutDrainingWhenConsumerThrows() throws InterruptedException {
    fake.stubRaw("/events", STREAM);
    Consumer<Event> failing =
        _ -> {
          throw new IllegalStateException("enough");
        };

    assertThatThrownBy(() ->
            engine.stream(DockerClient::eventsCmd, DockerEngine.NO_IDLE_TIMEOUT, () -> {}, failing))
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

  @Test
  void cancelsStreamThatHasNoResponseHeadersYet() throws Exception {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"));
        DockerEngine tcp =
            new DockerEngine("tcp://127.0.0.1:" + server.getLocalPort(), SHORT_TIMEOUTS)) {
      Thread caller = Thread.currentThread();
      FutureTask<byte[]> untilDisconnect =
          new FutureTask<>(() -> {
            try (Socket connection = server.accept()) {
              connection.getInputStream().readNBytes(1);
              caller.interrupt();
              return connection.getInputStream().readAllBytes();
            } catch (SocketException reset) {
              return new byte[0];
            }
          });
      Thread.ofVirtual().start(untilDisconnect);

      assertThatThrownBy(() ->
              tcp.stream(DockerClient::eventsCmd, DockerEngine.NO_IDLE_TIMEOUT, () -> {}, _ -> {}))
          .isInstanceOf(InterruptedException.class);
      untilDisconnect.get();
    }
  }

  @Test
  void limitsSizeOfEachStreamedItemRatherThanWholeStream() throws Exception {
    String item = "{\"status\":\"%s\"}";
    fake.stub("/images/create", 200, item.formatted("a".repeat(3_000_000)).repeat(4));
    pull(Duration.ofMinutes(1));

    fake.stub("/images/create", 200, item.formatted("a".repeat(9_000_000)));
    assertThatThrownBy(() -> pull(Duration.ofMinutes(1))).hasMessageContaining("response exceeds");
  }

  @Test
  void limitsSizeOfErrorEvenIfTheBodyHasNoLimit() {
    fake.stub("/archive", 400, "a".repeat(2_000_000));

    assertThatThrownBy(() -> engine.open("/archive"))
        .satisfies(e -> assertThat(String.valueOf(e.getMessage()).length()).isLessThan(1_100_000));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "null",
        "{'Volumes': [null]}",
        "{'VolumeUsage': {'Items': [{}]}}",
        "{'Volumes': [{'Name': 'a', 'Options': {'type': null}}]}"
      })
  void volumeListingWithMissingValuesIsAnInvalidResponse(String body) {
    fake.stub("/system/df", 200, body.replace('\'', '"'));

    try (DockerVolumeStore volumes = new DockerVolumeStore(fake.address())) {
      assertThatThrownBy(volumes::measure)
          .isInstanceOf(RuntimeFailure.Unavailable.class)
          .hasMessageContaining("invalid response");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "running, data, true, 1",
    "running, data, false, 0",
    "running, other, true, 0",
    "exited, data, true, 0"
  })
  void findsTheTasksThatWriteToAVolume(String state, String volume, boolean writable, int count)
      throws RuntimeFailure {
    String listing =
        """
        [{"Id": "c", "Names": ["/db.1.t"], "State": "%s", "Labels": {"%s": "n", "%s": "db.1.t"}, "Mounts": [{"Name": "%s", "RW": %s}]}]
        """;
    fake.stub(
        "/containers/json",
        200,
        listing.formatted(state, Labels.NODE, Labels.TASK_NAME, volume, writable));
    fake.stub("/containers/c/json", 200, "{\"State\": {\"Status\": \"%s\"}}".formatted(state));

    try (DockerVolumeStore volumes = new DockerVolumeStore(fake.address())) {
      assertThat(volumes.writingTasks("data")).hasSize(count);
    }
  }

  @Test
  void truncatedStreamIsNotSuccess() {
    fake.stub("/images/create", 200, "{}{\"status\":");

    assertThatThrownBy(() -> pull(Duration.ofMinutes(1)))
        .isInstanceOf(RuntimeFailure.Unavailable.class);
  }

  @Test
  void readsTheStackOfAVolume() throws RuntimeFailure {
    fake.stub("/volumes/v ", 200, "{\"Labels\":{\"com.docker.stack.namespace\":\"a_b\"}}");

    assertThat(ExistingVolume.find(engine, "v")).map(ExistingVolume::stack).contains("a_b");
  }

  @Test
  void escapesVolumeName() throws RuntimeFailure {
    fake.stub("/volumes/a%24b%20%3F ", 200, "{\"Driver\":\"nfs\"}");

    assertThat(ExistingVolume.find(engine, "a$b ?")).map(ExistingVolume::driver).contains("nfs");
  }

  @Test
  void readsGenericResourcesAndUnknownSwarmState() throws RuntimeFailure {
    fake.stub(
        "/info",
        200,
        """
        {"Plugins":{"Volume":["local"],"Authorization":null},
         "Swarm":{"NodeID":"n1","LocalNodeState":"future"},
         "GenericResources":[{"DiscreteResourceSpec":{"Kind":"ssd","Value":3}},
           {"NamedResourceSpec":{"Kind":"gpu","Value":"7"}}]}
        """);

    assertThat(EngineInfo.describe(EngineInfo.query(engine), "1").genericResources())
        .isEqualTo(Map.of("ssd", 3L, "gpu", 1L));
    assertThat(EngineInfo.describe(EngineInfo.query(engine), "1").namedResources())
        .isEqualTo(Map.of("gpu", List.of("7")));
    assertThat(EngineSwarmInfo.of(engine).isActive()).isTrue();
  }

  private void pull(Duration idleTimeout) throws RuntimeFailure, InterruptedException {
    new ImagePuller(
            engine, new HostRegistryCredentials(directory.resolve("config.json")), idleTimeout)
        .pullImage(ImageName.of("x:1"), List.of());
  }

  private void info() throws RuntimeFailure {
    engine.query(DockerClient::infoCmd);
  }

  @Test
  void callAfterCloseReportsThatTheEngineIsUnavailable() {
    DockerEngine closed = new DockerEngine(fake.address(), DockerEngine.Timeouts.defaults());
    closed.close();

    assertThatThrownBy(closed::ping).isInstanceOf(RuntimeFailure.Unavailable.class);
  }
}
