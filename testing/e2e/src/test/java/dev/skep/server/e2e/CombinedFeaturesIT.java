package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.value.PushedImage;
import dev.skep.testbed.Host;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests pushed images, rebalancing, autoscaling, and scheduled jobs in one stack on three hosts.
 * The stack is deployed while only one node accepts tasks, so the others fetch its image later.
 *
 * <p>The tests that wait for the clock run last, so that their waits overlap with the others.
 */
@TestMethodOrder(OrderAnnotation.class)
class CombinedFeaturesIT {
  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.shared();

  private static final Duration TIMEOUT = Duration.ofMinutes(4);
  private static final String STACK =
      """
      name: mix
      services:
        everywhere:
          image: IMAGE
          deploy: {mode: global}
        spread:
          image: IMAGE
          deploy:
            replicas: 3
            update_config: {parallelism: 2, monitor: 1s}
        busy:
          image: IMAGE
          entrypoint: [sh, -c, "while :; do :; done"]
          stop_signal: SIGKILL
          deploy:
            resources: {limits: {cpus: "0.05"}}
          x-skep:
            autoscale: {min: 1, max: 2, cpu: 20%}
      jobs:
        tick:
          image: IMAGE
          entrypoint: [cat, /version]
          triggers: {schedule: "* * * * *"}
      """;

  private static Host host(int number) {
    return CLUSTER.get().host(number);
  }

  private static String run(String... arguments) {
    return skep(host(1), arguments).orThrow().stdout();
  }

  private static List<Integer> distribution(String service) {
    return CLUSTER.get().bed().hosts().stream()
        .map(host -> containers(host, service).size())
        .toList();
  }

  private static void setAvailabilityOfOtherNodes(String availability) {
    for (Host host : List.of(host(2), host(3))) {
      run("node", "update", "--availability", availability, host.name());
    }
  }

  @BeforeAll
  static void deployOnOneNode(@TempDir Path files) throws IOException {
    Files.writeString(files.resolve("version"), "pushed\n");
    Files.writeString(
        files.resolve("Dockerfile"),
        "FROM " + CLUSTER.get().image("skep/pause:1") + "\nCOPY version /version\n");
    host(1).docker("build", "-t", "mix:1", files.toString()).orThrow();
    Map<String, String> engine =
        Map.of("PATH", System.getenv("PATH"), "DOCKER_HOST", "unix://" + host(1).dockerSocket());
    String image = skep(host(1), engine, "image", "push", "mix:1").orThrow().stdout().strip();
    assertThat(image).matches(PushedImage::matches);

    Path stack = Files.writeString(files.resolve("stack.yml"), STACK.replace("IMAGE", image));
    setAvailabilityOfOtherNodes("pause");
    try {
      run("apply", "-f", stack.toString(), "--wait");
    } finally {
      setAvailabilityOfOtherNodes("active");
    }
  }

  @Test
  @Order(1)
  void pushedImageRunsOnEveryNode() {
    CLUSTER
        .get()
        .await(
            "a task on each node", () -> distribution("mix_everywhere").equals(List.of(1, 1, 1)));

    for (Host host : CLUSTER.get().bed().hosts()) {
      String container = containers(host, "mix_everywhere").getFirst();
      assertThat(host.docker("exec", container, "cat", "/version").orThrow().stdout())
          .isEqualTo("pushed\n");
    }
  }

  @Test
  @Order(2)
  void rebalanceSpreadsTasksOverTheActivatedNodes() {
    assertThat(distribution("mix_spread")).containsExactly(3, 0, 0);

    assertThat(run("service", "rebalance", "mix_spread")).contains("moved 2 tasks");

    CLUSTER
        .get()
        .await("the old tasks to stop", () -> distribution("mix_spread").equals(List.of(1, 1, 1)));
  }

  @Test
  @Order(3)
  void cpuLoadAddsAReplica() {
    CLUSTER
        .get()
        .await(
            "two containers",
            TIMEOUT,
            () -> distribution("mix_busy").stream().mapToInt(count -> count).sum() == 2);

    assertThat(run("describe", "service", "mix_busy")).contains("scaled from 1 to 2 replicas: cpu");
  }

  @Test
  @Order(4)
  void scheduledJobRunsThePushedImage() {
    CLUSTER
        .get()
        .await(
            "a scheduled run",
            TIMEOUT,
            () ->
                run("job", "history", "mix_tick", "--format", "{{.state}}").contains("succeeded"));

    // The command shows the latest run, which may have started just now.
    CLUSTER
        .get()
        .await(
            "the output of a run",
            () -> skep(host(2), "job", "logs", "mix_tick").stdout().contains("pushed"));
  }
}
