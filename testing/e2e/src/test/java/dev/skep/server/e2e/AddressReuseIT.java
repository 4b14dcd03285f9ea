package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sentinel remembers the address of a stopped replica. If another Redis gets that address, Sentinel
 * makes it a replica, which erases its data.
 */
@Tag("scenario")
class AddressReuseIT {
  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(1);

  private static final String STACK =
      """
      name: reuse
      x-redis: &redis
        image: ${REDIS_IMAGE}
        deploy: {endpoint_mode: dnsrr, update_config: {monitor: 1s}}
      services:
        master: {<<: *redis, command: redis-server --protected-mode no --repl-diskless-sync-delay 0}
        replica: {<<: *redis, command: redis-server --protected-mode no --replicaof master 6379}
        other:
          <<: *redis
          command: redis-server --protected-mode no --dir /data --appendonly yes
          volumes: ["other:/data"]
        sentinel:
          <<: *redis
          command: [sh, -c, "echo port 6379 > /sentinel.conf; exec redis-server /sentinel.conf --sentinel"]
      volumes: {other: {}}
      """;

  private final RealCluster cluster = CLUSTER.get();
  private final Host host = cluster.host(1);

  @Test
  void sentinelDoesNotEraseAnUnrelatedRedis(@TempDir Path directory) throws IOException {
    Map<String, String> images = ExampleImages.REDIS.publish(cluster.bed(), Repository.PACKAGES);
    Path stack = Files.writeString(directory.resolve("stack.yml"), STACK);
    skep(host, images, "apply", "--wait", "-f", stack.toString()).orThrow();
    awaitReply("other", "set precious 1", "OK");
    awaitReply("master", "info replication", "connected_slaves:1");
    awaitReply("sentinel", "sentinel monitor main %s 6379 1".formatted(address("master")), "OK");
    awaitReply("sentinel", "info sentinel", "slaves=1");
    String remembered = address("replica");

    skep(host, "service", "update", "--force", "reuse_replica").orThrow();
    skep(host, "service", "update", "--force", "reuse_other").orThrow();

    assertThat(address("other")).isNotEqualTo(remembered);
    awaitReply("sentinel", "sentinel set main down-after-milliseconds 2000", "OK");
    awaitReply("sentinel", "sentinel replicas main", "s_down");
    awaitReply("other", "role", "master");
    assertThat(run("other", "redis-cli get precious")).isEqualTo("1");
  }

  private void awaitReply(String service, String command, String expected) {
    cluster.await(
        "%s from %s".formatted(expected, service),
        () -> run(service, "redis-cli " + command).contains(expected));
  }

  private String address(String service) {
    return run(service, "hostname -i");
  }

  private String run(String service, String script) {
    return host.docker("exec", containers(host, "reuse_" + service).getFirst(), "sh", "-c", script)
        .stdout()
        .strip();
  }
}
