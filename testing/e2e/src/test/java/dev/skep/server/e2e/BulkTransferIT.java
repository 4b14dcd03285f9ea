package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Checks that a transfer at full speed between two managers does not disturb the cluster. */
@Tag("scenario")
class BulkTransferIT {
  private static final int LOG_LINES = 10_000;

  @RegisterExtension
  static final RealClusterExtension CLUSTER = RealClusterExtension.of(3, Engines.INSTALLED);

  private final RealCluster cluster = CLUSTER.get();

  @Test
  void moveOfAGigabyteCausesNoElectionAndEndsNoSession() throws Exception {
    Host leader = cluster.leader(cluster.host(1));
    Host source = cluster.otherThan(leader);
    Host target = cluster.otherThan(leader, source);
    source.docker("volume", "create", "bulk").orThrow();
    cluster.await(
        "the volume to be reported",
        () -> skep(leader, "volume", "ls", "-q").stdout().contains("bulk"));
    String image = cluster.image("skep/pause:1");
    skep(leader, "service", "create", "-d", "--name=bulk", "--mount=src=bulk,dst=/data", image)
        .orThrow();
    cluster.await("the task to start", () -> !containers(source, "bulk").isEmpty());
    run(source, "dd if=/dev/zero of=/data/file bs=1M count=1024 conv=fsync");
    cluster.setMissedHeartbeats(RealCluster.DEFAULT_MISSED_HEARTBEATS);
    List<String> before = electionsAndSessions();

    skep(leader, "volume", "move", "bulk", target.name()).orThrow();

    assertThat(electionsAndSessions()).isNotEmpty().isEqualTo(before);
    assertThat(run(target, "stat -c %s /data/file").strip()).isEqualTo(String.valueOf(1 << 30));
  }

  private static String run(Host host, String script) {
    String container = containers(host, "bulk").getFirst();
    return host.docker("exec", container, "sh", "-ec", script).orThrow().stdout();
  }

  private List<String> electionsAndSessions() {
    return cluster.bed().hosts().stream()
        .flatMap(host -> cluster.daemon(host).logTail(LOG_LINES).lines())
        .filter(line -> line.matches(".*(became the leader|session (opened|ended)).*"))
        .toList();
  }
}
