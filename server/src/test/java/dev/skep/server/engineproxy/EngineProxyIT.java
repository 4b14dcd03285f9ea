package dev.skep.server.engineproxy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.http.UnixListener;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.testcontainers.EngineFixture;
import io.vertx.core.Vertx;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.testcontainers.containers.GenericContainer;

/** Checks that the proxy is transparent to the docker CLI and a real engine. */
@Timeout(300)
class EngineProxyIT {
  @TempDir private static Path files;
  @AutoClose private static EngineFixture engine;
  private static String box;
  private static String job;
  private static Vertx vertx;
  private static EngineProxy proxy;
  private static Path socket;

  @BeforeAll
  static void start() {
    engine = new EngineFixture();
    socket = files.resolve("skep.sock");
    vertx = Vertx.vertx();
    Optional<EngineAddress> address = Optional.of(EngineAddress.parse("unix://" + engine.socket()));
    proxy = new EngineProxy();
    UnixListener.listen(vertx, socket, request -> proxy.forward(request, address, request.uri()))
        .await();
    GenericContainer<?> container = engine.container("skep/pause:1");
    container.start();
    box = container.getContainerId();
    job = engine.image("skep/job:1");
    docker("", "pull", job);
  }

  @AfterAll
  static void stop() {
    proxy.close();
    vertx.close().await();
  }

  private static Command command(String... arguments) {
    List<String> commandLine = new ArrayList<>(List.of("docker", "--host", "unix://" + socket));
    commandLine.addAll(List.of(arguments));
    return Command.of(commandLine)
        .withEnvironment(
            Map.of("DOCKER_CONFIG", files.resolve("cli").toString(), "DOCKER_BUILDKIT", "0"));
  }

  /** Runs the CLI with the given standard input and returns its standard output. */
  private static String docker(String input, String... arguments) {
    return command(arguments).withInput(input).run().orThrow().stdout();
  }

  @Test
  void foregroundContainerReturnsOutputAndExitCode() {
    ExecResult result =
        command("run", "--rm", job, "sh", "-c", "echo out; echo err >&2; exit 7").run();
    assertThat(result.stdout()).isEqualTo("out\n");
    assertThat(result.stderr()).isEqualTo("err\n");
    assertThat(result.exitCode()).isEqualTo(7);
  }

  @Test
  void processReceivesEndOfInputAndCanStillRespond() {
    assertThat(docker("hi\n", "exec", "-i", box, "cat")).isEqualTo("hi\n");
    assertThat(docker("hi\n", "run", "--rm", "-i", job, "wc", "-c").strip()).isEqualTo("3");
    String largeInput = "0123456789abcde\n".repeat(1 << 18);
    assertThat(docker(largeInput, "exec", "-i", box, "md5sum"))
        .isEqualTo(docker(largeInput, "exec", "-i", box, "sh", "-c", "cat | md5sum"));
    assertThat(docker(largeInput, "exec", "-i", box, "cat")).isEqualTo(largeInput);
  }

  @Test
  void rejectedExecReturnsEngineError() {
    ExecResult result = command("exec", engine.uniqueName("nobody"), "true").run();
    assertThat(result.exitCode()).isEqualTo(1);
    assertThat(result.stderr())
        .isEqualTo(engine.docker("exec", engine.uniqueName("nobody"), "true").stderr())
        .contains(engine.uniqueName("nobody"));
  }

  @Test
  void streamsFollowedLogsLineByLine() throws IOException {
    String log = engine.uniqueName("log");
    docker("", "run", "-d", "--name", log, job, "sh", "-c", "mkfifo /f; while cat /f; do :; done");
    Process logs = command("logs", "-f", log).processBuilder().start();
    try (BufferedReader lines =
        new BufferedReader(new InputStreamReader(logs.getInputStream(), StandardCharsets.UTF_8))) {
      for (String line : List.of("one", "two")) {
        docker("", "exec", log, "sh", "-c", "until [ -p /f ]; do :; done; echo " + line + " >/f");
        assertThat(lines.readLine()).isEqualTo(line);
      }
      docker("", "rm", "-f", log);
      assertThat(lines.readLine()).isNull();
    } finally {
      logs.destroyForcibly();
    }
  }

  @Test
  void copiesFilesInBothDirections() throws IOException {
    byte[] content = new byte[20_000_000];
    new Random(1).nextBytes(content);
    Path file = Files.write(files.resolve("file"), content);
    docker("", "cp", file.toString(), box + ":/copied");
    docker("", "cp", box + ":/copied", files.resolve("back").toString());
    assertThat(files.resolve("back")).hasSameBinaryContentAs(file);
  }

  @Test
  void buildsImage() throws IOException {
    Path context = Files.createDirectory(files.resolve("context"));
    Files.writeString(
        context.resolve("Dockerfile"),
        "FROM " + job + "\nCOPY Dockerfile /\nRUN wc -l </Dockerfile >/lines\n");
    docker("", "build", "-t", engine.uniqueName("built"), context.toString());
    assertThat(docker("", "run", "--rm", engine.uniqueName("built"), "cat", "/lines"))
        .isEqualTo("3\n");
  }
}
