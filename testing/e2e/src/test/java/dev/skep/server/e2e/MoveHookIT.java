package dev.skep.server.e2e;

import static dev.skep.server.e2e.KnotServer.RIGHT_KEY;
import static dev.skep.server.e2e.KnotServer.WRONG_KEY;
import static dev.skep.server.e2e.RealCluster.skep;
import static dev.skep.server.e2e.RealCluster.skepWithInput;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Engines;
import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.Registry;
import dev.skep.testbed.Repository;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the RFC 2136 example on a manager and a worker, with an image from a private registry. The
 * name server Knot is on a third host outside the cluster.
 */
@Tag("scenario")
@TestMethodOrder(OrderAnnotation.class)
class MoveHookIT {
  private static RealCluster cluster;
  private static Host manager;
  private static Host worker;
  private static KnotServer knot;
  private static String example;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    Prerequisites.requireRoot("a test bed");
    Prerequisites.ensureForFloatingAddresses();
    TestBed bed =
        TestBed.builder(directory.resolve("bed"))
            .hosts(3)
            .engines(Engines.configuredOr(Engines.MIXED_29))
            .registry(true)
            .start();
    cluster = RealCluster.uninitialized(bed);
    manager = bed.host(1);
    worker = bed.host(2);
    String image =
        Objects.requireNonNull(
            ExampleImages.DNS.publish(bed, Repository.PACKAGES).get("KNOT_IMAGE"));
    knot = KnotServer.start(bed.host(3), image, bed.host(3).address(), "");
    cluster.form(List.of(manager));
    String registry = bed.registry().orElseThrow().startPrivate();
    skepWithInput(
            Registry.PASSWORD,
            manager,
            "registry",
            "login",
            "-u",
            Registry.USER,
            "--password-stdin",
            registry)
        .orThrow();
    example =
        Files.readString(Repository.resolve("examples", "floating-address", "rfc2136.yml"))
            .replace(
                "registry.example.com/on-move:1", registry + image.substring(image.indexOf('/')))
            .replace("ns.example.com", knot.address())
            .replace("TTL: \"30\"", "TTL: \"1\"");
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  @Order(1)
  void failureIsReportedWithoutTheSecretUntilItIsCorrected() throws IOException {
    skepWithInput(WRONG_KEY, manager, "secret", "create", "dns_update_key", "-").orThrow();
    // The shell's trace prints the secret.
    apply(example.replace("-euc", "-euxc"));

    awaitStatus("exit code 1");
    assertThat(status() + cluster.daemon(manager).logTail(1_000)).doesNotContain(WRONG_KEY);

    skepWithInput(RIGHT_KEY + "\n", manager, "secret", "update", "dns_update_key", "-").orThrow();
    apply(example, "--wait");
    assertThat(knot.lookUp("www.example.com")).isEqualTo(manager.address());
  }

  @Test
  @Order(2)
  void hookFromAPushedImageHidesItsSecretAndEndsWithItsAddress() throws IOException {
    String local = cluster.image("skep/pause:1");
    manager.docker("pull", local).orThrow();
    Map<String, String> engine =
        Map.of("PATH", System.getenv("PATH"), "DOCKER_HOST", "unix://" + manager.dockerSocket());
    String image = skep(manager, engine, "image", "push", local).orThrow().text();
    apply(
        """
        apiVersion: skep.dev/v1
        kind: FloatingAddress
        metadata: {name: slow}
        spec:
          onMove: {image: "%s", command: [sleep, "999"], timeout: 10m, secrets: {KEY: dns_update_key}}
        """
            .formatted(image));
    String[] list = {"ps", "-aq", "--filter=ancestor=" + image, "--filter=name=skep-on-move"};

    cluster.await(
        "the hook",
        () -> manager.docker("top", manager.docker(list).text()).stdout().contains("sleep 999"));
    assertThat(manager.docker("inspect", manager.docker(list).text()).orThrow().stdout())
        .doesNotContain(RIGHT_KEY);
    String data = manager.directory().resolve("skep").toString();
    String fileSystems = "grep -rlF \"$0\" \"$1\" | xargs stat -f -c %T";
    assertThat(manager.exec("sh", "-c", fileSystems, RIGHT_KEY, data).text()).isEqualTo("tmpfs");
    assertThat(skep(manager, "image", "rm", image).stderr()).contains("floatingaddress/slow");

    skep(manager, "delete", "-f", manifestFile().toString()).orThrow();
    cluster.await("the hook to end", () -> manager.docker(list).orThrow().text().isEmpty());
  }

  @Test
  @Order(3)
  void sideWithTheLeaderGetsTheRecordDuringAPartition() {
    cluster.startDaemon(worker);
    String join = skep(manager, "swarm", "join-token", "worker").orThrow().stdout();
    RealCluster.join(worker, join.substring(join.indexOf("swarm join")).strip().split(" "));
    awaitStatus("\"ready\"");

    cluster.bed().partition(Set.of(manager), Set.of(worker));
    cluster.await(
        "the worker's hook",
        () -> cluster.daemon(worker).logTail(100).contains("hook has succeeded"));
    awaitRecord(manager);

    cluster.bed().healPartitions();
    awaitStatus("\"ready\"");
    awaitRecord(manager);
  }

  @Test
  @Order(4)
  void drainReturnsAfterTheRecordHasMoved() {
    for (Host holder : List.of(manager, worker)) {
      skep(manager, "node", "drain", holder.name()).orThrow();
      assertThat(knot.lookUp("www.example.com")).isEqualTo(cluster.otherThan(holder).address());

      skep(manager, "node", "update", "--availability=active", holder.name()).orThrow();
      awaitStatus("\"ready\"");
    }
  }

  @Test
  @Order(5)
  void recordFollowsAPowerLossWithoutAManagerOrARegistry() {
    cluster.bed().registry().orElseThrow().host().cutLink();
    cluster.daemon(worker).kill();
    manager.killHard();
    RealCluster.launchDaemon(worker);

    awaitRecord(worker);
  }

  private static void apply(String manifest, String... flags) throws IOException {
    Path file = Files.writeString(manifestFile(), manifest);
    Stream<String> command = Stream.of("apply", "-f", file.toString());
    skep(manager, Stream.concat(command, Stream.of(flags)).toArray(String[]::new)).orThrow();
  }

  private static Path manifestFile() {
    return manager.directory().resolve("address.yml");
  }

  private static String status() {
    return skep(manager, "get", "floatingaddress", "www", "-o", "json").stdout();
  }

  private static void awaitStatus(String text) {
    try {
      cluster.await(text, Duration.ofMinutes(2), () -> status().contains(text));
    } catch (AssertionError e) {
      throw new AssertionError(status(), e);
    }
  }

  private static void awaitRecord(Host host) {
    cluster.await(
        "the record to name " + host, () -> knot.lookUp("www.example.com").equals(host.address()));
  }
}
