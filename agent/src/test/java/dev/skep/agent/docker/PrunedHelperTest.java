package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.runtime.ContainerRunner;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests helper containers that a prune removes before they have started. */
class PrunedHelperTest {
  private static final String GONE = "{\"message\":\"No such container\"}";

  @AutoClose private FakeEngine fake;
  @AutoClose private DockerEngine engine;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    fake =
        new FakeEngine(directory.resolve("docker.sock"))
            .stub("/info", 200, "{}")
            .stub("/json", 404, GONE)
            .stub("/containers/create", 201, "{\"Id\":\"helper\"}")
            .stub("/helper/exec", 201, "{\"Id\":\"command\"}")
            .stub("/command/json", 200, "{\"Running\":false,\"ExitCode\":7}");
    engine = new DockerEngine(fake.address(), DockerEngine.Timeouts.defaults());
  }

  private ContainerRunner.Exit run() throws RuntimeFailure {
    return new DockerContainerRunner(engine, () -> false, Map::of)
        .run(
            new ContainerRunner.Request(
                "name",
                "host",
                "restic:1",
                List.of("true"),
                Map.of(),
                List.of(),
                Bytes.EMPTY,
                Duration.ofMinutes(1)));
  }

  @ParameterizedTest
  @ValueSource(ints = {404, 409})
  void containerIsCreatedAgain(int status) throws RuntimeFailure {
    fake.stubOnce("/helper/start", status, GONE);

    assertThat(run().code()).isEqualTo(7);
  }

  @Test
  void lastFailureIsTemporaryAndKeepsTheResponseOfTheEngine() {
    fake.stub("/helper/start", 404, GONE);

    assertThatThrownBy(this::run)
        .isInstanceOfSatisfying(
            RuntimeFailure.Unavailable.class,
            failure -> assertThat(EngineApiException.statusOf(failure)).isEqualTo(404));
  }

  @Test
  void missingContainerIsNotMistakenForAnImageWithoutUsers() throws RuntimeFailure {
    fake.stub("/archive", 404, GONE).stubOnce("/helper/json", 200, "{}");

    assertThat(ContainerUser.read(engine, "helper", "/etc/passwd")).isEmpty();
    assertThatThrownBy(() -> ContainerUser.read(engine, "helper", "/etc/passwd"))
        .isInstanceOf(RuntimeFailure.Unavailable.class);
  }
}
