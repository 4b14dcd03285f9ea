package dev.skep.server.cluster.dispatcher;

import static dev.skep.server.cluster.dispatcher.ClusterFixture.M1;
import static dev.skep.server.cluster.dispatcher.ClusterFixture.M2;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Task;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.SessionMessage.Reports;
import dev.skep.api.wire.agent.SessionMessage.TaskReport;
import dev.skep.server.cluster.store.ControllableStore;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ReportBatcherTest {
  private final ClusterFixture fixture = new ClusterFixture();
  private final ControllableStore store =
      new ControllableStore(fixture.store, ControllableStore.leaderView(M1));
  private final ManualExecutor executor = new ManualExecutor();
  private final ReportBatcher batcher = new ReportBatcher(store, executor, new Random(1));
  private final List<Id> acknowledged = new ArrayList<>();

  /** An executor whose scheduled tasks run only when the test triggers them. */
  private static final class ManualExecutor extends ScheduledThreadPoolExecutor {
    private final Deque<Runnable> scheduled = new ArrayDeque<>();

    ManualExecutor() {
      super(0);
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable command, long delay, TimeUnit unit) {
      scheduled.add(command);
      return super.schedule(() -> {}, 1, TimeUnit.DAYS);
    }

    @Override
    public void execute(Runnable command) {
      command.run();
    }
  }

  @AfterEach
  void close() {
    executor.shutdownNow();
  }

  private void reportRunning(Id task) {
    TaskReport report = new TaskReport(task, Task.Status.of(TaskState.RUNNING, "started"));
    batcher.offer(M2, new Reports(1, List.of(report)), () -> acknowledged.add(task));
  }

  /**
   * Only a limited number of flushes may run back to back, so a redundant flush would delay the
   * next report and any rolling update that is waiting for it.
   */
  @Test
  void schedulesOneFlushForReportsReceivedDuringCommit() {
    List<Id> tasks = fixture.assign(1, 3, M2);
    CompletableFuture<Void> flushed = new CompletableFuture<>();
    store.commitGate = flushed;
    reportRunning(tasks.get(0));
    executor.scheduled.remove().run();
    assertThat(store.commits).hasValue(1);

    reportRunning(tasks.get(1));
    reportRunning(tasks.get(2));
    assertThat(executor.scheduled).isEmpty();

    flushed.complete(null);
    assertThat(executor.scheduled).hasSize(1);
    executor.scheduled.remove().run();
    assertThat(store.commits).hasValue(2);
    assertThat(acknowledged).containsExactlyElementsOf(tasks);
  }
}
