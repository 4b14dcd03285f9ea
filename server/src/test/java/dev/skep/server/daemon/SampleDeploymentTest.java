package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Task;
import dev.skep.api.value.TaskState;
import org.junit.jupiter.api.Test;

/** Tests that the warm-up of a manager covers a whole deployment. */
class SampleDeploymentTest {
  @Test
  void endsWithRunningTasks() {
    assertThat(SampleDeployment.run().tasks().map(Task::state))
        .containsExactly(TaskState.RUNNING, TaskState.RUNNING);
  }
}
