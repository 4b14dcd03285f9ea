package dev.skep.controllers.preview;

import static dev.skep.api.state.SpecModifier.apart;
import static dev.skep.api.state.SpecModifier.constraints;
import static dev.skep.api.state.SpecModifier.delay;
import static dev.skep.api.state.SpecModifier.dependsOn;
import static dev.skep.api.state.SpecModifier.image;
import static dev.skep.api.state.SpecModifier.ingressPort;
import static dev.skep.api.state.SpecModifier.mode;
import static dev.skep.api.state.SpecModifier.ports;
import static dev.skep.api.state.SpecModifier.replicas;
import static dev.skep.api.state.SpecModifier.volume;
import static dev.skep.controllers.preview.Requests.create;
import static dev.skep.controllers.preview.Requests.drain;
import static dev.skep.controllers.preview.Requests.label;
import static dev.skep.controllers.preview.Requests.transaction;
import static dev.skep.controllers.preview.Requests.update;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.task.VolumeCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class TaskPreviewTest {
  private final ClusterFixture cluster = ClusterFixture.nodes("a", "b");

  private List<String> preview(List<Mutation> request) {
    TaskPreview preview =
        TaskPreview.of(cluster.state(), transaction(request), cluster.now(), () -> true);
    assertThat(preview.complete()).isTrue();
    return preview.changes().stream()
        .map(it ->
            "%s %s.%s %s>%s".formatted(it.action(), it.service(), it.slot(), it.from(), it.to()))
        .toList();
  }

  @Test
  void newServiceStartsTasksOnEligibleNodes() {
    assertThat(
            preview(create("web", 2, constraints("node.hostname==b"), ports(ingressPort(80, 80)))))
        .containsExactly("START web.1 >b", "START web.2 >b");
  }

  @Test
  void newServiceWithoutEligibleNodeStaysPending() {
    assertThat(preview(create("web", 1, constraints("node.hostname==c"))))
        .containsExactly("PENDING web.1 >");
  }

  @Test
  void rollingUpdateIsFollowedThroughItsDelays() {
    cluster
        .service("web", 2, constraints("node.hostname==a"), delay(Duration.ofHours(1)))
        .tasks("web", "1 running@a", "2 running@a");

    assertThat(preview(update(cluster, "web", image("web:2"))))
        .containsExactly("REPLACE web.1 a>a", "REPLACE web.2 a>a");
    assertThat(preview(update(cluster, "web", constraints("node.hostname==b"))))
        .containsExactly("MOVE web.1 a>b", "MOVE web.2 a>b");
  }

  @Test
  void updateThatWaitsForNodeSettlesInFewSteps() {
    cluster.service("web", 1).tasks("web", "1 running@a");
    Transaction request = transaction(update(cluster, "web", constraints("node.hostname==c")));
    AtomicInteger steps = new AtomicInteger();

    assertThat(
            TaskPreview.of(
                cluster.state(), request, cluster.now(), () -> steps.incrementAndGet() < 1_000))
        .matches(TaskPreview::complete)
        .satisfies(it ->
            assertThat(it.changes().getFirst().reason())
                .startsWith("keeps running: no suitable node"));
  }

  @Test
  void updateWaitsForDependencyThatIsStillStarting() {
    Dependency db = new Dependency("db", Dependency.Condition.SERVICE_HEALTHY, true, false);
    cluster.service("db", 1).tasks("db", "1 starting@b");
    cluster.service("web", 1, dependsOn(db)).tasks("web", "1 running@a");

    assertThat(preview(update(cluster, "web", image("web:2"))))
        .containsExactly("REPLACE web.1 a>a");
  }

  @Test
  void drainMovesReplicasAndStopsGlobalAndConfinedTasks() {
    cluster.service("web", 2).tasks("web", "1 running@a", "2 running@b");
    cluster.service("db", 1, constraints("node.hostname==a")).tasks("db", "1 running@a");
    cluster
        .service("agent", 1, mode(new ServiceSpec.Mode.Global()))
        .tasks("agent", "a running@a", "b running@b");

    assertThat(preview(drain(cluster, "a")))
        .containsExactly("STOP agent.a a>", "STOP db.1 a>", "MOVE web.1 a>b");
  }

  @Test
  void newLabelStartsPendingTask() {
    cluster.service("db", 1, constraints("node.labels.disk==ssd")).tasks("db", "1 pending");

    assertThat(preview(label(cluster, "b", Map.of("disk", "ssd"))))
        .containsExactly("START db.1 >b");
  }

  @Test
  void removalAndScalingDownStopTasks() {
    cluster.service("web", 1).tasks("web", "1 running@a");

    assertThat(preview(update(cluster, "web", replicas(0)))).containsExactly("STOP web.1 a>");
    assertThat(preview(List.of(new Mutation.Put(cluster.service("web").markRemoving()))))
        .containsExactly("STOP web.1 a>");
  }

  @Test
  void workThatIsAlreadyInProgressIsNotListed() {
    cluster.service("web", 2).tasks("web", "1 running@a", "2 running@b");
    cluster.updateService("web", image("web:2"));
    cluster.service("db", 1, constraints("node.labels.disk==ssd")).tasks("db", "1 pending");

    assertThat(preview(label(cluster, "a", Map.of("rack", "1")))).isEmpty();
  }

  @Test
  void exhaustedTimeBudgetIsReported() {
    Transaction request = transaction(create("web", 2));

    assertThat(TaskPreview.of(cluster.state(), request, cluster.now(), () -> false).complete())
        .isFalse();
  }

  @Test
  void apartRuleMovesTheOtherServiceIfItsOwnTaskIsPinned() {
    VolumeCluster volumes = new VolumeCluster(cluster);
    volumes.hasVolumes("a", "data");
    cluster.service("db", 1, volume("data")).service("web", 1).tasks("web", "1 running@a");
    volumes.settle();
    List<Mutation> request = update(cluster, "db", apart("web"));

    assertThat(preview(request)).containsExactly("MOVE web.1 a>b");
    assertThat(EligibilityCheck.of(cluster.state(), transaction(request), cluster.now())).isEmpty();
  }

  @Test
  void replicaForWhichARuleLeavesNoNodeIsPending() {
    cluster.service("web", 3).tasks("web", "1 running@a", "2 running@a", "3 running@b");

    assertThat(preview(update(cluster, "web", apart("web"))))
        .isNotEmpty()
        .isSubsetOf("PENDING web.1 >", "PENDING web.2 >");
  }

  @Test
  void taskThatCannotLeaveANewlyDedicatedNodeIsPending() {
    cluster.service("web", 1, constraints("node.hostname==a")).tasks("web", "1 running@a");

    assertThat(preview(List.of(new Mutation.Put(cluster.node("a").withDedicated("gpu")))))
        .containsExactly("PENDING web.1 >");
  }
}
