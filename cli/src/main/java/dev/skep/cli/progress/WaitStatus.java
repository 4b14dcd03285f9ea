package dev.skep.cli.progress;

import java.util.function.Supplier;

/**
 * The status of an awaited operation after one poll.
 *
 * @param <T> the type of the operation's result
 */
public sealed interface WaitStatus<T> {
  /** The operation has succeeded. */
  record Done<T>(T result) implements WaitStatus<T> {}

  /**
   * The operation is in progress.
   *
   * @param reason returns what remains to be done. It is called only if the wait times out, so it
   *     may send requests
   */
  record Pending<T>(Supplier<String> reason) implements WaitStatus<T> {}

  /**
   * The operation has failed, or cannot succeed without a change.
   *
   * @param reason what failed, and how to fix it
   * @param continues whether the cluster keeps trying
   */
  record Failed<T>(String reason, boolean continues) implements WaitStatus<T> {}

  /** Returns the status of an operation that has succeeded. */
  static <T> WaitStatus<T> done(T result) {
    return new Done<>(result);
  }

  /** Returns the status of an operation in progress, with what remains to be done. */
  static <T> WaitStatus<T> pending(String reason) {
    return new Pending<>(() -> reason);
  }

  /** Returns the status of an operation that has ended with a failure. */
  static <T> WaitStatus<T> failed(String reason) {
    return new Failed<>(reason, false);
  }
}
