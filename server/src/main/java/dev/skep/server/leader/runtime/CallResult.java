package dev.skep.server.leader.runtime;

/**
 * The outcome of {@link TermContext#supervise}.
 *
 * @param <T> the type that the call returns
 * @param <S> the type of the planner's steps
 */
public sealed interface CallResult<T, S> {
  /** The call has returned a value. */
  record Succeeded<T, S>(T value) implements CallResult<T, S> {}

  /** The call has thrown an exception. */
  record Failed<T, S>(Throwable cause) implements CallResult<T, S> {}

  /** The planner has replaced the call with another step. The call can still have its effect. */
  record Interrupted<T, S>(S replacement) implements CallResult<T, S> {}
}
