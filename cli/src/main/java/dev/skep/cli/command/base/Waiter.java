package dev.skep.cli.command.base;

import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.progress.WaitCheck;
import dev.skep.cli.progress.WaitStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The polling loop of all commands that wait. It applies the timeout, the policy for outages, and
 * the exit codes that docs/reference/cli-conventions.md describes. Commands get their waiter from
 * {@link TimeoutOption}, and supply a {@link WaitCheck} for each thing that they wait for.
 */
public final class Waiter {
  /**
   * How long a command without a timeout tolerates an outage. It allows for the reboot of a
   * cluster's only manager.
   */
  static final Duration MAX_OUTAGE = Duration.ofMinutes(5);

  /** The first delay between polls. Many operations need only a few Raft commits. */
  private static final Duration MIN_INTERVAL = Duration.ofMillis(10);

  /** The usual delay between polls, which is much shorter than a container's startup time. */
  private static final Duration INTERVAL = Duration.ofMillis(100);

  private static final Duration MAX_INTERVAL = Duration.ofSeconds(1);

  /** A long wait polls less often, which adds at most one part in this many to its duration. */
  private static final int LATENCY_DIVISOR = 50;

  /** The delay between attempts during an outage. Each attempt can start an SSH connection. */
  private static final Duration OUTAGE_INTERVAL = Duration.ofMillis(500);

  /** The time that an attempt during an outage is given even if less of the timeout remains. */
  private static final Duration MIN_ATTEMPT = Duration.ofSeconds(1);

  private final Invocation invocation;
  private final Optional<Duration> timeout;
  private Instant timeoutStart;
  private boolean hasPolled;
  private @Nullable Outage outage;

  private record Outage(Instant start, DaemonException lastError) {}

  /**
   * Creates a waiter and starts its timeout.
   *
   * @param timeout the maximum time for all waits together, or empty for no limit. With zero, each
   *     wait polls once
   */
  public Waiter(Invocation invocation, Optional<Duration> timeout) {
    this.invocation = invocation;
    this.timeout = timeout;
    this.timeoutStart = invocation.clock().instant();
  }

  /**
   * Returns the sentence that is printed if a wait ends before its operation does.
   *
   * @param subject the start of the sentence, such as {@code The move}
   * @param command the command that shows the progress, such as {@code skep node ls}
   */
  public static String continuation(String subject, String command) {
    return "%s continues in the background; to follow it, run '%s'.".formatted(subject, command);
  }

  /** Starts the timeout again, for a command that applies it to each node or step. */
  public void restartTimeout() {
    timeoutStart = invocation.clock().instant();
  }

  /** Returns whether the command has a timeout. */
  public boolean hasTimeout() {
    return timeout.isPresent();
  }

  /** Returns whether the timeout has expired at the given time. */
  public boolean isExpired(Instant now) {
    return timeout.isPresent() && !now.isBefore(timeoutStart.plus(timeout.get()));
  }

  /**
   * Polls until an operation has succeeded, and returns its result.
   *
   * @param continuation the result of {@link #continuation}, or empty if nothing continues after
   *     the command has exited
   * @throws CliException with {@link ExitCode#NOT_CONVERGED} if the operation fails or the timeout
   *     expires, and with {@link ExitCode#UNREACHABLE} if an outage outlasts the timeout
   * @throws DaemonException if the daemon rejects a request
   */
  public <T> T await(String continuation, WaitCheck<T> check) {
    String suffix = continuation.isEmpty() ? "" : "\n" + continuation;
    Instant start = invocation.clock().instant();
    invocation.out().flush();
    try (var _ = invocation.interrupts().register(() -> invocation.printNotice(suffix))) {
      while (true) {
        // The last poll starts after the deadline, so a timeout never reports an outdated status.
        Instant now = invocation.clock().instant();
        Optional<WaitStatus<T>> status = poll(check, now, suffix);
        switch (status.orElse(null)) {
          case WaitStatus.Done<T>(T result) -> {
            return result;
          }
          case WaitStatus.Failed<T>(String reason, boolean continues) ->
              throw new CliException(ExitCode.NOT_CONVERGED, reason + (continues ? suffix : ""));
          case WaitStatus.Pending<T> pending when isExpired(now) ->
              throw new CliException(
                  ExitCode.NOT_CONVERGED,
                  "timed out after %d s: %s%s"
                      .formatted(
                          timeout.orElseThrow().toSeconds(), pending.reason().get(), suffix));
          case WaitStatus.Pending<T> _ -> sleep(interval(Duration.between(start, now)), now);
          case null -> sleep(OUTAGE_INTERVAL, invocation.clock().instant());
        }
      }
    } finally {
      invocation.out().flush();
    }
  }

  /** Returns the status, or empty during an outage that is still tolerated. */
  private <T> Optional<WaitStatus<T>> poll(WaitCheck<T> check, Instant now, String suffix) {
    try {
      WaitStatus<T> status =
          outage != null && hasTimeout() ? retry(check, now, outage, suffix) : check.poll(now);
      hasPolled = true;
      outage = null;
      return Optional.of(status);
    } catch (DaemonException e) {
      if (!isOutage(e)) {
        throw e;
      }
      check.onOutage();
      Instant since = outage == null ? now : outage.start();
      Instant end = invocation.clock().instant();
      if (hasTimeout() ? isExpired(end) : !end.isBefore(since.plus(MAX_OUTAGE))) {
        throw new CliException(ExitCode.UNREACHABLE, e.getMessage() + suffix);
      }
      if (outage == null) {
        invocation.out().flush();
        invocation.printNotice("warning: " + e.getMessage() + " (retrying)");
      }
      outage = new Outage(since, e);
      return Optional.empty();
    }
  }

  /**
   * Polls during an outage, and gives up at the deadline. A manager without a quorum holds each
   * request for several seconds. Other polls are not limited, because a slow response still has the
   * status to report.
   */
  private <T> WaitStatus<T> retry(WaitCheck<T> check, Instant now, Outage known, String suffix) {
    Duration remaining = Duration.between(now, timeoutStart.plus(timeout.orElseThrow()));
    FutureTask<WaitStatus<T>> attempt = new FutureTask<>(() -> check.poll(now));
    Thread.ofVirtual().name("skep-wait-poll").start(attempt);
    try {
      return attempt.get(
          Math.max(remaining.toMillis(), MIN_ATTEMPT.toMillis()), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw new CliException(ExitCode.UNREACHABLE, known.lastError().getMessage() + suffix);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CliException.failed("interrupted");
    } finally {
      attempt.cancel(true);
    }
  }

  /**
   * Returns whether an error can be the result of an election, a restart or a demotion. A daemon
   * that is locked or is not a manager from the start needs the user's action instead.
   */
  private boolean isOutage(DaemonException error) {
    return error.isTransient()
        || error.hasCode(ErrorResponse.OUTCOME_UNKNOWN)
        || (hasPolled
            && error.hasCode(
                ErrorResponse.NOT_MANAGER,
                ErrorResponse.MANAGER_UNAVAILABLE,
                ErrorResponse.LOCKED));
  }

  /** Returns the delay after a poll. It doubles at first, and then grows slowly. */
  private static Duration interval(Duration elapsed) {
    return Collections.max(
        List.of(
            MIN_INTERVAL,
            min(elapsed, INTERVAL),
            min(elapsed.dividedBy(LATENCY_DIVISOR), MAX_INTERVAL)));
  }

  private void sleep(Duration interval, Instant now) {
    Duration remaining =
        timeout.map(limit -> Duration.between(now, timeoutStart.plus(limit))).orElse(interval);
    invocation.out().flush();
    try {
      invocation.sleeper().sleep(remaining.isNegative() ? Duration.ZERO : min(interval, remaining));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CliException.failed("interrupted");
    }
  }

  private static Duration min(Duration first, Duration second) {
    return first.compareTo(second) <= 0 ? first : second;
  }
}
