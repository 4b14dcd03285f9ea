package dev.skep.controllers.gitsync;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.GitSync;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Standby;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.Standbys;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.health.RegressionCheck;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class GitSyncControllerTest {
  private static final Id SOURCE = Samples.id("prod");

  private final GitSyncController controller = new GitSyncController();
  private final ClusterFixture cluster = ClusterFixture.nodes("n1").service("web", 1);

  GitSyncControllerTest() {
    GitSync sync =
        Samples.sync(RolloutOutcome.PROGRESSING)
            .withAt(cluster.now())
            .withServices(List.of(cluster.service("web").revision()));
    cluster.put(Samples.source("prod").withSyncs(List.of(sync)));
  }

  private GitSync reconcile() {
    cluster.reconcile(controller, SOURCE);
    return cluster.state().gitSource(SOURCE).flatMap(GitSource::latest).orElseThrow();
  }

  private void startTask() {
    Service web = cluster.service("web");
    Task task = Task.pending(Samples.id("web.1"), web.id(), web.revision(), 1, TaskState.RUNNING);
    cluster.put(task).placeTask(task, "n1", TaskState.RUNNING).advanceTime(Duration.ofMinutes(1));
  }

  @Test
  void convergesWhenServicesAreHealthy() {
    assertThat(reconcile().outcome()).isEqualTo(RolloutOutcome.PROGRESSING);

    startTask();

    assertThat(reconcile().outcome()).isEqualTo(RolloutOutcome.CONVERGED);
    assertThat(reconcile().services()).isEmpty();
    assertThat(cluster.events()).containsOnlyOnce("CommitConverged prod: commit 1a2b3c4 converged");
  }

  @Test
  void convergesAlthoughAStandbyIsStale() {
    cluster.updateService(
        "web",
        spec ->
            SpecModifier.volume("data")
                .apply(spec.withStandby(StandbySpec.every(Duration.ofSeconds(5)))));
    Standby.Copy copy = new Standby.Copy(Samples.id("n2"), "n2", "copy");
    Standby.Round round = new Standby.Round(copy, SOURCE, cluster.now(), Duration.ZERO, 0);
    GitSync sync =
        Samples.sync(RolloutOutcome.PROGRESSING)
            .withAt(cluster.now())
            .withServices(List.of(cluster.service("web").revision()));
    cluster
        .put(Samples.node("n2"))
        .put(Samples.source("prod").withSyncs(List.of(sync)))
        .put(
            Volume.bound(Metadata.of(Samples.id("data"), "data", Map.of()), cluster.node("n1"))
                .withStandby(new Standby(copy, round, null, 0)));
    assertThat(reconcile().outcome()).isEqualTo(RolloutOutcome.PROGRESSING);

    startTask();

    assertThat(Standbys.groups(cluster.state()).getFirst().isStale(cluster.now())).isTrue();
    assertThat(reconcile().outcome()).isEqualTo(RolloutOutcome.CONVERGED);
  }

  @Test
  void failsAfterTimeoutAndCanStillConverge() {
    Service web = cluster.service("web");
    Task task = Task.pending(Samples.id("web.1"), web.id(), web.revision(), 1, TaskState.RUNNING);
    cluster
        .put(task)
        .apply(
            new Mutation.SetWaitReason(
                Kind.TASK, task.id(), ReasonCode.NO_SUITABLE_NODE.of("", "")));
    assertThat(reconcile().outcome()).isEqualTo(RolloutOutcome.PROGRESSING);

    cluster.advanceTime(Duration.ofMinutes(6));
    assertThat(reconcile().outcome()).isEqualTo(RolloutOutcome.FAILED);
    assertThat(reconcile().message()).startsWith("service web: ");

    cluster.placeTask(task, "n1", TaskState.RUNNING).advanceTime(Duration.ofMinutes(1));
    assertThat(reconcile().outcome()).isEqualTo(RolloutOutcome.CONVERGED);
  }

  /** Rolls out the commit next to a healthy service that it does not change. */
  private void monitorClient() {
    Network.Spec overlay = new Network.Spec("overlay", false, false, false, Map.of(), List.of());
    cluster
        .put(Samples.node("n2"))
        .put(new Network(Metadata.of(Samples.id("back"), "back", Map.of()), overlay, null));
    cluster.service("client", 1, SpecModifier.networks("back")).tasks("client", "1 running@n1");
    cluster.service("db", 1, SpecModifier.networks("back")).tasks("db", "1 running@n2");
    cluster.advanceTime(Duration.ofMinutes(2));
    GitSync sync =
        reconcile()
            .withAt(cluster.now())
            .withMonitored(List.of(cluster.service("client").revision()))
            .withMonitor(Duration.ofSeconds(20));
    cluster.put(Samples.source("prod").withSyncs(List.of(sync)));
  }

  private void finishRollout() {
    cluster.tasks("web", "1 running@n1").advanceTime(Duration.ofSeconds(6));
  }

  private void crashClient() {
    Task task = cluster.newestTask("client", 1);
    cluster
        .advanceTime(Duration.ofSeconds(1))
        .reportTask(task, TaskState.FAILED)
        .apply(new Mutation.SetDesiredState(task.id(), TaskState.SHUTDOWN))
        .tasks("client", "1 running@n1");
  }

  private RolloutOutcome outcomeAfter(Duration time) {
    cluster.advanceTime(time);
    return reconcile().outcome();
  }

  @Test
  void convergesAfterTheMonitoringPeriodAndKeepsWatchingTheOtherServices() {
    monitorClient();
    finishRollout();
    assertThat(reconcile().outcome()).isEqualTo(RolloutOutcome.PROGRESSING);
    assertThat(outcomeAfter(Duration.ofSeconds(5))).isEqualTo(RolloutOutcome.CONVERGED);
    assertThat(reconcile().monitored()).isNotEmpty();
    assertThat(outcomeAfter(Duration.ofSeconds(15))).isEqualTo(RolloutOutcome.CONVERGED);
    assertThat(reconcile().monitored()).isEmpty();
  }

  @Test
  void convergedCommitFailsIfAnotherServiceBreaksWhileItIsWatched() {
    monitorClient();
    finishRollout();
    assertThat(outcomeAfter(Duration.ofSeconds(5))).isEqualTo(RolloutOutcome.CONVERGED);

    crashClient();
    crashClient();

    assertThat(reconcile().outcome()).isEqualTo(RolloutOutcome.FAILED);
  }

  @Test
  void failsWhileAServiceThatWasHealthyKeepsCrashing() {
    monitorClient();
    finishRollout();
    crashClient();
    assertThat(reconcile().outcome()).as("after one crash").isEqualTo(RolloutOutcome.PROGRESSING);
    crashClient();
    assertThat(reconcile().outcome()).isEqualTo(RolloutOutcome.FAILED);
    assertThat(reconcile().message()).startsWith("service client is no longer healthy: tasks keep");
    assertThat(outcomeAfter(Duration.ofMinutes(1))).isEqualTo(RolloutOutcome.CONVERGED);
  }

  @Test
  void crashesThatEndWithTheRolloutDoNotFailIt() {
    monitorClient();
    crashClient();
    crashClient();
    finishRollout();
    assertThat(reconcile().outcome()).isEqualTo(RolloutOutcome.PROGRESSING);
    assertThat(outcomeAfter(Duration.ofMinutes(1))).isEqualTo(RolloutOutcome.CONVERGED);
  }

  @ParameterizedTest
  @EnumSource(names = {"DOWN", "DISCONNECTED"})
  void crashesAfterTheNodeOfANeighborFailedDoNotFailIt(Node.State state) {
    monitorClient();
    finishRollout();
    cluster.node("n2", state);
    crashClient();
    crashClient();
    assertThat(reconcile().outcome()).isEqualTo(RolloutOutcome.PROGRESSING);
    cluster.advanceTime(Duration.ofMinutes(5));
    crashClient();
    crashClient();
    assertThat(reconcile().outcome()).isEqualTo(RolloutOutcome.CONVERGED);
  }

  @Test
  void nodeFailureIsNoExcuseOnceItsServicesHaveRecovered() {
    monitorClient();
    finishRollout();
    cluster.node("n2", Node.State.DOWN);
    cluster
        .apply(new Mutation.SetDesiredState(cluster.newestTask("db", 1).id(), TaskState.SHUTDOWN))
        .tasks("db", "1 running@n1");
    crashClient();
    crashClient();
    assertThat(outcomeAfter(Duration.ofSeconds(4))).isEqualTo(RolloutOutcome.PROGRESSING);
    crashClient();
    assertThat(reconcile().outcome()).isEqualTo(RolloutOutcome.FAILED);
  }

  @Test
  void manualRevertDoesNotMakeAFailedCommitConverge() {
    monitorClient();
    finishRollout();
    crashClient();
    crashClient();
    assertThat(reconcile().outcome()).isEqualTo(RolloutOutcome.FAILED);

    cluster.updateService("web", SpecModifier.image("web:0"));
    assertThat(outcomeAfter(Duration.ofMinutes(1))).isEqualTo(RolloutOutcome.FAILED);
  }

  @Test
  void healthCheckExtendsTheMonitorPeriodOfAChangedServicesNeighbor() {
    ServiceSpec api = SpecModifier.networks("back").apply(Samples.spec("api", 1));
    ServiceSpec client = SpecModifier.startPeriod(Duration.ofSeconds(1)).apply(api);

    assertThat(RegressionCheck.monitorPeriod(client, List.of(api))).hasSeconds(95);
    assertThat(RegressionCheck.monitorPeriod(client, List.of(Samples.spec("other", 1))))
        .hasSeconds(5);
  }

  @Test
  void isSupersededWhenServiceIsRemoved() {
    cluster.removeService("web");

    assertThat(reconcile().outcome()).isEqualTo(RolloutOutcome.SUPERSEDED);
  }

  @Test
  void isSupersededByManualUpdate() {
    cluster.updateService("web", SpecModifier.image("web:2"));

    assertThat(reconcile().outcome()).isEqualTo(RolloutOutcome.SUPERSEDED);
  }
}
