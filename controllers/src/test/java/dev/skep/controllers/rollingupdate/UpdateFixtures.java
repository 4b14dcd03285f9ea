package dev.skep.controllers.rollingupdate;

import dev.skep.api.Id;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.rollback.RollbackController;
import dev.skep.controllers.task.RestartController;
import java.time.Duration;
import java.util.Objects;

/** Builds the cluster states for tests of rolling updates. */
final class UpdateFixtures {
  static final RollingUpdateController UPDATE = new RollingUpdateController();
  static final RollbackController ROLLBACK = new RollbackController();
  static final RestartController RESTART = new RestartController();
  static final Id WEB = Samples.id("web");
  static final SpecModifier NEW_IMAGE = SpecModifier.image("web:2");
  static final Duration MONITOR_PERIOD = Duration.ofSeconds(5);

  private UpdateFixtures() {}

  static ClusterFixture runningService(int replicas, SpecModifier... modifiers) {
    ClusterFixture fixture = ClusterFixture.nodes("a", "b").service("web", replicas, modifiers);
    for (int slot = 1; slot <= replicas; slot++) {
      fixture.tasks("web", slot + " running@a");
    }
    return fixture;
  }

  static UpdateStatus status(ClusterFixture fixture) {
    return Objects.requireNonNull(fixture.service("web").update());
  }

  /**
   * Reports the old task of a slot as stopped if it was shut down, then assigns the newest task and
   * reports it as running.
   */
  static ClusterFixture startNewTask(ClusterFixture fixture, int slot) {
    Task old = fixture.oldestTask("web", slot);
    if (old.desired() == TaskState.SHUTDOWN) {
      fixture.reportTask(old, TaskState.SHUTDOWN);
    }
    Task task = fixture.newestTask("web", slot);
    fixture
        .placeTask(task, "b", TaskState.READY)
        .apply(new Mutation.SetDesiredState(task.id(), TaskState.RUNNING));
    return fixture.reportTask(fixture.newestTask("web", slot), TaskState.RUNNING);
  }

  static ClusterFixture reportNewestTask(ClusterFixture fixture, int slot, TaskState taskState) {
    return fixture.reportTask(fixture.newestTask("web", slot), taskState);
  }
}
