package dev.skep.controllers.network;

import static dev.skep.api.state.SpecModifier.networks;
import static dev.skep.api.state.SpecModifier.volume;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.controllers.ClusterFixture;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the late reuse of addresses, and the addresses and names that slots keep. */
class StableIdentityTest {
  private final ClusterFixture cluster = ClusterFixture.nodes("a", "b");

  private void create(String subnet, boolean attachable) {
    Network.Spec spec =
        new Network.Spec("overlay", attachable, false, false, Map.of(), List.of(subnet));
    cluster
        .put(new Network(Metadata.of(Samples.id("net"), "net", Map.of()), spec))
        .service(
            "db", 2, networks("net"), volume("data-{{.Task.Slot}}"), hostname("db-{{.Task.Slot}}"))
        .service("web", 1, networks("net"));
  }

  private void createFinalized(String subnet) {
    cluster.finalizeUpgrade();
    create(subnet, false);
  }

  private static SpecModifier hostname(String name) {
    return spec ->
        spec.withTask(spec.task().withContainer(spec.task().container().withHostname(name)));
  }

  private Task start(String service, int slot) {
    cluster.tasks(service, slot + " running@a");
    allocate();
    return cluster.newestTask(service, slot);
  }

  private void allocate() {
    cluster.reconcile(new AllocationController(), AllocationController.Scope.CLUSTER);
  }

  private Ipv4 stop(Task task) {
    cluster.reportTask(task, TaskState.FAILED).apply(new Mutation.Delete(Kind.TASK, task.id()));
    return task.addresses().getFirst();
  }

  private List<Ipv4> restartWeb(int times) {
    List<Ipv4> used = new ArrayList<>();
    for (int i = 0; i < times; i++) {
      used.add(stop(start("web", 1)));
    }
    return used;
  }

  private Network.Status status() {
    return cluster.state().networkByName("net").map(Network::status).orElseThrow();
  }

  private int freeAddresses() {
    return (int) status().capacity() - cluster.state().networkUsage("net").allocatedCount();
  }

  @Test
  void reusesAnAddressAfterAllOtherFreeOnes() {
    createFinalized("10.1.0.0/28");
    start("db", 1);
    Task old = start("web", 2);
    restartWeb(freeAddresses());
    Ipv4 freed = stop(old);
    cluster.newLeader();

    assertThat(restartWeb(freeAddresses())).doesNotHaveDuplicates().endsWith(freed);
  }

  @Test
  void reusesAVirtualIpLast() {
    createFinalized("10.1.0.0/28");
    start("db", 1);
    Ipv4 freed = cluster.service("web").allocatedEndpoint().findAddress("net").orElseThrow();
    cluster.updateService("web", SpecModifier.dnsRoundRobin());

    assertThat(restartWeb(freeAddresses())).doesNotHaveDuplicates().endsWith(freed);
  }

  @Test
  void replacementGetsTheAddressOfItsSlotAfterALongWait() {
    createFinalized("10.1.0.0/28");
    Task old = start("db", 1);
    cluster.tasks("db", "1 pending");
    Ipv4 kept = stop(old);
    assertThat(restartWeb(30)).doesNotContain(kept);

    cluster.placeTask(cluster.newestTask("db", 1), "b", TaskState.RUNNING);

    assertThat(cluster.newestTask("db", 1).addresses()).containsExactly(kept);
    assertThat(cluster.state().networkUsage("net").isAllocated(kept)).isTrue();
  }

  @Test
  void slotsKeepTheirAddressesWithoutTasks() {
    createFinalized("10.1.0.0/28");
    Ipv4 first = stop(start("db", 1));
    Ipv4 second = stop(start("db", 2));
    restartWeb(30);

    assertThat(start("db", 2).addresses()).containsExactly(second);
    assertThat(start("db", 1).addresses()).containsExactly(first);
  }

  @Test
  void slotKeepsItsNewAddressAfterTakingOverFromALostNode() {
    createFinalized("10.1.0.0/28");
    stop(start("db", 1));
    Task lost = start("db", 1);
    cluster.node("a", Node.State.DOWN).tasks("db", "1 running@b");
    Task successor = cluster.newestTask("db", 1);
    assertThat(successor.addresses()).isNotEqualTo(lost.addresses());

    cluster.reportTask(successor, TaskState.FAILED).node("a", Node.State.READY);
    Ipv4 former = stop(lost);

    assertThat(start("db", 1).addresses()).isEqualTo(successor.addresses());
    assertThat(restartWeb(freeAddresses())).contains(former);
  }

  @Test
  void fullNetworkUsesAKeptAddress() {
    createFinalized("10.1.0.0/29");
    start("web", 1);
    Ipv4 kept = stop(start("db", 1));

    assertThat(start("web", 2).addresses()).containsExactly(kept);
  }

  @Test
  void attachableNetworkKeepsRoomForTheBlocksOfNewNodes() {
    cluster.finalizeUpgrade();
    create("10.1.0.0/24", true);
    for (int slot = 2; slot < 40; slot++) {
      start("web", slot);
      restartWeb(5);
    }
    for (String name : List.of("c", "d", "e", "f")) {
      cluster.node(
          name,
          it -> it.withDescription(it.description().withFeatureLevel(FeatureLevel.supported())));
    }
    allocate();

    assertThat(status().standaloneBlocks()).hasSize(6);
  }

  @Test
  void historyIsBoundedAndKeepsTheAddressesOfSlots() {
    createFinalized("10.1.0.0/16");
    Ipv4 kept = stop(start("db", 1));
    restartWeb(Network.Status.MAX_RELEASED + 10);

    assertThat(status().released()).hasSize(Network.Status.MAX_RELEASED);
    assertThat(start("db", 1).addresses()).containsExactly(kept);
  }

  @Test
  void recordsNothingAtTheFirstFeatureLevel() {
    create("10.1.0.0/28", false);
    stop(start("db", 1));

    assertThat(status().released()).isEmpty();
  }

  @Test
  void nodesKnowTheHostnamesOfSlotsWithoutARunningTask() {
    create("10.1.0.0/28", false);
    start("web", 1);
    cluster.tasks("db", "3 pending");

    NodeNetworks networks = ClusterNetworks.of(cluster.state()).forNode(Samples.id("a"));

    assertThat(networks.overlays().getFirst().services())
        .extracting(NodeNetworks.Service::slots)
        .containsExactlyInAnyOrder(new NodeNetworks.SlotNames(List.of("db-", ""), 3, true), null);
  }
}
