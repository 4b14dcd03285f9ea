package dev.skep.controllers.task;

import static dev.skep.api.state.SpecModifier.forceUpdate;
import static dev.skep.api.state.SpecModifier.replicas;
import static dev.skep.api.state.SpecModifier.restart;
import static dev.skep.api.state.SpecModifier.startFirst;
import static dev.skep.api.state.SpecModifier.volume;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.disruption.StopTime;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests what happens to a running task whose volume is bound to node {@code b}. */
class PinnedTaskTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final ClusterFixture fixture = ClusterFixture.nodes("a", "b", "c");
  private final VolumeCluster cluster = new VolumeCluster(fixture);

  @BeforeEach
  void startDatabase() {
    cluster.hasVolumes("b", "data");
    fixture.service("db", 1, volume("data"), startFirst());
    cluster.settleAfter(MINUTE);
  }

  @Test
  void containerIsKeptWhileItsNodeIsDown() {
    Task task = fixture.newestTask("db", 1);
    fixture.node("b", Node.State.DOWN);
    cluster.settleAfter(Duration.ofDays(7));
    assertThat(cluster.waitReason("db"))
        .startsWith("waiting for volume data on node b, which is down");
    assertThat(fixture.events()).filteredOn(e -> e.startsWith("WaitingForVolume db.1")).hasSize(1);

    fixture.node("b", Node.State.READY);
    cluster.settle();
    assertThat(fixture.state().tasks()).containsExactly(task);
    assertThat(cluster.waitReason("db")).isEmpty();
  }

  @Test
  void taskThatKeepsCrashingIsAlwaysReplacedOnTheSameNode() {
    for (int crash = 0; crash < 7; crash++) {
      fixture.reportTask(fixture.newestTask("db", 1), TaskState.FAILED);
      cluster.settleAfter(RestartBackoff.MAX_BACKOFF);
      assertThat(cluster.running("db")).containsExactly("1@b");
    }
  }

  @Test
  void drainStopsTheTaskUntilTheNodeIsActive() {
    fixture.node("b", Node.Availability.DRAIN);
    cluster.settleAfter(MINUTE);
    assertThat(cluster.running("db")).isEmpty();
    assertThat(cluster.waitReason("db"))
        .startsWith("waiting for volume data on node b, which is drained");

    fixture.node("b", Node.Availability.ACTIVE);
    cluster.settle();
    assertThat(cluster.running("db")).containsExactly("1@b");
  }

  @Test
  void updateWaitsForTheOldTaskToStopDespiteStartFirst() {
    fixture.updateService("db", forceUpdate());
    cluster.runControllers();
    fixture.advanceTime(StopTime.MIN_WAIT.multipliedBy(2));
    cluster.runControllers();
    assertThat(fixture.tasks("db"))
        .containsExactly("1 running@b -> shutdown", "1 pending -> ready");
    assertThat(cluster.waitReason("db"))
        .isEqualTo("waiting for the previous task to stop using volume data on node b");

    cluster.settle();
    assertThat(fixture.tasks("db")).containsExactly("1 shutdown@b -> shutdown", "1 running@b");
  }

  @Test
  void releasedVolumeIsNotBoundAgainWhileTheOldTaskIsUsingIt() {
    fixture.node("a", Node.Availability.PAUSE).node("c", Node.Availability.PAUSE);
    fixture.node("b", Node.State.DOWN);
    fixture.put(cluster.volume("data").released(List.of(fixture.node("b").id())));
    cluster.runControllers();

    fixture.node("b", Node.State.READY);
    cluster.runControllers();
    assertThat(fixture.tasks("db")).containsExactly("1 running@b -> shutdown", "1 pending");
    assertThat(cluster.waitReason("db"))
        .isEqualTo("waiting for the previous task to stop using volume data on node b");

    cluster.settle();
    assertThat(cluster.running("db")).containsExactly("1@b");
  }

  @Test
  void redeployedServiceWaitsForTheRemovedOneAndReturnsToTheVolume() {
    fixture.node("b", Node.State.DOWN).removeService("db");
    cluster.settle();
    fixture.service("db2", 1, volume("data")).node("b", Node.State.READY);
    cluster.runControllers();
    assertThat(cluster.waitReason("db2")).startsWith("waiting for the previous task to stop");

    cluster.settle();
    assertThat(cluster.running("db2")).containsExactly("1@b");
  }

  @Test
  void scalingUpReplacesTheTaskOnADownNode() {
    fixture.node("b", Node.State.DOWN);
    cluster.settle();
    fixture.updateService("db", replicas(2));
    cluster.settle();

    assertThat(cluster.running("db")).filteredOn(task -> !task.contains("@b")).hasSize(2);
  }

  @Test
  void taskWaitsForARemovedNodeUntilTheVolumeIsReleased() {
    fixture.apply(
        new Mutation.Delete(Kind.TASK, fixture.newestTask("db", 1).id()),
        new Mutation.Delete(Kind.NODE, Samples.id("b")));
    cluster.settle();
    assertThat(cluster.waitReason("db")).contains("volume data on node b, which left the cluster");

    fixture.put(cluster.volume("data").released(List.of()));
    cluster.settle();
    assertThat(cluster.running("db")).hasSize(1);
  }

  @Test
  void releaseIgnoresTheStaleInventoryOfTheLostNode() {
    fixture.node("b", Node.State.DOWN);
    cluster.settle();
    fixture.put(cluster.volume("data").released(List.of(Samples.id("b"))));
    cluster.settle();

    assertThat(fixture.newestTask("db", 1).state()).isEqualTo(TaskState.RUNNING);
    assertThat(cluster.volume("data").hostname()).isIn("a", "c");
  }

  @Test
  void moveStopsTheTaskAndStartsItOnTheTargetRegardlessOfTheRestartPolicy() {
    fixture.updateService("db", restart(RestartPolicy.Condition.NONE));
    cluster.settleAfter(MINUTE);
    Volume.Move move = new Volume.Move(Samples.id("c"), Samples.id("1"));
    fixture.put(cluster.volume("data").withMove(move));
    cluster.settle();
    assertThat(cluster.running("db")).hasSize(1);

    fixture.put(cluster.volume("data").withMove(move.withPhase(Volume.Move.Phase.STOPPING)));
    cluster.settle();
    assertThat(cluster.running("db")).isEmpty();
    assertThat(cluster.waitReason("db")).contains("volume data, which is being moved");

    fixture.put(cluster.volume("data").boundTo(fixture.node("c")));
    cluster.settleAfter(MINUTE);
    assertThat(cluster.running("db")).containsExactly("1@c");
  }

  @Test
  void hostThatJoinsAgainTakesOverTheVolumesThatItStillHas() {
    fixture.node("b", Node.State.DOWN).advanceTime(MINUTE);
    joinAsB();
    cluster.settle();
    assertThat(cluster.volume("data").node()).isEqualTo(Samples.id("b"));

    cluster.hasVolumes("again", "data");
    cluster.settle();
    assertThat(cluster.volume("data").node()).isEqualTo(Samples.id("again"));
    assertThat(fixture.newestTask("db", 1).node()).isEqualTo(Samples.id("again"));
  }

  @Test
  void anotherHostWithTheSameHostnameDoesNotTakeOver() {
    joinAsB();
    cluster.hasVolumes("again", "data");
    fixture.advanceTime(Duration.ofHours(1)).node("b", Node.State.DOWN);
    cluster.settle();

    assertThat(cluster.volume("data").node()).isEqualTo(Samples.id("b"));
  }

  @Test
  void newNodeTakesOverOnlyWhenItIsUp() {
    fixture.node("b", Node.State.DOWN).advanceTime(MINUTE);
    joinAsB();
    fixture.node("again", Node.State.DOWN);
    cluster.hasVolumes("again", "data");
    cluster.settle();
    assertThat(cluster.volume("data").node()).isEqualTo(Samples.id("b"));

    fixture.node("again", Node.State.READY);
    cluster.settle();
    assertThat(cluster.volume("data").node()).isEqualTo(Samples.id("again"));
  }

  private void joinAsB() {
    fixture.node("again", node -> node.withMeta(node.meta().withName("b")));
  }
}
