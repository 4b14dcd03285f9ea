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
  /** Prints each member's reverse record and address. An outside server would not know the name. */
  private static final String LOOKUP =
      """
      import socket
      for name in 'etcd-1', 'etcd-2', 'etcd-3':
          try:
              address = socket.gethostbyname(name + '.')
              print(socket.gethostbyaddr(address)[0], address)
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
    assertThat(members)
        .map(line -> line.split(" ")[0])
        .containsExactly("etcd-1", "etcd-2", "etcd-3");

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
