package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.skep;
import static dev.skep.server.e2e.RealCluster.skepWithInput;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Host;
import dev.skep.testbed.process.ExecResult;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Lets a stack expire on real engines while one of its nodes is down. */
@Tag("scenario")
class StackExpiryIT {
  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(3);

  private final RealCluster cluster = CLUSTER.get();
  private final Host manager = cluster.host(1);

  private ExecResult apply(String ttl) {
    String compose =
        """
        services:
          db:
            image: %1$s
            volumes: ["data:/data", "old:/old", "lent:/lent"]
            deploy: {placement: {constraints: [node.hostname == node-1]}}
          cache:
            image: %1$s
            volumes: ["cache:/cache"]
            deploy: {mode: global}
        volumes: {data: {}, old: {}, lent: {}, cache: {}}
        """
            .formatted(cluster.image("skep/pause:1"));
    return skepWithInput(compose, manager, "apply", "-f", "-", "--stack=pr-42", "--ttl=" + ttl);
  }

  private String cli(String command) {
    return skep(manager, command.split(" ")).orThrow().stdout();
  }

  private static List<String> volumes(Host host) {
    return host.docker("volume", "ls", "-q", "--filter=name=pr-42")
        .orThrow()
        .stdout()
        .lines()
        .sorted()
        .toList();
  }

  private void awaitVolumes(Host host, String... names) {
    cluster.await(
        host.name() + " to have the volumes " + List.of(names),
        Duration.ofMinutes(2),
        () -> volumes(host).equals(List.of(names)));
  }

  private void deploy() {
    apply("1h").orThrow();
    cli("wait stack pr-42");
    awaitVolumes(manager, "pr-42_cache", "pr-42_data", "pr-42_lent", "pr-42_old");
  }

  @Test
  void stackEndsWithExactlyTheVolumesThatItCreated() {
    Host second = cluster.host(2);
    Host third = cluster.host(3);
    manager
        .docker("volume", "create", "--label=com.docker.stack.namespace=pr-42", "pr-42_old")
        .orThrow();
    deploy();
    cli(
        "service create -d --name=guest --replicas=0 --mount=src=pr-42_lent,dst=/lent "
            + cluster.image("skep/pause:1"));
    third.killHard();
    cluster.await("a leader", () -> apply("5s").succeeded());

    awaitVolumes(manager, "pr-42_lent", "pr-42_old");
    awaitVolumes(second);
    assertThat(cli("stack ls")).doesNotContain("pr-42");
    assertThat(apply("1h").stderr()).contains("pr-42_cache on node node-3");
    cli("service rm guest");

    third.boot();
    cluster.startDaemon(third);
    awaitVolumes(third);
    cluster.await("the deletion to be reported", () -> !cli("volume ls").contains("pr-42_cache"));
    assertThat(cli("volume ls")).doesNotContain("pr-42_data");

    deploy();
    cli("stack rm pr-42");
    awaitVolumes(manager, "pr-42_lent", "pr-42_old");
    awaitVolumes(second);
    awaitVolumes(third);
  }
}
