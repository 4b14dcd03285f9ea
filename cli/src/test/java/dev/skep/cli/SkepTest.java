package dev.skep.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.cli.client.ScriptedDaemon;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the CLI as a separate process, without the libraries that would slow down its startup. */
@Timeout(SkepTest.TEST_TIMEOUT_SECONDS)
class SkepTest {
  static final int TEST_TIMEOUT_SECONDS = 300;
  private static final int PROCESS_TIMEOUT_SECONDS = 120;

  @TempDir private Path tempDir;
  private ScriptedDaemon daemon;

  @BeforeEach
  void start() throws IOException {
    daemon = new ScriptedDaemon(tempDir.resolve("s"));
  }

  @AfterEach
  void stop() throws IOException {
    daemon.close();
  }

  private Process skep(String... arguments) throws IOException {
    String classPath =
        Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(entry ->
                Stream.of(
                        "databind",
                        "jackson-dataformat",
                        "vavr",
                        "vertx",
                        "netty",
                        "jline",
                        "networknt")
                    .noneMatch(entry::contains))
            .collect(Collectors.joining(File.pathSeparator));
    List<String> command =
        new ArrayList<>(
            List.of(
                // Background processes of a shell start with SIGINT ignored, so restore the default
                // handler.
                "env",
                "--default-signal=INT",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                classPath,
                Skep.class.getName()));
    command.addAll(List.of(arguments));
    ProcessBuilder builder = new ProcessBuilder(command).directory(tempDir.toFile());
    builder.environment().put("SKEP_SOCKET", daemon.socket().toString());
    builder.environment().put("LC_ALL", "C");
    // If this variable is set, the JVM prints a notice to standard error.
    builder.environment().remove("JAVA_TOOL_OPTIONS");
    return builder.start();
  }

  private static String readAll(BufferedReader reader) {
    return reader.lines().collect(Collectors.joining("\n"));
  }

  private static String err(Process process) {
    return readAll(process.errorReader(StandardCharsets.UTF_8));
  }

  @Test
  void listCommandPrintsUtf8InAnyLocale() throws Exception {
    daemon.json("GET /nodes", 200, "[{\"id\":\"n1\",\"hostname\":\"mazgas-ž\",\"self\":true}]");
    Process process = skep("node", "ls");
    try (var out =
        new BufferedReader(
            new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
      String output = readAll(out);
      assertThat(err(process)).isEmpty();
      assertThat(output).contains("n1 *      mazgas-ž");
    }
    assertThat(process.waitFor(PROCESS_TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
    assertThat(process.exitValue()).isZero();
  }

  @Test
  void createsService() throws Exception {
    daemon.json(
        "POST /services",
        200,
        "{\"changes\":[{\"action\":\"created\",\"kind\":\"service\",\"name\":\"web\",\"id\":\"s1\"}]}");
    Process process =
        skep("service", "create", "-d", "--name=web", "-p", "80:80", "-e", "A=1", "web", "-x");
    try (var out = process.inputReader(StandardCharsets.UTF_8)) {
      assertThat(readAll(out)).isEqualTo("s1");
      assertThat(err(process)).isEmpty();
    }
    assertThat(process.waitFor(PROCESS_TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
    assertThat(process.exitValue()).isZero();
  }

  @Test
  void reportsCommittedChangeWhenWaitIsInterrupted() throws Exception {
    Files.writeString(
        tempDir.resolve("a.yml"), "version: \"3.8\"\nservices: {web: {image: 'web:1'}}\n");
    daemon.json(
        "POST /stacks/app",
        200,
        "{\"changes\":[{\"action\":\"created\",\"kind\":\"service\",\"name\":\"app_web\",\"id\":\"s1\",\"stack\":\"app\"}]}");
    daemon.json(
        "GET /stacks/app/progress",
        200,
        "[{\"id\":\"s1\",\"service\":\"app_web\",\"state\":\"starting\",\"total\":1}]");
    Process process = skep("apply", "-f", "a.yml", "-s", "app", "--wait");
    try (var out = process.inputReader(StandardCharsets.UTF_8)) {
      assertThat(out.readLine()).isEqualTo("Creating service app_web");
      assertThat(out.readLine()).isEqualTo("overall progress: 0 out of 1 tasks");
      new ProcessBuilder("kill", "-INT", String.valueOf(process.pid())).start().waitFor();
      assertThat(err(process))
          .isEqualTo(
              "\nThe change to stack app was committed and continues in the"
                  + " background; to follow it, run 'skep stack ps app'.");
    } finally {
      process.destroyForcibly();
    }
  }
}
