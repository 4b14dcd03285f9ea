package dev.skep.api.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNullPointerException;

import dev.skep.api.Id;
import dev.skep.api.model.NodeNetworkStatus.Attachment;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.value.Ipv4;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that a node's report cannot break the managers or grow without bounds. */
class NodeNetworkStatusTest {
  private static final Attachment ATTACHMENT =
      new Attachment(new Id(0, 1), "c", Ipv4.parse("10.0.0.9"), List.of("c"), List.of());

  @Test
  @SuppressWarnings("NullAway") // A decoder passes null for a missing field.
  void rejectsMissingFields() {
    assertThatNullPointerException().isThrownBy(() -> ATTACHMENT.withNetwork(null));
    assertThatNullPointerException().isThrownBy(() -> ATTACHMENT.withAddress(null));
    assertThatNullPointerException().isThrownBy(() -> new Condition(null, "message"));
  }

  @Test
  void limitsTheNames() {
    assertThat(ATTACHMENT.withNames(Collections.nCopies(99, "c")).names()).hasSize(16);
    assertThat(ATTACHMENT.withNames(List.of("c", "x".repeat(254))).names()).containsExactly("c");
  }

  @Test
  void limitsTheClosedPorts() {
    List<Integer> ports = List.of(70_000, 9, 8, 7, 6, 5, 4, 3, 2, 1, 1, 0, -1);
    NodeNetworkStatus.ClosedPort closed =
        new NodeNetworkStatus.ClosedPort(new Id(0, 1), 80, ports, false);

    assertThat(closed.listening()).containsExactly(1, 2, 3, 4, 5, 6, 7, 8);
    assertThat(
            NodeNetworkStatus.healthy(1500)
                .withClosedPorts(Collections.nCopies(999, closed))
                .closedPorts())
        .hasSize(NodeNetworkStatus.MAX_CLOSED_PORTS);
  }
}
