package dev.skep.admission.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.applyset.ApplyOptions;
import dev.skep.admission.applyset.ApplySetAdmission;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.node.ClusterAdmission;
import dev.skep.admission.node.NewNode;
import dev.skep.admission.node.NodeAdmission;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.api.Id;
import dev.skep.api.engine.OverlayOptions;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.ServiceEndpoint;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.Task;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Protocol;
import dev.skep.api.value.TaskState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests standalone network operations and the check that a network has enough IP addresses for a
 * request.
 */
class NetworkAdmissionTest {
  private static Network.Spec spec(
      List<String> subnets, List<String> gateways, List<String> ranges) {
    return new Network.Spec("overlay", false, false, false, Map.of(), subnets, gateways, ranges);
  }

  private static DesiredNetwork network(String name, String... subnets) {
    return new DesiredNetwork(name, Map.of(), false, spec(List.of(subnets), List.of(), List.of()));
  }

  private static AdmissionFixture.Operation create(DesiredNetwork desired) {
    return (state, request) -> NetworkAdmission.create(state, request, desired);
  }

  private static AdmissionFixture.Operation remove(String name) {
    return (state, request) -> NetworkAdmission.remove(state, request, name);
  }

  private static AdmissionFixture cluster(int nodes) {
    List<Mutation> mutations = new ArrayList<>(List.of(new Mutation.Put(Samples.cluster())));
    for (int i = 0; i < nodes; i++) {
      mutations.add(new Mutation.Put(Samples.node("n" + i)));
    }
    return AdmissionFixture.with(mutations.toArray(Mutation[]::new));
  }

  @Test
  void createsNetworkAndRejectsDuplicateName() {
    AdmissionFixture fixture = cluster(1);
    assertThat(AdmissionFixture.describeChanges(fixture.request(create(network("web")))))
        .containsExactly("network web created");
    assertThat(fixture.rejection(create(network("web"))))
        .isEqualTo(new Rejection.NetworkExists("web"));
    assertThat(fixture.rejection(create(network("host"))))
        .isEqualTo(new Rejection.NetworkExists("host"));
  }

  @Test
  void ingressNetworkCanBeReplacedOnlyWhileUnused() {
    AdmissionFixture fixture = cluster(1);
    fixture.request(create(network("ingress")));
    fixture.and(
        Samples.create(
            SpecModifier.applyAll(
                Samples.spec("app", 1), SpecModifier.ports(SpecModifier.ingressPort(80, 80)))));
    assertThat(fixture.rejection(remove("ingress")).message())
        .startsWith("ingress network cannot be removed because service ");
    fixture.and(List.of(new Mutation.Delete(Kind.SERVICE, fixture.service("app").id())));
    fixture.request(remove("ingress"));
    fixture.request(create(network("ingress", "10.1.0.0/16")));
    assertThat(fixture.state().addressBlocks().map(block -> block.range().toString()))
        .containsExactly("10.1.0.0/16");
  }

  @ParameterizedTest(name = "{0}")
  @ValueSource(strings = {"fd00::/64", "10.1.0.0", "10.1.0.0/33", "10.1.0.0/30", "nonsense"})
  void rejectsInvalidOrTooSmallSubnet(String subnet) {
    assertThat(cluster(1).rejection(create(network("web", subnet))).message())
        .contains("subnet " + subnet);
  }

  @ParameterizedTest(name = "{0}, {1}: {2}")
  @CsvSource({
    "10.2.0.1, 10.1.0.0/24, no matching subnet for gateway 10.2.0.1",
    "10.1.0.0, 10.1.0.0/24, gateway 10.1.0.0 is the first or last address of 10.1.0.0/16",
    "10.1.0.9, 10.2.0.0/24, no matching subnet for range 10.2.0.0/24"
  })
  void rejectsGatewayOrRangeOutsideUsableSubnet(String gateway, String range, String problem) {
    Network.Spec spec = spec(List.of("10.1.0.0/16"), List.of(gateway), List.of(range));
    DesiredNetwork desired = new DesiredNetwork("web", Map.of(), false, spec);
    assertThat(cluster(1).rejection(create(desired)).message())
        .isEqualTo("network web: " + problem);
  }

  private static DesiredNetwork withOption(String option, String value) {
    return new DesiredNetwork(
        "web",
        Map.of(),
        false,
        new Network.Spec("overlay", false, false, false, Map.of(option, value), List.of()));
  }

  private static AdmissionFixture.Operation applyInSet(DesiredNetwork network) {
    DesiredObjects desired = DesiredObjects.of(network);
    return (state, request) ->
        ApplySetAdmission.apply(
            state,
            request,
            desired,
            StagedPayloads.none(),
            new ApplyOptions(Optional.of("prod"), false, List.of()));
  }

  private static AdmissionFixture.Operation applyInStack(DesiredNetwork network) {
    DesiredStack desired =
        AdmissionFixture.stack(List.of(), List.of(network), List.of(), List.of());
    return AdmissionFixture.applyOperation(desired, StagedPayloads.none());
  }

  @ParameterizedTest(name = "{0}={1}")
  @CsvSource(
      delimiter = '|',
      value = {
        "com.docker.network.driver.overlay.vxlanid_list | 4100 | the cluster allocates VXLAN IDs",
        "com.docker.network.driver.mtu | much | must be a number of bytes between 68 and 65535, not"
            + " 'much'",
        "com.docker.network.driver.mtu | 67 | must be a number of bytes between 68 and 65535, not"
            + " '67'",
        "mtu | 1400 | the overlay driver has no option 'mtu'; the supported options are encrypted"
      })
  void rejectsUnsupportedDriverOptionRegardlessOfHowNetworkIsCreated(
      String option, String value, String problem) {
    DesiredNetwork web = withOption(option, value);
    assertThat(List.of(create(web), applyInSet(web), applyInStack(web)))
        .allSatisfy(request ->
            assertThat(cluster(1).rejection(request).message())
                .startsWith("network web: ")
                .contains(problem));
  }

  @Test
  void rejectsUnsupportedDriverRegardlessOfHowNetworkIsCreated() {
    Network.Spec spec =
        new Network.Spec("macvlan", false, false, false, Map.of("parent", "eth0"), List.of());
    DesiredNetwork lan = new DesiredNetwork("lan", Map.of(), false, spec);
    assertThat(List.of(create(lan), applyInSet(lan), applyInStack(lan)))
        .allSatisfy(request ->
            assertThat(cluster(1).rejection(request).message())
                .startsWith("network lan: driver macvlan is not supported"));
  }

  @Test
  void rejectsStackNetworkWithPredefinedName() {
    assertThat(cluster(1).rejection(applyInStack(network("host"))).message())
        .endsWith("reference it with 'external: true'");
  }

  private static Mutation reportNetwork(String node, NodeNetworkStatus status) {
    return new Mutation.DescribeNode(
        Samples.id(node), Samples.node(node).description().withNetwork(status));
  }

  private static Mutation withoutWireGuard(String node) {
    return reportNetwork(
        node, NodeNetworkStatus.healthy(1500).withEncryptionError("load the module"));
  }

  @Test
  void encryptedNetworkNeedsOneNodeWithWireGuard() {
    DesiredNetwork web = withOption("encrypted", "");
    List<AdmissionFixture.Operation> requests =
        List.of(create(web), applyInSet(web), applyInStack(web));
    assertThat(requests)
        .allSatisfy(request -> {
          AdmissionFixture fixture = cluster(2);
          fixture.and(List.of(withoutWireGuard("n0")));
          assertThat(fixture.admits(request)).isTrue();
        });
    AdmissionFixture fixture = cluster(1);
    fixture.and(List.of(withoutWireGuard("n0")));
    assertThat(requests)
        .allSatisfy(request ->
            assertThat(fixture.rejection(request).message())
                .isEqualTo(
                    "network web is encrypted, but no node supports encryption; node n0: load the module"));
  }

  @Test
  void clusterWideEncryptionNeedsWireGuardOnEveryNodeThatIsNotDown() {
    AdmissionFixture.Operation encrypt =
        (state, request) ->
            ClusterAdmission.update(
                state,
                request,
                cluster -> cluster.withSpec(cluster.spec().withEncryptNetworks(true)));
    AdmissionFixture fixture = cluster(2);
    fixture.and(List.of(withoutWireGuard("n1")));
    assertThat(fixture.rejection(encrypt).message())
        .isEqualTo(
            "cannot encrypt all networks, because 1 node does not support encryption; node n1: load the module");

    fixture.and(
        List.of(
            new Mutation.ReportNode(Samples.id("n1"), new Node.Status(Node.State.DOWN, "", ""))));
    fixture.request(encrypt);
    assertThat(fixture.state().settings().encryptNetworks()).isTrue();
  }

  @Test
  void warnsAboutSubnetThatOverlapsARoute() {
    AdmissionFixture fixture = cluster(2);
    fixture.and(
        List.of(
            reportNetwork(
                "n1",
                NodeNetworkStatus.healthy(1500).withRoutes(List.of(Cidr.parse("10.8.0.0/16"))))));
    assertThat(fixture.request(create(network("clear", "10.9.0.0/24"))).warnings()).isEmpty();
    assertThat(fixture.request(create(network("web", "10.8.1.0/24"))).warnings())
        .singleElement()
        .satisfies(warning ->
            assertThat(warning.message())
                .startsWith(
                    "subnet 10.8.1.0/24 of network web overlaps with 10.8.0.0/16, which node n1 already uses"));
  }

  @ParameterizedTest
  @CsvSource({
    "UDP, 4789, INGRESS, false",
    "UDP, 7946, HOST, false",
    "UDP, 4790, HOST, true",
    "TCP, 4789, INGRESS, true",
    "TCP, 2377, INGRESS, false",
    "TCP, 2378, HOST, false",
    "TCP, 2380, INGRESS, false",
    "UDP, 2377, INGRESS, true"
  })
  void rejectsPublishedPortThatTheClusterNeeds(
      Protocol protocol, int published, PublishedPort.PublishMode mode, boolean admitted) {
    ServiceSpec app =
        Samples.spec("app", 1).withPorts(List.of(new PublishedPort(protocol, 53, published, mode)));
    AdmissionFixture fixture =
        AdmissionFixture.with(
            new Mutation.Put(Samples.cluster()),
            new Mutation.Put(
                Samples.node("manager")
                    .withRole(Node.Role.MANAGER)
                    .withManager(new Node.Manager("10.0.0.1:2377", "10.0.0.1:2378"))),
            new Mutation.Put(
                Samples.node("worker")
                    .withStandby(new Node.Manager("[fd00::2]:2379", "[fd00::2]:2380"))));
    assertThat(fixture.admits((state, request) -> ServiceAdmission.create(state, request, app)))
        .isEqualTo(admitted);
  }

  @Test
  void rejectsDataPathAddressOfAnotherFamily() {
    AdmissionFixture fixture = cluster(1);
    fixture.and(
        List.of(
            new Mutation.DescribeNode(
                Samples.id("n0"),
                Samples.node("n0").description().withDataPathAddress("192.0.2.1"))));
    NodeAdmission.checkDataPathFamily(fixture.state(), "192.0.2.4");
    NodeAdmission.checkDataPathFamily(fixture.state(), "node-4.example");
    assertThatThrownBy(() -> NodeAdmission.checkDataPathFamily(fixture.state(), "fd00::4"))
        .hasMessageContaining("fd00::4 is an IPv6 address, but the cluster uses IPv4")
        .hasMessageContaining("--data-path-addr");
  }

  @ParameterizedTest(name = "{0} replicas")
  @CsvSource({"1978, true", "1979, false"})
  void expectsLargerSubnetAndBlocksForNewAttachableNetwork(long replicas, boolean admitted) {
    AdmissionFixture fixture = cluster(2);
    Network.Spec spec = new Network.Spec("overlay", true, false, false, Map.of(), List.of());
    fixture.request(create(new DesiredNetwork("web", Map.of(), false, spec)));
    ServiceSpec app = SpecModifier.networks("web").apply(Samples.spec("app", replicas));
    assertThat(fixture.admits((state, request) -> ServiceAdmission.create(state, request, app)))
        .isEqualTo(admitted);
  }

  @Test
  void storesMtuOption() {
    AdmissionFixture fixture = cluster(1);
    fixture.request(create(withOption(OverlayOptions.MTU, "1400")));
    assertThat(fixture.state().resources(Kind.NETWORK))
        .singleElement()
        .extracting(network -> ((Network) network).spec().options())
        .isEqualTo(Map.of(OverlayOptions.MTU, "1400"));
  }

  @Test
  void rejectsOverlappingSubnetAndNamesBothNetworks() {
    AdmissionFixture fixture = cluster(1);
    fixture.request(create(network("one", "10.1.0.0/16")));
    assertThat(fixture.rejection(create(network("two", "10.1.4.0/24"))).message())
        .isEqualTo(
            "subnet 10.1.4.0/24 of network two overlaps with 10.1.0.0/16 of network one; choose a"
                + " different subnet");
    assertThat(fixture.rejection(create(network("two", "10.0.0.0/24"))).message())
        .contains("of network ingress");
    assertThat(fixture.rejection(create(network("two", "10.3.0.0/24", "10.3.0.0/16"))).message())
        .startsWith("network two: multiple subnets (10.3.0.0/24, 10.3.0.0/16) are not supported");
  }

  @ParameterizedTest(name = "pool {0}, subnet size /{1}")
  @CsvSource({
    "fd00::/8, 24",
    "10.0.0.0, 24",
    "10.0.0.0/16, 8",
    "10.0.0.0/8, 30",
    "10.0.0.0/8 nonsense, 24",
    "10.0.0.0/8 10.1.0.0/16, 24",
    "10.0.0.0/8 172.16.0.0/28, 24"
  })
  void rejectsInvalidAddressPoolOrSubnetSize(String pool, int size) {
    Cluster.Spec spec =
        Cluster.Spec.defaults().withAddressPools(List.of(pool.split(" "))).withSubnetSize(size);
    assertThat(AdmissionFixture.empty().rejection(initialize(spec)).message())
        .contains("address pool");
  }

  @ParameterizedTest
  @ValueSource(ints = {80, 1023, 49152})
  void rejectsPrivilegedOrEphemeralDataPathPort(int port) {
    assertThat(
            AdmissionFixture.empty()
                .rejection(initialize(Cluster.Spec.defaults().withDataPathPort(port)))
                .message())
        .isEqualTo("invalid data path port " + port + ": must be between 1024 and 49151");
  }

  @ParameterizedTest
  @CsvSource({
    "80, invalid encryption port 80: must be between 1024 and 49151",
    "4789, the data path port and the encryption port are both 4789; choose different ports"
  })
  void rejectsUnusableEncryptionPort(int port, String message) {
    assertThat(
            AdmissionFixture.empty()
                .rejection(initialize(Cluster.Spec.defaults().withEncryptionPort(port)))
                .message())
        .isEqualTo(message);
  }

  private static AdmissionFixture.Operation initialize(Cluster.Spec spec) {
    return (state, request) ->
        NodeAdmission.initialize(
            state,
            request,
            spec,
            Samples.cluster().trust(),
            new NewNode(
                Samples.id("n"),
                Node.Role.MANAGER,
                Node.Availability.ACTIVE,
                Node.Description.unknown("n"),
                Optional.empty()));
  }

  @Test
  void rejectsRemovalOfNetworkInUse() {
    AdmissionFixture fixture = cluster(1);
    fixture.request(create(network("web")));
    fixture.and(
        Samples.create(
            SpecModifier.applyAll(Samples.spec("app", 1), SpecModifier.networks("web"))));
    Id network = fixture.state().idByName(Kind.NETWORK, "web").orElseThrow();
    Id service = fixture.service("app").id();
    assertThat(fixture.rejection(remove("web")))
        .isEqualTo(
            new Rejection.FailedPrecondition(
                "network " + network + " is in use by service " + service,
                "To remove network web, first remove or update the services that use it: app."));
    Task task =
        Task.pending(
            Samples.id("task"), service, fixture.service("app").revision(), 1, TaskState.RUNNING);
    fixture.and(List.of(new Mutation.Put(task)));
    fixture.and(List.of(new Mutation.Put(fixture.service("app").markRemoving())));
    assertThat(fixture.rejection(remove("web")).message())
        .isEqualTo("network " + network + " is in use by task " + task.id());
    fixture.and(
        List.of(
            new Mutation.Delete(Kind.TASK, task.id()), new Mutation.Delete(Kind.SERVICE, service)));
    fixture.request(remove("web"));
    assertThat(fixture.state().idByName(Kind.NETWORK, "web")).isEmpty();
  }

  // ---- IP address capacity

  @ParameterizedTest(name = "{0} replicas, start first {1}")
  @CsvSource({"250, false, true", "251, false, false", "249, true, true", "250, true, false"})
  void admitsServiceOnlyIfEveryTaskCanGetAnAddress(
      long replicas, boolean startFirst, boolean admitted) {
    AdmissionFixture fixture = cluster(2);
    fixture.request(create(network("web")));
    ServiceSpec app =
        SpecModifier.applyAll(Samples.spec("app", replicas), SpecModifier.networks("web"));
    ServiceSpec desired = startFirst ? SpecModifier.startFirst().apply(app) : app;
    assertThat(fixture.admits((state, request) -> ServiceAdmission.create(state, request, desired)))
        .isEqualTo(admitted);
  }

  /**
   * A network created in the same request as its service has no allocated addresses yet, so its
   * capacity is derived from its IP range.
   */
  @ParameterizedTest(name = "{0} replicas")
  @CsvSource({"5, true", "6, false"})
  void usesIpRangeAsCapacityOfNetworkCreatedInSameRequest(long replicas, boolean admitted) {
    Network.Spec spec =
        new Network.Spec(
            "overlay",
            false,
            false,
            false,
            Map.of(),
            List.of("10.9.0.0/16"),
            List.of(),
            List.of("10.9.1.0/29"));
    ServiceSpec app =
        SpecModifier.applyAll(
            AdmissionFixture.inStack("shop_app", replicas), SpecModifier.networks("shop_web"));
    DesiredStack desired =
        AdmissionFixture.stack(
            List.of(app),
            List.of(new DesiredNetwork("shop_web", AdmissionFixture.stackLabels(), false, spec)),
            List.of(),
            List.of());
    assertThat(cluster(2).admits(AdmissionFixture.applyOperation(desired, StagedPayloads.none())))
        .isEqualTo(admitted);
  }

  @Test
  void capacityErrorListsRequiredAddressesAndSuggestsFix() {
    AdmissionFixture fixture = cluster(2);
    fixture.request(create(network("web")));
    fixture.and(
        Samples.create(
            SpecModifier.applyAll(Samples.spec("app", 10), SpecModifier.networks("web"))));
    assertThat(
            fixture.rejection(
                (state, request) -> ServiceAdmission.scale(state, request, "app", 300)))
        .isEqualTo(
            new Rejection.FailedPrecondition(
                "network web has 253 IP addresses, but its services would need 303 (300 for tasks,"
                    + " 1 for virtual IPs, 2 for node load balancers); reduce the number of"
                    + " replicas or use a network with a larger subnet"));
  }

  @Test
  void admitsRequestThatDoesNotIncreaseAddressDemand() {
    AdmissionFixture fixture = cluster(2);
    fixture.request(create(network("web", "10.1.0.0/29")));
    fixture.and(
        Samples.create(
            SpecModifier.applyAll(Samples.spec("app", 10), SpecModifier.networks("web"))));
    assertThat(fixture.admits((state, request) -> ServiceAdmission.scale(state, request, "app", 8)))
        .isTrue();
    assertThat(
            fixture.rejection(
                (state, request) -> ServiceAdmission.scale(state, request, "app", 11)))
        .isInstanceOf(Rejection.class);
  }

  @Test
  void globalServiceNeedsOneAddressPerNode() {
    AdmissionFixture fixture = cluster(4);
    fixture.request(create(network("web", "10.1.0.0/29")));
    ServiceSpec global =
        SpecModifier.networks("web").apply(Samples.spec("each", 1).withMode(new Mode.Global()));
    assertThat(
            fixture
                .rejection((state, request) -> ServiceAdmission.create(state, request, global))
                .message())
        .contains("would need 9 (4 for tasks");
  }

  @Test
  void rejectsPortDynamicallyAssignedToAnotherService() {
    AdmissionFixture fixture = cluster(1);
    fixture.and(
        Samples.create(
            SpecModifier.applyAll(
                Samples.spec("app", 1), SpecModifier.ports(SpecModifier.ingressPort(80, 0)))));
    fixture.and(
        List.of(
            new Mutation.Put(
                new Network(
                    Metadata.of(Samples.id("ingress"), "ingress", Map.of()),
                    spec(List.of(), List.of(), List.of()))),
            new Mutation.AllocateNetwork(
                Samples.id("ingress"), 4096, List.of(Network.Subnet.of(Cidr.parse("10.0.0.0/24")))),
            new Mutation.AllocateService(
                fixture.service("app").id(),
                fixture.service("app").revision(),
                new ServiceEndpoint(
                    List.of(new ServiceEndpoint.VirtualAddress("ingress", Ipv4.parse("10.0.0.2"))),
                    List.of(SpecModifier.ingressPort(80, 30_000))))));
    ServiceSpec other =
        SpecModifier.ports(SpecModifier.ingressPort(80, 30_000)).apply(Samples.spec("other", 1));
    assertThat(
            fixture
                .rejection((state, request) -> ServiceAdmission.create(state, request, other))
                .message())
        .isEqualTo(
            "port '30000' is already in use by service 'app' ("
                + fixture.service("app").id()
                + ") as an ingress port");
  }
}
