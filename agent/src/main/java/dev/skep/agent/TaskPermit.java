package dev.skep.agent;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.util.FairSemaphore;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * One thread's right to operate on a task. The permits of a node are shared fairly among stacks.
 * The stacks of a deployer count as one, and so do all services without a stack.
 */
final class TaskPermit implements AutoCloseable {
  /** Time after which a wait is reported. Brief waits are normal when many tasks start. */
  private static final Duration REPORT_DELAY = Duration.ofSeconds(5);

  private static final int MAX_NAMED_STACKS = 3;

  private final FairSemaphore taskPermits;
  private final String stack;
  private final Consumer<String> onWait;
  private boolean reported;

  /** An operation that needs a pull permit instead of a task permit. */
  interface Pull {
    String run() throws RuntimeFailure, InterruptedException;
  }

  private TaskPermit(FairSemaphore taskPermits, String stack, Consumer<String> onWait) {
    this.taskPermits = taskPermits;
    this.stack = stack;
    this.onWait = onWait;
  }

  /**
   * Blocks until a permit is available.
   *
   * @param stack the name of the task's stack or stack group, or empty if it has none
   * @param onWait receives the reason for a long wait, and an empty string when that wait ends
   */
  static TaskPermit acquire(FairSemaphore taskPermits, String stack, Consumer<String> onWait) {
    TaskPermit permit = new TaskPermit(taskPermits, stack, onWait);
    permit.acquireTaskPermit();
    return permit;
  }

  /** Runs a pull, which can take minutes, and releases the task permit for that time. */
  String whilePulling(FairSemaphore pullPermits, Pull pull)
      throws RuntimeFailure, InterruptedException {
    taskPermits.release(stack);
    try {
      pullPermits.acquire(
          stack, REPORT_DELAY, holders -> report("the node's image pulls", holders));
      try {
        endWait();
        return pull.run();
      } finally {
        pullPermits.release(stack);
      }
    } finally {
      acquireTaskPermit();
    }
  }

  /**
   * Returns a listener that reports a long wait for the leader's image transfers. It takes the
   * owners of those transfers, or an empty list when the wait has ended.
   */
  Consumer<List<String>> transferWaitListener() {
    long start = System.nanoTime();
    return holders -> {
      if (holders.isEmpty()) {
        endWait();
      } else if (!reported && System.nanoTime() - start >= REPORT_DELAY.toNanos()) {
        report("the leader's image transfers", holders);
      }
    };
  }

  private void acquireTaskPermit() {
    taskPermits.acquireUninterruptibly(
        stack, REPORT_DELAY, holders -> report("the node's container operations", holders));
    endWait();
  }

  private void report(String operations, List<String> holders) {
    if (holders.isEmpty()) {
      return;
    }
    reported = true;
    onWait.accept(
        holders.stream()
            .limit(MAX_NAMED_STACKS)
            .map(name -> name.isEmpty() ? "services without a stack" : "stack " + name)
            .collect(Collectors.joining(", ", "waiting for " + operations + " for ", "")));
  }

  private void endWait() {
    if (reported) {
      reported = false;
      onWait.accept("");
    }
  }

  @Override
  public void close() {
    taskPermits.release(stack);
  }
}
