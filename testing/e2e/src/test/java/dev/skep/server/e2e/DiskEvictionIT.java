package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Host;
import dev.skep.testbed.TestBed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Tests tasks that fill the 1 GB disk of the only manager. */
@Tag("scenario")
@TestMethodOrder(OrderAnnotation.class)
class DiskEvictionIT {
  private static RealCluster cluster;
  private static Host host;
  private static Path manifests;
  private static List<String> neighbor;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    TestBed bed = TestBed.builder(directory).hosts(1).registry(true).disks(1000).start();
    cluster = RealCluster.uninitialized(bed);
    host = bed.host(1);
    manifests = directory;
    host.moveEngineToDisk();
    String source = host.disk().resolve("skep").toString();
    String target = host.directory().resolve("skep").toString();
    host.exec("mkdir", "-p", source, target).orThrow();
    host.exec("mount", "--bind", source, target).orThrow();
    cluster.startDaemon(host, "--disk-limit", "90");
    run("swarm", "init");

    deploy(
        "shop",
        "dd if=/dev/zero of=/data/rows bs=1M count=150 && touch /data/done;"
            + " while sleep 0.1; do head -c 8192 /dev/zero >>/data/journal || touch /dev/shm/failed; done");
    cluster.await("the neighbor's data", () -> host.exec("test", "-e", data("done")).succeeded());
    neighbor = containers(host, "shop_app");
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @AfterEach
  void neighborAndItsDataSurvive() {
    assertThat(containers(host, "shop_app")).hasSize(1).isEqualTo(neighbor);
    assertThat(host.exec("stat", "-c", "%s", data("rows")).orThrow().text().strip())
        .isEqualTo(String.valueOf(150 << 20));
  }

  private static String run(String... arguments) {
    return skep(host, arguments).orThrow().stdout();
  }

  private static String data(String file) {
    return host.disk().resolve("docker/volumes/shop_data/_data").resolve(file).toString();
  }

  private static void deploy(String stack, String script) throws IOException {
    Path file = manifests.resolve(stack + ".yml");
    Files.writeString(
        file,
        """
        services:
          app:
            image: %s
            command: [sh, -c, '%s']
            volumes: ['data:/data', /cache]
            x-skep: {data: {/cache: disposable}}
        volumes:
          data:
        """
            .formatted(cluster.image("skep/web:1"), script));
    run("apply", "-f", file.toString(), "-s", stack);
  }

  /** Waits until the output of a command, which needs a quorum, contains some text. */
  private static void awaitOutput(String text, String... arguments) {
    cluster.await("'" + text + "'", () -> skep(host, arguments).stdout().contains(text));
  }

  /** Writes about 100 MiB/s to descriptor 3, which a shell command opens. */
  private static void flood(String stack, String open) throws IOException {
    deploy(
        stack,
        "echo flooding; %s; while :; do dd if=/dev/zero bs=1M count=10 >&3 2>&- & sleep 0.1; wait; done"
            .formatted(open));
    awaitOutput("evicted because it filled the disk", "describe", "service", stack + "_app");
    assertThat(host.docker("exec", neighbor.getFirst(), "ls", "/dev/shm").orThrow().stdout())
        .as("the neighbor's record of a failed write")
        .isEmpty();
  }

  private static void remove(String stack) {
    run("stack", "rm", stack);
    cluster.await("the removal of " + stack, () -> !run("service", "ls").contains(stack));
  }

  @Test
  @Order(1)
  void writerOfItsContainerIsEvictedAndKeepsItsLog() throws IOException {
    flood("layer", "exec 3>/big");

    awaitOutput("waiting for a delay of", "describe", "service", "layer_app");
    cluster.await(
        "the container to be removed",
        () -> host.docker("ps", "-aq", "-f", "name=layer_app").orThrow().stdout().isBlank());
    awaitOutput("flooding", "logs", "layer");
    assertThat(run("describe", "service", "layer_app")).contains("TaskFailed", "to its container");
    remove("layer");
  }

  @Test
  @Order(2)
  void writerOfADeletedFileIsEvicted() throws IOException {
    flood("unlinked", "exec 3>/big; rm /big");

    awaitOutput("waiting for a delay of", "describe", "service", "unlinked_app");
    assertThat(run("describe", "service", "unlinked_app")).contains("to its container");
    remove("unlinked");
  }

  @Test
  @Order(3)
  void burstThatFitsIsNotEvicted() throws IOException {
    deploy(
        "download",
        "dd if=/dev/zero of=/big bs=1M count=300; sleep 3; rm /big; echo done; sleep 9999");

    awaitOutput("done", "logs", "download");
    assertThat(run("describe", "service", "download_app")).doesNotContain("evicted");
    remove("download");
  }

  @Test
  @Order(4)
  void disposableVolumeIsRemovedWithItsWriter() throws IOException {
    flood("cache", "exec 3>/cache/big");

    awaitOutput("waiting for a delay of", "describe", "service", "cache_app");
    String volumes = host.disk() + "/docker/volumes";
    cluster.await(
        "the volume to be removed",
        () -> host.exec("find", volumes, "-name", "big").stdout().isBlank());
    remove("cache");
  }

  @Test
  @Order(5)
  void writerOfAVolumeIsEvictedBeforeTheDiskIsFull() throws IOException {
    flood("steady", "exec 3>/data/big");

    remove("steady");
    host.exec("rm", host.disk() + "/docker/volumes/steady_data/_data/big").orThrow();
  }

  @Test
  @Order(6)
  void writerOfAVolumeIsEvictedAndTheReserveRestoresTheQuorum() throws IOException {
    // At the speed of memory, the disk is usually full before the task can be killed.
    deploy("upload", "while :; do cat /dev/zero >>/data/big 2>&-; sleep 1; done");

    awaitOutput("evicted because it filled the disk", "describe", "service", "upload_app");
    awaitOutput("waiting for free disk space", "describe", "service", "upload_app");
    remove("upload");
    host.exec("test", "-s", host.disk() + "/docker/volumes/upload_data/_data/big").orThrow();
  }
}
