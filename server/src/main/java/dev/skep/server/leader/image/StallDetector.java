package dev.skep.server.leader.image;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Interrupts a transfer that has stalled, so that a slow peer cannot hold a permit forever. */
final class StallDetector extends FilterInputStream {
  /** A transfer fails if it advances by less than {@link #MIN_PROGRESS_BYTES} in this time. */
  private static final Duration STALL_TIMEOUT = Duration.ofMinutes(2);

  private static final long MIN_PROGRESS_BYTES = 1024 * 1024;

  /** Maximum time after the last byte, in which an engine unpacks an image. */
  private static final Duration FINISH_TIMEOUT = Duration.ofMinutes(15);

  private final AtomicLong progress = new AtomicLong();
  private volatile boolean ended;

  /** Consumes a stream. */
  @FunctionalInterface
  interface Transfer<T> {
    T run(InputStream source) throws IOException;
  }

  private StallDetector(InputStream source) {
    super(source);
  }

  /** Runs a transfer on another thread, and waits for its result. The source stays open. */
  static <T> T run(InputStream source, Transfer<T> transfer)
      throws IOException, InterruptedException {
    StallDetector watched = new StallDetector(source);
    FutureTask<T> task = new FutureTask<>(() -> transfer.run(watched));
    Thread.ofVirtual().name("skep-image-transfer").start(task);
    try {
      return watched.await(task);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException failure) {
        throw failure;
      }
      throw new IllegalStateException(e);
    } finally {
      task.cancel(true);
    }
  }

  /** Returns whether a transfer failed because it made no progress. */
  static boolean isStall(@Nullable Throwable failure) {
    return failure != null && (failure instanceof TimeoutException || isStall(failure.getCause()));
  }

  private <T> T await(FutureTask<T> task)
      throws IOException, ExecutionException, InterruptedException {
    while (true) {
      boolean finishing = ended;
      try {
        return task.get((finishing ? FINISH_TIMEOUT : STALL_TIMEOUT).toSeconds(), TimeUnit.SECONDS);
      } catch (TimeoutException e) {
        if (finishing || (!ended && progress.getAndSet(0) < MIN_PROGRESS_BYTES)) {
          throw new IOException("the transfer stalled", e);
        }
      }
    }
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    int count = in.read(buffer, offset, length);
    progress.addAndGet(Math.max(0, count));
    ended = count < 0;
    return count;
  }

  @Override
  public void close() {}
}
