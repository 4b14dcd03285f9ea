package dev.skep.server.leader.image;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Runs a part of a transfer, and interrupts it when it is closed. It uses a platform thread,
 * because hashing and encryption would delay the virtual threads, which are not preempted.
 */
final class TransferThread<T> implements AutoCloseable {
  private final FutureTask<T> task;

  private TransferThread(FutureTask<T> task) {
    this.task = task;
  }

  static <T> TransferThread<T> start(Callable<T> work) {
    FutureTask<T> task = new FutureTask<>(work);
    Thread.ofPlatform().daemon().name("skep-image-transfer").start(task);
    return new TransferThread<>(task);
  }

  /** Returns whether the work has ended within the timeout, with any result. */
  boolean endsWithin(Duration timeout) throws InterruptedException {
    try {
      task.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
      return true;
    } catch (ExecutionException | CancellationException e) {
      return true;
    } catch (TimeoutException e) {
      return false;
    }
  }

  /** Waits for the result, or throws the failure of the work. */
  T await() throws IOException, InterruptedException {
    try {
      return task.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException failure) {
        throw failure;
      }
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() {
    task.cancel(true);
  }
}
