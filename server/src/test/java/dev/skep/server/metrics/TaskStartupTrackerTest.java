package dev.skep.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Task;
import dev.skep.api.state.Samples;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SessionMessage.Assignments;
import dev.skep.api.wire.agent.SessionMessage.TaskReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TaskStartupTrackerTest {
  private static final Id TASK = new Id(1, 1);

  private final List<Long> started = new ArrayList<>();
  private final List<String> failed = new ArrayList<>();
  private final TaskStartupTracker tracker = new TaskStartupTracker(started::add, failed::add);

  private static AssignedTask task(TaskState desired) {
    return new AssignedTask(
        TASK,
        new Id(2, 1),
        "web",
        Map.of(),
        1,
        new Id(3, 1),
        desired,
        Samples.spec("web", 1).task(),
        List.of(),
        List.of(),
        List.of(),
        false,
        false,
        false);
  }

  private void assign(boolean complete, TaskState desired, long nanos) {
    tracker.onAssignments(
        new Assignments(1, complete, List.of(task(desired)), List.of(), List.of()), nanos);
  }

  private void report(TaskState state, long nanos) {
    tracker.onReports(List.of(new TaskReport(TASK, Task.Status.of(state, ""))), nanos);
  }

  @Test
  void measuresTimeFromStartRequestToRunningState() {
    assign(false, TaskState.READY, 10);
    assign(false, TaskState.RUNNING, 100);
    report(TaskState.STARTING, 120);
    report(TaskState.RUNNING, 150);
    report(TaskState.RUNNING, 200);

    assertThat(started).containsExactly(50L);
  }

  @Test
  void doesNotTimeTasksFromInitialAssignments() {
    assign(true, TaskState.RUNNING, 100);
    report(TaskState.RUNNING, 150);

    assertThat(started).isEmpty();
  }

  @Test
  void ignoresFailureThatOccurredBeforeDaemonStarted() {
    assign(true, TaskState.SHUTDOWN, 100);
    report(TaskState.FAILED, 150);
    assertThat(failed).isEmpty();
  }

  @Test
  void countsFailureOfRunningTaskFromInitialAssignments() {
    assign(true, TaskState.RUNNING, 100);
    report(TaskState.FAILED, 150);
    assertThat(failed).containsExactly("web");
  }

  @Test
  void countsRepeatedFailureReportOnce() {
    assign(false, TaskState.RUNNING, 100);
    report(TaskState.FAILED, 150);
    report(TaskState.FAILED, 160);

    assertThat(failed).containsExactly("web");
    assertThat(started).isEmpty();
  }
}
