package dev.skep.agent.transfer;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes received data to disk while more arrives. The kernel would keep gigabytes in memory, and
 * the disk would be idle until the flush at the end of the pass. That flush is still necessary.
 */
final class BackgroundFlusher {
  /** A flush affects the whole file system, so a small or slow pass should rarely cause one. */
  static final long FLUSH_BYTES = 64L << 20;

  private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);

  private final CountDownLatch stopped = new CountDownLatch(1);
  private final Thread thread;
  private volatile @Nullable RuntimeException failure;

  /** Starts a thread that runs until {@link #stop} is called or a flush fails. */
  BackgroundFlusher(LongSupplier receivedBytes, Runnable flush) {
    this.thread =
        Thread.ofPlatform()
            .daemon()
            .name("skep-transfer-flush")
            .start(() -> run(receivedBytes, flush));
  }

  private void run(LongSupplier receivedBytes, Runnable flush) {
    try {
      long flushed = 0;
      while (!stopped.await(CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
        long received = receivedBytes.getAsLong();
        if (received - flushed >= FLUSH_BYTES) {
          flushed = received;
          flush.run();
        }
      }
    } catch (RuntimeException e) {
      failure = e;
    } catch (InterruptedException _) {
      // The flush at the end of the pass writes the rest.
    }
  }

  /**
   * Waits for a running flush, and throws the exception of a failed one. The kernel reports a write
   * error only once, so a later flush would succeed although the data is not on disk.
   */
  void stop() throws InterruptedException {
    stopped.countDown();
    thread.join();
    if (failure != null) {
      throw failure;
    }
  }
}
