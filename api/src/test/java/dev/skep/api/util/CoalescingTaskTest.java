package dev.skep.api.util;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class CoalescingTaskTest {
  private final Deque<Runnable> executor = new ArrayDeque<>();
  private final AtomicInteger runs = new AtomicInteger();

  @Test
  void coalescesPendingRequests() {
    CoalescingTask job = new CoalescingTask(executor::add, runs::incrementAndGet);

    job.request();
    job.request();
    executor.remove().run();

    assertThat(executor).isEmpty();
    assertThat(runs.get()).isEqualTo(1);
  }

  @Test
  void rerunWaitsForTheCurrentRunAndGoesThroughTheExecutor() {
    CoalescingTask[] self = new CoalescingTask[1];
    self[0] =
        new CoalescingTask(
            executor::add,
            () -> {
              self[0].request();
              assertThat(executor).isEmpty();
            });
    self[0].request();
    executor.remove().run();
    assertThat(executor).hasSize(1);
  }

  @Test
  void dropsRequestsThatTheExecutorRejects() {
    CoalescingTask task =
        new CoalescingTask(
            _ -> {
              runs.incrementAndGet();
              throw new RejectedExecutionException();
            },
            () -> {});
    task.request();
    task.request();
    assertThat(runs).hasValue(2);
  }

  @Test
  void rerunsOnceWhenRequestedWhileRunning() {
    CoalescingTask[] self = new CoalescingTask[1];
    self[0] =
        new CoalescingTask(
            Runnable::run,
            () -> {
              if (runs.incrementAndGet() == 1) {
                self[0].request();
                self[0].request();
              }
            });

    self[0].request();

    assertThat(runs).hasValue(2);
  }

  @Test
  void runsNextRequestAfterFailure() {
    CoalescingTask job =
        new CoalescingTask(
            Runnable::run,
            () -> {
              if (runs.incrementAndGet() == 1) {
                throw new IllegalStateException("simulated failure");
              }
            });

    assertThatThrownBy(job::request).hasMessage("simulated failure");
    job.request();

    assertThat(runs).hasValue(2);
  }
}
