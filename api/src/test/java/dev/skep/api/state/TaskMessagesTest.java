package dev.skep.api.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Task;
import dev.skep.api.value.TaskState;
import org.junit.jupiter.api.Test;

class TaskMessagesTest {
  private static Task.Status failed(String error) {
    return Task.Status.of(TaskState.FAILED, "started").withError(error);
  }

  @Test
  void confirmedAndProbableOutOfMemoryKillsHaveTheSameSignature() {
    Task.Status confirmed = failed("exit (137): out of memory");
    Task.Status probable = failed("exit (137): killed, possibly out of memory");

    assertThat(TaskMessages.signature(confirmed.withCause(Task.StatusCause.OUT_OF_MEMORY)))
        .isEqualTo(TaskMessages.signature(probable.withCause(Task.StatusCause.OUT_OF_MEMORY)))
        .isNotEqualTo(TaskMessages.signature(failed("exit (137)")));
  }
}
