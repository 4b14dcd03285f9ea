package dev.skep.server.e2e;

import dev.skep.testbed.ExampleImages;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs {@code examples/rabbitmq} with a quorum queue. */
@Tag("scenario")
class RabbitMqIT {
  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(3);

  @RegisterExtension
  final ClusteredApplication rabbitmq =
      new ClusteredApplication(CLUSTER, "rabbitmq", ExampleImages.RABBITMQ, "started TCP listener");

  @Test
  void plannedStopsKeepTheQuorumAndAllWrites() throws IOException {
    rabbitmq.deploy("examples/rabbitmq/stack.yml");
    rabbitmq.update();
    rabbitmq.update();
    rabbitmq.drainTwoNodes(CLUSTER.get().host(2));
    rabbitmq.maintain();
  }
}
