package dev.skep.controllers.gitsync;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.GitSync;
import dev.skep.api.model.GitSync.Outcome;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class GitSyncControllerTest {
  private static final Id SOURCE = Samples.id("prod");

  private final GitSyncController controller = new GitSyncController();
  private final ClusterFixture cluster = ClusterFixture.nodes("n1").service("web", 1);

  GitSyncControllerTest() {
    GitSync sync =
        Samples.sync(Outcome.PROGRESSING)
            .withAt(cluster.now())
            .withServices(List.of(cluster.service("web").id()));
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
    assertThat(reconcile().outcome()).isEqualTo(Outcome.PROGRESSING);

    startTask();

    assertThat(reconcile().outcome()).isEqualTo(Outcome.CONVERGED);
    assertThat(reconcile().services()).isEmpty();
    assertThat(cluster.events()).containsOnlyOnce("CommitConverged prod: commit 1a2b3c4 converged");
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
    assertThat(reconcile().outcome()).isEqualTo(Outcome.PROGRESSING);

    cluster.advanceTime(Duration.ofMinutes(6));
    assertThat(reconcile().outcome()).isEqualTo(Outcome.FAILED);
    assertThat(reconcile().message()).startsWith("service web: ");

    cluster.placeTask(task, "n1", TaskState.RUNNING).advanceTime(Duration.ofMinutes(1));
    assertThat(reconcile().outcome()).isEqualTo(Outcome.CONVERGED);
  }

  @Test
  void isSupersededWhenServiceIsRemoved() {
    cluster.removeService("web");

    assertThat(reconcile().outcome()).isEqualTo(Outcome.SUPERSEDED);
  }

  @Test
  void isSupersededByManualUpdate() {
    cluster.updateService("web", SpecModifier.image("web:2"));

    assertThat(reconcile().outcome()).isEqualTo(Outcome.SUPERSEDED);
  }
}
