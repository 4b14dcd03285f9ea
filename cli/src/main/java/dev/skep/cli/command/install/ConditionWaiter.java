package dev.skep.cli.command.install;

import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ExitCode;
import dev.skep.cli.command.base.Invocation;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Supplier;

/** Waits for conditions while daemons restart and the leader changes. */
record ConditionWaiter(Invocation invocation, Duration timeout) {
  /** Allows for a new manager that must load a large snapshot. */
  static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(3);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  /** Interval at which the reason for a long wait is printed, if it has changed. */
  private static final Duration NOTICE_INTERVAL = Duration.ofSeconds(15);

  /**
   * Waits until a condition has held without interruption for the given time.
   *
   * @param blocker returns why the condition does not hold, or empty if it does
   * @throws CliException with the last reason, if the timeout expires
   */
  void await(Duration stableFor, Supplier<Optional<String>> blocker) {
    Instant start = invocation.clock().instant();
    Instant lastBlocked = start;
    Instant lastNotice = start;
    String printed = "";
    while (true) {
      Optional<String> reason = poll(blocker);
      Instant now = invocation.clock().instant();
      if (reason.isPresent()) {
        lastBlocked = now;
        if (now.isAfter(start.plus(timeout))) {
          throw new CliException(
              ExitCode.NOT_CONVERGED,
              "timed out after " + timeout.toSeconds() + " s: " + reason.get());
        }
        if (now.isAfter(lastNotice.plus(NOTICE_INTERVAL)) && !reason.get().equals(printed)) {
          lastNotice = now;
          printed = reason.get();
          invocation.printNotice("Waiting: " + printed);
        }
      } else if (!now.isBefore(lastBlocked.plus(stableFor))) {
        return;
      }
      try {
        invocation.sleeper().sleep(POLL_INTERVAL);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw CliException.failed("interrupted");
      }
    }
  }

  /** Repeats an idempotent request until a manager accepts or rejects it. */
  void retry(Runnable request) {
    await(
        Duration.ZERO,
        () -> {
          request.run();
          return Optional.empty();
        });
  }

  private static Optional<String> poll(Supplier<Optional<String>> blocker) {
    try {
      return blocker.get();
    } catch (DaemonException e) {
      if (e.isTransient() || e.hasCode(ErrorResponse.NOT_MANAGER, ErrorResponse.OUTCOME_UNKNOWN)) {
        return Optional.of(e.error().message());
      }
      throw e;
    }
  }
}
