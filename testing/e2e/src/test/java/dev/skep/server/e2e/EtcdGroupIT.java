package dev.skep.server.e2e;

import dev.skep.testbed.ExampleImages;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs etcd with one service for each member, and one disruption budget for all of them. */
@Tag("scenario")
class EtcdGroupIT {
  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(3);

  @RegisterExtension
  final ClusteredApplication etcd =
      new ClusteredApplication(
          CLUSTER, "etcd", ExampleImages.ETCD, "ready to serve client requests");

  @Test
  void plannedStopsKeepTheQuorumAndAllWrites() throws IOException {
    etcd.deploy("testing/e2e/src/test/data/etcd-group.yml");
    etcd.update();
    etcd.drainTwoNodes(CLUSTER.get().host(2));
    etcd.maintain();
  }
}
