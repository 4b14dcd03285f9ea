package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.image.Image;
import dev.skep.testbed.image.Layer;
import dev.skep.testbed.process.ExecResult;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Tests a manager whose engine and data directory share a disk of 1 GB. */
@Tag("scenario")
@TestMethodOrder(OrderAnnotation.class)
class ResourcePressureIT {
  private static final int RELEASES = 20;
  private static final int IMAGE_BYTES = 100_000_000;
  private static final int DISK_MEBIBYTES = 1000;
  private static final Duration FLOOD = Duration.ofMinutes(Long.getLong("skep.flood.minutes", 10));

  /** More than the task history keeps, so that logs are archived. */
  private static final int MIN_CRASHES = 8;

  /**
   * Both scripts print a block of 10 MB. A crash follows more output than a container keeps. Each
   * block and each crash adds a byte to a file.
   */
  private static final String FLOOD_STACK =
      """
      name: shop
      services:
        db:
          image: ${POSTGRES_IMAGE}
          environment: {POSTGRES_PASSWORD: postgres, PGPASSWORD: postgres}
          volumes: ["data:/var/lib/postgresql/data"]
          healthcheck: {test: [CMD, psql, -h, 127.0.0.1, -U, postgres, -c, ""], interval: 1m, start_period: 3m}
        flood:
          image: ${IMAGE}
          entrypoint: [sh, -c, "while :; do cat /files/block; echo >>/files/blocks; done"]
          stop_signal: SIGKILL
          volumes: ["${FILES}:/files"]
        crash:
          image: ${IMAGE}
          entrypoint: [sh, -c, "for i in 1 2 3 4; do cat /files/block; done; echo crashed; echo >>/files/crashes; exit 1"]
          stop_signal: SIGKILL
          volumes: ["${FILES}:/files"]
          deploy: {restart_policy: {delay: 100ms}}
      volumes: {data: {}}
      """;

  private static RealCluster cluster;
  private static Host host;
  private static int version;

  @BeforeAll
  static void start(@TempDir Path directory) {
    TestBed bed = TestBed.builder(directory).hosts(1).registry(true).disks(DISK_MEBIBYTES).start();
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

  /** Keeps a test that fails with a full disk from also failing the later ones. */
  @AfterEach
  void freeDisk() {
    host.freeDisk();
    host.exec("rm", "-f", host.disk() + "/other").orThrow();
  }

  private static ExecResult addLabel(String key) {
    return skep(host, "node", "update", "--label-add", key + "=true", host.name());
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

  private static String sql(String container, String statement) {
    return host.docker(
            "exec", container, "psql", "-qAt", "-h", "127.0.0.1", "-U", "postgres", "-c", statement)
        .orThrow()
        .text();
  }

  private static long freeMebibytes() {
    String command = "df -m --output=avail " + host.disk() + " | tail -1";
    return Long.parseLong(host.exec("sh", "-c", command).orThrow().text().strip());
  }

  @Test
  @Order(0)
  void logFloodsDisturbNeitherTheDatabaseNorTheManager(@TempDir Path files) throws IOException {
    cluster.setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
    Map<String, String> variables =
        new HashMap<>(ExampleImages.VOTING.publish(cluster.bed(), Repository.PACKAGES));
    variables.put("IMAGE", cluster.image("skep/pause:1"));
    variables.put("FILES", files.toString());
    // Random lines hardly compress, so they also fill the archive.
    byte[] random = new byte[7_500_000];
    new Random(0).nextBytes(random);
    Files.writeString(
        files.resolve("block"),
        Base64.getMimeEncoder(1_000, new byte[] {'\n'}).encodeToString(random) + "\n");
    Path stack = Files.writeString(files.resolve("stack.yml"), FLOOD_STACK);
    skep(host, variables, "apply", "-f", stack.toString()).orThrow();
    run("wait", "service", "shop_db");
    String database = containers(host, "shop_db").getFirst();
    sql(database, "CREATE TABLE orders (id int)");

    File blocks = files.resolve("blocks").toFile();
    File crashes = files.resolve("crashes").toFile();
    Instant end = Instant.now().plus(FLOOD);
    LongSummaryStatistics free = new LongSummaryStatistics();
    cluster.await(
        "the floods to write three times the size of the disk",
        FLOOD.plusMinutes(10),
        () -> {
          sql(database, "INSERT INTO orders VALUES (%d)".formatted(free.getCount()));
          run("node", "update", "--label-add", "row=" + free.getCount(), host.name());
          assertThat(describeNode()).doesNotContain("DiskPressure");
          free.accept(freeMebibytes());
          return Instant.now().isAfter(end)
              && 10 * blocks.length() > 3 * DISK_MEBIBYTES
              && crashes.length() >= MIN_CRASHES;
        });

    System.out.printf(
        "log floods: %d MB without pause, %d crashes after 40 MB, %d inserts, at least %d MiB free%n",
        10 * blocks.length(), crashes.length(), free.getCount(), free.getMin());
    assertThat(containers(host, "shop_db")).containsExactly(database);
    assertThat(sql(database, "SELECT count(*) FROM orders")).isEqualTo("" + free.getCount());
    run("stack", "rm", "shop");
    cluster.await(
        "the containers to be removed",
        () -> host.docker("ps", "-aq", "--filter=name=shop_").orThrow().text().isEmpty());
    // Only the end of these logs fits in the archive, which is not an error.
    var search = skep(host, "logs", "--raw", "--grep", "^crashed$", "shop");
    assertThat(search.exitCode()).as(search.stderr()).isZero();
    assertThat(search.stdout()).contains("crashed");

    // The other tests need the space.
    run("stack", "rm", "--purge", "shop");
    cluster.await(
        "the volume's removal", () -> skep(host, "volume", "rm", "shop_data").succeeded());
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
          long free = freeMebibytes();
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
    // A single allocation cannot take the space that the node releases in response to it.
    host.fillDisk(0);
    cluster.await(
        "the reserve to be released", () -> !host.exec("test", "-e", reserve).succeeded());
    cluster.await("a change", () -> addLabel("reserve").succeeded());
    cluster.await("the volume to be listed", () -> describeNode().contains("uploads"));
    assertThat(describeNode()).contains("DiskPressure", "it holds data", "a container uses it");

    // The node cannot evict a writer that is not a task, so that writer also takes the reserve.
    host.fillDisk();
    cluster.await(
        "changes to be rejected",
        () -> addLabel("full").stderr().contains("but the store requires 40 MiB"));

    freeDisk();
    cluster.await("changes to be accepted again", () -> addLabel("freed").succeeded());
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
