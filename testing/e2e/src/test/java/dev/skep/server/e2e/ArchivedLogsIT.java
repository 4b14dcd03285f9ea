package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Host;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the default log limit and the log archive with real engines. */
@Tag("scenario")
class ArchivedLogsIT {
  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(3);

  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final String HISTORY =
      "{apiVersion: skep.dev/v1, kind: Cluster, metadata: {name: default}, spec: {taskHistoryLimit: 2}}";

  /** The first run of the queue differs from the others, which find its lock. */
  private static final String STACK =
      """
      services:
        queue:
          image: %1$s
          entrypoint: [sh, -c, 'if mkdir /data/lock 2>/dev/null; then echo cannot migrate >&2; exit 7; fi; echo stale lock; exit 1']
          volumes: [data:/data]
          deploy: {restart_policy: {delay: 100ms}, placement: {constraints: [node.hostname == %2$s]}}
        shell:
          image: %1$s
          tty: true
          stop_signal: SIGKILL
          entrypoint: [sh, -c, 'echo from a terminal; exec sleep 3600']
          deploy: {placement: {constraints: [node.hostname == %2$s]}}
      volumes: {data: {}}
      """;

  @Test
  void firstCrashOutlivesTheTaskHistoryAndTheStack(@TempDir Path directory) throws IOException {
    RealCluster cluster = CLUSTER.get();
    Host manager = cluster.host(1);
    Host node = cluster.host(2);
    Path settings = Files.writeString(directory.resolve("cluster.yml"), HISTORY);
    Path stack =
        Files.writeString(
            directory.resolve("stack.yml"),
            STACK.formatted(cluster.image("skep/pause:1"), node.name()));
    skep(manager, "apply", "-f", settings.toString()).orThrow();
    skep(manager, "apply", "-f", stack.toString(), "-s", "shop").orThrow();

    cluster.await(
        "five runs",
        TIMEOUT,
        () -> skep(manager, "logs", "--grep", "st.le", "shop").stdout().lines().count() >= 4);
    assertThat(skep(manager, "service", "ps", "--no-trunc", "shop_queue").stdout())
        .doesNotContain("exit (7)");
    assertThat(skep(manager, "describe", "service", "shop_queue").orThrow().stdout())
        .containsSubsequence("Earlier failure", "exit (7)", "cannot migrate");
    String shell = node.docker("ps", "-q", "--filter", "name=shop_shell").orThrow().text();
    assertThat(node.docker("inspect", "-f", "{{json .HostConfig.LogConfig}}", shell).text())
        .contains("\"max-size\":\"10485760\"", "\"max-file\":\"3\"");

    skep(manager, "stack", "rm", "shop").orThrow();

    // The result is the same before and after the node has removed the containers.
    String[] search = {"logs", "--raw", "--grep", "(migrate|terminal)$", "shop"};
    assertThat(skep(manager, search).orThrow().stdout().lines())
        .containsExactlyInAnyOrder("cannot migrate", "from a terminal");
    cluster.await(
        "the removal",
        TIMEOUT,
        () -> node.docker("ps", "-aq", "--filter", "name=shop_").text().isEmpty());
    assertThat(skep(manager, search).orThrow().stdout().lines())
        .containsExactlyInAnyOrder("cannot migrate", "from a terminal");

    assertThat(skep(manager, "stack", "rm", "--purge", "shop").orThrow().stderr()).isEmpty();
    assertThat(skep(manager, "logs", "shop").stdout()).isEmpty();
  }
}
