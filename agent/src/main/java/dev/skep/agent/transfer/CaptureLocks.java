package dev.skep.agent.transfer;

import dev.skep.api.Id;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The locks of a node's captures. A capture has either one writer or any number of readers. A new
 * writer aborts the current holders, because their manager may have failed unnoticed.
 */
final class CaptureLocks {
  private static final Duration CANCELLATION_INTERVAL = Duration.ofMillis(100);

  private final List<Lock> held = new ArrayList<>();

  /** A lock that is held until it is closed. */
  final class Lock implements AutoCloseable {
    private final CaptureDirectory capture;
    private final boolean exclusive;
    private final Runnable abort;

    private Lock(CaptureDirectory capture, boolean exclusive, Runnable abort) {
      this.capture = capture;
      this.exclusive = exclusive;
      this.abort = abort;
      held.add(this);
    }

    @Override
    public void close() {
      synchronized (CaptureLocks.this) {
        held.remove(this);
        CaptureLocks.this.notifyAll();
      }
    }
  }

  /**
   * Locks a capture for reading. Its files do not change until the lock is closed.
   *
   * @param abort makes the caller close the lock soon; another thread calls it
   * @throws IOException unless the capture is valid and has the ID
   */
  synchronized Lock read(CaptureDirectory capture, Id id, Runnable abort) throws IOException {
    if (holders(capture).stream().anyMatch(lock -> lock.exclusive)
        || !capture.id().equals(Optional.of(id))) {
      throw new IOException("it no longer has capture " + id);
    }
    return new Lock(capture, false, abort);
  }

  /**
   * Locks a capture for writing, after aborting its holders and waiting for them.
   *
   * @param abort makes the caller close the lock soon; another thread calls it
   * @param cancellation ends the wait
   */
  Lock write(CaptureDirectory capture, Runnable abort, LocalMirror.Cancellation cancellation)
      throws IOException, InterruptedException {
    while (true) {
      Lock holder;
      synchronized (this) {
        List<Lock> holders = holders(capture);
        if (holders.isEmpty()) {
          return new Lock(capture, true, abort);
        }
        holder = holders.getFirst();
      }
      holder.abort.run();
      synchronized (this) {
        while (held.contains(holder)) {
          cancellation.check();
          wait(CANCELLATION_INTERVAL.toMillis());
        }
      }
    }
  }

  /** Locks a capture for writing, or returns null if it is in use. Nothing aborts the caller. */
  synchronized @Nullable Lock tryWrite(CaptureDirectory capture) {
    return holders(capture).isEmpty() ? new Lock(capture, true, () -> {}) : null;
  }

  private List<Lock> holders(CaptureDirectory capture) {
    return held.stream().filter(lock -> lock.capture.equals(capture)).toList();
  }
}
