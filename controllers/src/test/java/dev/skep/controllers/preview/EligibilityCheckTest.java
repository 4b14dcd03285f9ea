package dev.skep.controllers.preview;

import static dev.skep.api.state.SpecModifier.constraints;
import static dev.skep.api.state.SpecModifier.dependsOn;
import static dev.skep.api.state.SpecModifier.hostPort;
import static dev.skep.api.state.SpecModifier.image;
import static dev.skep.api.state.SpecModifier.ingressPort;
import static dev.skep.api.state.SpecModifier.mode;
import static dev.skep.api.state.SpecModifier.ports;
import static dev.skep.api.state.SpecModifier.replicas;
import static dev.skep.api.state.SpecModifier.startFirst;
import static dev.skep.controllers.preview.Requests.create;
import static dev.skep.controllers.preview.Requests.drain;
import static dev.skep.controllers.preview.Requests.label;
import static dev.skep.controllers.preview.Requests.transaction;
import static dev.skep.controllers.preview.Requests.update;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.SlotVolumeName;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Plan;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class EligibilityCheckTest {
  private static final SpecModifier NOWHERE = constraints("node.labels.zone==typo");

  private final ClusterFixture cluster = ClusterFixture.nodes("a", "b");

  private List<EligibilityCheck.Finding> findings(List<Mutation> request) {
    return EligibilityCheck.of(cluster.state(), transaction(request), cluster.now());
  }

  private List<String> check(List<Mutation> request) {
    return findings(request).stream()
        .map(finding -> finding.service() + (finding.running() ? " running" : ""))
        .toList();
  }

  @Test
  void newServiceIsReportedWithTheReasonOfTheScheduler() {
    assertThat(findings(create("web", 3, NOWHERE, ports(ingressPort(80, 80)))))
        .singleElement()
        .satisfies(finding -> {
          assertThat(finding.running()).isFalse();
          assertThat(finding.reason()).endsWith("2 do not match node.labels.zone == typo");
        });
    assertThat(check(create("web", 1, NOWHERE, mode(new ServiceSpec.Mode.Global()))))
        .containsExactly("web");
    assertThat(check(create("web", 0, NOWHERE))).isEmpty();
    assertThat(check(create("web", 3))).isEmpty();
  }

  @Test
  void constraintTypoIsFoundRegardlessOfUpdateOrderAndDependencies() {
    Dependency missing = new Dependency("db", Dependency.Condition.SERVICE_HEALTHY, true, false);
    cluster.service("web", 1).tasks("web", "1 running@a");

    assertThat(check(update(cluster, "web", NOWHERE))).containsExactly("web running");
    assertThat(check(update(cluster, "web", NOWHERE, startFirst(), dependsOn(missing))))
        .containsExactly("web running");
    assertThat(check(update(cluster, "web", constraints("node.hostname==b")))).isEmpty();
  }

  @Test
  void reservationThatNoNodeCanMeetIsFound() {
    cluster.service("web", 1).tasks("web", "1 running@a");
    TaskSpec.Amount tooMuch = new TaskSpec.Amount(0, Long.MAX_VALUE / 2, 0, Map.of());

    assertThat(check(update(cluster, "web", SpecModifier.reservation(tooMuch))))
        .containsExactly("web running");
  }

  @Test
  void scalingDownToAVolumeOnADrainedNodeIsFound() {
    cluster.service("db", 2, SpecModifier.volume("data")).tasks("db", "1 running@a", "2 running@a");
    Metadata meta = Metadata.of(Samples.id("data"), "data", Map.of());
    cluster.apply(new Mutation.Put(Volume.bound(meta, cluster.node("b"))));
    assertThat(check(update(cluster, "db", SpecModifier.replicas(1)))).isEmpty();

    cluster.node("b", Node.Availability.DRAIN);

    assertThat(check(update(cluster, "db", SpecModifier.replicas(1))))
        .containsExactly("db running");
  }

  @Test
  void taskWhoseAnonymousVolumeFollowsItHasANode() {
    cluster.finalizeUpgrade();
    cluster.service("db", 1, SpecModifier.volume("")).tasks("db", "1 running@a");
    Task task = cluster.newestTask("db", 1);
    String path =
        cluster
            .state()
            .spec(task.service())
            .orElseThrow()
            .task()
            .container()
            .mounts()
            .getFirst()
            .target();
    String name =
        SlotVolumeName.of("db", task.service(), task.slotKey(), task.id(), path).toString();
    Node node = cluster.node("a");
    VolumeInventory inventory = VolumeInventory.of(List.of(name), List.of());
    cluster.apply(new Mutation.DescribeNode(node.id(), node.description().withVolumes(inventory)));
    cluster.put(Volume.bound(Metadata.of(Samples.id("data"), name, Map.of()), node));

    assertThat(check(drain(cluster, "a"))).isEmpty();
    assertThat(check(drain(cluster.node("b", Node.State.DOWN), "a"))).containsExactly("db running");
  }

  @Test
  void losingTheOnlyNodeIsFound() {
    cluster.commit(Plan.of(label(cluster, "a", Map.of("disk", "ssd"))));
    SpecModifier ssd = constraints("node.labels.disk==ssd");
    cluster.service("db", 1, ssd).tasks("db", "1 running@a");
    cluster
        .service("agent", 1, ssd, mode(new ServiceSpec.Mode.Global()))
        .tasks("agent", "a running@a");
    cluster.service("web", 1).tasks("web", "1 running@a");

    assertThat(check(drain(cluster, "a"))).containsExactly("agent running", "db running");
    assertThat(check(label(cluster, "a", Map.of()))).containsExactly("agent running", "db running");
    assertThat(check(drain(cluster, "b"))).isEmpty();
  }

  @Test
  void labelCanMoveToAnotherNodeInOneTransaction() {
    cluster.commit(Plan.of(label(cluster, "a", Map.of("disk", "ssd"))));
    cluster.service("db", 1, constraints("node.labels.disk==ssd")).tasks("db", "1 running@a");
    List<Mutation> request = new ArrayList<>(label(cluster, "a", Map.of()));
    request.addAll(label(cluster, "b", Map.of("disk", "ssd")));

    assertThat(check(request)).isEmpty();
  }

  @Test
  void pausedNodeKeepsTasksButCannotRunReplacements() {
    cluster.service("db", 1, constraints("node.hostname==a")).tasks("db", "1 running@a");
    Node paused = cluster.node("a").withAvailability(Node.Availability.PAUSE);
    assertThat(check(List.of(new Mutation.Put(paused)))).isEmpty();

    cluster.put(paused);
    assertThat(check(update(cluster, "db", image("db:2")))).containsExactly("db running");
  }

  @Test
  void portsOfReplacedAndRemovedTasksCountAsFree() {
    SpecModifier onA = constraints("node.hostname==a");
    cluster.service("web", 1, onA, hostPort(80)).tasks("web", "1 running@a");
    List<Mutation> request = new ArrayList<>(create("proxy", 1, onA, hostPort(80)));

    assertThat(check(update(cluster, "web", image("web:2")))).isEmpty();
    assertThat(check(request)).containsExactly("proxy");
    request.add(new Mutation.Put(cluster.service("web").markRemoving()));
    assertThat(check(request)).isEmpty();

    cluster.removeService("web");
    assertThat(check(create("proxy", 1, onA, hostPort(80)))).as("earlier removal").isEmpty();
  }

  @Test
  void connectingNodeIsEligibleButDownNodeIsNot() {
    cluster.service("web", 1).tasks("web", "1 running@a");

    assertThat(check(drain(cluster.node("b", Node.State.UNKNOWN), "a"))).isEmpty();
    assertThat(check(drain(cluster.node("b", Node.State.DOWN), "a")))
        .containsExactly("web running");
  }

  @Test
  void existingProblemIsNotBlamedOnUnrelatedChange() {
    cluster.service("web", 1, startFirst()).tasks("web", "1 running@a");
    cluster.updateService("web", NOWHERE, image("web:2"));

    assertThat(check(label(cluster, "a", Map.of("rack", "1")))).isEmpty();
    assertThat(check(update(cluster, "web", replicas(2)))).isEmpty();
    assertThat(check(drain(cluster, "a"))).containsExactly("web running");
  }
}
