package dev.skep.server.leader.runtime;

import dev.skep.api.state.Change;
import dev.skep.api.store.StoreException;
import dev.skep.api.util.Backoff;
import dev.skep.server.leader.runtime.LeaderTask.Activity;
import dev.skep.server.metrics.LeaderTaskMetrics;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the steps of one key in one term. This class is thread-safe. */
final class ActivityThread<K> {
  private static final Logger LOG = LoggerFactory.getLogger(ActivityThread.class);

  private final LeaderTask<K> task;
  private final K key;
  private final TermContext context;
  private final Backoff backoff;
  private final LeaderTaskMetrics metrics;
  private final Signal wakeUps = new Signal();
  private final Thread thread;
  private volatile @Nullable Activity activity;
  private boolean keyEnded;
  private boolean termEnded;

  /**
   * @param onExit runs on the thread as its last action
   */
  ActivityThread(
      LeaderTask<K> task,
      K key,
      TermContext context,
      Backoff backoff,
      LeaderTaskMetrics metrics,
      Runnable onExit) {
    this.task = task;
    this.key = key;
    this.context = context;
    this.backoff = backoff;
    this.metrics = metrics;
    Thread.Builder builder =
        task.needsPlatformThread() ? Thread.ofPlatform().daemon() : Thread.ofVirtual();
    this.thread = builder.name("skep-" + task.name()).unstarted(() -> run(onExit));
  }

  void start() {
    thread.start();
  }

  long term() {
    return context.term();
  }

  void wakeUp(List<Change> changes) {
    @Nullable Activity current = activity;
    try {
      if (current != null) {
        changes.forEach(current::observe);
      }
    } catch (RuntimeException | Error e) {
      report("failed to observe a change", e);
    }
    wakeUps.raise();
  }

  /** Interrupts the steps, but not the cleanup. */
  synchronized void endKey() {
    if (!keyEnded && !termEnded) {
      keyEnded = true;
      cancel();
    }
  }

  /** Interrupts the steps and the cleanup. */
  synchronized void endTerm() {
    if (!termEnded) {
      termEnded = true;
      cancel();
    }
  }

  private void cancel() {
    context.setCanceled(true);
    thread.interrupt();
    // A step may clear the interrupt status and return normally.
    wakeUps.raise();
  }

  /** Waits for the thread to end, and returns false after the timeout. */
  boolean join(Duration timeout) throws InterruptedException {
    return thread.join(timeout);
  }

  private void run(Runnable onExit) {
    try {
      runSteps();
      @Nullable Activity finished = activity;
      if (finished != null && beginCleanUp()) {
        finished.cleanUp();
      }
    } catch (InterruptedException _) {
      // The term has ended.
    } catch (RuntimeException | Error e) {
      report("failed to clean up", e);
    } finally {
      context.setCanceled(true);
      context.releaseLimits();
      onExit.run();
    }
  }

  private void runSteps() {
    int failures = 0;
    while (true) {
      // The count is read before the step reads the state, so a later change ends the wait.
      long seen = wakeUps.count();
      if (context.isCanceled()) {
        return;
      }
      try {
        if (failures > 0) {
          // Wake-ups do not end the backoff, or a busy cluster would cause a tight loop.
          context.sleep(backoff.delayAfter(failures));
        }
        NextStep next = step();
        failures = 0;
        wakeUps.awaitChange(seen, TimeUnit.NANOSECONDS.convert(next.delay()));
      } catch (Throwable e) {
        if (!context.isCanceled()) {
          failures++;
          report("failed; will retry", e);
        } else if (!(e instanceof InterruptedException)) {
          LOG.debug("background task {} ({}) failed after it was canceled", task.name(), key, e);
        }
      }
    }
  }

  private NextStep step() throws InterruptedException {
    long start = System.nanoTime();
    try {
      @Nullable Activity current = activity;
      if (current == null) {
        current = task.start(key, context);
        activity = current;
      }
      return current.step();
    } finally {
      context.releaseLimits();
      metrics.recordStep(task.name(), Duration.ofNanos(System.nanoTime() - start));
    }
  }

  private synchronized boolean beginCleanUp() {
    if (termEnded) {
      return false;
    }
    // The interrupt that ended the steps would also cancel the cleanup's I/O.
    Thread.interrupted();
    context.setCanceled(false);
    return true;
  }

  private void report(String problem, Throwable failure) {
    metrics.recordFailure(task.name());
    if (failure instanceof StoreException) {
      LOG.warn("background task {} ({}) {}: {}", task.name(), key, problem, failure.getMessage());
    } else {
      LOG.error("background task {} ({}) {}", task.name(), key, problem, failure);
    }
  }
}
