package dev.skep.controllers.nodeavailability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Node;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Protocol;
import dev.skep.controllers.network.AllocationController;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class DescriptionEventsTest {
  @Test
  void rangeOfUnavailablePortsCausesFewEvents() {
    Node node = Samples.node("a");
    List<Node.Port> ports =
        IntStream.rangeClosed(1, 10_000).mapToObj(i -> new Node.Port(Protocol.TCP, i)).toList();
    Node.Description reported = node.description().withConflictingPorts(ports);

    assertThat(DescriptionEvents.of(new AllocationController(), node, reported)).hasSize(10);
  }
}
