package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.ExecResult;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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
 * Tests images that do not fit on the disks of a node with each image store. The tests run in
 * order, because cleanup could otherwise remove the pulled image to make space.
 */
@Tag("scenario")
@TestMethodOrder(OrderAnnotation.class)
class OversizedImagesIT {
  private static final int FREE_MEBIBYTES = 180;

  private static RealCluster cluster;
  private static List<Host> hosts;

  @BeforeAll
  static void start(@TempDir Path directory) {
    TestBed bed =
        TestBed.builder(directory)
            .hosts(2)
            .engines(Engines.MIXED_29)
            .registry(true)
            .disks(1500)
            .start();
    cluster = RealCluster.uninitialized(bed);
    hosts = bed.hosts();
    for (Host host : hosts) {
      host.moveEngineToDisk();
      cluster.startDaemon(host, "--disk-limit", "90");
    }
    skep("swarm", "init").orThrow();
    String token = skep("swarm", "join-token", "-q", "worker").orThrow().stdout().strip();
    RealCluster.skep(hosts.getLast(), "swarm", "join", "--token", token, first().address())
        .orThrow();
    createService(
        "db",
        cluster.image("skep/web:1"),
        "sh",
        "-c",
        "while head -c 8192 /dev/zero >/row; do sleep 1; done");
    cluster.await(
        "the databases", () -> hosts.stream().allMatch(host -> containers(host, "db").size() == 1));
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  private static Host first() {
    return hosts.getFirst();
  }

  private static ExecResult skep(String... arguments) {
    Map<String, String> environment = new HashMap<>(first().dockerCliEnvironment());
    environment.put("PATH", System.getenv("PATH"));
    environment.put("DOCKER_HOST", "unix://" + first().dockerSocket());
    return RealCluster.skep(first(), environment, arguments);
  }

  private static void createService(String name, String... imageAndCommand) {
    skep(Stream.concat(
                Stream.of("service", "create", "-d", "--mode=global", "--name=" + name),
                Stream.of(imageAndCommand))
            .toArray(String[]::new))
        .orThrow();
  }

  /** Creates an image with 80 MiB of random data on the first host. */
  private static void build(String image) {
    hosts.forEach(Host::freeDisk);
    first()
        .docker(
            "run",
            "--name=build",
            "--network=none",
            cluster.image("skep/web:1"),
            "sh",
            "-c",
            "head -c 83886080 /dev/urandom >/data.bin")
        .orThrow();
    first().docker("commit", "build", image).orThrow();
    first().docker("rm", "build").orThrow();
  }

  private static int freeMebibytes(Host host) {
    String output =
        host.exec("df", "-m", "--output=avail", host.disk().toString()).orThrow().text();
    return Integer.parseInt(output.replaceAll("\\D", ""));
  }

  private static void awaitDoesNotFit(String service, Host host) {
    cluster.await(
        "the error of " + host.name(),
        () ->
            skep("service", "ps", "--no-trunc", service)
                .stdout()
                .lines()
                .anyMatch(line -> line.contains(host.name()) && line.contains("does not fit")));
    cluster.await(
        "the partial layers to be deleted on " + host.name(),
        () -> freeMebibytes(host) > FREE_MEBIBYTES - 20);
  }

  private static void awaitStartAfterFreeingSpace(String service) {
    hosts.forEach(Host::freeDisk);
    cluster.await(
        service, () -> hosts.stream().allMatch(host -> containers(host, service).size() == 1));
    skep("service", "rm", service).orThrow();
  }

  @Test
  @Order(2)
  void pullIsCanceledBeforeTheDiskIsFull() {
    String image = cluster.image("skep/web:1").replace("web:1", "large:1");
    build(image);
    first().docker("push", image).orThrow();
    first().docker("rmi", image).orThrow();
    List<List<String>> databases = hosts.stream().map(host -> containers(host, "db")).toList();
    hosts.forEach(host -> host.fillDisk(FREE_MEBIBYTES));

    createService("pulled", image, "sleep", "9999");

    hosts.forEach(host -> awaitDoesNotFit("pulled", host));
    awaitStartAfterFreeingSpace("pulled");
    assertThat(hosts).map(host -> containers(host, "db")).isEqualTo(databases);
  }

  @Test
  @Order(1)
  void pushedImageIsCopiedOnlyIfItFits() {
    build("pushed:1");
    Host second = hosts.getLast();
    ExecResult push = skep("image", "push", "pushed:1").orThrow();
    assertThat(push.stderr()).contains(first().name(), second.name());
    second.fillDisk(FREE_MEBIBYTES);

    createService("pushed", push.stdout().strip(), "sleep", "9999");

    awaitDoesNotFit("pushed", second);
    awaitStartAfterFreeingSpace("pushed");
  }
}
