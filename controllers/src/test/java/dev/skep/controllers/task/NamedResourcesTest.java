package dev.skep.controllers.task;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Node;
import dev.skep.api.model.TaskSpec.Amount;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that no two tasks get the same named generic resource. */
class NamedResourcesTest {
  private final ClusterFixture cluster = ClusterFixture.nodes("a");

  @BeforeEach
  void createServices() {
    cluster.finalizeUpgrade();
    offer("x", "y", "z");
    cluster.service("one", 2, gpus(1)).service("two", 1, gpus(2));
  }

  private static SpecModifier gpus(long count) {
    return SpecModifier.reservation(new Amount(0, 0, 0, Map.of("GPU", count)));
  }

  private void offer(String... names) {
    Node node = cluster.node("a");
    cluster.apply(
        new Mutation.DescribeNode(
            node.id(),
            node.description()
                .withGenericResources(Map.of("GPU", (long) names.length))
                .withNamedResources(Map.of("GPU", List.of(names)))));
  }

  private List<String> schedule(String service, int slot) {
    cluster.reconcile(new SchedulerController(), SchedulerController.Scope.CLUSTER);
    return cluster.newestTask(service, slot).namedResources().getOrDefault("GPU", List.of());
  }

  @Test
  void tasksOfOnePlanGetDifferentNames() {
    cluster.tasks("one", "1 pending").tasks("two", "1 pending");

    assertThat(schedule("one", 1)).containsExactly("x");
    assertThat(schedule("two", 1)).containsExactly("y", "z");
  }

  @Test
  void nameIsFreeOnlyAfterItsTaskHasTerminated() {
    cluster.tasks("one", "1 running@a -> shutdown", "2 pending").tasks("two", "1 pending");
    assertThat(schedule("one", 2)).containsExactly("y");
    assertThat(schedule("two", 1)).isEmpty();

    cluster.newLeader().reportTask(cluster.newestTask("one", 1), TaskState.SHUTDOWN);

    assertThat(schedule("two", 1)).containsExactly("x", "z");
  }

  @Test
  void taskKeepsItsNameWhenTheNodeOffersOtherDevices() {
    cluster.tasks("one", "1 running@a").tasks("two", "1 pending");
    offer("w", "x", "z");

    assertThat(schedule("two", 1)).containsExactly("w", "z");
  }
}
