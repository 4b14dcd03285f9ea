package dev.skep.net.ports;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Id;
import dev.skep.api.model.Network.Subnet;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.IngressPort;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import dev.skep.net.DataPlane;
import dev.skep.net.DataPlane.Drift;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.sockets.ListeningSockets;
import dev.skep.testbed.ReservedPorts;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PublishedPortsIT {
  private static final int MAX_DESCRIPTORS = 8;

  private NodeNetworks forwarded = new NodeNetworks(0, 0, List.of());

  private Runnable onKernelClose = () -> {};

  private PublishedPorts ports;

  @BeforeEach
  void create(@TempDir Path directory) {
    ports =
        new PublishedPorts(
            NetworkNamespace.CURRENT,
            new ListeningSockets(directory.resolve("ports")),
            new DataPlane() {
              @Override
              public CompletionStage<Drift> reconcile(NodeNetworks desired) {
                forwarded = desired;
                return CompletableFuture.completedFuture(new Drift(0, 0, 0));
              }

              @Override
              public void close() {
                onKernelClose.run();
              }
            },
            MAX_DESCRIPTORS);
  }

  @AfterEach
  void close() {
    var _ = ports.reconcile(publishing());
    ports.close();
  }

  private static NodeNetworks publishing(int... published) {
    return publishing(
        Arrays.stream(published)
            .mapToObj(port -> new IngressPort(Protocol.TCP, port, 80))
            .toList());
  }

  private static NodeNetworks publishing(List<IngressPort> ingressPorts) {
    Id id = new Id(0, 1);
    Cidr range = Cidr.parse("10.0.0.0/24");
    Service service = new Service(id, "web", List.of(), null, ingressPorts, List.of());
    return new NodeNetworks(
        1,
        4789,
        List.of(
            new Overlay(
                id,
                "ingress",
                4096,
                List.of(Subnet.of(range)),
                range.first().plus(2),
                false,
                null,
                0,
                List.of(),
                List.of(service),
                false,
                List.of())));
  }

  @Test
  void leavesAReservedPortFree() throws IOException {
    int port = ReservedPorts.reserve();
    ports.reserve(new Node.Port(Protocol.TCP, port));

    var _ = ports.reconcile(publishing(port));

    assertThat(ports.conflictingPorts()).containsExactly(new Node.Port(Protocol.TCP, port));
    new ServerSocket(port).close();
  }

  /** The kernel's data plane waits for its thread, whose callbacks can request a reconciliation. */
  @Test
  void closesWhileAnotherThreadReconciles() {
    onKernelClose =
        () ->
            assertThat(CompletableFuture.supplyAsync(() -> ports.reconcile(publishing())))
                .succeedsWithin(Duration.ofSeconds(10));

    ports.close();

    onKernelClose = () -> {};
  }

  @Test
  void reservesPortWhileItIsPublished() throws IOException {
    int port = ReservedPorts.reserve();
    NodeNetworks desired = publishing(port);

    var _ = ports.reconcile(desired);

    assertThat(forwarded).isSameAs(desired);
    assertThat(ports.conflictingPorts()).isEmpty();
    assertThatThrownBy(() -> new ServerSocket(port)).isInstanceOf(BindException.class);

    var _ = ports.reconcile(publishing());

    try (ServerSocket free = new ServerSocket(port)) {
      assertThat(free.isBound()).isTrue();
    }
  }

  @Test
  void skipsAndReportsPortInUseByAnotherProcess() throws IOException {
    int free = ReservedPorts.reserve();
    try (ServerSocket other = new ServerSocket(0)) {
      var _ = ports.reconcile(publishing(other.getLocalPort(), free));

      assertThat(ports.conflictingPorts())
          .containsExactly(new Node.Port(Protocol.TCP, other.getLocalPort()));
      assertThat(forwarded).isEqualTo(publishing(free));
    }

    var _ = ports.reconcile(publishing(free));

    assertThat(ports.conflictingPorts()).isEmpty();
  }

  @Test
  void movesAPortBetweenAllAddressesAndALoopbackAddress() throws IOException {
    int port = ReservedPorts.reserve();
    var _ = ports.reconcile(publishing(port));

    var _ =
        ports.reconcile(
            publishing(
                List.of(new IngressPort(Protocol.TCP, port, 80, false, List.of("127.0.0.2")))));

    assertThat(ports.conflictingPorts()).isEmpty();
    new ServerSocket(port, 1, InetAddress.ofLiteral("127.0.0.1")).close();
    assertThatThrownBy(() -> new ServerSocket(port, 1, InetAddress.ofLiteral("127.0.0.2")))
        .isInstanceOf(BindException.class);

    var _ = ports.reconcile(publishing(port));

    assertThat(ports.conflictingPorts()).isEmpty();
  }

  @Test
  void leavesFileDescriptorsForTheRestOfTheDaemon() {
    int[] numbers =
        IntStream.generate(ReservedPorts::reserve).limit(MAX_DESCRIPTORS / 2 + 1).toArray();

    var _ = ports.reconcile(publishing(numbers));
    assertThat(ports.conflictingPorts())
        .containsExactly(new Node.Port(Protocol.TCP, numbers[numbers.length - 1]));
    NodeNetworkStatus healthy = NodeNetworkStatus.healthy(1500);
    assertThat(ports.addCondition(healthy).conditions())
        .extracting(Condition::type)
        .containsExactly(Condition.Type.OPEN_FILE_LIMIT);

    var _ = ports.reconcile(publishing(Arrays.copyOfRange(numbers, 1, numbers.length)));
    assertThat(ports.addCondition(healthy)).isEqualTo(healthy);
    assertThat(ports.conflictingPorts()).isEmpty();
  }
}
