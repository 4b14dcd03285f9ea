package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Host;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests scheduled and manual jobs on three hosts. */
@Tag("scenario")
class ScheduledJobsIT {
  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(3);

  private static final Duration RUN_TIMEOUT = Duration.ofMinutes(3);
  private static final String STACK =
      """
      jobs:
        tick:
          image: %1$s
          entrypoint: [sh, -c, echo tick]
          triggers: {schedule: "* * * * *"}
        broken:
          image: %1$s
          entrypoint: [sh, -c, echo attempt; exit 3]
          triggers: {manual: true}
          x-skep: {retries: 1}
      """;

  @Test
  void scheduleContinuesAfterTheLeaderIsKilled(@TempDir Path directory) throws IOException {
    RealCluster cluster = CLUSTER.get();
    Host leader = cluster.leader(cluster.host(1));
    Host other = cluster.otherThan(leader);
    Path file = directory.resolve("stack.yml");
    Files.writeString(file, STACK.formatted(cluster.image("skep/web:1")));
    skep(other, "apply", "-f", file.toString(), "-s", "ops", "--wait").orThrow();

    assertThat(skep(other, "job", "run", "ops_broken", "--wait").stderr())
        .contains("non-zero exit (3)");
    assertThat(skep(other, "job", "logs", "--raw", "ops_broken").orThrow().stdout().lines())
        .hasSize(2)
        .allMatch(line -> line.endsWith("attempt"));

    cluster.await("a scheduled run", RUN_TIMEOUT, () -> !succeededDueTimes(other).isEmpty());
    int before = succeededDueTimes(other).size();
    cluster.daemon(leader).kill();
    cluster.await("another run", RUN_TIMEOUT, () -> succeededDueTimes(other).size() > before);

    assertThat(succeededDueTimes(other)).doesNotHaveDuplicates();
  }

  private static List<String> succeededDueTimes(Host host) {
    return skep(host, "job", "history", "ops_tick", "--format", "{{.state}} {{.dueAt}}")
        .stdout()
        .lines()
        .filter(line -> line.startsWith("succeeded"))
        .toList();
  }
}
