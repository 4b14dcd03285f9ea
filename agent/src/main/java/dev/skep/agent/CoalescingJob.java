package dev.skep.agent;

import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A background job that runs on at most one thread at a time. Requests that arrive while the job is
 * running are coalesced into a single rerun, so no request is missed.
 */
final class CoalescingJob {
  private final Executor executor;
  private final Runnable job;
  private final AtomicReference<State> state = new AtomicReference<>(State.IDLE);

  private enum State {
    IDLE,
    RUNNING,
    RERUN_REQUESTED
  }

  CoalescingJob(Executor executor, Runnable job) {
    this.executor = executor;
    this.job = job;
  }

  void request() {
    State before =
        state.getAndUpdate(
            current -> current == State.IDLE ? State.RUNNING : State.RERUN_REQUESTED);
    if (before == State.IDLE) {
      executor.execute(this::run);
    }
  }

  private void run() {
    do {
      state.set(State.RUNNING);
      boolean completed = false;
      try {
        job.run();
        completed = true;
      } finally {
        if (!completed) {
          // The exception propagates to the executor. Reset the state so that the next request
          // starts a new run.
          state.set(State.IDLE);
        }
      }
    } while (!state.compareAndSet(State.RUNNING, State.IDLE));
  }
}
