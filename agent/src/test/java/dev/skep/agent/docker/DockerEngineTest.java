package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.tree.Tree;
import dev.skep.api.value.ImageName;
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
  private static final Duration SILENCE = Duration.ofMillis(300);
  private static final DockerEngine.Limits IMPATIENT = new DockerEngine.Limits(SILENCE, SILENCE);
  private static final String STREAM =
      "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n16\r\n{\"status\":\"Pulling x\"}\r\n";

  @TempDir Path directory;
  private FakeEngine fake;
  private DockerEngine engine;

  @BeforeEach
  void start() throws IOException {
    fake = new FakeEngine(directory.resolve("docker.sock"));
    engine = new DockerEngine(fake.address(), DockerEngine.Limits.generous());
  }

  @AfterEach
  void stop() throws IOException {
    engine.close();
    fake.close();
  }

  @Test
  void a_refusal_has_the_engines_own_words() {
    fake.answer("/info", 400, "{\"message\":\"bad \\\"thing\\\"\\nand \\u003cmore\\u003e\"}");

    assertThatThrownBy(this::info)
        .isInstanceOf(RuntimeFailure.Refused.class)
        .hasMessage("bad \"thing\"\nand <more>");
  }

  @Test
  void an_internal_error_of_an_engine_that_answers_is_a_refusal() {
    fake.answer("/info", 500, "{\"message\":\"no such program\"}");

    assertThatThrownBy(this::info)
        .isInstanceOf(RuntimeFailure.Refused.class)
        .hasMessage("no such program");
  }

  @Test
  void an_internal_error_of_an_engine_that_goes_down_is_none() {
    fake.answer("/info", 500, "{\"message\":\"context canceled\"}")
        .answer("/_ping", 503, "{\"message\":\"shutting down\"}");

    assertThatThrownBy(this::info)
        .isInstanceOf(RuntimeFailure.Unavailable.class)
        .hasMessage("engine unavailable at " + fake.address() + ": start the Docker Engine");
  }

  @Test
  void an_engine_that_is_not_there_is_named_with_the_way_out() throws IOException {
    String nowhere = "unix://" + directory.resolve("nowhere.sock");
    try (DockerEngine away = new DockerEngine(nowhere, DockerEngine.Limits.generous())) {
      assertThatThrownBy(() -> away.ask(EngineRequest.get("/info")))
          .isInstanceOf(RuntimeFailure.Unavailable.class)
          .hasMessage("engine unavailable at " + nowhere + ": start the Docker Engine");
    }
  }

  @Test
  void an_engine_that_says_nothing_does_not_hold_a_call_for_ever() throws IOException {
    fake.raw("/info", FakeEngine.SILENCE);

    try (DockerEngine silent = new DockerEngine(fake.address(), IMPATIENT)) {
      assertThatThrownBy(() -> silent.ask(EngineRequest.get("/info")))
          .isInstanceOf(RuntimeFailure.Unavailable.class)
          .hasMessageContaining("no answer within 0 s; see its log");
    }
  }

  @Test
  void a_pull_without_progress_ends() {
    fake.raw("/images/create", STREAM);

    assertThatThrownBy(() -> pull(SILENCE))
        .isInstanceOf(RuntimeFailure.Refused.class)
        .hasMessage("pulling x:1 failed: no progress for 0 s");
  }

  @Test
  void an_error_in_the_middle_of_a_pull_is_told() {
    fake.answer(
        "/images/create",
        200,
        "{\"status\":\"Pulling x\"}{\"errorDetail\":{\"message\":\"denied\"},\"error\":\"denied\"}");

    assertThatThrownBy(() -> pull(Duration.ofMinutes(1)))
        .isInstanceOf(RuntimeFailure.Refused.class)
        .hasMessage("pulling x:1 failed: denied");
  }

  @Test
  void interrupted_work_is_called_off() throws InterruptedException {
    fake.raw("/images/create", STREAM);
    Thread caller = Thread.currentThread();

    assertThatThrownBy(() ->
            engine.runWithProgress(
                EngineRequest.post("/images/create"),
                Duration.ofMinutes(1),
                _ -> caller.interrupt()))
        .isInstanceOf(InterruptedException.class);
    fake.awaitHangUp();
  }

  @Test
  void closed_events_give_their_connection_back() throws InterruptedException {
    fake.raw("/events", STREAM);
    Semaphore heard = new Semaphore(0);

    // More often than there are connections.
    for (int i = 0; i < 40; i++) {
      try (var _ = new EngineEvents(engine, Map.of(), () -> {}, (_, _) -> heard.release())) {
        heard.acquire();
      }
      fake.awaitHangUp();
    }
  }

  @Test
  void a_stream_that_its_reader_leaves_is_not_read_to_its_end() throws InterruptedException {
    fake.raw("/events", STREAM);
    Consumer<Tree> failing =
        _ -> {
          throw new IllegalStateException("enough");
        };

    assertThatThrownBy(() -> engine.follow(EngineRequest.get("/events"), () -> {}, failing))
        .hasMessage("enough");
    fake.awaitHangUp();
  }

  @Test
  void a_refusal_without_json_is_told_with_its_status() {
    fake.answer("/info", 403, "Forbidden\n");

    assertThatThrownBy(this::info).hasMessage("Status 403: Forbidden");
  }

  @Test
  void an_answer_without_json_is_not_taken_for_an_empty_one() {
    fake.answer("/info", 200, "");

    assertThatThrownBy(this::info)
        .isInstanceOf(RuntimeFailure.Unavailable.class)
        .hasMessageContaining("its answer cannot be read");
  }

  private void pull(Duration silence) throws RuntimeFailure, InterruptedException {
    new ImageFetch(engine, new HostLogins(directory.resolve("config.json")), silence)
        .fetch(ImageName.of("x:1"), Optional.empty());
  }

  private void info() throws RuntimeFailure {
    engine.ask(EngineRequest.get("/info"));
  }
}
