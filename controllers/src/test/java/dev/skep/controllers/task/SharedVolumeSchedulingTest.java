package dev.skep.controllers.task;

import static dev.skep.api.state.SpecModifier.image;
import static dev.skep.api.state.SpecModifier.mount;
import static dev.skep.api.state.SpecModifier.replicas;
import static dev.skep.api.state.SpecModifier.startFirst;
import static dev.skep.api.state.SpecModifier.volume;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.disruption.BudgetLimit;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the replicas that share one copy of a volume, which is on node b. */
class SharedVolumeSchedulingTest {
  private static final SpecModifier SHARING = spec -> spec.withSharesVolumes(true);

  private final ClusterFixture fixture = ClusterFixture.nodes("a", "b", "c");
  private final VolumeCluster cluster = new VolumeCluster(fixture);

  @BeforeEach
  void start() {
    cluster.hasVolumes("b", "uploads");
    fixture.service("web", 2, volume("uploads"), startFirst(), SHARING);
    cluster.settle();
  }

  @Test
  void readersJoinTheWritersOnTheNodeOfTheVolume() {
    Mount reader = Mount.of(Mount.Type.VOLUME, "uploads", "/uploads", true);
    fixture.service("static", 2, mount(reader), SHARING);
    cluster.settle();

    assertThat(cluster.running("web")).containsExactly("1@b", "2@b");
    assertThat(cluster.running("static")).containsExactly("1@b", "2@b");
  }

  @Test
  void newVolumeIsBoundToOneNodeForAllReplicas() {
    fixture.service("wiki", 3, volume("pages"), SHARING);
    cluster.settle();

    String node = cluster.volume("pages").hostname();
    assertThat(cluster.running("wiki")).containsExactly("1@" + node, "2@" + node, "3@" + node);
  }

  @Test
  void updateStartsEachReplacementFirst() {
    Task old = fixture.newestTask("web", 1);
    fixture.updateService("web", image("web:2"), volume("uploads"));

    for (int step = 0; step < 20; step++) {
      cluster.runControllers();
      cluster.runAgents();
      fixture.advanceTime(Duration.ofSeconds(2));
      assertThat(cluster.running("web")).contains("1@b", "2@b");
    }
    assertThat(fixture.state().tasks().filter(task -> task.state() == TaskState.RUNNING))
        .hasSize(2)
        .noneMatch(task -> task.revision().equals(old.revision()));
  }

  @Test
  void replicasAreNotReplacedWithoutTheirData() {
    fixture.node("b", Node.State.DOWN).updateService("web", replicas(3));
    cluster.settleAfter(Duration.ofMinutes(1));

    assertThat(fixture.tasks("web")).noneMatch(it -> it.contains("@a") || it.contains("@c"));
  }

  @Test
  void noDefaultBudgetKeepsTheReplicasFromMovingTogether() {
    assertThat(BudgetLimit.covers(fixture.state(), fixture.service("web").id())).isFalse();

    fixture.updateService("web", volume("cache-{{.Task.Slot}}"));
    assertThat(BudgetLimit.covers(fixture.state(), fixture.service("web").id())).isFalse();
  }
}
