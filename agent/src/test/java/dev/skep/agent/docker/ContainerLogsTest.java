package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.Tasks;
import dev.skep.agent.logs.LogArchive;
import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.api.model.ContainerSpec.LogDriver;
import dev.skep.api.wire.agent.AssignedTask;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the default log limit, and that a removal archives the log. */
class ContainerLogsTest {
  private static final AssignedTask TASK =
      Tasks.task(1, container -> container).withLogLimitBytes(300);

  private Path directory;
  private FakeEngine fake;
  private DockerEngine engine;

  @BeforeEach
  void start(@TempDir Path temporary) throws IOException {
    directory = temporary;
    fake = new FakeEngine(directory.resolve("engine.sock"));
    engine = new DockerEngine(fake.address(), DockerEngine.Timeouts.defaults());
  }

  @AfterEach
  void stop() throws IOException {
    engine.close();
    fake.close();
  }

  private void stubContainer(String driver, Map<String, String> options) throws IOException {
    Map<String, Object> container =
        Map.of(
            "Id", "abc",
            "Name", "/" + TASK.name(),
            "State", Map.of("Status", "exited"),
            "Config", Map.of("Labels", Labels.of(TASK, Tasks.NODE)),
            "HostConfig", Map.of("LogConfig", Map.of("Type", driver, "Config", options)));
    fake.stub("/json", 200, EngineModel.MAPPER.writeValueAsString(container));
  }

  private static AssignedTask withLog(String driver, Map<String, String> options) {
    return TASK.withContainer(TASK.spec().container().withLog(new LogDriver(driver, options)));
  }

  @ParameterizedTest
  @CsvSource({"json-file, tag, true", "json-file, max-size, false", "journald, tag, false"})
  void limitAppliesOnlyIfTheEngineHasNone(String driver, String option, boolean applies)
      throws Exception {
    stubContainer(driver, Map.of(option, "1"));
    DefaultLogLimit limit = new DefaultLogLimit(engine);

    assertThat(limit.isMissingFrom(limit.apply(TASK))).isEqualTo(applies);
    fake.takePaths();

    AssignedTask next = limit.apply(TASK);
    assertThat(next)
        .isEqualTo(
            applies ? withLog("json-file", Map.of("max-size", "100", "max-file", "3")) : TASK);
    assertThat(limit.isMissingFrom(next)).isFalse();
    assertThat(fake.takePaths()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "json-file, --debug, tag, '', true",
    "json-file, --debug, max-size, '', false",
    "json-file, --log-opt=max-size=1m, tag, '', false",
    "json-file, --debug, tag, unreadable, false",
    "journald, --debug, tag, '', false"
  })
  void firstContainerGetsTheLimitIfTheConfigurationHasNone(
      String driver, String flag, String option, String error, boolean applies) {
    DefaultLogLimit limit = new DefaultLogLimit(engine);
    Map<String, ?> file = Map.of("log-opts", Map.of(option, "1"));

    limit.readDefaults(
        driver,
        new EngineConfig(
            Optional.empty(), List.of(flag), EngineModel.MAPPER.valueToTree(file), error));

    assertThat(limit.apply(TASK)).isEqualTo(applies ? DefaultLogLimit.withLimit(TASK) : TASK);
  }

  @Test
  void settingsOfTheServiceTakePrecedence() throws Exception {
    stubContainer("json-file", Map.of());
    DefaultLogLimit limit = new DefaultLogLimit(engine);
    assertThat(limit.isMissingFrom(TASK)).isTrue();

    for (AssignedTask task :
        List.of(
            withLog("", Map.of("max-size", "1g")),
            withLog("syslog", Map.of()),
            TASK.withLogLimitBytes(0))) {
      assertThat(limit.apply(task)).isEqualTo(task);
      assertThat(limit.isMissingFrom(task)).isFalse();
    }
    assertThat(limit.apply(withLog("", Map.of("tag", "x"))))
        .isEqualTo(withLog("json-file", Map.of("tag", "x", "max-size", "100", "max-file", "3")));
    assertThat(limit.apply(withLog("", Map.of("max-file", "10"))))
        .isEqualTo(withLog("json-file", Map.of("max-size", "30", "max-file", "10")));
  }

  private LogArchive remove() throws Exception {
    stubContainer("json-file", Map.of());
    LogArchive archive = new LogArchive(directory.resolve("logs"), InstantSource.system());
    TaskSocket socket = new TaskSocket(directory.resolve("skep.sock"), fake.address());
    try (DockerRuntime runtime =
        new DockerRuntime(
            new DockerRuntime.Settings(
                Tasks.NODE, fake.address(), directory, "test", Path.of("/proc"), socket),
            DockerRuntime::defaultMtu,
            Optional.of(archive),
            _ -> {})) {
      runtime.remove(ContainerHandle.of(TASK), "exit 7");
    }
    assertThat(fake.takePaths()).endsWith("/containers/" + TASK.name());
    return archive;
  }

  @Test
  void removalArchivesTheLogWithTheError() throws Exception {
    fake.stub("/abc/logs", 200, "output");

    var archived = remove().find("abc").orElseThrow();

    assertThat(archived.log().error()).isEqualTo("exit 7");
    assertThat(archived.log().name()).isEqualTo(TASK.serviceName() + "." + TASK.slot());
    try (InputStream in = archived.open()) {
      assertThat(in).hasContent("output");
    }
  }

  @Test
  void endOfTheLogIsArchivedIfTheWholeLogCannotBeRead() throws Exception {
    fake.stubRaw(
            "/abc/logs", "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 99\r\n\r\nstart")
        .stub("stderr=1&tail=", 200, "end");

    assertThat(remove().find("abc").orElseThrow().log().truncated()).isTrue();
  }

  @Test
  void removalContinuesIfTheLogCannotBeWritten() throws Exception {
    Files.createFile(directory.resolve("logs"));

    assertThat(remove().list()).isEmpty();
  }
}
