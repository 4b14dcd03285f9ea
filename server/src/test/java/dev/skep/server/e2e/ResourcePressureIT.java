package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Host;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.image.Image;
import dev.skep.testbed.image.Layer;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Tests a manager whose engine and data directory share a disk of 1 GB. */
@Tag("soak")
@Tag("scenario")
@TestMethodOrder(OrderAnnotation.class)
class ResourcePressureIT {
  private static final int RELEASES = 20;
  private static final int IMAGE_BYTES = 100_000_000;

  private static RealCluster cluster;
  private static Host host;
  private static int version;

  @BeforeAll
  static void start(@TempDir Path directory) {
    TestBed bed = TestBed.builder(directory).hosts(1).registry(true).disks(1000).start();
    cluster = RealCluster.uninitialized(bed);
    host = bed.host(1);
    host.stopEngine();
    for (String name : List.of("docker", "skep")) {
      String source = host.disk().resolve(name).toString();
      String target = host.directory().resolve(name).toString();
      host.exec("mkdir", "-p", source, target).orThrow();
      host.exec("mount", "--bind", source, target).orThrow();
    }
    host.restartEngine();
    cluster.startDaemon(host, "--disk-limit", "90");
    run("swarm", "init");
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  private static String run(String... arguments) {
    return skep(host, arguments).orThrow().stdout();
  }

  private static String describeNode() {
    return run("describe", "node", host.name());
  }

  /** Deploys a new image, and waits until it runs. */
  private static void release() {
    String name = "team/large:" + ++version;
    cluster
        .bed()
        .images()
        .with(Layer.random(IMAGE_BYTES))
        .publish(List.of(Image.of(name, "skep-pause")));
    if (version == 1) {
      run("service", "create", "--name", "app", "--update-monitor", "1s", cluster.image(name));
    } else {
      run("service", "update", "--image", cluster.image(name), "app");
    }
  }

  @Test
  @Order(2)
  void twentyReleasesOfALargeImageDeployAndRollBack() {
    for (int i = 0; i < RELEASES; i++) {
      release();
    }
    assertThat(run("service", "ls")).contains("large:" + version, "1/1");

    run("service", "rollback", "app");
    assertThat(run("service", "ls")).contains("large:" + (version - 1), "1/1");
  }

  @Test
  @Order(1)
  void fullDiskIsReportedWhileTheManagerKeepsWorkingAndVolumesSurvive() {
    release();
    release();
    host.docker("volume", "create", "uploads").orThrow();
    String upload = host.directory().resolve("docker/volumes/uploads/_data/file").toString();
    host.exec("dd", "if=/dev/zero", "of=" + upload, "bs=1M", "count=20").orThrow();
    String reserve = host.directory().resolve("skep/member/raft-reserve").toString();
    assertThat(host.exec("test", "-s", reserve).succeeded()).isTrue();

    // Space that the node frees is filled again, until only the running task's image is left.
    cluster.await(
        "the unused images to be removed",
        () -> {
          long free =
              Long.parseLong(
                  host.exec("sh", "-c", "df -m --output=avail " + host.disk() + " | tail -1")
                      .orThrow()
                      .text()
                      .strip());
          host.exec(
              "sh",
              "-c",
              "head -c %dM /dev/zero >>%s/other".formatted(Math.max(0, free - 75), host.disk()));
          return host.docker("images", "-q", cluster.image("team/large"))
                      .orThrow()
                      .stdout()
                      .lines()
                      .distinct()
                      .count()
                  == 1
              && run("node", "ls").contains("DiskPressure");
        });
    host.fillDisk();
    cluster.await(
        "the reserve to be released", () -> !host.exec("test", "-e", reserve).succeeded());
    cluster.await(
        "a change",
        () -> skep(host, "node", "update", "--label-add", "a=b", host.name()).succeeded());
    cluster.await("the volume to be listed", () -> describeNode().contains("uploads"));
    assertThat(describeNode()).contains("DiskPressure", "it holds data", "a container uses it");

    host.freeDisk();
    host.exec("rm", host.disk() + "/other").orThrow();
    cluster.await("the pressure to end", () -> describeNode().contains("DiskPressureResolved"));
    host.exec("test", "-s", upload).orThrow();
    assertThat(containers(host, "app")).hasSize(1);
  }

  @Test
  @Order(3)
  void killedProcessIsAnEventAndTaskDoesNotInheritTheScoreOfTheDaemon() {
    run(
        "service",
        "create",
        "-d",
        "--name",
        "hungry",
        "--limit-memory",
        "32M",
        cluster.image("skep/web:1"),
        "sh",
        "-c",
        "while sleep 2; do dd if=/dev/zero of=/dev/null bs=200M count=1; done");

    cluster.await(
        "the event", () -> run("describe", "service", "hungry").contains("TaskOutOfMemory"));
    String container = containers(host, "hungry").getFirst();
    int task =
        Integer.parseInt(
            host.docker("exec", container, "cat", "/proc/1/oom_score_adj")
                .orThrow()
                .text()
                .strip());
    assertThat(task).isNotNegative();
  }
}
