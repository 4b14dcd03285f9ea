package dev.skep.controllers.network;

import static dev.skep.api.state.SpecModifier.networks;
import static dev.skep.api.state.SpecModifier.staticVip;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Task;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.network.AllocationController.Scope;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests that a service gets the static virtual IP from its spec, and that the address is not
 * allocated to anything else.
 */
class StaticVipAllocationTest {
  private static final AllocationController ALLOCATION = new AllocationController();

  private final ClusterFixture fixture = ClusterFixture.nodes("a", "b");

  StaticVipAllocationTest() {
    Network.Spec spec =
        new Network.Spec("overlay", false, false, false, Map.of(), List.of("10.9.0.0/24"));
    fixture.put(new Network(Metadata.of(Samples.id("net"), "net", Map.of()), spec));
  }

  private void allocate() {
    fixture.reconcile(ALLOCATION, Scope.CLUSTER);
  }

  private String virtualIp(String service) {
    return fixture
        .service(service)
        .allocatedEndpoint()
        .findAddress("net")
        .map(Ipv4::toString)
        .orElse("");
  }

  private Stream<String> addresses(String service) {
    return fixture
        .state()
        .tasksOfService(Samples.id(service))
        .flatMap(task -> task.addresses().stream())
        .map(Ipv4::toString);
  }

  private void addTask(String service, int slot) {
    fixture.put(
        Task.pending(
            Samples.id(service + "." + slot),
            Samples.id(service),
            fixture.service(service).revision(),
            slot,
            TaskState.RUNNING));
  }

  @Test
  void dynamicAllocationSkipsStaticVip() {
    fixture.service("web", 2, networks("net"));
    addTask("web", 1);
    addTask("web", 2);
    fixture.service("db", 1, staticVip("net", "10.9.0.3"));
    allocate();
    assertThat(virtualIp("db")).isEqualTo("10.9.0.3");
    assertThat(virtualIp("web")).isEqualTo("10.9.0.2");
    assertThat(addresses("web")).containsExactlyInAnyOrder("10.9.0.4", "10.9.0.5");
    fixture.assertSettled(ALLOCATION, Scope.CLUSTER);
  }

  @Test
  void setsWaitReasonWhileStaticVipIsHeldByTask() {
    fixture.service("web", 1, networks("net"));
    addTask("web", 1);
    allocate();
    fixture.service("db", 1, staticVip("net", "10.9.0.3"));
    addTask("db", 1);
    allocate();
    assertThat(virtualIp("db")).isEmpty();
    assertThat(fixture.waitReason(Samples.id("db.1")))
        .startsWith("address 10.9.0.3 in network net is still used");
    fixture.assertSettled(ALLOCATION, Scope.CLUSTER);

    fixture.removeService("web");
    fixture.apply(
        new dev.skep.api.state.Mutation.Delete(dev.skep.api.value.Kind.TASK, Samples.id("web.1")));
    allocate();
    assertThat(virtualIp("db")).isEqualTo("10.9.0.3");
    assertThat(fixture.waitReason(Samples.id("db.1"))).isEmpty();
  }

  @Test
  void changingStaticVipTriggersReallocationButUnsettingItDoesNot() {
    fixture.service("db", 1, staticVip("net", "10.9.0.3"));
    allocate();
    fixture.updateService("db", staticVip("net", "10.9.0.77"));
    allocate();
    assertThat(virtualIp("db")).isEqualTo("10.9.0.77");
    fixture.updateService("db", networks("net"));
    allocate();
    assertThat(virtualIp("db")).isEqualTo("10.9.0.77");
    fixture.assertSettled(ALLOCATION, Scope.CLUSTER);
  }
}
