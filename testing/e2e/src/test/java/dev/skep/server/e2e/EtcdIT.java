package dev.skep.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.ExampleImages;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs {@code examples/etcd}. */
@Tag("scenario")
class EtcdIT {
  /** Prints each member's address, and whether its reverse record is its hostname. */
  private static final String LOOKUP =
      """
      import socket
      for name in 'etcd-1', 'etcd-2', 'etcd-3':
          try:
              address = socket.gethostbyname(name + '.')
              print(address, socket.gethostbyaddr(address)[0] == name)
          except socket.gaierror as error:
              print('no address' if error.errno == socket.EAI_NODATA else error)
      """;

  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(3);

  @RegisterExtension
  final ClusteredApplication etcd =
      new ClusteredApplication(
          CLUSTER, "etcd", ExampleImages.ETCD, "ready to serve client requests");

  @Test
  void plannedStopsKeepTheQuorumAndAllWrites() throws IOException {
    etcd.deploy("examples/etcd/stack.yml");
    List<String> members = lookUpMembers();
    // The Docker Engine answers the reverse lookup for the member on the client's own node.
    assertThat(members).filteredOn(line -> line.endsWith("True")).hasSizeGreaterThanOrEqualTo(2);

    etcd.update();
    etcd.update();
    etcd.drainTwoNodes(
        CLUSTER.get().host(2), () -> assertThat(lookUpMembers()).containsOnlyOnce("no address"));
    etcd.maintain();

    assertThat(lookUpMembers()).isEqualTo(members);
  }

  private List<String> lookUpMembers() {
    return etcd.inClient("python3", "-c", LOOKUP);
  }
}
