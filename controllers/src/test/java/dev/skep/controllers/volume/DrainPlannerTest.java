package dev.skep.controllers.volume;

import static dev.skep.api.state.SpecModifier.apart;
import static dev.skep.api.state.SpecModifier.constraints;
import static dev.skep.api.state.SpecModifier.hostPort;
import static dev.skep.api.state.SpecModifier.mode;
import static dev.skep.api.state.SpecModifier.placement;
import static dev.skep.api.state.SpecModifier.prefer;
import static dev.skep.api.state.SpecModifier.replicas;
import static dev.skep.api.state.SpecModifier.reservation;
import static dev.skep.api.state.SpecModifier.volume;
import static dev.skep.api.state.SpecModifier.with;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.task.VolumeCluster;
import dev.skep.controllers.volume.DrainPlan.Space;
import dev.skep.controllers.volume.DrainPlanner.Replace;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the targets that a drain of node a chooses for its volumes. */
class DrainPlannerTest {
  private final ClusterFixture fixture = ClusterFixture.nodes("a", "b", "c");
  private final VolumeCluster cluster = new VolumeCluster(fixture);
  private DrainPlan.Measurements measurements = (_, _) -> Space.UNMEASURED;
  private Replace replace = Replace.NONE;

  private DrainPlan plan() {
    cluster.settle();
    return DrainPlanner.plan(fixture.state(), fixture.node("a"), replace, measurements);
  }

  private List<String> moves() {
    DrainPlan plan = plan();
    assertThat(plan.obstacles()).isEmpty();
    return plan.moves().stream()
        .map(it -> it.volumes() + " " + it.services() + " " + it.target().meta().name())
        .toList();
  }

  private String obstacle() {
    assertThat(plan().obstacles()).hasSize(1);
    return plan().obstacles().getFirst();
  }

  private SpecModifier memoryPercent(int percent) {
    long bytes = fixture.node("a").description().memoryBytes() / 100 * percent;
    return reservation(new TaskSpec.Amount(0, bytes, 0, Map.of()));
  }

  private void zone(String node, String zone) {
    fixture.node(node, it -> it.withMeta(it.meta().withLabels(Map.of("zone", zone))));
  }

  @Test
  void volumesThatServicesConnectMoveTogetherAndOthersAreSpread() {
    cluster.hasVolumes("a", "data", "logs", "queue", "wal");
    fixture
        .service("db", 1, volume("data"), volume("wal"))
        .service("shipper", 1, volume("wal"), volume("logs"))
        .service("mq", 1, volume("queue"));

    assertThat(moves()).containsExactly("[data, logs, wal] [db, shipper] b", "[queue] [mq] c");
  }

  @Test
  void targetSatisfiesTheConstraintsOfAllUsers() {
    cluster.hasVolumes("a", "data");
    fixture
        .service("db", 1, volume("data"))
        .service("export", 1, volume("data"), constraints("node.hostname != b"));

    assertThat(moves()).containsExactly("[data] [db, export] c");
  }

  @Test
  void targetHasResourcesForAllUsersTogether() {
    cluster.hasVolumes("a", "data");
    fixture
        .service("big", 1, constraints("node.hostname == b"), memoryPercent(30))
        .service("db", 1, volume("data"), memoryPercent(40))
        .service("export", 1, volume("data"), memoryPercent(40))
        .node("c", Node.Availability.PAUSE);

    assertThat(obstacle())
        .startsWith("volume data of db, export: no node is suitable: b ")
        .contains("memory (for export)", "c is paused");
  }

  @Test
  void groupWithOneTargetChoosesBeforeAGroupThatWouldFillIt() {
    cluster.hasVolumes("a", "data", "queue");
    fixture
        .service("db", 1, volume("data"), memoryPercent(40))
        .service("mq", 1, volume("queue"), memoryPercent(40), constraints("node.hostname != c"))
        .service("on-b", 1, constraints("node.hostname == b"), memoryPercent(30))
        .service("on-c", 1, constraints("node.hostname == c"), memoryPercent(50));

    assertThat(moves()).containsExactly("[queue] [mq] b", "[data] [db] c");
  }

  @Test
  void nodeWhoseHostPortIsTakenIsSkipped() {
    cluster.hasVolumes("a", "data");
    fixture
        .service("db", 1, volume("data"), hostPort(5432))
        .service("proxy", 1, constraints("node.hostname == b"), hostPort(5432))
        .service("web", 3, constraints("node.hostname == c"));

    assertThat(moves()).containsExactly("[data] [db] c");
  }

  @Test
  void replicaMovesAloneAndToTheZoneWithoutOtherReplicas() {
    fixture.node("d", it -> it);
    zone("b", "east");
    zone("c", "east");
    zone("d", "west");
    cluster.hasVolumes("a", "db-1");
    cluster.hasVolumes("b", "db-2");
    fixture
        .service(
            "db",
            2,
            volume("db-{{.Task.Slot}}"),
            placement(new TaskSpec.Placement(List.of(), List.of("node.labels.zone"), 0, List.of())))
        .service("web", 3, constraints("node.hostname == d"));

    assertThat(moves()).containsExactly("[db-1] [db] d");
  }

  @Test
  void noTargetGetsAMajorityOfTheMembers() {
    cluster.hasVolumes("a", "db-1");
    cluster.hasVolumes("b", "db-2");
    cluster.hasVolumes("c", "db-3");
    fixture.service("db", 3, volume("db-{{.Task.Slot}}"));
    assertThat(obstacle()).contains("b would have most members of service db");

    fixture.put(Samples.node("d"));
    cluster.hasVolumes("d");
    assertThat(moves()).containsExactly("[db-1] [db] d");
  }

  @Test
  void earlierMovesUseUpTheSpaceOfATarget() {
    cluster.hasVolumes("a", "data", "queue");
    fixture.service("db", 1, volume("data")).service("mq", 1, volume("queue"));
    measurements =
        (_, node) -> new Space(600, 1000, node.meta().name().equals("b") ? "no rsync" : "");

    assertThat(obstacle())
        .startsWith("volume queue of mq")
        .contains(
            "b cannot receive the data: no rsync", "c has room for 400B, but the data needs 600B");
  }

  @Test
  void volumesOfIdleServicesAndJobsMoveAndUnusedOnesStay() {
    cluster.hasVolumes("a", "data", "old", "reports");
    fixture
        .service("db", 1, volume("data"))
        .service("gone", 1, volume("old"))
        .service("report", 1, volume("reports"), mode(new Mode.ReplicatedJob(1, 1)));
    cluster.settle();
    fixture.updateService("db", replicas(0)).removeService("gone");
    fixture.reportTask(
        fixture.state().tasksOfService(fixture.service("report").id()).findAny().orElseThrow(),
        TaskState.COMPLETE);

    assertThat(moves()).containsExactly("[data] [db] b", "[reports] [report] b");
    assertThat(plan().unpinned()).containsExactly("old");
  }

  @Test
  void constraintOnTheNodeIsAnObstacle() {
    fixture.service("db", 1, volume("data"), constraints("node.hostname == a"));

    assertThat(obstacle())
        .contains("the constraints of db (node.hostname == a) match no other node");
  }

  @Test
  void globalServiceThatSharesTheVolumeIsAnObstacle() {
    cluster.hasVolumes("a", "data");
    fixture.service("db", 1, volume("data"));
    cluster.settle();
    fixture.service("agent", 1, volume("data"), mode(new Mode.Global()));

    assertThat(obstacle()).contains("service agent also uses data on this node");
  }

  @Test
  void volumeOnATargetIsReplacedOnlyWithTheMatchingConsent() {
    cluster.hasVolumes("a", "data");
    fixture.service("db", 1, volume("data"));
    cluster.settle();
    cluster.hasVolumes("b", "data");
    cluster.hasStamp("c", "data", new VolumeStamp(cluster.volume("data").id(), 1, "c", false));

    assertThat(obstacle()).contains("b has another volume named data", "c has a previous copy");
    replace = Replace.PREVIOUS_COPIES;
    assertThat(moves()).containsExactly("[data] [db] c");
  }

  @Test
  void volumesOfARemovedSlotMoveTogether() {
    cluster.hasVolumes("a", "data-1", "data-2", "wal-1", "wal-2");
    fixture.service("db", 2, volume("data-{{.Task.Slot}}"), volume("wal-{{.Task.Slot}}"));
    cluster.settle();
    fixture.updateService("db", replicas(1));

    assertThat(plan().moves())
        .extracting(DrainPlan.Move::volumes)
        .containsExactly(List.of("data-1", "wal-1"), List.of("data-2", "wal-2"));
  }

  @Test
  void volumeFollowsAnotherVolumeOfItsServiceThatHasAlreadyMoved() {
    cluster.hasVolumes("a", "data", "wal");
    fixture.service("db", 1, volume("data"), volume("wal"));
    cluster.settle();
    fixture.put(cluster.volume("wal").boundTo(fixture.node("c")));

    assertThat(moves()).containsExactly("[data] [db] c");
  }

  @Test
  void moveInProgressComesFirstAndKeepsItsTarget() {
    cluster.hasVolumes("a", "data", "queue");
    fixture.service("db", 1, volume("data")).service("mq", 1, volume("queue"));
    cluster.settle();
    fixture.put(
        cluster.volume("queue").withMove(new Volume.Move(Samples.id("c"), Samples.id("m"))));

    assertThat(moves()).containsExactly("[queue] [mq] c", "[data] [db] b");
  }

  @Test
  void hostPathThatAServiceWritesToIsAnObstacle() {
    cluster.hasVolumes("a", "data");
    fixture.service(
        "db",
        1,
        volume("data"),
        SpecModifier.mount(Mount.of(Mount.Type.BIND, "/srv/uploads", "/uploads", false)));

    assertThat(obstacle())
        .contains("service db writes to the host path /srv/uploads", "dev.skep.unpinned-mounts");
  }

  @Test
  void hostPathOfAJobIsNoObstacle() {
    cluster.hasVolumes("a", "data");
    fixture.service("db", 1, volume("data"));
    fixture.service(
        "dump",
        1,
        volume("data"),
        SpecModifier.mount(Mount.of(Mount.Type.BIND, "/srv/dumps", "/dumps", false)),
        SpecModifier.mode(new Mode.ReplicatedJob(1, 1)));

    assertThat(moves()).hasSize(1);
  }

  @Test
  void volumesOfServicesThatMustRunTogetherMoveTogether() {
    cluster.hasVolumes("a", "data", "files");
    fixture
        .service("db", 1, volume("data"))
        .service("app", 1, volume("files"), constraints("node.hostname != b"), with("db"));

    assertThat(moves()).containsExactly("[data, files] [app, db] c");
  }

  @Test
  void targetAlsoSuitsAFollowerWithoutVolumes() {
    cluster.hasVolumes("a", "data");
    fixture
        .service("db", 1, volume("data"))
        .service("app", 1, constraints("node.hostname != b"), with("db"));
    assertThat(moves()).containsExactly("[data] [db] c");

    fixture.node("c", Node.Availability.PAUSE);
    assertThat(obstacle()).contains("b does not match node.hostname != b (for app)");
  }

  @Test
  void volumeCanMoveIfTheServiceThatItNeedsCanFollow() {
    cluster.hasVolumes("a", "data");
    fixture
        .service("cache", 1, constraints("node.hostname != b"))
        .service("db", 1, volume("data"), with("cache"));

    assertThat(moves()).containsExactly("[data] [db] c");
  }

  @Test
  void laterMoveAvoidsTheTargetOfAnEarlierOneThatItMustBeApartFrom() {
    cluster.hasVolumes("a", "data", "queue");
    fixture
        .service("db", 1, volume("data"), prefer("node.hostname == c", 50))
        .service("mq", 1, volume("queue"), prefer("node.hostname == c", 50));
    assertThat(moves()).containsExactly("[data] [db] c", "[queue] [mq] c");

    fixture.updateService("mq", apart("db"));
    assertThat(moves()).containsExactly("[data] [db] c", "[queue] [mq] b");
  }

  @Test
  void followerInTheSameZoneMovesAfterItsTarget() {
    zone("a", "east");
    zone("b", "west");
    zone("c", "north");
    cluster.hasVolumes("a", "data", "assets");
    fixture
        .service("db", 1, volume("data"))
        .service("app", 1, volume("assets"), with("db", "node.labels.zone", 0));

    assertThat(moves()).containsExactly("[data] [db] b", "[assets] [app] b");
  }

  @Test
  void dedicatedNodesAreNoTargets() {
    cluster.hasVolumes("a", "data");
    fixture.service("db", 1, volume("data")).put(fixture.node("b").withDedicated("gpu"));
    assertThat(moves()).containsExactly("[data] [db] c");

    fixture.put(fixture.node("c").withDedicated("gpu"));
    assertThat(obstacle()).contains("b is dedicated to gpu; c is dedicated to gpu");
  }
}
