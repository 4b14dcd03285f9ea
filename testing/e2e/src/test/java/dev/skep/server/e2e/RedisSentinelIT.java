package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs {@code examples/redis-sentinel}. */
@Tag("scenario")
class RedisSentinelIT {
  private static final String SERVICE = "redis_redis";

  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(3);

  @RegisterExtension
  final ClusteredApplication redis =
      new ClusteredApplication(
          CLUSTER,
          "redis",
          ExampleImages.REDIS,
          "sync: Finished with success|Synchronization with replica .* succeeded");

  @Test
  void plannedStopsKeepTheQuorumAndAllWrites() throws IOException {
    redis.deploy("examples/redis-sentinel/stack.yml");
    redis.update();
    redis.update();
    redis.drainTwoNodes(master());
    redis.maintain();
    killedMasterReturnsAsReplica();
  }

  /** A crash can lose writes, so this step is the last. */
  private void killedMasterReturnsAsReplica() {
    Host master = master();
    master.docker("kill", member(master)).orThrow();
    CLUSTER.get().await("a new member", () -> !containers(master, SERVICE).isEmpty());
    CLUSTER.get().await("its server", () -> !role(master).isEmpty());

    assertThat(role(master)).startsWith("slave");
    redis.skep("wait", "service", SERVICE).orThrow();
  }

  private static Host master() {
    return CLUSTER.get().bed().hosts().stream()
        .filter(host -> role(host).startsWith("master"))
        .findFirst()
        .orElseThrow();
  }

  /** Returns the response to ROLE, which is empty if the host's server does not run. */
  private static String role(Host host) {
    return host.docker("exec", member(host), "bash", "/member.sh", "server", "localhost", "role")
        .text();
  }

  private static String member(Host host) {
    return containers(host, SERVICE).getFirst();
  }
}
