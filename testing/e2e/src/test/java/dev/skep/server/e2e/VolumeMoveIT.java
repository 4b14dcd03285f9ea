package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.docker.DockerVolumeStore;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.value.StoredVolume;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Moves a volume between hosts whose engines have different versions. */
class VolumeMoveIT {
  static final String CREATE_FILES =
      """
      cd /data
      mkdir -p 'sub dir/empty'
      head -c 3000000 /dev/urandom > 'sub dir/größe'
      echo long > $(printf 'n%.0s' $(seq 200))
      echo hello > file
      ln file hardlink
      ln -s /etc/passwd absolute
      ln -s ../../outside relative
      mkfifo fifo
      chown 1234:5678 file .
      chown -h 3000000:12 absolute
      chmod 4750 file
      chmod 2700 .
      touch -d '2001-02-03 04:05:06' file 'sub dir' .
      """;

  static final String LIST_FILES =
      """
      cd /data
      find . -exec stat -c '%N %F %u:%g %a %h %Y' {} + | sort
      find . -type f -exec sha256sum {} + | sort
      """;

  private static final String LIST_COLD_FILES = "(" + LIST_FILES + ") | grep -v ./hot";

  private static final String WRITE =
      "i=0; while :; do echo $((i += 1)) >> /data/hot/log; sleep 0.02; done";

  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.shared();

  private final RealCluster cluster = CLUSTER.get();

  private String volume(String command) {
    return skep(cluster.host(3), ("volume " + command).split(" ")).orThrow().stdout();
  }

  private static String run(Host host, String script) {
    String container = containers(host, "files").getFirst();
    return host.docker("exec", container, "sh", "-ec", script).orThrow().stdout();
  }

  @Test
  void movePreservesOwnersModesLinksAndTimestamps() throws IOException {
    Host first = cluster.host(1);
    Host second = cluster.host(2);
    first.docker("volume", "create", "--label=owner=test", "files").orThrow();
    cluster.await(
        "the volume to be reported", () -> volume("ls -q").lines().toList().contains("files"));
    String image = cluster.image("skep/pause:1");
    skep(first, "service", "create", "-d", "--name=files", "--mount=src=files,dst=/data", image)
        .orThrow();
    cluster.await("the task to start", () -> !containers(first, "files").isEmpty());
    run(first, "mkdir /data/hot; echo before the move > /proc/1/fd/1");
    run(first, CREATE_FILES);
    String files = run(first, LIST_COLD_FILES);

    // The loop ends with its container.
    String container = containers(first, "files").getFirst();
    first.docker("exec", "-d", container, "sh", "-c", WRITE).orThrow();
    cluster.await(
        "the first write",
        () -> first.docker("exec", container, "test", "-s", "/data/hot/log").succeeded());

    double received = RealCluster.receivedDataBytes(second);
    assertThat(volume("move --bwlimit=2m files node-2"))
        .contains("Copying while the tasks run", "The pause lasted");
    assertThat(RealCluster.receivedDataBytes(second) - received).isGreaterThan(3_000_000);

    String original =
        first.docker("volume", "inspect", "--format={{.Mountpoint}}", "files").orThrow().text();
    assertThat(run(second, "cat /data/hot/log"))
        .isEqualTo(first.exec("cat", original + "/hot/log").orThrow().stdout());
    assertThat(run(second, LIST_COLD_FILES)).isEqualTo(files);
    assertThat(volume("ls --filter name=files"))
        .containsPattern("node-2 +bound +2\\.\\d+MiB +files")
        .containsPattern("node-1 +unbound +2\\.\\d+MiB");

    assertPruneKeepsTheVolume(first, image);

    volume("move --replace files node-1");
    // The leader has removed the first task's container along with the previous copy.
    assertThat(skep(first, "logs", "files").orThrow().stdout()).contains("before the move");
    assertThat(run(first, LIST_COLD_FILES)).isEqualTo(files);
    assertThat(first.docker("volume", "inspect", "--format={{.Labels.owner}}", "files").text())
        .isEqualTo("test");

    skep(first, "service", "rm", "files").orThrow();
    cluster.await(
        "the volume to be removed",
        () -> skep(first, "volume", "rm", "--all-nodes", "files").succeeded());
    for (Host host : List.of(first, second)) {
      List<ExecResult> leftovers =
          List.of(host.docker("volume", "ls"), host.docker("ps", "--all"), host.docker("images"));
      assertThat(leftovers)
          .allSatisfy(listed ->
              assertThat(listed.orThrow().stdout())
                  .doesNotContain("files", "skep-incomplete", "skep-volume-helper"));
    }
  }

  @Test
  void neitherAnIncompleteCopyNorItsMarkerCanBePruned() throws RuntimeFailure {
    Host host = cluster.host(2);
    try (DockerVolumeStore volumes = new DockerVolumeStore("unix://" + host.dockerSocket())) {
      volumes.createCopy(
          new StoredVolume("partial", Map.of(), Map.of(), true, "", false, ""), "c1");

      VolumePruneIT.prune(host);
      assertThat(volumes.inspect("partial").orElseThrow().incomplete()).isTrue();

      volumes.markComplete("c1");
      assertThat(volumes.markIncomplete("partial", "c2")).isFalse();
      assertThat(volumes.markIncomplete("partial", "c1")).isTrue();
      assertThat(volumes.inspect("partial").orElseThrow().incomplete()).isTrue();

      volumes.markComplete("c1");
      assertThat(volumes.inspect("partial").orElseThrow().incomplete()).isFalse();
      volumes.remove("partial");
      assertThat(host.docker("volume", "ls").orThrow().stdout())
          .doesNotContain("partial", "skep-incomplete");
    }
  }

  /** On this host, only the container of the stopped task refers to the volume. */
  private static void assertPruneKeepsTheVolume(Host host, String image) {
    String label = "com.docker.swarm.service.name=files";
    String standalone = host.docker("create", "--label", label, image).orThrow().text();
    Path socket = RealCluster.socket(host);

    String removed =
        host.docker(socket, "container", "prune", "-f", "--filter=label=" + label).orThrow().text();

    assertThat(removed.lines()).startsWith("Deleted Containers:", standalone, "");
    assertThat(host.docker("volume", "rm", "files").stderr()).contains("in use");
  }
}
