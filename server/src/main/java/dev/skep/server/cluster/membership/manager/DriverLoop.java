package dev.skep.server.cluster.membership.manager;

import dev.skep.api.store.CommitResult;
import dev.skep.api.store.Store;
import dev.skep.controllers.Observations;
import dev.skep.controllers.runtime.ControllerDriver;
import dev.skep.controllers.runtime.DriverSettings;
import dev.skep.controllers.runtime.StandardControllers;
import dev.skep.server.cluster.store.ChangeFeed;
import dev.skep.server.metrics.ControllerMetrics;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the controller driver on a dedicated thread. The loop delivers events to the driver and
 * wakes it up at the requested times.
 */
final class DriverLoop implements AutoCloseable {
  /** Maximum number of queued events. When the queue is full, the store's watch blocks. */
  private static final int MAX_QUEUED_EVENTS = 10_000;

  /**
   * Maximum time to sleep when no events arrive, so that the driver can run its periodic full
   * reconciliation.
   */
  private static final Duration MAX_SLEEP = Duration.ofSeconds(10);

  /**
   * Maximum duration of one driver run. The driver then commits what it has planned and processes
   * new events.
   */
  private static final Duration MAX_RUN_TIME = Duration.ofMillis(100);

  private static final Logger LOG = LoggerFactory.getLogger(DriverLoop.class);

  private final InstantSource clock;
  private final ControllerDriver driver;
  private final ControllerMetrics metrics;
  private final BlockingQueue<Runnable> events = new ArrayBlockingQueue<>(MAX_QUEUED_EVENTS);
  private final AtomicReference<@Nullable Observations> latestObservations =
      new AtomicReference<>();
  private final AtomicBoolean wakeUpQueued = new AtomicBoolean();
  private final AutoCloseable leadershipSubscription;
  private final ChangeFeed feed;
  private final Thread thread;
  private volatile boolean closed;

  /**
   * Creates the loop.
   *
   * @param store the store, whose callbacks may block briefly while the event queue is full
   * @param clock a clock that is monotonic within a term and never behind the cluster state
   * @param metrics the controller metrics
   */
  DriverLoop(Store store, InstantSource clock, ControllerMetrics metrics) {
    this.clock = clock;
    this.metrics = metrics;
    this.driver =
        new ControllerDriver(
            store,
            metrics.instrument(StandardControllers.all()),
            DriverSettings.defaults(),
            (source, cause) -> LOG.error("unexpected error in {}", source, cause),
            this::wake);
    this.thread = Thread.ofPlatform().name("skep-driver").daemon().unstarted(this::run);
    this.leadershipSubscription =
        store.leadership().listen(view -> enqueue(() -> driver.onLeadershipChange(view)));
    this.feed = new ChangeFeed(store, this::onCommitted, this::onCommitsMissed);
  }

  void start() {
    thread.start();
  }

  /**
   * Passes the latest observations from the agent sessions to the driver. This method is fast and
   * may be called from any thread.
   */
  void observe(Observations observations) {
    latestObservations.set(observations);
    wake();
  }

  private void onCommitted(CommitResult committed) {
    enqueue(() -> driver.onCommit(committed));
  }

  private void onCommitsMissed() {
    LOG.warn("the controller driver missed commits; resynchronizing");
    enqueue(driver::onMissedCommits);
  }

  private void enqueue(Runnable event) {
    try {
      while (!closed && !events.offer(event, 1, TimeUnit.SECONDS)) {
        LOG.warn("the controller driver is {} events behind", MAX_QUEUED_EVENTS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void wake() {
    if (!wakeUpQueued.getAndSet(true) && !events.offer(() -> wakeUpQueued.set(false))) {
      // The queue is full, so the driver wakes up anyway.
      wakeUpQueued.set(false);
    }
  }

  private void run() {
    Duration sleep = Duration.ZERO;
    Queue<Runnable> batch = new ArrayDeque<>();
    while (!closed) {
      try {
        @Nullable Runnable first = events.poll(sleep.toNanos(), TimeUnit.NANOSECONDS);
        if (first != null) {
          batch.add(first);
          events.drainTo(batch);
        }
        // If an event throws an exception, the remaining events stay in the batch for the next run.
        while (!batch.isEmpty()) {
          batch.remove().run();
        }
        @Nullable Observations observations = latestObservations.getAndSet(null);
        if (observations != null) {
          driver.onObservations(observations);
        }
        long deadline = System.nanoTime() + MAX_RUN_TIME.toNanos();
        sleep = sleepUntil(driver.run(clock.instant(), () -> System.nanoTime() - deadline < 0));
        metrics.update(driver.stats());
      } catch (InterruptedException e) {
        return;
      } catch (RuntimeException e) {
        // The driver catches exceptions from controllers, so this is a bug in the driver itself.
        // Keep it running, because all reconciliation would otherwise stop.
        LOG.error("the controller driver failed", e);
        sleep = Duration.ofSeconds(1);
      }
    }
  }

  private Duration sleepUntil(Optional<Instant> next) {
    return next.map(when -> Duration.between(clock.instant(), when))
        .map(wait -> wait.isNegative() ? Duration.ZERO : wait)
        .filter(wait -> wait.compareTo(MAX_SLEEP) < 0)
        .orElse(MAX_SLEEP);
  }

  @Override
  public void close() {
    closed = true;
    thread.interrupt();
    feed.close();
    try {
      leadershipSubscription.close();
    } catch (Exception e) {
      throw new IllegalStateException("failed to close the leadership listener", e);
    }
  }
}
