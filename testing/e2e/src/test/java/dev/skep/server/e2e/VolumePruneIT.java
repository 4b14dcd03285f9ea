package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Host;
import dev.skep.testbed.process.ExecResult;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Prunes and deletes a bound volume on the engines' own sockets. */
class VolumePruneIT {
  private static final String GUARD = "--filter=label=dev.skep.volume-role=guard";

  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.shared();

  private final RealCluster cluster = CLUSTER.get();
  private final Host first = cluster.host(1);
  private final Host second = cluster.host(2);

  /** Removes all stopped containers, and then all unused volumes. */
  static void prune(Host host) {
    host.docker("container", "prune", "--force").orThrow();
    // Engines before version 23 have no --all, and always delete named volumes.
    if (!host.docker("volume", "prune", "--force", "--all").succeeded()) {
      host.docker("volume", "prune", "--force").orThrow();
    }
  }

  /** Runs a command, and prunes the given hosts continuously until it has ended. */
  static ExecResult whilePruning(List<Host> pruned, Host manager, String command) {
    CompletableFuture<ExecResult> result =
        CompletableFuture.supplyAsync(
            () -> skep(manager, command.split(" ")), Thread::startVirtualThread);
    while (!result.isDone()) {
      pruned.forEach(VolumePruneIT::prune);
    }
    return result.join();
  }

  private String cli(String command) {
    return skep(cluster.host(3), command.split(" ")).orThrow().stdout();
  }

  private String inTask(Host host, String script) {
    cluster.await("the task to run", () -> !containers(host, "ledger").isEmpty());
    return host.docker("exec", containers(host, "ledger").getFirst(), "sh", "-ec", script)
        .orThrow()
        .text();
  }

  private static String guard(Host host) {
    return host.docker("ps", "--quiet", GUARD, "--filter=volume=rows").orThrow().text();
  }

  @Test
  void boundVolumeSurvivesPrunesAndIsNotMistakenForARecreatedOne() {
    // Like a volume from Swarm, this one has no labels.
    first.docker("volume", "create", "rows").orThrow();
    cluster.await("the volume to be reported", () -> cli("volume ls -q").contains("rows"));
    cli(
        "service create -d --name=ledger --restart-delay=3s --mount=src=rows,dst=/data "
            + cluster.image("skep/pause:1"));
    inTask(first, "echo 100 > /data/count");
    cluster.await("the guard to run", () -> !guard(first).isEmpty());

    first.docker("kill", containers(first, "ledger").getFirst()).orThrow();
    prune(first);
    assertThat(inTask(first, "cat /data/count")).as("after a restart delay").isEqualTo("100");

    whilePruning(List.of(first, second), cluster.host(3), "volume move rows node-2").orThrow();
    assertThat(inTask(second, "cat /data/count")).as("after a move").isEqualTo("100");

    cli("service scale ledger=0");
    cluster.await("the task to stop", () -> containers(second, "ledger").isEmpty());
    second.docker("kill", guard(second)).orThrow();
    cluster.await("the guard to be replaced", () -> !guard(second).isEmpty());
    // The long timeout is for a busy machine. The command returns when the guard is replaced.
    second.docker("stop", "--time=60", guard(second));
    assertThat(guard(second)).as("the guard after a stop").isNotEmpty();
    prune(second);
    assertThat(cli("volume ls")).as("scaled to 0").containsPattern("rows +node-2 +bound");

    assertRecreatedVolumeNeedsARelease();

    cli("service rm ledger");
    cluster.await(
        "the volume to be removable", () -> second.docker("volume", "rm", "rows").succeeded());
    assertThat(guard(first) + guard(second)).isEmpty();
  }

  private void assertRecreatedVolumeNeedsARelease() {
    cluster.await(
        "the old copy to be pruned",
        () -> {
          prune(first);
          return !cli("volume ls").contains("node-1");
        });
    cluster.await(
        "the volume to be deleted",
        () -> {
          second.docker("rm", "--force", guard(second));
          return second.docker("volume", "rm", "rows").succeeded();
        });
    second.docker("volume", "create", "rows").orThrow();

    cli("service scale -d ledger=1");

    cluster.await(
        "the task to wait",
        () -> cli("service ps --no-trunc ledger").contains("does not have its data"));
    assertThat(containers(second, "ledger")).isEmpty();
    assertThat(cli("volume ls")).containsPattern("rows +node-2 +recreated");
    assertThat(skep(first, "volume", "move", "rows", "node-1").stderr()).contains("created again");

    cli("volume release rows");
    assertThat(inTask(second, "ls /data")).isEmpty();
  }
}
