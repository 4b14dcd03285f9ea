package dev.skep.controllers.rollingupdate;

import static dev.skep.controllers.rollingupdate.UpdateFixtures.NEW_IMAGE;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.UPDATE;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.WEB;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.runningService;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.status;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.NodeNetworkStatus.ClosedPort;
import dev.skep.api.model.ReleaseDefaults;
import dev.skep.api.model.Route;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Observations.NodeObservation;
import dev.skep.controllers.network.AllocationController;
import dev.skep.controllers.task.EvictionController;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests how long the old task on node a waits for the routed port of its replacement on node b. */
class PortWaitTest {
  private final ClusterFixture fixture =
      runningService(
          1,
          spec ->
              spec.withReleaseDefaults(ReleaseDefaults.ALL)
                  .withRoutes(List.of(Route.of("web.test", 80)))
                  .withUpdate(
                      spec.update()
                          .withOrder(Order.START_FIRST)
                          .withOnFailure(FailureAction.ROLLBACK)));

  private void release() {
    release(UnaryOperator.identity());
  }

  private void release(UnaryOperator<UpdatePolicy> policy) {
    fixture.finalizeUpgrade();
    fixture.updateService("web", NEW_IMAGE, it -> it.withUpdate(policy.apply(it.update())));
    fixture.reconcile(UPDATE, WEB);
    startWithClosedPort();
  }

  private void startWithClosedPort() {
    fixture.reconcile(new AllocationController(), AllocationController.Scope.CLUSTER);
    fixture.placeTask(fixture.newestTask("web", 1), "b", TaskState.RUNNING);
    reportClosed("b", fixture.newestTask("web", 1));
  }

  private void reportClosed(String node, Task... tasks) {
    List<ClosedPort> ports =
        Stream.of(tasks)
            .map(it -> new ClosedPort(WEB, 80, List.of(), false, List.of(it.id())))
            .toList();
    NodeNetworkStatus status = NodeNetworkStatus.healthy(1500).withClosedPorts(ports);
    fixture.apply(
        new Mutation.DescribeNode(
            Samples.id(node), fixture.node(node).description().withNetwork(status)));
  }

  private boolean oldTaskStaysAfter(Duration time) {
    fixture.advanceTime(time);
    fixture.reconcile(UPDATE, WEB);
    return fixture.oldestTask("web", 1).shouldRun();
  }

  @Test
  void oldTaskServesUntilThePortIsOpen() {
    release();

    assertThat(oldTaskStaysAfter(Duration.ofMinutes(2))).isTrue();
    assertThat(fixture.state().waitMessage(WEB)).contains("does not listen on port 80 yet");

    reportClosed("b");
    reportChecked(fixture.newestTask("web", 1).id());
    assertThat(oldTaskStaysAfter(Duration.ZERO)).isFalse();
  }

  @Test
  void oldTaskStaysUntilTheNodeHasCheckedTheNewOne() {
    release();
    reportClosed("b");

    assertThat(oldTaskStaysAfter(Duration.ofSeconds(20))).as("a new leader").isTrue();
    reportChecked();
    assertThat(oldTaskStaysAfter(Duration.ofMinutes(2))).isTrue();

    reportChecked(fixture.newestTask("web", 1).id());
    assertThat(oldTaskStaysAfter(Duration.ZERO)).isFalse();
  }

  private void reportChecked(Id... tasks) {
    NodeNetworkStatus status =
        NodeNetworkStatus.healthy(1500).withChecksPorts(true).withCheckedTasks(List.of(tasks));
    Node.Description description = fixture.node("b").description().withNetwork(status);
    fixture.observeNode("b", new NodeObservation(Instant.MAX, true, "b", description, 0));
  }

  @Test
  void releaseThatNeverOpensItsPortFails() {
    release();

    assertThat(oldTaskStaysAfter(Duration.ofMinutes(3))).isTrue();
    assertThat(status(fixture).awaitsRollback()).isTrue();
    assertThat(status(fixture).message()).contains("not listening on the routed port 80");
  }

  @Test
  void oldTaskStaysWhileTheFailedUpdateIsPaused() {
    release(it -> it.withOnFailure(FailureAction.PAUSE));

    assertThat(oldTaskStaysAfter(Duration.ofMinutes(3))).isTrue();

    assertThat(status(fixture).isPaused()).isTrue();
    assertThat(oldTaskStaysAfter(Duration.ofHours(1))).isTrue();
  }

  @Test
  void updateThatContinuesAfterFailuresWaitsUntilTheDeadline() {
    release(it -> it.withOnFailure(FailureAction.CONTINUE));

    assertThat(oldTaskStaysAfter(Duration.ofMinutes(2))).isTrue();
    assertThat(oldTaskStaysAfter(Duration.ofMinutes(1))).isFalse();
    assertThat(status(fixture).awaitsRollback()).isFalse();
  }

  @Test
  void stopFirstReleaseThatNeverOpensItsPortFails() {
    release(it -> it.withOrder(Order.STOP_FIRST));

    assertThat(oldTaskStaysAfter(Duration.ofMinutes(2))).isFalse();
    assertThat(status(fixture).state()).isEqualTo(UpdateStatus.State.UPDATING);

    fixture.advanceTime(Duration.ofMinutes(1));
    fixture.reconcile(UPDATE, WEB);
    assertThat(status(fixture).awaitsRollback()).isTrue();
  }

  @Test
  void exitDuringTheWaitFailsTheUpdate() {
    release();
    assertThat(oldTaskStaysAfter(Duration.ofSeconds(50))).isTrue();
    Task next = fixture.newestTask("web", 1);
    fixture.apply(
        new Mutation.ReportTask(next.id(), next.node(), next.status().withState(TaskState.FAILED)));

    assertThat(oldTaskStaysAfter(Duration.ZERO)).isTrue();
    assertThat(status(fixture).awaitsRollback()).isTrue();
  }

  @Test
  void revertedReleaseStopsWithoutAWait() {
    ServiceSpec original = fixture.state().spec(WEB).orElseThrow();
    release();

    fixture.updateService("web", _ -> original);

    assertThat(oldTaskStaysAfter(Duration.ZERO)).isTrue();
    assertThat(fixture.newestTask("web", 1).shouldRun()).isFalse();
  }

  @Test
  void fixReplacesTheTaskWithTheClosedPort() {
    release();
    Task closed = fixture.newestTask("web", 1);

    fixture.updateService("web", SpecModifier.image("web:3"));

    assertThat(oldTaskStaysAfter(Duration.ZERO)).isTrue();
    assertThat(fixture.state().task(closed.id()).orElseThrow().shouldRun()).isFalse();
  }

  @Test
  void rollbackThatNeverOpensItsPortPausesAndKeepsTheServingTask() {
    release();
    fixture.apply(
        new Mutation.ReportUpdate(
            WEB, status(fixture).withState(UpdateStatus.State.ROLLBACK_STARTED).withPhase(null)));

    assertThat(oldTaskStaysAfter(Duration.ofMinutes(3))).isTrue();

    assertThat(status(fixture).state()).isEqualTo(UpdateStatus.State.ROLLBACK_PAUSED);
    assertThat(oldTaskStaysAfter(Duration.ofHours(1))).isTrue();
  }

  private boolean drainedTaskStaysAfter(Duration time) {
    fixture.advanceTime(time);
    fixture.reconcile(new EvictionController(), WEB);
    return oldTaskStaysAfter(Duration.ZERO);
  }

  private void drain() {
    fixture.finalizeUpgrade();
    fixture.put(fixture.node("a").withAvailability(Node.Availability.DRAIN));
    fixture.reconcile(new EvictionController(), WEB);
    startWithClosedPort();
  }

  @Test
  void drainWaitsForThePortUntilTheDeadline() {
    drain();

    assertThat(drainedTaskStaysAfter(Duration.ofMinutes(2))).isTrue();
    assertThat(drainedTaskStaysAfter(Duration.ofMinutes(1))).isFalse();
  }

  @Test
  void drainDoesNotWaitForAPortThatTheOldTaskLacksToo() {
    drain();
    reportClosed("a", fixture.oldestTask("web", 1));

    assertThat(drainedTaskStaysAfter(Duration.ZERO)).isFalse();
  }
}
