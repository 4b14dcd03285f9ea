package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.countNodes;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Host;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests who may write to a named volume on real engines. */
class SharedVolumeIT {
  private static final String BLOG =
      """
      services:
        web:
          image: %s
          environment: {VERSION: "%d"}
          stop_grace_period: 1s
          volumes: ["uploads:/uploads"]
          deploy:
            replicas: 2
            update_config: {order: start-first, monitor: 1s}
            placement: {constraints: ["node.hostname != node-1"]}
          x-skep: {standby: {every: 5s, max_pause: 5s}}
      volumes: {uploads: {}}
      """;
  private static final String DATABASE =
      """
      services:
        db: {image: "%s", stop_grace_period: 1s, volumes: ["data:/data"]}
      volumes: {data: {name: ledger-data}}
      """;

  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.shared();

  private final RealCluster cluster = CLUSTER.get();
  private final Host manager = cluster.host(1);
  private final String image = cluster.image("skep/pause:1");

  @TempDir Path directory;

  @AfterEach
  void restoreHosts() {
    cluster.bed().healAll();
    cluster.await("all nodes to be ready", () -> countNodes(manager, "Ready") == 3);
    for (Host host : cluster.bed().hosts()) {
      skep(manager, "node", "update", "--availability=active", host.name());
    }
  }

  private ExecResult apply(String stack, String content) throws IOException {
    Path file = Files.writeString(directory.resolve(stack + ".yml"), content);
    return skep(manager, "apply", "-f", file.toString(), "-s", stack);
  }

  private void awaitReplicasWithPhoto(Host host, String version) {
    cluster.await(
        "two replicas with the upload on " + host,
        () -> {
          List<String> replicas = containers(host, "blog_web");
          return replicas.size() == 2
              && replicas.stream()
                  .map(it -> host.docker("exec", it, "sh", "-c", "echo $VERSION $(cat /uploads/f)"))
                  .allMatch(it -> it.succeeded() && it.text().equals(version + " photo"));
        });
  }

  @Test
  void replicasKeepTheirUploadsThroughAnUpdateADrainAndAFailover() throws IOException {
    apply("blog", BLOG.formatted(image, 1)).orThrow();
    StandbyVolume volume = new StandbyVolume(cluster, manager, "blog_uploads");
    volume.awaitRoundAfter(Instant.MIN);
    Host first = volume.primary();
    Host second = volume.standby();
    cluster.await("both replicas", () -> containers(first, "blog_web").size() == 2);
    String replica = containers(first, "blog_web").getFirst();
    first.docker("exec", replica, "sh", "-c", "echo photo >/uploads/f").orThrow();
    awaitReplicasWithPhoto(first, "1");

    apply("blog", BLOG.formatted(image, 2)).orThrow();
    awaitReplicasWithPhoto(first, "2");

    skep(manager, "node", "drain", first.name()).orThrow();
    awaitReplicasWithPhoto(second, "2");
    skep(manager, "node", "update", "--availability=active", first.name()).orThrow();
    volume.awaitRoundAfter(Instant.now());

    second.cutLink();
    cluster.await("the node to be down", () -> countNodes(manager, "Down") == 1);
    skep(manager, "volume", "failover", "--force", "blog_uploads").orThrow();
    awaitReplicasWithPhoto(first, "2");

    second.healLink();
    String diverged = volume.awaitDivergedCopy();
    skep(manager, "stack", "rm", "blog").orThrow();
    removeVolume("blog_uploads");
    removeVolume(diverged);
  }

  @Test
  void taskWaitsForAPlainContainerAndASecondStackIsRejected() throws IOException {
    Host host = cluster.host(2);
    host.docker("run", "-d", "--name=old-db", "--network=none", "-v", "ledger-data:/data", image)
        .orThrow();
    cluster.await(
        "the volume to be reported",
        () -> skep(manager, "volume", "ls", "-q").stdout().contains("ledger-data"));

    apply("ledger", DATABASE.formatted(image)).orThrow();
    cluster.await(
        "the task to name the container",
        () ->
            skep(manager, "service", "ps", "--no-trunc", "ledger_db")
                .stdout()
                .contains("waiting for container old-db"));
    assertThat(containers(host, "ledger_db")).isEmpty();

    host.docker("rm", "-f", "old-db").orThrow();
    cluster.await("the task to start", () -> !containers(host, "ledger_db").isEmpty());
    assertThat(apply("staging", DATABASE.formatted(image)).stderr())
        .contains("belongs to stack ledger");

    skep(manager, "stack", "rm", "ledger").orThrow();
    removeVolume("ledger-data");
  }

  private void removeVolume(String name) {
    cluster.await(
        "volume %s to be removed".formatted(name),
        () -> skep(manager, "volume", "rm", "--force", "--all-nodes", name).succeeded());
  }
}
