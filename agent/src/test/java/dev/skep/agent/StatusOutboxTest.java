package dev.skep.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Task.Status;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.SessionMessage;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class StatusOutboxTest {
  private static final Id ONE = new Id(0, 1);
  private static final Id TWO = new Id(0, 2);

  private final AtomicInteger notifications = new AtomicInteger();
  private final StatusOutbox outbox = new StatusOutbox(notifications::incrementAndGet);

  @Test
  void newerStatusReplacesOlderOne() {
    put(ONE, TaskState.PREPARING);
    put(ONE, TaskState.RUNNING);

    assertThat(poll()).containsExactly("1 one running");
    assertThat(poll()).isEmpty();
    assertThat(notifications).hasValue(2);
  }

  @Test
  void resendsUnacknowledgedStatusInNextSession() {
    put(ONE, TaskState.RUNNING);
    put(TWO, TaskState.RUNNING);
    poll();
    put(TWO, TaskState.FAILED);
    poll();
    outbox.acknowledge(1);

    outbox.newSession();

    assertThat(poll()).containsExactly("1 two failed");
  }

  @Test
  void acknowledgingOlderStatusDoesNotDropNewerOne() {
    put(ONE, TaskState.PREPARING);
    poll();
    put(ONE, TaskState.RUNNING);
    outbox.acknowledge(1);

    assertThat(poll()).containsExactly("2 one running");
    outbox.acknowledge(2);
    outbox.newSession();
    assertThat(poll()).isEmpty();
  }

  @Test
  void doesNotReportDroppedTask() {
    put(ONE, TaskState.RUNNING);
    put(TWO, TaskState.RUNNING);
    poll();
    outbox.drop(ONE);
    outbox.newSession();

    assertThat(poll()).containsExactly("1 two running");
  }

  @Test
  void limitsReportsPerMessage() {
    for (int task = 0; task < SessionMessage.Reports.MAX_REPORTS + 1; task++) {
      put(new Id(9, task), TaskState.RUNNING);
    }

    assertThat(poll()).hasSize(SessionMessage.Reports.MAX_REPORTS);
    assertThat(poll()).hasSize(1);
  }

  @Test
  void putIfAbsentDoesNotReplacePendingReport() {
    put(ONE, TaskState.RUNNING);
    outbox.putIfAbsent(ONE, Status.of(TaskState.STARTING, ""));
    assertThat(poll()).containsExactly("1 one running");

    outbox.putIfAbsent(ONE, Status.of(TaskState.STARTING, ""));
    assertThat(poll()).isEmpty();
    outbox.newSession();
    assertThat(poll()).containsExactly("1 one running");

    outbox.acknowledge(1);
    outbox.putIfAbsent(ONE, Status.of(TaskState.RUNNING, ""));
    assertThat(poll()).containsExactly("2 one running");
  }

  private void put(Id task, TaskState state) {
    outbox.put(task, Status.of(state, ""));
  }

  private List<String> poll() {
    return outbox
        .poll()
        .map(message ->
            message.tasks().stream()
                .map(report ->
                    message.number()
                        + (report.task().equals(ONE) ? " one " : " two ")
                        + report.status().state().wireName())
                .toList())
        .orElse(List.of());
  }
}
