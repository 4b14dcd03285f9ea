package dev.skep.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.Prerequisites;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Changes the constraints of the same service on Docker Swarm and on skep, which run on the same
 * two hosts, and compares how many containers keep running.
 */
@Tag("scenario")
class ConstraintsSideBySideIT {
  private static final int REPLICAS = 3;
  private static final String ZONE = "node.labels.zone==";

  @TempDir private static Path directory;
  private static RealCluster cluster;

  /** A service on one of the two orchestrators, which is reached through the given socket. */
  private record Service(Path socket, String name) {
    /** Runs the docker CLI with arguments that are separated by spaces, and returns its output. */
    String docker(String arguments) {
      return cluster.host(1).docker(socket, arguments.split(" ")).orThrow().text();
    }

    void changeZone(String zone) {
      docker(
          "service update -d --no-resolve-image --constraint-rm %sa --constraint-add %s%s %s"
              .formatted(ZONE, ZONE, zone, name));
    }

    int runningOn(int host) {
      return RealCluster.containers(cluster.host(host), name).size();
    }

    String updateState() {
      return docker("service inspect --format {{with.UpdateStatus}}{{.State}}{{end}} " + name);
    }

    int minRunningSince(Instant begin) {
      return cluster.runningCountsSince(begin, name, REPLICAS).stream().reduce(REPLICAS, Math::min);
    }
  }

  @BeforeAll
  static void formBothClusters() {
    Prerequisites.requireRoot("a test bed");
    TestBed bed =
        TestBed.builder(directory.resolve("bed"))
            .hosts(2)
            .registry(true)
            .liveRestore(false)
            .engines(Engines.configuredOr(Engines.NEWEST))
            .start();
    cluster = RealCluster.uninitialized(bed);
    Host first = bed.host(1);
    first.docker("swarm", "init", "--advertise-addr", first.address()).orThrow();
    String token = first.docker("swarm", "join-token", "-q", "worker").orThrow().text();
    bed.host(2).docker("swarm", "join", "--token", token, first.address() + ":2377").orThrow();
    cluster = RealCluster.on(bed);
    for (Service service : services("unused")) {
      service.docker("node update --label-add zone=a " + first.name());
      service.docker("node update --label-add zone=b " + bed.host(2).name());
    }
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  /** Returns the service on Swarm, followed by the service on skep. */
  private static List<Service> services(String name) {
    return List.of(
        new Service(cluster.host(1).dockerSocket(), "swarm-" + name),
        new Service(RealCluster.socket(cluster.host(1)), "skep-" + name));
  }

  private static void withServices(
      String name, String order, String action, Consumer<List<Service>> test) {
    List<Service> services = services(String.join("-", name, order, action));
    for (Service service : services) {
      service.docker(
          ("service create -d --no-resolve-image --name %s --replicas %s --constraint %sa"
                  + " --stop-grace-period 1s --update-parallelism 1 --update-delay 2s"
                  + " --update-order %s --update-failure-action %s %s")
              .formatted(
                  service.name, REPLICAS, ZONE, order, action, cluster.image("skep/pause:1")));
    }
    services.forEach(service ->
        cluster.await(service.name + " to start", () -> service.runningOn(1) == REPLICAS));
    test.accept(services);
    services.forEach(service -> service.docker("service rm " + service.name));
  }

  @ParameterizedTest
  @CsvSource({"stop-first, 2", "start-first, 3"})
  void bothMoveOneTaskAtATime(String order, int minRunning) {
    withServices(
        "move",
        order,
        "rollback",
        services -> {
          Instant begin = Instant.now();
          services.forEach(service -> service.changeZone("b"));
          for (Service service : services) {
            cluster.await(
                service.name + " to move",
                () -> service.updateState().equals("completed") && service.runningOn(1) == 0);
            assertThat(service.runningOn(2)).as(service.name).isEqualTo(REPLICAS);
            assertThat(service.minRunningSince(begin)).as(service.name).isEqualTo(minRunning);
          }
        });
  }

  @ParameterizedTest
  @CsvSource({
    "stop-first,  rollback, 2, rollback_completed",
    "start-first, rollback, 3, rollback_completed",
    "stop-first,  pause,    2, updating",
    "start-first, pause,    3, updating"
  })
  void typoStopsNoTaskOnSkep(String order, String action, int runningOnSwarm, String stateOnSkep) {
    withServices(
        "typo",
        order,
        action,
        services -> {
          Instant begin = Instant.now();
          Service swarm = services.getFirst();
          Service skep = services.getLast();
          swarm.changeZone("bb");
          // skep rejects the typo unless its own command confirms it.
          String update =
              "service update -d --accept-risk --constraint-rm %1$sa --constraint-add %1$sbb %2$s"
                  .formatted(ZONE, skep.name);
          RealCluster.skep(cluster.host(1), update.split(" ")).orThrow();
          cluster.await(
              "Swarm to stall",
              () ->
                  swarm.docker("service ps " + swarm.name).contains("no suitable node")
                      && swarm.runningOn(1) == runningOnSwarm);
          cluster.await("skep to be " + stateOnSkep, () -> skep.updateState().equals(stateOnSkep));
          assertThat(swarm.updateState()).isEqualTo("updating");
          assertThat(skep.minRunningSince(begin)).isEqualTo(REPLICAS);
        });
  }
}
