package dev.skep.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.agent.task.ObservedContainer;
import dev.skep.agent.task.ObservedContainer.Health;
import dev.skep.agent.task.TaskAction;
import dev.skep.api.model.Task;
import dev.skep.api.value.TaskState;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests when a task's container must be inspected again. */
class TaskRecordTest {
  private static final Instant NOW = Instant.EPOCH;

  private final TaskRecord record = new TaskRecord(ContainerHandle.of(Tasks.task(1)));

  @BeforeEach
  void assign() {
    record.assign(Tasks.task(1));
  }

  private void execute(TaskAction action) {
    record.beginAction(action);
    record.completeAction(action, NOW);
  }

  private void observeRunning() {
    record.beginInspection();
    record.observed(new ObservedContainer.Running("c", 1, Health.NONE, List.of()));
  }

  @Test
  void skipsInitialInspectionOnlyForNewTask() {
    assertThat(record.isObservationValid()).isFalse();
    record.markNew();
    assertThat(record.isObservationValid()).isTrue();
  }

  @Test
  void eventDuringInspectionInvalidatesObservation() {
    observeRunning();
    assertThat(record.isObservationValid()).isTrue();

    record.beginInspection();
    record.invalidateObservation();
    record.observed(new ObservedContainer.Running("c", 1, Health.NONE, List.of()));

    assertThat(record.isObservationValid()).isFalse();
  }

  @Test
  void observationIsValidAfterCreateButNotAfterStart() {
    record.markNew();
    execute(new TaskAction.Create());
    assertThat(record.isObservationValid()).isTrue();
    execute(new TaskAction.Start());
    assertThat(record.isObservationValid()).isFalse();
  }

  @Test
  void ignoresLateEventForStartIssuedByAgent() {
    record.markNew();
    execute(new TaskAction.Start());
    observeRunning();
    execute(new TaskAction.Report(Task.Status.of(TaskState.RUNNING, "started")));

    assertThat(record.onStartEvent()).isFalse();
    assertThat(record.isObservationValid()).isTrue();

    assertThat(record.onStartEvent()).as("the second start is external").isTrue();
    assertThat(record.isObservationValid()).isFalse();
  }

  @Test
  void detectsExternalStartAfterOwnStartFailed() {
    record.beginAction(new TaskAction.Start());
    record.invalidateObservation();

    assertThat(record.onStartEvent()).isTrue();
  }

  @Test
  void invalidatesObservationOnKillButNotOnStopSignal() {
    observeRunning();
    execute(new TaskAction.Signal());
    assertThat(record.isObservationValid()).isTrue();
    execute(new TaskAction.Kill());
    assertThat(record.isObservationValid()).isFalse();
  }
}
