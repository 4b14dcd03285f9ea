package dev.skep.controllers.preview;

import static dev.skep.api.state.SpecModifier.constraints;
import static dev.skep.api.state.SpecModifier.labels;
import static dev.skep.api.state.SpecModifier.placement;
import static dev.skep.api.state.SpecModifier.prefer;
import static dev.skep.api.state.SpecModifier.volume;
import static dev.skep.api.state.SpecModifier.with;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.DisruptionSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.Stack;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.SpecModifier;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.task.VolumeCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ConcentrationCheckTest {

  private final ClusterFixture fixture = ClusterFixture.nodes("a", "b", "c");
  private final VolumeCluster cluster = new VolumeCluster(fixture);

  private List<String> warnings() {
    return ConcentrationCheck.of(fixture.state(), fixture.state().activeServices()).toList();
  }

  private void zone(String node, String zone) {
    fixture.node(node, it -> it.withMeta(it.meta().withLabels(Map.of("zone", zone))));
  }

  @Test
  void majorityOfVolumesIsReportedOnceAnotherNodeIsAvailable() {
    fixture.node("c", Node.Availability.PAUSE).service("db", 3, volume("db-{{.Task.Slot}}"));
    cluster.settle();
    assertThat(warnings()).isEmpty();

    fixture.node("c", Node.Availability.ACTIVE);
    assertThat(warnings())
        .containsExactly(
            "2 of the 3 replicas of service db are on node b; run 'skep volume move db-3 c'");

    cluster.hasVolumes("c", "db-3");
    assertThat(warnings()).singleElement().asString().endsWith("move db-1 c'");
  }

  @Test
  void majorityInAZoneIsReportedOnlyIfThereAreEnoughZones() {
    zone("a", "east");
    zone("b", "east");
    zone("c", "west");
    fixture.service("db", 3, volume("db-{{.Task.Slot}}"));
    cluster.settle();
    zone("d", "west");
    assertThat(warnings()).isEmpty();

    zone("d", "north");
    assertThat(warnings())
        .singleElement()
        .asString()
        .contains("are on nodes with node.labels.zone == east")
        .endsWith(" d'");
  }

  @Test
  void servicesOfADisruptionGroupCountTogether() {
    cluster.hasVolumes("a", "one", "two");
    cluster.hasVolumes("b", "three");
    for (String name : List.of("one", "two", "three")) {
      fixture.service(
          name,
          1,
          volume(name),
          labels(Map.of(Stack.NAMESPACE_LABEL, "kv")),
          spec -> spec.withDisruption(new DisruptionSpec(1, "etcd")));
    }
    cluster.settle();

    assertThat(warnings())
        .containsExactly(
            "2 of the 3 replicas of disruption group etcd are on node a; run 'skep volume move two c'");
  }

  @Test
  void advisedSpreadPreferenceEndsTheWarning() {
    zone("a", "east");
    zone("b", "east");
    zone("c", "west");
    fixture.service("web", 2).tasks("web", "1 running@a", "2 running@b");
    assertThat(warnings()).singleElement().asString().contains("add 'spread: node.labels.zone'");

    fixture.updateService(
        "web",
        placement(TaskSpec.Placement.unconstrained().withSpread(List.of("node.labels.zone"))));
    cluster.runControllers();
    assertThat(warnings()).isEmpty();
    cluster.settleAfter(Duration.ofMinutes(1));
    assertThat(cluster.running("web")).anyMatch(it -> it.endsWith("@c"));
    assertThat(warnings()).isEmpty();
  }

  @Test
  void concentrationThatTheServiceAsksForIsNotReported() {
    fixture.service("db", 1).tasks("db", "1 running@a");
    Map.of(
            "required",
            constraints("node.hostname == a"),
            "preferred",
            prefer("node.hostname == a", 1),
            "follower",
            with("db"),
            "sharing",
            volume("files"))
        .forEach((name, rule) ->
            fixture.service(name, 2, rule).tasks(name, "1 running@a", "2 running@a"));

    assertThat(warnings()).isEmpty();
  }

  @Test
  void groupWithoutVolumesIsReportedUntilItHasTheAdvisedRule() {
    fixture.finalizeUpgrade();
    for (String name : List.of("one", "two")) {
      fixture
          .service(
              name,
              1,
              labels(Map.of(Stack.NAMESPACE_LABEL, "kv")),
              spec -> spec.withDisruption(new DisruptionSpec(1, "q")))
          .tasks(name, "1 running@a");
    }
    assertThat(warnings())
        .containsExactly(
            "all 2 replicas of disruption group q are on node a; add an 'apart' rule between services two and one, and apply the file");

    fixture.updateService("two", SpecModifier.apart("one"));
    cluster.settleAfter(Duration.ofMinutes(1));
    assertThat(cluster.running("two")).hasSize(1).isNotEqualTo(cluster.running("one"));
    assertThat(warnings()).isEmpty();
  }
}
