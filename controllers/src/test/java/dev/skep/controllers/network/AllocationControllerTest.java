package dev.skep.controllers.network;

import static dev.skep.api.state.SpecModifier.ingressPort;
import static dev.skep.api.state.SpecModifier.networks;
import static dev.skep.api.state.SpecModifier.ports;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceEndpoint;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Protocol;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Plan;
import dev.skep.controllers.gc.TaskGcController;
import dev.skep.controllers.network.AllocationController.Scope;
import dev.skep.controllers.slots.SlotId;
import dev.skep.controllers.task.SchedulerController;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests the allocation of networks, virtual IPs and ports. See
 * docs/internals/swarm-semantics.md#networks.
 */
class AllocationControllerTest {
  private static final AllocationController ALLOCATION = new AllocationController();

  private static Network.Spec overlay(String... subnets) {
    return new Network.Spec("overlay", false, false, false, Map.of(), List.of(subnets));
  }

  private static Network network(String name, String... subnets) {
    return new Network(Metadata.of(Samples.id(name), name, Map.of()), overlay(subnets));
  }

  private static Node withAddress(Node node, String address) {
    return node.withStatus(new Node.Status(Node.State.READY, "", address));
  }

  private static ClusterFixture fixture(Network... networks) {
    ClusterFixture fixture = ClusterFixture.nodes();
    for (String name : List.of("a", "b", "c")) {
      fixture.node(name, node -> withAddress(node, "192.0.2.1"));
    }
    for (Network network : networks) {
      fixture.put(network);
    }
    return fixture;
  }

  private static ClusterFixture allocate(ClusterFixture fixture) {
    return fixture.reconcile(ALLOCATION, Scope.CLUSTER);
  }

  private static Network.Status status(ClusterFixture fixture, String name) {
    return fixture
        .state()
        .idByName(Kind.NETWORK, name)
        .flatMap(fixture.state()::network)
        .map(Network::status)
        .orElseThrow();
  }

  private static List<String> addresses(ClusterFixture fixture, String service) {
    return fixture
        .state()
        .tasksOfService(Samples.id(service))
        .sorted(java.util.Comparator.comparingInt(Task::slot))
        .map(task -> String.join(" ", task.addresses().stream().map(Ipv4::toString).toList()))
        .toList();
  }

  private static List<String> virtualIps(ClusterFixture fixture, String service) {
    return fixture.service(service).allocatedEndpoint().addresses().stream()
        .map(vip -> vip.network() + " " + vip.address())
        .toList();
  }

  private static List<Integer> publishedPorts(ClusterFixture fixture, String service) {
    return fixture.service(service).allocatedEndpoint().ports().stream()
        .map(PublishedPort::published)
        .toList();
  }

  private static ClusterFixture addTasks(ClusterFixture fixture, String service, int number) {
    for (int slot = 1; slot <= number; slot++) {
      Id id = Samples.id(service + "." + slot);
      Id revision = fixture.service(service).revision();
      fixture.put(Task.pending(id, Samples.id(service), revision, slot, TaskState.RUNNING));
    }
    return fixture;
  }

  @Test
  void ignoresTaskUpdateThatKeepsTheSameNode() {
    Task task =
        Task.pending(Samples.id("t"), Samples.id("web"), Samples.id("r"), 1, TaskState.RUNNING)
            .withAddresses(List.of(Ipv4.parse("10.0.1.2")));
    Task before = task.withNode(new Id(1, 2));
    Task after = task.withNode(new Id(1, 2));
    assertThat(after.holdsAddresses()).isTrue();
    assertThat(ALLOCATION.affectedKeys(new Change.Updated(before, after), fixture().state()))
        .isEmpty();
  }

  /** Ends the task of a published service while a node is absent, and returns its address. */
  private static String freeAddressWithout(ClusterFixture fixture, Runnable absence) {
    allocate(addTasks(fixture.service("old", 1, ports(ingressPort(80, 8080))), "old", 1));
    String address = addresses(fixture, "old").getFirst();
    fixture.placeTask(fixture.newestTask("old", 1), "a", TaskState.RUNNING);
    absence.run();
    allocate(fixture).assertSettled(ALLOCATION, Scope.CLUSTER);
    fixture.reportTask(fixture.newestTask("old", 1), TaskState.FAILED);
    fixture.apply(new Mutation.Delete(Kind.TASK, Samples.id("old.1")));
    return address;
  }

  private static List<String> publish(ClusterFixture fixture, String name, int port, int tasks) {
    allocate(addTasks(fixture.service(name, tasks, ports(ingressPort(80, port))), name, tasks));
    return Stream.concat(addresses(fixture, name).stream(), virtualIps(fixture, name).stream())
        .map(text -> text.replace("ingress ", ""))
        .toList();
  }

  @Test
  void ingressAddressIsNotReusedUntilANodeThatKnowsItHasReturned() {
    ClusterFixture fixture = fixture();
    String freed =
        freeAddressWithout(fixture, () -> fixture.node("c", Node.Departure.Kind.RESTART));

    assertThat(publish(fixture, "other", 8081, 2)).doesNotContain(freed);

    allocate(fixture.node("c", Node.State.READY));
    assertThat(publish(fixture, "later", 8082, 1)).contains(freed);
  }

  @Test
  void nodeThatIsDownRetainsItsAddressesOnlyWhileOthersAreFree() {
    ClusterFixture fixture = fixture(network("ingress", "10.9.0.0/28"));
    String freed = freeAddressWithout(fixture, () -> fixture.node("c", Node.State.DOWN));

    assertThat(publish(fixture, "other", 8081, 5)).doesNotContain(freed);
    assertThat(publish(fixture, "last", 8082, 2)).hasSize(3).contains(freed);
  }

  // ---- subnets and VNIs

  @Test
  void reservesFirstSubnetForIngressAndAllocatesOthersInOrder() {
    ClusterFixture fixture = allocate(fixture(network("one"), network("two")));
    assertThat(status(fixture, "one").subnets())
        .containsExactly(Network.Subnet.of(Cidr.parse("10.0.1.0/24")));
    assertThat(status(fixture, "one").subnets().getFirst().gateway()).hasToString("10.0.1.1");
    assertThat(status(fixture, "two").subnets().getFirst().range()).hasToString("10.0.2.0/24");
    fixture.service("web", 1, ports(ingressPort(80, 8080)));
    assertThat(status(allocate(fixture), "ingress").subnets().getFirst().range())
        .hasToString("10.0.0.0/24");
    fixture.assertSettled(ALLOCATION, Scope.CLUSTER);
  }

  @Test
  void skipsSubnetsThatContainNodeAddresses() {
    ClusterFixture fixture = fixture(network("one"), network("two"));
    for (String address : List.of("10.0.0.4", "10.0.1.9", "fd00::9", "node.example")) {
      fixture.node(address, node -> withAddress(node, address));
    }
    fixture.service("web", 1, ports(ingressPort(80, 8080)));

    allocate(fixture);

    assertThat(status(fixture, "ingress").subnets().getFirst().range()).hasToString("10.0.2.0/24");
    assertThat(status(fixture, "one").subnets().getFirst().range()).hasToString("10.0.3.0/24");
  }

  @Test
  void assignsUniqueVniToEachNetwork() {
    ClusterFixture fixture = allocate(fixture(network("one"), network("two"), network("three")));
    assertThat(Stream.of("one", "two", "three").map(name -> status(fixture, name).vni()))
        .containsExactlyInAnyOrder(4096, 4097, 4098);
  }

  @Test
  void userSpecifiedSubnetIsNotAllocatedToOtherNetworks() {
    ClusterFixture fixture = allocate(fixture(network("mine", "10.0.1.0/24"), network("other")));
    assertThat(status(fixture, "mine").subnets().getFirst().range()).hasToString("10.0.1.0/24");
    assertThat(status(fixture, "other").subnets().getFirst().range()).hasToString("10.0.2.0/24");
  }

  @Test
  void defersReuseOfSubnetAndVniOfRemovedNetwork() {
    ClusterFixture fixture = allocate(fixture(network("one"), network("two")));
    fixture.apply(new Mutation.Delete(Kind.NETWORK, Samples.id("two")));
    allocate(fixture.put(network("three")));
    assertThat(status(fixture, "three").subnets().getFirst().range()).hasToString("10.0.3.0/24");
    assertThat(status(fixture, "three").vni()).isEqualTo(4098);
    fixture.assertSettled(ALLOCATION, Scope.CLUSTER);
  }

  @Test
  void usesUserSpecifiedGatewayAndIpRange() {
    Network.Spec spec =
        new Network.Spec(
            "overlay",
            false,
            false,
            false,
            Map.of(),
            List.of("10.9.0.0/16"),
            List.of("10.9.0.200"),
            List.of("10.9.5.0/24"));
    ClusterFixture fixture =
        fixture(new Network(Metadata.of(Samples.id("mine"), "mine", Map.of()), spec));
    addTasks(fixture.service("web", 2, networks("mine")), "web", 2);
    allocate(fixture);
    assertThat(status(fixture, "mine").subnets().getFirst().gateway()).hasToString("10.9.0.200");
    assertThat(virtualIps(fixture, "web")).containsExactly("mine 10.9.5.0");
    assertThat(addresses(fixture, "web")).containsExactly("10.9.5.1", "10.9.5.2");
  }

  @Test
  void rejectsOverlappingSubnetAndNamesBothNetworks() {
    ClusterFixture fixture = allocate(fixture(network("one")));
    Plan overlap = Plan.of(List.of(new Mutation.Put(network("mine", "10.0.0.0/16"))));
    assertThat(fixture.tryCommit(overlap))
        .isEqualTo(
            new TransactionOutcome.Rejected(
                "subnet 10.0.0.0/16 of network mine overlaps with 10.0.1.0/24 of network one;"
                    + " choose a different subnet"));
  }

  @Test
  void reportsExhaustedPoolUntilSubnetIsReleased() {
    ClusterFixture fixture =
        allocate(
            fixture(network("one"), network("two"))
                .settings(spec -> pool(spec, "10.0.0.0/23", 24)));
    assertThat(fixture.waitReason(Samples.id("two")))
        .startsWith("no free /24 subnet in address pool 10.0.0.0/23; remove a network");
    fixture.assertSettled(ALLOCATION, Scope.CLUSTER);
    allocate(fixture.apply(new Mutation.Delete(Kind.NETWORK, Samples.id("one"))));
    assertThat(status(fixture, "two").subnets().getFirst().range()).hasToString("10.0.1.0/24");
    assertThat(fixture.waitReason(Samples.id("two"))).isEmpty();
  }

  @Test
  void usesNextPoolOnlyWhileEarlierPoolsAreFull() {
    ClusterFixture fixture =
        allocate(
            fixture(network("one")).settings(spec -> pool(spec, "172.20.0.0/23 10.5.0.0/23", 24)));
    for (String name : List.of("two", "three", "four")) {
      allocate(fixture.apply(new Mutation.Put(network(name))));
    }
    assertThat(List.of("one", "two", "three"))
        .map(name -> status(fixture, name).subnets().getFirst().range().toString())
        .containsExactly("172.20.1.0/24", "10.5.0.0/24", "10.5.1.0/24");
    assertThat(fixture.waitReason(Samples.id("four")))
        .startsWith("no free /24 subnet in address pool 172.20.0.0/23, 10.5.0.0/23;");

    allocate(fixture.apply(new Mutation.Delete(Kind.NETWORK, Samples.id("one"))));
    assertThat(status(fixture, "four").subnets().getFirst().range()).hasToString("172.20.1.0/24");
  }

  private static Cluster.Spec pool(Cluster.Spec spec, String pool, int size) {
    return spec.withAddressPools(List.of(pool.split(" "))).withSubnetSize(size);
  }

  // ---- addresses

  @Test
  void allocatesVirtualIpBeforeTaskAddresses() {
    ClusterFixture fixture =
        allocate(addTasks(fixture(network("net")).service("web", 2, networks("net")), "web", 2));
    assertThat(virtualIps(fixture, "web")).containsExactly("net 10.0.1.2");
    assertThat(addresses(fixture, "web")).containsExactly("10.0.1.3", "10.0.1.4");
    fixture.assertSettled(ALLOCATION, Scope.CLUSTER);
  }

  @Test
  void firstIngressVirtualIpIsFifthAddressInThreeNodeCluster() {
    ClusterFixture fixture = allocate(fixture().service("web", 1, ports(ingressPort(80, 8080))));
    assertThat(virtualIps(fixture, "web")).containsExactly("ingress 10.0.0.5");
    assertThat(status(fixture, "ingress").loadBalancers()).hasSize(3);
    fixture.assertSettled(ALLOCATION, Scope.CLUSTER);
  }

  @Test
  void serviceWithIngressPortGetsAddressOnEachNetwork() {
    ClusterFixture fixture =
        allocate(
            addTasks(
                fixture(network("net"))
                    .service("web", 1, networks("net"), ports(ingressPort(80, 8080))),
                "web",
                1));
    assertThat(virtualIps(fixture, "web")).hasSize(2).first().isEqualTo("net 10.0.1.2");
    assertThat(addresses(fixture, "web").getFirst()).matches("10\\.0\\.1\\.3 10\\.0\\.0\\.\\d");
  }

  @Test
  void dnsrrServiceHasNoVirtualIp() {
    ClusterFixture fixture =
        fixture(network("net")).service("web", 1, networks("net"), SpecModifier.dnsRoundRobin());
    allocate(addTasks(fixture, "web", 1));
    assertThat(virtualIps(fixture, "web")).isEmpty();
    assertThat(addresses(fixture, "web")).containsExactly("10.0.1.2");
  }

  @Test
  void doesNotScheduleTaskUntilAddressesAreAllocated() {
    ClusterFixture fixture =
        addTasks(fixture(network("net")).service("web", 1, networks("net")), "web", 1);
    assertThat(fixture.tasks("web")).containsExactly("1 new");
    SchedulerController scheduling = new SchedulerController();
    assertThat(fixture.plan(scheduling, SchedulerController.Scope.CLUSTER).mutations()).isEmpty();
    assertThat(allocate(fixture).tasks("web")).containsExactly("1 pending");
    assertThat(fixture.plan(scheduling, SchedulerController.Scope.CLUSTER).mutations())
        .isNotEmpty();
  }

  @Test
  void taskWithoutOverlayNetworksIsImmediatelyPending() {
    ClusterFixture fixture = addTasks(fixture().service("web", 1, networks("host")), "web", 1);
    assertThat(fixture.tasks("web")).containsExactly("1 pending");
    fixture.assertSettled(ALLOCATION, Scope.CLUSTER);
  }

  @Test
  void nodeKeepsLoadBalancerUntilItsLastTaskTerminates() {
    ClusterFixture fixture = fixture(network("net")).service("web", 2, networks("net"));
    allocate(fixture.tasks("web", "1 running@a", "2 running@b"));
    assertThat(status(fixture, "net").loadBalancers())
        .extracting(Network.LoadBalancer::node)
        .containsExactlyInAnyOrder(Samples.id("a"), Samples.id("b"));
    allocate(fixture.reportTask(fixture.newestTask("web", 1), TaskState.FAILED));
    assertThat(status(fixture, "net").loadBalancers())
        .extracting(Network.LoadBalancer::node)
        .containsExactly(Samples.id("b"));
    fixture.assertSettled(ALLOCATION, Scope.CLUSTER);
  }

  @Test
  void removingNodeReleasesItsLoadBalancers() {
    ClusterFixture fixture = fixture(network("net")).service("web", 1, networks("net"));
    allocate(fixture.tasks("web", "1 running@a"));
    fixture.apply(
        new Mutation.Delete(Kind.TASK, fixture.newestTask("web", 1).id()),
        new Mutation.Delete(Kind.NODE, Samples.id("a")));
    assertThat(status(fixture, "net").loadBalancers()).isEmpty();
    assertThat(fixture.state().networkUsage("net").allocatedCount()).isEqualTo(1);
  }

  // ---- leases

  static Stream<Arguments> taskStates() {
    return Stream.of(
        Arguments.of("1 running@a", false),
        Arguments.of("1 running@a -> shutdown", false),
        Arguments.of("1 pending", false),
        Arguments.of("1 pending -> shutdown", true),
        Arguments.of("1 failed@a", true),
        Arguments.of("1 shutdown@a -> shutdown", true),
        Arguments.of("1 orphaned@a -> shutdown", true));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("taskStates")
  void taskKeepsAddressUntilItCanNoLongerRun(String task, boolean released) {
    ClusterFixture fixture = fixture(network("net")).service("web", 1, networks("net"));
    fixture.tasks("web", task);
    assertThat(fixture.state().networkUsage("net").isAllocated(Ipv4.parse("10.0.1.3")))
        .isEqualTo(!released);
  }

  @Test
  void taskOnDownNodeKeepsAddressUntilReportedStopped() {
    ClusterFixture fixture = fixture(network("net")).service("web", 1, networks("net"));
    fixture.tasks("web", "1 running@a -> remove").node("a", Node.State.DOWN);
    SlotId slot = new SlotId(Samples.id("web"), 1);
    fixture.assertSettled(new TaskGcController(), slot);
    assertThat(fixture.state().networkUsage("net").isAllocated(Ipv4.parse("10.0.1.3"))).isTrue();
    fixture
        .reportTask(fixture.newestTask("web", 1), TaskState.SHUTDOWN)
        .reconcile(new TaskGcController(), slot);
    assertThat(fixture.tasks("web")).isEmpty();
    assertThat(fixture.state().networkUsage("net").isAllocated(Ipv4.parse("10.0.1.3"))).isFalse();
  }

  @Test
  void historyRetainsTasksThatMayStillRunOnDownNode() {
    ClusterFixture fixture = fixture(network("net")).service("web", 1, networks("net"));
    fixture.settings(spec -> spec.withTaskHistoryLimit(1));
    fixture.tasks("web", "1 running@a -> shutdown", "1 running@b").node("a", Node.State.DOWN);
    fixture.assertSettled(new TaskGcController(), new SlotId(Samples.id("web"), 1));
  }

  @Test
  void releasesPortsBeforeVirtualIpsDuringServiceRemoval() {
    ClusterFixture fixture =
        fixture(network("net")).service("web", 1, networks("net"), ports(ingressPort(80, 0)));
    allocate(fixture);
    assertThat(publishedPorts(fixture, "web")).containsExactly(30_000);
    fixture.removeService("web");
    assertThat(fixture.state().networkUsage("net").allocatedCount()).isEqualTo(1);
    assertThat(fixture.state().ingressPortOwner(Protocol.TCP, 30_000)).isEmpty();
    fixture.apply(new Mutation.Delete(Kind.SERVICE, Samples.id("web")));
    assertThat(fixture.state().networkUsage("net").allocatedCount()).isZero();
  }

  @Test
  void specChangeReleasesOnlyUnusedAddressesAndPorts() {
    ClusterFixture fixture =
        fixture(network("net"), network("old"))
            .service(
                "web", 1, networks("net", "old"), ports(ingressPort(80, 0), ingressPort(81, 0)));
    allocate(fixture);
    List<String> before = virtualIps(fixture, "web");
    allocate(fixture.updateService("web", networks("net"), ports(ingressPort(81, 0))));
    assertThat(virtualIps(fixture, "web")).containsExactly(before.getFirst(), before.getLast());
    assertThat(publishedPorts(fixture, "web")).containsExactly(30_001);
    assertThat(fixture.state().networkUsage("old").allocatedCount()).isZero();
    fixture.assertSettled(ALLOCATION, Scope.CLUSTER);
  }

  @Test
  void rejectsDuplicateAddress() {
    ClusterFixture fixture =
        addTasks(fixture(network("net")).service("web", 2, networks("net")), "web", 1);
    allocate(fixture);
    fixture.put(
        Task.pending(
            Samples.id("web.2"),
            Samples.id("web"),
            fixture.service("web").revision(),
            2,
            TaskState.RUNNING));
    Plan duplicate =
        Plan.of(
            List.of(
                new Mutation.AllocateTask(Samples.id("web.2"), List.of(Ipv4.parse("10.0.1.3")))));
    assertThat(fixture.tryCommit(duplicate))
        .isEqualTo(
            new TransactionOutcome.Rejected("address 10.0.1.3 of network net is already in use"));
  }

  // ---- exhaustion

  @Test
  void makesTaskWaitUntilFullNetworkHasFreeAddress() {
    ClusterFixture fixture =
        fixture(network("net", "10.7.0.0/29")).service("web", 6, networks("net"));
    allocate(addTasks(fixture, "web", 6));
    assertThat(addresses(fixture, "web"))
        .containsExactly("10.7.0.3", "10.7.0.4", "10.7.0.5", "10.7.0.6", "", "");
    assertThat(fixture.waitReason(Samples.id("web.5")))
        .isEqualTo(
            "network net has no free IP addresses (5 of 5 in use); remove or scale down a service"
                + " on this network, or use a network with a larger subnet");
    assertThat(fixture.events())
        .last()
        .asString()
        .startsWith("AddressesExhausted web: network net");
    fixture.assertSettled(ALLOCATION, Scope.CLUSTER);
    Task first = fixture.oldestTask("web", 1);
    fixture.apply(new Mutation.SetDesiredState(first.id(), TaskState.REMOVE));
    allocate(fixture);
    assertThat(addresses(fixture, "web")).contains("10.7.0.3").last().isEqualTo("");
    assertThat(fixture.waitReason(Samples.id("web.5"))).isEmpty();
    assertThat(fixture.waitReason(Samples.id("web.6"))).isNotEmpty();
  }

  @Test
  void largerIngressNetworkHasAddressesForThousandsOfTasks() {
    ClusterFixture fixture = fixture(network("ingress", "10.1.0.0/16"));
    fixture.service("web", 2_500, ports(ingressPort(80, 8080)));
    addTasks(fixture, "web", 2_500);
    for (int plans = 0; plans < 2; plans++) {
      allocate(fixture);
    }
    assertThat(addresses(fixture, "web")).hasSize(2_500).doesNotHaveDuplicates();
    fixture.assertSettled(ALLOCATION, Scope.CLUSTER);
  }

  @Test
  void clearsNetworkWaitReasonWhenNodeWithoutAddressIsRemoved() {
    ClusterFixture fixture = fixture().settings(spec -> pool(spec, "10.0.0.0/24", 29));
    allocate(addTasks(fixture.service("web", 1, ports(ingressPort(80, 8080))), "web", 1));
    allocate(fixture.node("d", node -> node));
    Id ingress = fixture.state().idByName(Kind.NETWORK, "ingress").orElseThrow();
    assertThat(fixture.waitReason(ingress)).endsWith("nodes without a load balancer address: 1");

    fixture.apply(new Mutation.Delete(Kind.NODE, Samples.id("d")));
    assertThat(fixture.waitReason(ingress)).isEmpty();
    fixture.assertSettled(ALLOCATION, Scope.CLUSTER);
  }

  // ---- ports

  @Test
  void assignsLowestFreeDynamicPortPerProtocol() {
    ClusterFixture fixture = fixture();
    PublishedPort udp = new PublishedPort(Protocol.UDP, 53, 0, PublishMode.INGRESS);
    fixture.service("taken", 1, ports(ingressPort(80, 30_001)));
    fixture.service("hosts", 1, SpecModifier.hostPort(30_002));
    fixture.service("web", 1, ports(ingressPort(80, 0), ingressPort(81, 0), udp));
    allocate(fixture);
    assertThat(publishedPorts(fixture, "web")).containsExactly(30_000, 30_003, 30_000);
    fixture.assertSettled(ALLOCATION, Scope.CLUSTER);
  }

  @Test
  @Timeout(30)
  void assignsTheWholeDynamicRangeToOneService() {
    PublishedPort[] all =
        IntStream.rangeClosed(1, 2_768)
            .mapToObj(target -> ingressPort(target, 0))
            .toArray(PublishedPort[]::new);
    ClusterFixture fixture = fixture();

    allocate(fixture.service("web", 1, ports(all)));

    assertThat(publishedPorts(fixture, "web"))
        .isEqualTo(IntStream.rangeClosed(30_000, 32_767).boxed().toList());
  }

  @Test
  void setsTaskWaitReasonWhenDynamicPortsAreExhausted() {
    ClusterFixture fixture = fixture();
    PublishedPort[] all =
        IntStream.rangeClosed(PublishedPort.FIRST_DYNAMIC_PORT, PublishedPort.LAST_DYNAMIC_PORT)
            .mapToObj(port -> ingressPort(1, port))
            .toArray(PublishedPort[]::new);
    fixture.service("greedy", 1, ports(all)).service("web", 1, ports(ingressPort(80, 0)));
    allocate(addTasks(fixture, "web", 1));
    assertThat(fixture.waitReason(Samples.id("web.1")))
        .isEqualTo(
            "no free port in the range 30000-32767; specify the published port, or remove a service"
                + " that uses this range");
    allocate(fixture.removeService("greedy"));
    assertThat(publishedPorts(fixture, "web")).containsExactly(30_000);
  }

  @ParameterizedTest
  @CsvSource({"8080, false", "0, false"})
  void addingFirstIngressPortReplacesTasksButChangingItDoesNot(
      int published, boolean replacesTasks) {
    var spec = SpecModifier.applyAll(Samples.spec("web", 1), ports(ingressPort(80, 9000)));
    assertThat(
            SpecModifier.applyAll(spec, ports(ingressPort(80, published))).hasSameTaskConfig(spec))
        .isEqualTo(!replacesTasks);
    assertThat(Samples.spec("web", 1).hasSameTaskConfig(spec)).isFalse();
  }

  @Test
  void allocatedEndpointMatchesOnlyItsOriginalSpec() {
    var spec = SpecModifier.applyAll(Samples.spec("web", 1), ports(ingressPort(80, 0)));
    ServiceEndpoint endpoint =
        new ServiceEndpoint(
            List.of(new ServiceEndpoint.VirtualAddress("ingress", Ipv4.parse("10.0.0.5"))),
            List.of(ingressPort(80, 30_000)));
    assertThat(endpoint.satisfies(spec)).isTrue();
    assertThat(
            endpoint.satisfies(
                SpecModifier.applyAll(spec, ports(ingressPort(80, 0), ingressPort(81, 30_000)))))
        .isFalse();
    assertThat(endpoint.satisfies(SpecModifier.applyAll(spec, ports(ingressPort(80, 9000)))))
        .isFalse();
  }
}
