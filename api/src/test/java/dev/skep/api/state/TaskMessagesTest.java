package dev.skep.api.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Task;
import dev.skep.api.value.TaskState;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TaskMessagesTest {
  private static Task.Status failed(String error) {
    return Task.Status.of(TaskState.FAILED, "started").withError(error);
  }

  @ParameterizedTest
  @ValueSource(strings = {"0.0.0.0:%d:10.0.8.%d", "[::]:%d:[fd00::%d]"})
  void addressOfTheContainerIsNotPartOfTheSignature(String binding) {
    String error = "failed to bind host port for " + binding + ":80/tcp: address already in use";

    assertThat(TaskMessages.signature(failed(error.formatted(8082, 9))))
        .isEqualTo(TaskMessages.signature(failed(error.formatted(8082, 10))))
        .isNotEqualTo(TaskMessages.signature(failed(error.formatted(8083, 9))));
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
