package dev.skep.agent.floating;

/**
 * The state of a repeated check. Failures are counted instead of timed, because time also passes
 * while the daemon is starved or frozen. A killed process fails its checks quickly and a slow one
 * only after their timeouts, so one threshold gives the slow one much longer.
 *
 * @param failures the number of consecutive failures, up to {@link #FAILURE_THRESHOLD}
 */
public record CheckState(Result result, int failures) {
  /** The state before the first check. */
  public static final CheckState INITIAL = new CheckState(Result.PENDING, 0);

  /** The number of consecutive failures after which the result is {@link Result#FAILED}. */
  public static final int FAILURE_THRESHOLD = 5;

  /** The result of the checks so far. */
  public enum Result {
    /** No check has passed, but too few have failed. */
    PENDING,
    PASSED,
    FAILED
  }

  /** Returns the state after another check. */
  public CheckState next(boolean passed) {
    if (passed) {
      return new CheckState(Result.PASSED, 0);
    }
    int count = Math.min(failures + 1, FAILURE_THRESHOLD);
    return new CheckState(count == FAILURE_THRESHOLD ? Result.FAILED : result, count);
  }

  /** Returns whether a failure awaits confirmation. */
  boolean isSuspect() {
    return failures > 0 && result != Result.FAILED;
  }
}
