package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Host;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.OperatingSystemMXBean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Checks that {@code apply --wait} reports the cause of each kind of failure within 20 seconds on
 * an otherwise idle machine. All stacks are applied concurrently, with the default restart policy.
 */
class FailureCausesIT {
  /** The definition of each stack's only service, by stack name. */
  private static final Map<String, String> SERVICES =
      Map.of(
          "crash",
          """
          image: $PAUSE
          entrypoint: [sh, -c, 'printf "\\033[31mDATABASE_URL is not set\\n" >&2; exit 7']
          healthcheck: {test: ["CMD", "false"], interval: 10s}
          """,
          "unhealthy",
          """
          image: $PAUSE
          healthcheck: {test: "echo cache is cold; exit 1", interval: 500ms, retries: 1}
          """,
          "memory",
          """
          image: $PAUSE
          entrypoint: [dd, if=/dev/zero, of=/dev/null, bs=64M]
          deploy: {resources: {limits: {memory: 16M}}}
          """,
          "tag",
          "image: ${PAUSE}-typo",
          "registry",
          "image: 127.0.0.1:1/app:1",
          "job",
          """
          image: $PAUSE
          entrypoint: [sh, -c, "echo relation users already exists; exit 1"]
          deploy: {mode: replicated-job}
          """,
          "port",
          """
          image: $PAUSE
          ports: ["8081:80"]
          """,
          "hostport",
          """
          image: $PAUSE
          ports: [{target: 80, published: 8082, mode: host}]
          """,
          "update",
          """
          image: $PAUSE
          entrypoint: [sh, -c, "echo unknown flag; exit 2"]
          deploy: {update_config: {failure_action: rollback}}
          """);

  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(1);

  private static final Map<String, CompletableFuture<ExecResult>> RESULTS = new HashMap<>();

  @BeforeAll
  static void applyAllStacks() throws IOException {
    String image = CLUSTER.get().image("skep/pause:1");
    for (String port : List.of("8081", "8082")) {
      host()
          .docker("run", "-d", "--network=host", "--entrypoint=httpd", image, "-f", "-p", port)
          .orThrow();
    }
    apply("update", "image: $PAUSE\ndeploy: {update_config: {monitor: 1ms}}").join().orThrow();
    for (Map.Entry<String, String> service : SERVICES.entrySet()) {
      RESULTS.put(service.getKey(), apply(service.getKey(), service.getValue()));
    }
  }

  private static Host host() {
    return CLUSTER.get().host(1);
  }

  private static CompletableFuture<ExecResult> apply(String stack, String service)
      throws IOException {
    Path file = host().directory().resolve(stack + ".yml");
    Files.writeString(file, "name: " + stack + "\nservices:\n  app:\n" + service.indent(4));
    Map<String, String> environment = Map.of("PAUSE", CLUSTER.get().image("skep/pause:1"));
    String timeout = "--timeout=" + timeoutSeconds() + "s";
    return CompletableFuture.supplyAsync(
        () -> skep(host(), environment, "apply", "-f", file.toString(), "--wait", timeout),
        Thread::startVirtualThread);
  }

  /** Returns 20 seconds, multiplied by the factor by which other work oversubscribes the CPUs. */
  private static long timeoutSeconds() {
    OperatingSystemMXBean system = ManagementFactory.getOperatingSystemMXBean();
    double load = system.getSystemLoadAverage() / system.getAvailableProcessors();
    return Math.round(20 * Math.max(1, load));
  }

  /** Returns the error message of a stack's apply, which must have failed before its timeout. */
  private static String errorOf(String stack) {
    ExecResult result = Objects.requireNonNull(RESULTS.get(stack)).join();
    assertThat(result.exitCode()).as(result.stdout() + result.stderr()).isEqualTo(3);
    assertThat(result.stderr()).doesNotContain("timed out after");
    return result.stderr().substring(result.stderr().indexOf("Error: "));
  }

  private static String describe(String kind, String name) {
    return skep(host(), "describe", kind, name).orThrow().stdout();
  }

  @Test
  void crashShowsExitCodeAndLastLogLines() {
    String error = errorOf("crash");
    assertThat(error)
        .contains("service crash_app keeps failing", "non-zero exit (7)")
        .contains("Last log lines:\n    DATABASE_URL is not set\n");
    String task = error.replaceAll("(?s).*Task crash_app.1 \\((\\w+)\\).*", "$1");
    assertThat(describe("task", task)).contains("     DATABASE_URL is not set\n");
    assertThat(describe("stack", "crash")).contains("     DATABASE_URL is not set\n");
  }

  @Test
  void failingHealthCheckShowsItsOutput() {
    assertThat(errorOf("unhealthy"))
        .contains("unhealthy container", "Health check output:\n    cache is cold\n");
    assertThat(describe("service", "unhealthy_app")).contains("     cache is cold\n");
  }

  @Test
  void outOfMemoryShowsTheLimit() {
    assertThat(errorOf("memory")).contains("out of memory (limit: 16 MiB)");
  }

  @Test
  void wrongTagShowsTheRegistryResponse() {
    assertThat(errorOf("tag")).containsPattern("failed to pull .*1-typo: .*(unknown|not found)");
  }

  @Test
  void unreachableRegistryShowsTheConnectionError() {
    assertThat(errorOf("registry")).containsPattern("failed to pull .*connection refused");
  }

  @Test
  void failedJobShowsItsLastLogLines() {
    assertThat(errorOf("job")).contains("    relation users already exists\n");
  }

  @Test
  void portThatNoNodeCanOpenDoesNotConverge() {
    assertThat(errorOf("port")).contains("port 8081/tcp is unavailable on every node");
  }

  @Test
  void hostPortInUseShowsTheBindError() {
    assertThat(errorOf("hostport"))
        .contains("service hostport_app keeps failing")
        .containsPattern(":8082.*address already in use");
    assertThat(describe("service", "hostport_app")).contains("another process is using port 8082");
  }

  @Test
  void rolledBackUpdateShowsTheLogLinesOfTheFailedTask() {
    assertThat(errorOf("update")).contains("update rolled back", "    unknown flag\n");
  }
}
