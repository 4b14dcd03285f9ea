package dev.skep.controllers.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.Stack;
import dev.skep.api.model.StackRevisionBuilder;
import dev.skep.api.model.Task;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Plan;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class StackRevisionControllerTest {
  private static final Id SHOP = Samples.id("shop");

  private final StackRevisionController controller = new StackRevisionController();
  private final ClusterFixture cluster =
      ClusterFixture.nodes("n1").service("web", 1).tasks("web", "1 running@n1");

  StackRevisionControllerTest() {
    Stack.Revision revision =
        StackRevisionBuilder.builder()
            .number(1)
            .appliedAt(cluster.now())
            .services(Map.of("web", cluster.service("web").revision()))
            .build();
    cluster.put(Stack.of(Metadata.of(SHOP, "shop", Map.of()), "", List.of(revision)));
  }

  private RolloutOutcome outcomeAfter(Duration time) {
    cluster.advanceTime(time).reconcile(controller, SHOP);
    return cluster.state().stack(SHOP).flatMap(Stack::current).orElseThrow().status().outcome();
  }

  private void crashTwice() {
    for (int i = 0; i < 2; i++) {
      Task task = cluster.newestTask("web", 1);
      cluster
          .advanceTime(Duration.ofSeconds(1))
          .reportTask(task, TaskState.FAILED)
          .apply(new Mutation.SetDesiredState(task.id(), TaskState.SHUTDOWN))
          .tasks("web", "1 running@n1");
    }
  }

  @Test
  void revisionThatBreaksSoonAfterItConvergedFailsUntilItRecovers() {
    assertThat(outcomeAfter(Duration.ZERO)).isEqualTo(RolloutOutcome.PROGRESSING);
    assertThat(outcomeAfter(Duration.ofSeconds(10))).isEqualTo(RolloutOutcome.CONVERGED);
    crashTwice();
    assertThat(outcomeAfter(Duration.ZERO)).isEqualTo(RolloutOutcome.FAILED);
    assertThat(outcomeAfter(Duration.ofMinutes(1))).isEqualTo(RolloutOutcome.CONVERGED);
  }

  @Test
  void laterFailureDoesNotChangeTheOutcome() {
    assertThat(outcomeAfter(Duration.ofSeconds(10))).isEqualTo(RolloutOutcome.CONVERGED);
    cluster.advanceTime(Duration.ofMinutes(3));
    crashTwice();
    assertThat(cluster.plan(controller, SHOP)).isEqualTo(Plan.empty());
  }

  @Test
  void convergenceBeforeAManualChangeIsNotMissed() {
    cluster.advanceTime(Duration.ofSeconds(10)).updateService("web", SpecModifier.image("web:2"));
    assertThat(outcomeAfter(Duration.ZERO)).isEqualTo(RolloutOutcome.CONVERGED);
  }

  @Test
  void manualChangeSupersedesARollout() {
    cluster.updateService("web", SpecModifier.image("web:2"));
    assertThat(outcomeAfter(Duration.ZERO)).isEqualTo(RolloutOutcome.SUPERSEDED);
  }

  @Test
  void manualChangeDoesNotHideAFailure() {
    crashTwice();
    assertThat(outcomeAfter(Duration.ZERO)).isEqualTo(RolloutOutcome.FAILED);
    cluster.updateService("web", SpecModifier.image("web:2"));
    assertThat(outcomeAfter(Duration.ofMinutes(1))).isEqualTo(RolloutOutcome.FAILED);
  }
}
