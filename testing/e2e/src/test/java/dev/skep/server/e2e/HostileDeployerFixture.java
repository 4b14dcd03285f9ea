package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.countNodes;
import static dev.skep.server.e2e.RealCluster.skep;

import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.testbed.Engines;
import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A manager and a worker with a {@link HostileDeployer}, and an administrator's stacks {@code pay}
 * and {@code zed}.
 */
final class HostileDeployerFixture {
  private static final String POLICY =
      """
      apiVersion: skep.dev/v1
      kind: Policy
      metadata: {name: replicas}
      spec:
        message: Run at most two replicas
        appliesTo: {com.docker.stack.namespace: shop-limited}
        schema: {properties: {deploy: {properties: {replicas: {maximum: 2}}}}}
      """;

  private static final String PAY =
      """
      name: pay
      services:
        web: {image: "${IMAGE}", x-skep: {routes: ["pay.test:80"]}}
      """;

  private static final String ZED =
      """
      name: zed
      services:
        web:
          image: ${IMAGE}
          deploy: {replicas: 2, placement: {constraints: [node.role == worker]}}
        db: {image: "${IMAGE}", volumes: ["data:/data"]}
      volumes: {data: {}}
      """;

  private final RealCluster cluster;
  private final HostileDeployer deployer;

  /** Starts the hosts for a fixture. */
  static RealCluster startHosts(Path directory) {
    return RealCluster.uninitialized(
        TestBed.builder(directory)
            .hosts(2)
            .engines(Engines.configuredOr(Engines.INSTALLED))
            .registry(true)
            .start());
  }

  /**
   * Forms the cluster, and deploys the stacks.
   *
   * @param packages the cache directory for Debian packages
   */
  HostileDeployerFixture(RealCluster cluster, Path packages)
      throws IOException, GeneralSecurityException {
    this.cluster = cluster;
    cluster.startDaemons();
    admin("swarm init").orThrow();
    String instructions = admin("swarm join-token worker").orThrow().stdout();
    String[] join = instructions.substring(instructions.indexOf("swarm join")).strip().split(" ");
    RealCluster.join(worker(), join);
    cluster.await("both nodes", () -> countNodes(manager(), "Ready") == 2);
    cluster.setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
    apply(ExampleImages.publishProxy(cluster.bed(), packages)).orThrow();
    apply(POLICY).orThrow();

    String token = admin("token create shop --role deployer --stack shop --stack shop-*").text();
    deployer = new HostileDeployer(new HostPort(manager().address(), 2377), token, image());
    deployer.prepare();
    for (String stack : List.of(PAY, ZED)) {
      apply(stack, "--wait").orThrow();
    }
  }

  Host manager() {
    return cluster.host(1);
  }

  Host worker() {
    return cluster.host(2);
  }

  HostileDeployer deployer() {
    return deployer;
  }

  String image() {
    return cluster.image("skep/web:1");
  }

  /** Runs a command as the administrator. Spaces separate its arguments. */
  ExecResult admin(String command) {
    return skep(manager(), command.split(" "));
  }

  /** Applies a manifest as the administrator. It can use the variable {@code IMAGE}. */
  ExecResult apply(String manifest, String... flags) throws IOException {
    Path file = Files.writeString(manager().directory().resolve("manifest.yml"), manifest);
    return skep(
        manager(),
        Map.of("IMAGE", image()),
        Stream.concat(Stream.of("apply", "-f", file.toString()), Stream.of(flags))
            .toArray(String[]::new));
  }

  /** Replaces the two tasks of {@code zed_web} on the worker, and waits for the update to end. */
  void updateOtherStack() {
    admin("service update --force zed_web").orThrow();
  }

  /** Returns how many containers of the deployer's busy service were created since a time. */
  long countBusyContainers(Instant since) {
    String filter = "--filter=name=" + HostileDeployer.BUSY_SERVICE;
    DateTimeFormatter format = DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss Z");
    return worker()
        .docker("ps", "--all", "--format={{.CreatedAt}}", filter)
        .orThrow()
        .text()
        .lines()
        .map(line -> OffsetDateTime.parse(line.substring(0, line.lastIndexOf(' ')), format))
        .filter(created -> created.toInstant().isAfter(since))
        .count();
  }

  /** Waits until the worker creates a container of the deployer's busy service. */
  void awaitBusyWorker() {
    Instant now = Instant.now();
    cluster.await(
        "a new container of the deployer", RealCluster.TIMEOUT, () -> countBusyContainers(now) > 0);
  }

  /** Waits until the worker has no container of the deployer's busy service. */
  void awaitIdleWorker() {
    String filter = "--filter=name=" + HostileDeployer.BUSY_SERVICE;
    cluster.await(
        "the removal of the deployer's containers",
        RealCluster.TIMEOUT.multipliedBy(3),
        () -> worker().docker("ps", "--all", "--quiet", filter).orThrow().text().isEmpty());
  }
}
