package dev.skep.cli.progress;

import dev.skep.cli.client.DaemonException;
import java.time.Instant;

/**
 * Reads the status of an awaited operation. A check does not loop, sleep, retry or track the
 * timeout, because the command's {@code Waiter} does that.
 *
 * @param <T> the type of the operation's result
 */
@FunctionalInterface
public interface WaitCheck<T> {
  /**
   * Reads the status once, and prints any new progress.
   *
   * @param now the time at which the poll started
   * @throws DaemonException if a request fails
   */
  WaitStatus<T> poll(Instant now);

  /**
   * Handles a poll that failed because the cluster is unavailable. A check that measures how long a
   * state has lasted must start again, because the state is unknown during an outage.
   */
  default void onOutage() {}
}
