package dev.skep.net;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Network;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Endpoint;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/**
 * The service under test has three tasks: one on the local host, one on host b and one on host c.
 */
class PeerProbingDataPlaneTest {
  private final FakeDataPlane kernel = new FakeDataPlane();
  private final Set<String> reachable = new HashSet<>(Set.of("b", "c"));
  private final Set<String> pinged = new HashSet<>();
  private final PeerProbingDataPlane probing = new PeerProbingDataPlane(kernel, this::ping);

  PeerProbingDataPlaneTest() {
    probing.reconcile(networks());
  }

  private static final class FakeDataPlane implements DataPlane {
    private NodeNetworks applied = new NodeNetworks(0, 0, List.of());
    private CompletableFuture<Drift> response =
        CompletableFuture.completedFuture(new Drift(0, 0, 0));
    private int calls;

    @Override
    public CompletionStage<Drift> reconcile(NodeNetworks desired) {
      applied = desired;
      calls++;
      return response;
    }

    List<String> serving() {
      return tasks(Backend.State.SERVING);
    }

    List<String> tasks(Backend.State state) {
      return applied.overlays().getFirst().services().getFirst().tasks().stream()
          .filter(task -> task.state() == state)
          .map(Backend::name)
          .toList();
    }

    @Override
    public void close() {}
  }

  private Set<String> ping(Set<String> hosts) {
    pinged.addAll(hosts);
    Set<String> responding = new HashSet<>(hosts);
    responding.retainAll(reachable);
    return responding;
  }

  private static NodeNetworks networks() {
    Network.Subnet subnet = Network.Subnet.of(Cidr.parse("10.0.1.0/24"));
    Ipv4 first = subnet.gateway().plus(10);
    List<Backend> tasks =
        List.of(task("on-a", first), task("on-b", first.plus(1)), task("on-c", first.plus(2)));
    return new NodeNetworks(
        7,
        4789,
        List.of(
            new Overlay(
                new Id(1, 1),
                "front",
                4097,
                List.of(subnet),
                subnet.gateway().plus(1),
                false,
                null,
                0,
                List.of(
                    new Endpoint(first.plus(1), "b"),
                    new Endpoint(first.plus(2), "c"),
                    new Endpoint(subnet.gateway().plus(2), "host-without-tasks")),
                List.of(new Service(new Id(1, 2), "web", List.of(), null, List.of(), tasks)),
                false,
                List.of())));
  }

  private static Backend task(String name, Ipv4 address) {
    return new Backend(new Id(2, address.hashCode()), name, "", address, Backend.State.SERVING, "");
  }

  @Test
  void drainsUnreachableHostWhileManagersAreUnavailable() {
    probing.probePeers(() -> false);
    reachable.remove("b");
    probing.probePeers(() -> false);
    assertThat(kernel.serving())
        .as("probes are ignored while a manager is connected")
        .containsExactly("on-a", "on-b", "on-c");

    probing.probePeers(() -> true);
    assertThat(kernel.serving()).containsExactly("on-a", "on-c");
    assertThat(kernel.tasks(Backend.State.DRAINING))
        .as("existing connections are kept")
        .containsExactly("on-b");
    probing.reconcile(networks());
    assertThat(kernel.serving())
        .as("after the agent reconciles again")
        .containsExactly("on-a", "on-c");

    reachable.add("b");
    probing.probePeers(() -> true);
    assertThat(kernel.serving()).containsExactly("on-a", "on-b", "on-c");
  }

  @Test
  void restoresBackendsWhenManagerReconnects() {
    probing.probePeers(() -> false);
    reachable.clear();
    probing.probePeers(() -> true);
    assertThat(kernel.serving()).containsExactly("on-a");

    probing.probePeers(() -> false);
    assertThat(kernel.serving()).containsExactly("on-a", "on-b", "on-c");
  }

  @Test
  void discardsProbeResultWhenManagerReconnectsDuringProbe() {
    probing.probePeers(() -> false);
    reachable.clear();
    boolean[] checked = new boolean[1];

    probing.probePeers(() -> {
      boolean first = !checked[0];
      checked[0] = true;
      return first;
    });
    assertThat(kernel.serving()).containsExactly("on-a", "on-b", "on-c");
  }

  @Test
  void serializesReconcileCallsSoLatestStateIsAppliedLast() {
    kernel.response = new CompletableFuture<>();
    probing.reconcile(networks());
    int callsBefore = kernel.calls;

    probing.reconcile(networks());
    assertThat(kernel.calls).isEqualTo(callsBefore);
    kernel.response.cancel(false);
    assertThat(kernel.calls).isEqualTo(callsBefore + 1);
  }

  @Test
  void doesNotDrainHostThatNeverRespondedToPing() {
    reachable.remove("c");
    probing.probePeers(() -> false);

    probing.probePeers(() -> true);
    assertThat(kernel.serving()).containsExactly("on-a", "on-b", "on-c");
  }

  @Test
  void pingsEachHostOnceWhileManagerIsConnected() {
    reachable.remove("c");
    probing.probePeers(() -> false);
    assertThat(pinged).containsExactlyInAnyOrder("b", "c");
    pinged.clear();

    probing.probePeers(() -> false);
    assertThat(pinged).isEmpty();
  }
}
