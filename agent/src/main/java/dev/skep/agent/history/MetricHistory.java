package dev.skep.agent.history;

import dev.skep.api.wire.rest.MetricHistoryView;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link HistoryRecorder} on its own thread. Thread-safe, and only {@link #close} blocks.
 */
public final class MetricHistory implements AutoCloseable {
  /** Maximum number of waiting queries. Further ones would exceed the manager's timeout. */
  static final int MAX_QUERIES = 32;

  /** Maximum time for which a disk that hangs delays the shutdown. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(1);

  /** The number of consecutive skipped readings that is reported, which takes one minute. */
  static final int STALLED_READINGS = 6;

  private static final String STALLED =
      "no samples are recorded, because a disk is not responding; check the node's disks";
  private static final Logger LOG = LoggerFactory.getLogger(MetricHistory.class);

  private final HistoryRecorder recorder;
  private final Semaphore queries = new Semaphore(MAX_QUERIES);
  private final AtomicInteger unfinishedReadings = new AtomicInteger();

  /** A platform thread, because a disk that hangs would block a carrier thread. */
  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(
          Thread.ofPlatform().name("skep-history").daemon().factory());

  /** Opens the recorder in the background. */
  public MetricHistory(HistoryRecorder recorder) {
    this.recorder = recorder;
    run(recorder::open);
  }

  /** Takes and records a reading in the background, unless the previous one is unfinished. */
  public void record(Supplier<NodeReading> source) {
    int unfinished = unfinishedReadings.getAndIncrement();
    if (unfinished == STALLED_READINGS) {
      LOG.warn("metric history: {}", STALLED);
    } else if (unfinished == 0) {
      run(() -> {
        try {
          recorder.record(source.get());
        } finally {
          unfinishedReadings.set(0);
        }
      });
    }
  }

  private synchronized void run(Runnable action) {
    if (!thread.isShutdown()) {
      thread.execute(() -> {
        try {
          action.run();
        } catch (RuntimeException e) {
          LOG.error("failed to update the metric history", e);
        }
      });
    }
  }

  /**
   * Returns this node's part of a graph, or empty if too many queries wait or the history is
   * closed.
   */
  public synchronized Optional<CompletionStage<MetricHistoryView>> query(HistoryQuery query) {
    if (thread.isShutdown() || !queries.tryAcquire()) {
      return Optional.empty();
    }
    return Optional.of(
        CompletableFuture.supplyAsync(() -> recorder.query(query), thread)
            .whenComplete((_, _) -> queries.release()));
  }

  /** Returns the problems of the last hour with their remedies. */
  public List<String> warnings() {
    return unfinishedReadings.get() > STALLED_READINGS ? List.of(STALLED) : recorder.warnings();
  }

  /** Saves the latest samples, and waits up to one second for the write. */
  @Override
  public void close() {
    synchronized (this) {
      run(recorder::flush);
      thread.shutdown();
    }
    try {
      if (!thread.awaitTermination(CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
        thread.shutdownNow();
        LOG.warn("metric history: the latest samples were not saved, because the disk is slow");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
