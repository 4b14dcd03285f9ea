package dev.skep.controllers.slots;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.Samples;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Controller;
import dev.skep.controllers.rollingupdate.RollingUpdateController;
import dev.skep.controllers.service.ReplicatedServiceController;
import dev.skep.controllers.task.EvictionController;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests that the first start of a task does not trigger a reconciliation of its service. Otherwise,
 * controllers would scan all tasks of a service once per task while a large cluster starts up.
 */
class FirstStartTest {
  private static final Id WEB = Samples.id("web");

  private static Set<Id> affectedKeysAfterReport(
      Controller<Id, ?> controller, ClusterFixture fixture, TaskState state) {
    Task before = fixture.newestTask("web", 1);
    fixture.reportTask(before, state);
    return controller.affectedKeys(
        new Change.Updated(before, fixture.newestTask("web", 1)), fixture.state());
  }

  private static ClusterFixture withTasks(String... tasks) {
    return ClusterFixture.nodes("a", "b").service("web", 1).tasks("web", tasks);
  }

  @Test
  void startOfFirstTaskInSlotDoesNotTriggerReconciliation() {
    assertThat(
            affectedKeysAfterReport(
                new ReplicatedServiceController(), withTasks("1 starting@a"), TaskState.RUNNING))
        .isEmpty();
    assertThat(
            affectedKeysAfterReport(
                new RollingUpdateController(), withTasks("1 starting@a"), TaskState.RUNNING))
        .isEmpty();
    assertThat(
            affectedKeysAfterReport(
                new EvictionController(), withTasks("1 starting@a"), TaskState.RUNNING))
        .isEmpty();
  }

  @Test
  void startOfReplacementTaskTriggersReconciliation() {
    String[] tasks = {"1 shutdown@a -> shutdown", "1 starting@b"};

    assertThat(
            affectedKeysAfterReport(
                new RollingUpdateController(), withTasks(tasks), TaskState.RUNNING))
        .contains(WEB);
    assertThat(
            affectedKeysAfterReport(new EvictionController(), withTasks(tasks), TaskState.RUNNING))
        .contains(WEB);
  }

  @Test
  void failureOfFirstTaskTriggersReconciliation() {
    assertThat(
            affectedKeysAfterReport(
                new ReplicatedServiceController(), withTasks("1 starting@a"), TaskState.FAILED))
        .contains(WEB);
    assertThat(
            affectedKeysAfterReport(
                new RollingUpdateController(), withTasks("1 starting@a"), TaskState.FAILED))
        .contains(WEB);
    assertThat(
            affectedKeysAfterReport(
                new EvictionController(), withTasks("1 starting@a"), TaskState.FAILED))
        .contains(WEB);
  }
}
