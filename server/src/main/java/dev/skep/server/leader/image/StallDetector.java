package dev.skep.server.leader.image;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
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
    try (TransferThread<T> thread = TransferThread.start(() -> transfer.run(watched))) {
      return watched.await(thread);
    }
  }

  /** Returns the longest time that a transfer of this size can take without stalling. */
  static Duration maxDuration(long bytes) {
    return STALL_TIMEOUT.multipliedBy(bytes / MIN_PROGRESS_BYTES + 1).plus(FINISH_TIMEOUT);
  }

  /** Returns whether a transfer failed because it made no progress. */
  static boolean isStall(@Nullable Throwable failure) {
    return failure != null && (failure instanceof TimeoutException || isStall(failure.getCause()));
  }

  private <T> T await(TransferThread<T> thread) throws IOException, InterruptedException {
    while (true) {
      boolean finishing = ended;
      if (thread.endsWithin(finishing ? FINISH_TIMEOUT : STALL_TIMEOUT)) {
        return thread.await();
      } else if (finishing || (!ended && progress.getAndSet(0) < MIN_PROGRESS_BYTES)) {
        throw new IOException("the transfer stalled", new TimeoutException());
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
