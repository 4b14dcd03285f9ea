package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Engines;
import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.WebPageClient;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the migration guide {@code docs/guides/migrate-from-swarm.md} on a real Docker Swarm
 * cluster of three engines.
 */
class FromSwarmIT {
  private static final String SECRET = "nobody-else-knows";

  /**
   * A variant of {@code examples/voting} that Swarm can run on a kernel without IPVS. It avoids
   * virtual IPs and the routing mesh, which both require IPVS.
   */
  private static final String STACK =
      """
      version: "3.8"
      services:
        vote:
          image: %s
          ports: [{target: 80, published: 5000, mode: host}]
          networks: [front]
          configs: [{source: motd, target: /etc/motd}]
          deploy: {endpoint_mode: dnsrr, replicas: 2, placement: {max_replicas_per_node: 1}}
        redis:
          image: %s
          networks: [front]
          deploy: {endpoint_mode: dnsrr}
        worker:
          image: %s
          networks: [front, back, public]
          deploy: {endpoint_mode: dnsrr}
        db:
          image: %s
          environment: {POSTGRES_USER: postgres, POSTGRES_PASSWORD: postgres}
          networks: [back]
          secrets: [key]
          volumes: ["votes:/var/lib/postgresql/data"]
          stop_grace_period: 30s
          deploy: {endpoint_mode: dnsrr, placement: {constraints: [node.labels.storage == yes]}}
        result:
          image: %s
          ports: [{target: 80, published: 5001, mode: host}]
          networks: [back]
          deploy: {endpoint_mode: dnsrr, mode: global}
      networks: {front: {}, back: {}, public: {external: true}}
      volumes: {votes: {}}
      configs: {motd: {file: ./motd}}
      secrets: {key: {file: ./key}}
      """;

  @TempDir Path files;

  private static void await(String description, BooleanSupplier condition) {
    assertThat(Wait.until(RealCluster.TIMEOUT, condition)).as(description).isTrue();
  }

  private static void createSwarm(TestBed bed) {
    Host first = bed.host(1);
    first.docker("swarm", "init", "--advertise-addr", first.address()).orThrow();
    String token = first.docker("swarm", "join-token", "-q", "manager").orThrow().text();
    for (Host host : bed.hosts().subList(1, bed.hosts().size())) {
      host.docker("swarm", "join", "--token", token, first.address() + ":2377").orThrow();
    }
    first.docker("node", "update", "--label-add", "storage=yes", "node-2").orThrow();
    first.docker("network", "create", "-d", "overlay", "--attachable", "public").orThrow();
  }

  private String deploy(TestBed bed) throws IOException {
    Map<String, String> images = ExampleImages.VOTING.publish(bed, Repository.PACKAGES);
    Object[] names =
        Stream.of("VOTE", "REDIS", "WORKER", "POSTGRES", "RESULT")
            .map(name -> images.getOrDefault(name + "_IMAGE", ""))
            .toArray();
    Files.writeString(files.resolve("motd"), "Cats or dogs?\n");
    Files.writeString(files.resolve("key"), SECRET);
    Path stack = Files.writeString(files.resolve("stack.yml"), STACK.formatted(names));
    bed.host(1).docker("stack", "deploy", "-c", stack.toString(), "voting").orThrow();
    return images.getOrDefault("REDIS_IMAGE", "");
  }

  /**
   * Waits for the stack's tasks to stop, using the method from the migration guide, because {@code
   * docker stack rm} can return too early.
   */
  private static void awaitStackStopped(TestBed bed, Path socket) {
    await(
        "the stack's tasks to stop",
        () ->
            bed.host(1).docker(socket, "stack", "ps", "voting").stderr().contains("nothing found"));
    assertThat(bed.hosts())
        .allSatisfy(host ->
            assertThat(
                    host.docker("ps", "-q", "--filter", "label=com.docker.stack.namespace=voting")
                        .orThrow()
                        .stdout())
                .isEmpty());
  }

  private static void vote(TestBed bed) {
    await(
        "a vote to be accepted",
        () ->
            bed.hosts().stream()
                .anyMatch(host -> WebPageClient.of(host, 5000, "/").post("vote=a").isPresent()));
  }

  private static void awaitResult(Host host, String result) {
    WebPageClient page = WebPageClient.of(host, 5001, "/");
    await(result, () -> page.read().filter(text -> text.contains(result)).isPresent());
  }

  /** Returns how long the service had no running container on any host. */
  private static Duration downtime(TestBed bed, String service, Instant since) {
    List<String[]> events =
        bed.hosts().stream()
            .flatMap(host ->
                host.docker(
                        "events",
                        "--since=" + since,
                        "--until=" + Instant.now(),
                        "--filter=label=com.docker.swarm.service.name=" + service,
                        "--filter=event=start",
                        "--filter=event=die",
                        "--format={{.TimeNano}} {{.Action}}")
                    .orThrow()
                    .stdout()
                    .lines())
            .sorted()
            .map(line -> line.split(" "))
            .toList();
    int last = events.size() - 1;
    while (last > 0 && events.get(last)[1].equals("start")) {
      last--;
    }
    return Duration.ofNanos(
        Long.parseLong(events.get(last + 1)[0]) - Long.parseLong(events.get(last)[0]));
  }

  @Test
  void migratesStackWithItsDataOnSameHosts() throws IOException {
    Prerequisites.requireRoot("a test bed");
    try (TestBed bed =
        TestBed.builder(files.resolve("bed"))
            .hosts(3)
            .registry(true)
            .liveRestore(false)
            .engines(Engines.configuredOr(Engines.NEWEST))
            .start()) {
      createSwarm(bed);
      String helperImage = deploy(bed);
      vote(bed);
      awaitResult(bed.host(3), "Cats 1, dogs 0");

      String page = RealCluster.on(bed).image("skep/web:1");
      skep(bed.host(1), "service", "create", "-d", "--publish", "5002:80", page).orThrow();
      Path directory = files.resolve("imported");
      String[] importCommand = {
        "import",
        "swarm",
        "--engine",
        bed.host(1).dockerSocket().toString(),
        "-o",
        directory.toString(),
        "--with-secrets",
        "--helper-image",
        helperImage
      };
      skep(bed.host(1), importCommand).orThrow();
      assertThat(skep(bed.host(1), importCommand).orThrow().stdout())
          .contains("is already up to date");
      assertThat(bed.host(1).docker("service", "ls").stdout()).doesNotContain("skep-import");
      await(
          "skep's routing mesh to work alongside Swarm's",
          () -> WebPageClient.of(bed.host(3), 5002, "/").read().isPresent());
      migrate(bed, directory);

      awaitResult(bed.host(3), "Cats 1, dogs 0");
      vote(bed);
      awaitResult(bed.host(1), "Cats 2, dogs 0");
      Host storage = bed.host(2);
      assertThat(
              storage
                  .docker(
                      "exec",
                      containers(storage, "voting_db").getFirst(),
                      "cat",
                      "/run/secrets/key")
                  .stdout())
          .isEqualTo(SECRET);

      bed.hosts().forEach(host -> host.docker("swarm", "leave", "--force").orThrow());
      awaitResult(bed.host(2), "Cats 2, dogs 0");

      skep(bed.host(1), "stack", "rm", "voting").orThrow();
      awaitStackStopped(bed, RealCluster.socket(bed.host(1)));
    }
  }

  private static void migrate(TestBed bed, Path directory) {
    Host host = bed.host(1);
    skep(host, "apply", "-f", directory.resolve("nodes.yml").toString()).orThrow();
    skep(host, "apply", "-f", directory.resolve("networks.yml").toString()).orThrow();
    Instant begin = Instant.now();
    host.docker("stack", "rm", "voting").orThrow();
    awaitStackStopped(bed, host.dockerSocket());
    skep(host, "apply", "-f", directory.resolve("voting/stack.yml").toString(), "--wait").orThrow();
    for (String service : List.of("vote", "redis", "worker", "db", "result")) {
      System.out.printf(
          "%s was down for %.1f s%n",
          service, downtime(bed, "voting_" + service, begin).toMillis() / 1000.0);
    }
  }
}
