package dev.skep.cli.command.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.cli.client.ScriptedDaemon;
import dev.skep.cli.command.RootCommand;
import dev.skep.cli.command.base.Invocation;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ImportCommandsTest {
  @TempDir private Path tempDir;
  private ScriptedDaemon engine;
  private ScriptedDaemon daemon;
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();

  @BeforeEach
  void start() throws IOException {
    daemon = new ScriptedDaemon(tempDir.resolve("s"));
    engine =
        new ScriptedDaemon(tempDir.resolve("e"))
            .json("GET /version", 200, "{\"ApiVersion\": \"1.54\", \"MinAPIVersion\": \"1.44\"}")
            .json("GET /v1.52/swarm", 200, "{\"SubnetSize\": 24}")
            .json(
                "GET /v1.52/services",
                200,
                """
                [{"Spec": {"Name": "shop_web", "Labels": {"com.docker.stack.namespace": "shop"},
                  "TaskTemplate": {"ContainerSpec": {"Image": "web:1"},
                                   "Networks": [{"Target": "h1"}]}}}]
                """)
            .json("GET /v1.52/networks", 200, "[]")
            .json("GET /v1.52/networks/h1", 200, "{\"Id\": \"h1\", \"Name\": \"host\"}")
            .json("GET /v1.52/configs", 200, "[]")
            .json(
                "GET /v1.52/secrets",
                200,
                "[{\"ID\": \"s1\", \"Spec\": {\"Name\": \"key\"}}, {\"Spec\": {\"Name\": \"old\"}}]")
            .json("GET /v1.52/nodes", 200, "[]")
            .json("GET /v1.52/tasks", 200, "[]")
            .json("GET /v1.52/info", 200, "{\"Swarm\": {\"NodeID\": \"n1\"}}")
            .json("GET /v1.52/nodes/n1", 200, "{\"Spec\": {\"Availability\": \"active\"}}");
  }

  @AfterEach
  void stop() throws IOException {
    daemon.close();
    engine.close();
  }

  private int skep(String... arguments) {
    out.reset();
    err.reset();
    return RootCommand.run(
        new Invocation(
            InputStream.nullInputStream(),
            new PrintStream(out, false, StandardCharsets.UTF_8),
            new PrintStream(err, false, StandardCharsets.UTF_8),
            false,
            Map.of(Invocation.SOCKET_VARIABLE, daemon.socket().toString()),
            tempDir,
            () -> Instant.EPOCH,
            length -> {},
            action -> () -> {}),
        arguments);
  }

  private int importTo(String directory, String... extraArguments) {
    String[] arguments = {
      "import", "swarm", "--engine", engine.socket().toString(), "-o", directory
    };
    String[] all = java.util.Arrays.copyOf(arguments, arguments.length + extraArguments.length);
    System.arraycopy(extraArguments, 0, all, arguments.length, extraArguments.length);
    return skep(all);
  }

  @Test
  void importIsIdempotent() throws IOException {
    assertThat(importTo("made")).as(err.toString(StandardCharsets.UTF_8)).isZero();
    assertThat(out.toString(StandardCharsets.UTF_8)).contains("REPORT.md\nshop/stack.yml\n");
    assertThat(Files.readString(tempDir.resolve("made/shop/stack.yml")))
        .contains("network_mode: host");
    assertThat(daemon.requests()).isEmpty();

    assertThat(importTo("made")).isZero();
    assertThat(out.toString(StandardCharsets.UTF_8)).isEqualTo("made is already up to date.\n");
  }

  @Test
  void overwritesExistingFilesOnlyWithForce() throws IOException {
    Path file = tempDir.resolve("made/shop/stack.yml");
    Files.createDirectories(tempDir.resolve("made/shop"));
    Files.writeString(file, "mine");
    assertThat(importTo("made")).isEqualTo(1);
    assertThat(err.toString(StandardCharsets.UTF_8))
        .contains("these files with different content: shop/stack.yml", "--force");
    assertThat(tempDir.resolve("made/REPORT.md")).doesNotExist();
    assertThat(file).hasContent("mine");

    assertThat(importTo("made", "--force")).isZero();
    assertThat(Files.readString(file)).contains("web:1");
  }

  @Test
  void copiesSecretsThroughHelperTaskWithoutPrintingThem() throws IOException {
    daemon
        .json("GET /secrets", 200, "[{\"name\": \"old\"}]")
        .json("POST /secrets", 200, "{\"changes\": []}");
    engine
        .json("POST /v1.52/services/create", 201, "{\"ID\": \"r1\"}")
        .json(
            "GET /v1.52/tasks",
            200,
            """
            [{"Status": {"State": "running", "ContainerStatus": {"ContainerID": "c1"}}}]
            """)
        .json("POST /v1.52/containers/c1/exec", 201, "{\"Id\": \"x1\"}")
        .raw("POST /v1.52/exec/x1/start", "HTTP/1.1 200 OK\r\n\r\n\1\0\0\0\0\0\0\3abc")
        .json("GET /v1.52/exec/x1/json", 200, "{\"ExitCode\": 0}")
        .json("DELETE /v1.52/services/r1", 200, "");

    assertThat(importTo("made", "--with-secrets"))
        .as(err.toString(StandardCharsets.UTF_8))
        .isZero();

    assertThat(daemon.requests().getLast())
        .startsWith("POST /secrets ")
        .contains("\"name\":\"key\"", "\"content\":\"YWJj\"");
    assertThat(engine.requests())
        .contains("DELETE /v1.52/services/r1")
        .anySatisfy(request ->
            assertThat(request)
                .startsWith("POST /v1.52/services/create")
                .contains("\"LogDriver\":{\"Name\":\"none\"}", "node.id==n1"));
    assertThat(out.toString(StandardCharsets.UTF_8)).contains("secret key\n").doesNotContain("abc");
    assertThat(Files.readString(tempDir.resolve("made/REPORT.md"))).doesNotContain("Secrets");
  }

  @Test
  void failsOnDrainedManagerBeforeCreatingHelperService() {
    daemon.json("GET /secrets", 200, "[]");
    engine.json("GET /v1.52/nodes/n1", 200, "{\"Spec\": {\"Availability\": \"drain\"}}");
    assertThat(importTo("made", "--with-secrets")).isEqualTo(1);
    assertThat(err.toString(StandardCharsets.UTF_8))
        .contains("availability is drain", "docker node update --availability active n1");
    assertThat(engine.requests()).noneMatch(request -> request.startsWith("POST"));
  }

  @Test
  void reportsWhyHelperTaskDidNotStart() {
    daemon.json("GET /secrets", 200, "[]");
    engine
        .json("POST /v1.52/services/create", 201, "{\"ID\": \"r1\"}")
        .json(
            "GET /v1.52/tasks",
            200,
            "[{\"Status\": {\"State\": \"pending\", \"Err\": \"no place\"}}]")
        .json("DELETE /v1.52/services/r1", 200, "");
    assertThat(importTo("made", "--with-secrets", "--timeout=0s")).isEqualTo(3);
    assertThat(err.toString(StandardCharsets.UTF_8))
        .contains("timed out after 0 s", "has not started: no place");
    assertThat(engine.requests()).contains("DELETE /v1.52/services/r1");
  }

  @Test
  void writesOnlyInsideOwnerOnlyOutputDirectory() throws IOException {
    assertThat(importTo("made")).isZero();
    assertThat(
            PosixFilePermissions.toString(Files.getPosixFilePermissions(tempDir.resolve("made"))))
        .isEqualTo("rwx------");
    engine.json(
        "GET /v1.52/services",
        200,
        """
        [{"Spec": {"Name": "web", "Labels": {"com.docker.stack.namespace": "../out"},
          "TaskTemplate": {"ContainerSpec": {"Image": "web:1"}}}}]
        """);
    assertThat(importTo("made", "--force")).isEqualTo(1);
    assertThat(err.toString(StandardCharsets.UTF_8)).contains("would be outside");
    assertThat(tempDir.resolve("out")).doesNotExist();
  }

  @Test
  void reportsEngineThatIsNotSwarmManager() {
    engine.json("GET /v1.52/swarm", 503, "{\"message\": \"This node is not a swarm manager.\"}");
    assertThat(importTo("made")).isEqualTo(1);
    assertThat(err.toString(StandardCharsets.UTF_8)).contains("This node is not a swarm manager.");
  }
}
