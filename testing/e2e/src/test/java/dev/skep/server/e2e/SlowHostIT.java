package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.countNodes;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.fencing.WatchdogMain;
import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs a worker whose daemon, engine, and containers share a tenth of a core, with the default
 * heartbeat and lease settings.
 */
@Tag("scenario")
class SlowHostIT {
  private static final double CORES = 0.1;

  /** Timeout for each step, which takes at least ten times as long as on a normal host. */
  private static final Duration STEP_TIMEOUT = Duration.ofMinutes(5);

  private static final Duration OBSERVATION = Duration.ofMinutes(5);

  @Test
  void singletonStartsWithOneWatchdogAndTheNodeStaysReady(@TempDir Path directory)
      throws IOException {
    Prerequisites.requireRoot("a test bed");
    TestBed bed =
        TestBed.builder(directory.resolve("bed"))
            .hosts(2)
            .engines(Engines.configuredOr(Engines.INSTALLED))
            .registry(true)
            .start();
    try (RealCluster cluster = RealCluster.uninitialized(bed)) {
      Host manager = cluster.host(1);
      Host slow = cluster.host(2);
      cluster.startDaemon(manager);
      skep(manager, "swarm", "init").orThrow();
      slow.limitCpu(CORES);
      RealCluster.launchDaemon(slow, heapOptions());
      cluster.await("the slow daemon", STEP_TIMEOUT, () -> RealCluster.isResponding(slow));
      String instructions = skep(manager, "swarm", "join-token", "worker").orThrow().stdout();
      RealCluster.join(
          slow, instructions.substring(instructions.indexOf("swarm join")).strip().split(" "));
      cluster.await("both nodes", STEP_TIMEOUT, () -> countNodes(manager, "Ready") == 2);

      Path stack =
          Files.writeString(
              directory.resolve("stack.yml"),
              """
              services:
                db:
                  image: %s
                  x-skep: {singleton: true}
                  deploy:
                    placement: {constraints: [node.role == worker]}
              """
                  .formatted(cluster.image("skep/web:1")));
      skep(manager, "apply", "-f", stack.toString(), "--stack", "app").orThrow();
      cluster.await(
          "the singleton",
          STEP_TIMEOUT,
          () -> {
            assertReadyWithAtMostOneWatchdog(cluster);
            return taskStates(manager).stream().anyMatch(state -> state.startsWith("Running"));
          });
      long end = System.nanoTime() + OBSERVATION.toNanos();
      Awaitility.await()
          .pollInterval(Duration.ofSeconds(1))
          .atMost(OBSERVATION.plus(STEP_TIMEOUT))
          .until(() -> {
            assertReadyWithAtMostOneWatchdog(cluster);
            return System.nanoTime() - end >= 0;
          });

      String log = Files.readString(cluster.daemon(slow).log());
      System.out.println(log);
      assertThat(taskStates(manager)).singleElement().asString().startsWith("Running");
      assertThat(log).containsOnlyOnce("started the fencing watchdog");
      assertThat(log + Files.readString(cluster.daemon(manager).log()))
          .doesNotContain("open UDP port");
    }
  }

  /**
   * Returns the heap settings of the distribution, and logs the pauses. With the JVM's larger
   * default heap, one young collection on this host takes almost as long as three heartbeats.
   */
  private static List<String> heapOptions() throws IOException {
    return Stream.concat(
            Files.readAllLines(Repository.resolve("packaging", "lib", "skepd.options")).stream()
                .filter(line ->
                    line.matches("-XX:(InitialHeapSize|M..HeapFreeRatio|MetaspaceSize)=.*")),
            Stream.of("-Xlog:gc"))
        .toList();
  }

  private static List<String> taskStates(Host manager) {
    return skep(manager, "service", "ps", "app_db", "--format", "{{.CurrentState}}")
        .orThrow()
        .stdout()
        .lines()
        .toList();
  }

  private static void assertReadyWithAtMostOneWatchdog(RealCluster cluster) {
    Host slow = cluster.host(2);
    assertThat(skep(cluster.host(1), "node", "ls", "--format", "{{.Status}}").orThrow().stdout())
        .as(() -> cluster.daemon(slow).logTail(100))
        .isEqualToIgnoringWhitespace("Ready Ready");
    assertThat(slow.runningProcesses()).filteredOn(SlowHostIT::isWatchdog).hasSizeLessThan(2);
  }

  /** Reads the command line directly, because the JDK truncates it after the class path. */
  private static boolean isWatchdog(ProcessHandle process) {
    try {
      return Files.readString(Path.of("/proc/" + process.pid() + "/cmdline"))
          .contains(WatchdogMain.class.getName());
    } catch (IOException e) {
      return false; // The process has exited.
    }
  }
}
