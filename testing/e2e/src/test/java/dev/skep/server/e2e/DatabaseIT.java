package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.countNodes;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Engines;
import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a real PostgreSQL server without placement constraints keeps its rows through
 * failures and moves. The tests run in order.
 */
@Tag("scenario")
@TestMethodOrder(OrderAnnotation.class)
class DatabaseIT {
  private static final String DATABASE_URL = "postgresql://postgres:postgres@127.0.0.1/postgres";
  private static final String SERVICE = "shop_db";
  private static final String VOLUME = "shop_data";
  private static final String STACK =
      """
      name: shop
      services:
        db:
          image: ${POSTGRES_IMAGE}
          environment: {POSTGRES_USER: postgres, POSTGRES_PASSWORD: postgres}
          volumes: ["data:/var/lib/postgresql/data"]
      volumes:
        data: {}
      """;

  @RegisterExtension
  static final RealClusterExtension CLUSTER = RealClusterExtension.of(3, Engines.MIXED);

  /** The host that has the volume. */
  private static Host home;

  private static int rows;

  private static RealCluster cluster() {
    return CLUSTER.get();
  }

  @BeforeAll
  static void deploy(@TempDir Path directory) throws IOException {
    Map<String, String> images = ExampleImages.VOTING.publish(cluster().bed(), Repository.PACKAGES);
    Path stack = Files.writeString(directory.resolve("stack.yml"), STACK);
    skep(cluster().host(1), images, "apply", "-f", stack.toString()).orThrow();
    cluster().await("the database to start", () -> !hostsWithContainer().isEmpty());
    home = hostsWithContainer().getFirst();
    cluster().await("the table", () -> sql("create table if not exists t (n int)").succeeded());
    checkRowsAndAddOne();
  }

  private static List<Host> hostsWithContainer() {
    return cluster().bed().hosts().stream()
        .filter(host -> !containers(host, SERVICE).isEmpty())
        .toList();
  }

  private static ExecResult sql(String statement) {
    String container = containers(home, SERVICE).stream().findFirst().orElse("none");
    return home.docker("exec", container, "psql", "-qAtX", "-c", statement, DATABASE_URL);
  }

  private static void checkRowsAndAddOne() {
    cluster().await("the database on " + home.name(), () -> sql("select 1").succeeded());
    assertThat(sql("select count(*) from t").orThrow().text()).isEqualTo(String.valueOf(rows));
    assertThat(hostsWithContainer()).containsExactly(home);
    sql("insert into t values (" + ++rows + ")").orThrow();
  }

  private static void awaitHealthyCluster() {
    cluster()
        .await(
            "all nodes to be ready",
            () ->
                cluster().bed().hosts().stream().allMatch(host -> countNodes(host, "Ready") == 3));
  }

  private static void awaitWaitingForVolume(Host manager) {
    cluster()
        .await(
            "the task to wait for its volume",
            () -> skep(manager, "service", "ps", "--no-trunc", SERVICE).stdout().contains(VOLUME));
  }

  private static String volumesOf(Host host) {
    return host.docker("volume", "ls", "--quiet").orThrow().stdout();
  }

  @Test
  @Order(1)
  void linkFailureKeepsTheContainer() {
    List<String> before = containers(home, SERVICE);
    Host manager = cluster().otherThan(home);

    home.cutLink();
    awaitWaitingForVolume(manager);
    assertThat(skep(manager, "volume", "move", VOLUME, manager.name()).stderr()).contains("down");
    home.healLink();

    awaitHealthyCluster();
    checkRowsAndAddOne();
    assertThat(containers(home, SERVICE)).isEqualTo(before);
  }

  @Test
  @Order(2)
  void crashedDatabaseRestartsOnItsHost() {
    home.docker("kill", containers(home, SERVICE).getFirst()).orThrow();

    checkRowsAndAddOne();
  }

  @Test
  @Order(3)
  void drainedDatabaseWaitsForItsHost() {
    skep(home, "node", "update", "--availability=drain", "--force", home.name()).orThrow();
    cluster().await("the database to stop", () -> hostsWithContainer().isEmpty());
    awaitWaitingForVolume(home);

    skep(home, "node", "update", "--availability=active", home.name()).orThrow();

    checkRowsAndAddOne();
  }

  @Test
  @Order(4)
  void databaseReturnsToItsHostAfterAllHostsLosePower() {
    cluster().bed().hosts().forEach(Host::killHard);
    List<Host> others =
        cluster().bed().hosts().stream().filter(host -> !host.equals(home)).toList();
    others.forEach(Host::boot);
    others.forEach(cluster()::startDaemon);
    awaitWaitingForVolume(others.getFirst());

    home.boot();
    cluster().startDaemon(home);

    awaitHealthyCluster();
    checkRowsAndAddOne();
    others.forEach(host -> assertThat(volumesOf(host)).doesNotContain(VOLUME));
  }

  @Test
  @Order(5)
  void databaseResumesAfterAMoveToAFullHost() {
    Host target = cluster().otherThan(home);
    String volumes = target.directory().resolve("docker/volumes").toString();
    target.exec("mount", "-t", "tmpfs", "-o", "size=4m", "tmpfs", volumes).orThrow();
    try {
      ExecResult move = skep(home, "volume", "move", VOLUME, target.name());

      assertThat(move.stderr()).contains("the copy needs", "free space there");
      checkRowsAndAddOne();
      cluster().await("the incomplete copy to be deleted", () -> volumesOf(target).isBlank());
    } finally {
      target.exec("umount", "--lazy", volumes).orThrow();
    }
  }

  @Test
  @Order(6)
  void moveThatIsKilledHalfwayCanBeRepeated() {
    Host leader = cluster().leader(home);
    Host target = cluster().otherThan(home, leader);
    // This limit keeps the copy from finishing.
    home.exec(
            "tc", "qdisc", "add", "dev", "eth0", "root", "tbf", "rate", "8mbit", "burst", "64k",
            "latency", "50ms")
        .orThrow();
    skep(home, "volume", "move", "--detach", VOLUME, target.name()).orThrow();
    Path files = target.directory().resolve("docker/volumes/" + VOLUME + "/_data/main/base/1");
    cluster().await("the first files to arrive", () -> Files.exists(files));

    cluster().bed().hosts().forEach(host -> cluster().daemon(host).kill());
    assertThat(volumesOf(target)).contains("skep-incomplete");
    home.exec("tc", "qdisc", "del", "dev", "eth0", "root").orThrow();
    cluster().restartDaemons();
    awaitHealthyCluster();

    // The first command follows the resumed move, which fails if a host was slow to restart.
    if (!skep(home, "volume", "move", VOLUME, target.name()).succeeded()) {
      checkRowsAndAddOne();
      skep(home, "volume", "move", VOLUME, target.name()).orThrow();
    }
    home = target;
    checkRowsAndAddOne();
    assertThat(volumesOf(target).lines()).containsExactly(VOLUME);
  }

  @Test
  @Order(7)
  void drainMovesTheDatabaseWithItsRows() {
    Host source = home;

    ExecResult drain = skep(source, "node", "drain", "--move-volumes", source.name()).orThrow();

    assertThat(drain.stdout()).contains("Moved volume " + VOLUME, source.name() + " is drained");
    home = hostsWithContainer().getFirst();
    assertThat(home).isNotEqualTo(source);
    checkRowsAndAddOne();
    skep(source, "node", "update", "--availability=active", source.name()).orThrow();
  }
}
