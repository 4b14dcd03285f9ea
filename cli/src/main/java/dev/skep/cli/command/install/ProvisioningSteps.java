package dev.skep.cli.command.install;

import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.command.base.Waiter;
import dev.skep.cli.progress.WaitCheck;
import dev.skep.cli.progress.WaitStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Waits for the steps of an installation, upgrade or removal. The timeout applies to each step,
 * because the number of steps depends on the number of hosts.
 */
record ProvisioningSteps(Invocation invocation, Waiter waiter) {
  /** Allows for a new manager that must load a large snapshot. */
  static final String DEFAULT_TIMEOUT = "3m";

  /** Longer than the three seconds after which the leader detects that a daemon has crashed. */
  static final Duration STABLE_PERIOD = Duration.ofSeconds(5);

  private static final String CONTINUATION = Waiter.continuation("This step", "skep node ls");

  /** Interval at which the reason for a long wait is printed, if it has changed. */
  private static final Duration NOTICE_INTERVAL = Duration.ofSeconds(15);

  /**
   * Waits until a condition has held without interruption for the given time. See {@link
   * Waiter#await} for failures.
   *
   * @param blocker returns why the condition does not hold, or empty if it does
   */
  void await(Duration stableFor, Supplier<Optional<String>> blocker) {
    await(CONTINUATION, stableFor, blocker);
  }

  /** Waits for a condition, with its own continuation, which is empty if nothing continues. */
  void await(String continuation, Duration stableFor, Supplier<Optional<String>> blocker) {
    waiter.restartTimeout();
    waiter.await(continuation, new StepCheck(invocation, stableFor, blocker));
  }

  /** Waits for a step after which nothing continues, and returns its result. */
  <T> T await(WaitCheck<T> check) {
    waiter.restartTimeout();
    return waiter.await("", check);
  }

  /** Repeats an idempotent request until a manager accepts or rejects it. */
  void retry(Runnable request) {
    fetch(() -> {
      request.run();
      return true;
    });
  }

  /** Like {@link #retry}, but returns the response. */
  <T> T fetch(Supplier<T> request) {
    return await(_ -> WaitStatus.done(request.get()));
  }

  /** Checks the condition of one step. Its result is the time since which the condition holds. */
  private static final class StepCheck implements WaitCheck<Instant> {
    private final Invocation invocation;
    private final Duration stableFor;
    private final Supplier<Optional<String>> blocker;
    private @Nullable Instant heldSince;
    private Instant lastNotice;
    private String printed = "";

    StepCheck(Invocation invocation, Duration stableFor, Supplier<Optional<String>> blocker) {
      this.invocation = invocation;
      this.stableFor = stableFor;
      this.blocker = blocker;
      this.lastNotice = invocation.clock().instant();
    }

    @Override
    public WaitStatus<Instant> poll(Instant now) {
      Optional<String> reason = blocker.get();
      if (reason.isEmpty()) {
        Instant since = heldSince == null ? now : heldSince;
        heldSince = since;
        return now.isBefore(since.plus(stableFor))
            ? WaitStatus.pending("the node is not stable yet")
            : WaitStatus.done(since);
      }
      heldSince = null;
      if (now.isAfter(lastNotice.plus(NOTICE_INTERVAL)) && !reason.get().equals(printed)) {
        lastNotice = now;
        printed = reason.get();
        invocation.printNotice("Waiting: " + printed);
      }
      return WaitStatus.pending(reason.get());
    }

    @Override
    public void onOutage() {
      heldSince = null;
    }
  }
}
