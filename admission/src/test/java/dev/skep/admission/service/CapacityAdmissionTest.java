package dev.skep.admission.service;

import static dev.skep.admission.AdmissionFixture.inStack;
import static dev.skep.admission.AdmissionFixture.services;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.AdmissionFixture.Operation;
import dev.skep.admission.access.AccessReview;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.api.model.Access;
import dev.skep.api.model.Node;
import dev.skep.api.model.Quota;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterLimits;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Snapshot;
import dev.skep.api.state.index.ObjectSize;
import dev.skep.api.state.index.Usage.Measure;
import dev.skep.api.value.Protocol;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CapacityAdmissionTest {
  private static final long MIB = 1 << 20;

  private final AdmissionFixture fixture =
      AdmissionFixture.with(new Mutation.Put(Samples.cluster()));

  private void addNode(String name, Node.Role role, long heapMib) {
    Node node = Samples.node(name).withRole(role);
    fixture.and(
        List.of(
            new Mutation.Put(
                node.withDescription(node.description().withHeapBytes(heapMib * MIB)))));
  }

  private static Access deployer(long tasks, long storedBytes) {
    return new Access(
        Access.Role.DEPLOYER,
        List.of("shop"),
        Set.of(),
        List.of(),
        new Quota(tasks, 0, 0, storedBytes));
  }

  private static Operation as(Access access, Operation operation) {
    return (state, request) ->
        AccessReview.withinCapacity(state, access, operation.apply(state, request));
  }

  private static Operation apply(Access access, ServiceSpec... specs) {
    return as(access, AdmissionFixture.applyOperation(services(specs), StagedPayloads.none()));
  }

  private static ServiceSpec padded(String name, long replicas, String padding) {
    return inStack(name, replicas)
        .withLabels(Map.of(Stack.NAMESPACE_LABEL, "shop", "padding", padding));
  }

  @Test
  void managerWithTheSmallestHeapSetsTheLimits() {
    addNode("large", Node.Role.MANAGER, 3072);
    addNode("worker", Node.Role.WORKER, 64);
    assertThat(fixture.admits(apply(Access.ADMIN, inStack("shop_web", 1_000_000)))).isTrue();

    addNode("small", Node.Role.MANAGER, 256);

    assertThat(fixture.rejection(apply(Access.ADMIN, inStack("shop_web", 1_000_000))).message())
        .contains("up to 1000000 tasks, and the limit is 52428", "manager small", "256MiB");
  }

  @Test
  void clusterAboveItsLimitsCanShrinkButNotGrow() {
    ServiceSpec web = inStack("shop_web", 9_000);
    ServiceSpec big = padded("shop_big", 0, "x".repeat(600_000));
    ServiceSpec bigger = padded("shop_big", 0, "x".repeat(600_001));
    ServiceSpec sameSize = padded("shop_big", 0, "y".repeat(600_000));
    Operation remove = (state, request) -> ServiceAdmission.remove(state, request, "shop_big");
    fixture.apply(services(web, big));
    addNode("tiny", Node.Role.MANAGER, 4);

    for (Access access : List.of(Access.ADMIN, deployer(0, 0))) {
      assertThat(fixture.admits(apply(access, inStack("shop_web", 9_001), big))).isFalse();
      assertThat(fixture.admits(apply(access, web, bigger))).isFalse();
      assertThat(fixture.admits(apply(access, inStack("shop_web", 8_999), big))).isTrue();
      assertThat(fixture.admits(apply(access, web, padded("shop_big", 0, "x")))).isTrue();
      assertThat(fixture.admits(as(access, remove))).isTrue();
      assertThat(fixture.admits(apply(access, web, sameSize))).isEqualTo(access.isAdmin());
    }
    fixture.request(apply(Access.ADMIN, web, sameSize));
    assertThat(fixture.admits(apply(deployer(0, 0), web, big))).as("a rollback").isTrue();
  }

  @Test
  void deployersLeaveRoomForAdministrators() {
    addNode("manager", Node.Role.MANAGER, 256);
    ServiceSpec all = inStack("shop_web", ClusterLimits.of(fixture.state()).tasks());

    assertThat(fixture.rejection(apply(deployer(1_000_000, 0), all)).message())
        .contains("the limit for deployers is 47186");
    assertThat(fixture.admits(apply(Access.ADMIN, all))).isTrue();
  }

  @Test
  void globalServiceCountsEveryNodeIncludingLaterOnes() {
    addNode("a", Node.Role.MANAGER, 256);
    addNode("b", Node.Role.WORKER, 256);
    ServiceSpec global = inStack("shop_agent", 1).withMode(new ServiceSpec.Mode.Global());
    assertThat(fixture.admits(apply(deployer(1, 0), global))).isFalse();
    fixture.request(apply(deployer(3, 0), global));

    addNode("c", Node.Role.WORKER, 256);

    assertThat(fixture.rejection(apply(deployer(3, 0), global, inStack("shop_web", 1))).message())
        .contains("up to 4 tasks, and the quota is 3");
  }

  @Test
  void largeTemplateIsChargedForEachTask() {
    String padding = "x".repeat(500_000);

    assertThat(fixture.admits(apply(deployer(0, 4 * MIB), padded("shop_web", 1, padding))))
        .isTrue();
    assertThat(fixture.admits(apply(deployer(0, 4 * MIB), padded("shop_web", 20, padding))))
        .isFalse();
  }

  @Test
  void usageFollowsUpdatesAndSurvivesASnapshot() {
    fixture.apply(services(inStack("shop_web", 5), inStack("shop_db", 2)));
    fixture.apply(services(padded("shop_web", 3, "a"), inStack("shop_db", 2)));
    fixture.request((state, request) -> ServiceAdmission.remove(state, request, "shop_db"));
    ClusterState state = fixture.state();

    assertThat(state.usage().ofStack("shop").get(Measure.TASKS, 0)).isEqualTo(3);
    assertThat(Snapshot.restore(Snapshot.header(state), Snapshot.resources(state).toList()).usage())
        .isEqualTo(state.usage());
  }

  private static ServiceSpec publishing(int ports, long replicas) {
    return inStack("shop_web", replicas)
        .withPorts(
            IntStream.range(10_000, 10_000 + ports)
                .mapToObj(port -> new PublishedPort(Protocol.TCP, 80, port, PublishMode.INGRESS))
                .toList());
  }

  @Test
  void clusterWithTooManyPortsAcceptsEveryChangeThatAddsNone() {
    int ports = ClusterLimits.MAX_PORTS + 2;
    fixture.apply(services(publishing(ports, 1)));

    for (Access access : List.of(Access.ADMIN, deployer(0, 0))) {
      assertThat(fixture.admits(apply(access, publishing(ports, 2)))).isTrue();
      assertThat(fixture.admits(apply(access, publishing(ports - 1, 1)))).isTrue();
      assertThat(fixture.rejection(apply(access, publishing(ports + 1, 1))).message())
          .contains("10003 published ports, and the limit is 10000");
    }
  }

  @Test
  void deployerGetsThreeQuartersOfThePorts() {
    assertThat(fixture.admits(apply(deployer(0, 0), publishing(7_500, 1)))).isTrue();
    assertThat(fixture.rejection(apply(deployer(0, 0), publishing(7_501, 1))).message())
        .contains("fair share exceeded", "at most 7500");
  }

  @ParameterizedTest
  @CsvSource({"256, 52428, 32", "1024, 367001, 128", "3072, 1205862, 384"})
  void heapAllowsTheDocumentedNumberOfTasks(long heapMib, long tasks, long storedMib) {
    addNode("manager", Node.Role.MANAGER, heapMib);

    assertThat(ClusterLimits.of(fixture.state()).storedBytes()).isEqualTo(storedMib * MIB);
    ServiceSpec half = inStack("shop_a", tasks / 2);
    assertThat(fixture.admits(apply(Access.ADMIN, half, inStack("shop_b", tasks - tasks / 2))))
        .isTrue();
    assertThat(fixture.admits(apply(Access.ADMIN, half, inStack("shop_b", tasks - tasks / 2 + 1))))
        .isFalse();
  }

  @ParameterizedTest
  @CsvSource({"256, 2", "1024, 8", "3072, 24", "16384, 32"})
  void limitsTheReplicasOfTheLargestSpec(long heapMib, long replicas) {
    addNode("manager", Node.Role.MANAGER, heapMib);
    String padding = "x".repeat((int) (MIB - ObjectSize.of(padded("shop_web", 1, "x")) + 1));

    assertThat(fixture.admits(apply(Access.ADMIN, padded("shop_web", replicas, padding)))).isTrue();
    assertThat(
            fixture
                .rejection(apply(Access.ADMIN, padded("shop_web", replicas + 1, padding)))
                .message())
        .contains("bytes of large specs");
    assertThat(
            fixture.rejection(apply(Access.ADMIN, padded("shop_web", 1, padding + "x"))).message())
        .contains("the limit is 1MiB");
  }
}
