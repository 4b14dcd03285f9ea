package dev.skep.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class CoalescingJobTest {
  private final Deque<Runnable> executor = new ArrayDeque<>();
  private final AtomicInteger runs = new AtomicInteger();

  @Test
  void coalescesPendingRequests() {
    CoalescingJob job = new CoalescingJob(executor::add, runs::incrementAndGet);

    job.request();
    job.request();
    executor.remove().run();

    assertThat(executor).isEmpty();
    assertThat(runs.get()).isBetween(1, 2);
  }

  @Test
  void rerunsOnceWhenRequestedWhileRunning() {
    CoalescingJob[] self = new CoalescingJob[1];
    self[0] =
        new CoalescingJob(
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
    CoalescingJob job =
        new CoalescingJob(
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
