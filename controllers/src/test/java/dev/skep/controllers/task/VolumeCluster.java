package dev.skep.controllers.task;

import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.nodeavailability.NodeAvailabilityController;
import dev.skep.controllers.runtime.StandardControllers;
import dev.skep.controllers.slots.PlacedTask;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Runs the controllers and simulated agents for tests that follow volumes through several steps.
 */
public record VolumeCluster(ClusterFixture fixture) {
  private static final int MAX_ROUNDS = 50;

  /** Runs the controllers and the agents of reachable nodes until the state stops changing. */
  public void settle() {
    for (int round = 0; round < MAX_ROUNDS; round++) {
      ClusterState before = fixture.state();
      runControllers();
      runAgents();
      if (fixture.state().revision().equals(before.revision())) {
        return;
      }
    }
    throw new AssertionError("the cluster did not converge");
  }

  /** Advances the clock, and then runs the cluster until the state stops changing. */
  public void settleAfter(Duration time) {
    settle();
    fixture.advanceTime(time);
    settle();
  }

  /** Runs each controller once, except the one that would overwrite the test's node states. */
  public void runControllers() {
    StandardControllers.all().stream()
        .filter(controller -> !(controller instanceof NodeAvailabilityController))
        .forEach(this::reconcile);
  }

  private <K, S> void reconcile(Controller<K, S> controller) {
    for (K key : controller.allKeys(fixture.state(), Observations.none()).toList()) {
      Plan plan = fixture.plan(controller, key);
      // Like the driver, this ignores a wait reason that is already stored.
      if (!plan.mutations().isEmpty()
          || plan.waitReasons().stream()
              .anyMatch(it -> !fixture.state().waitReason(it.object()).equals(it.reason()))) {
        fixture.commit(plan);
      }
    }
  }

  /** Lets the reachable nodes report the desired state of each task. */
  public void runAgents() {
    fixture.state().tasks().toList().forEach(this::runAgent);
  }

  private void runAgent(Task task) {
    TaskState target = task.shouldRun() ? task.desired() : TaskState.SHUTDOWN;
    if (PlacedTask.of(task, fixture.state()).mayBeRunning() && target.isAfter(task.state())) {
      fixture.reportTask(task, target);
    }
  }

  /** Sets the local volumes that a node reports. */
  public void hasVolumes(String node, String... names) {
    reports(node, VolumeInventory.of(List.of(names), List.of()));
  }

  /** Makes a node report one local volume, which has a stamp. */
  public void hasStamp(String node, String name, VolumeStamp stamp) {
    reports(node, VolumeInventory.of(List.of(name), List.of()).withStamps(Map.of(name, stamp)));
  }

  void reports(String node, @Nullable VolumeInventory inventory) {
    fixture.apply(
        new Mutation.DescribeNode(
            Samples.id(node), fixture.node(node).description().withVolumes(inventory)));
  }

  public Volume volume(String name) {
    return fixture.state().volumeByName(name).orElseThrow();
  }

  /** Returns the slot and node of each running task of a service, for example {@code 1@a}. */
  public List<String> running(String service) {
    return fixture.tasks(service).stream()
        .filter(line -> line.contains(" running@"))
        .map(line -> line.replace(" running", ""))
        .toList();
  }

  /** Returns the wait reason of the newest task in slot 1. */
  String waitReason(String service) {
    return fixture.waitReason(fixture.newestTask(service, 1).id());
  }
}
