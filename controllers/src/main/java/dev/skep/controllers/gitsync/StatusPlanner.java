package dev.skep.controllers.gitsync;

import dev.skep.api.model.CommitStatus;
import dev.skep.api.model.GitSource;
import dev.skep.api.util.Backoff;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Decides which commit status of one source the leader sends next. Each status has its own backoff,
 * so one that the server rejects delays no other.
 *
 * @param retries the statuses whose last request has failed
 */
public record StatusPlanner(Map<CommitStatus, Retry> retries) {
  /** The planner of a leader that has sent nothing yet. */
  public static final StatusPlanner INITIAL = new StatusPlanner(Map.of());

  /** The delays for the latest commit, whose status someone is likely to await. */
  private static final Backoff LATEST = new Backoff(Duration.ofSeconds(1), Duration.ofSeconds(30));

  /** The delays for a status that the server keeps rejecting, or of an earlier commit. */
  private static final Backoff SLOW = new Backoff(Duration.ofSeconds(1), Duration.ofMinutes(15));

  public StatusPlanner {
    retries = Map.copyOf(retries);
  }

  /** The number of consecutive failures of a status, and the time of its next request. */
  public record Retry(int failures, Instant at) {}

  /** Returns the status to send next, or empty if the server has all of them. */
  public Optional<CommitStatus> next(GitSource source) {
    return source.unreported().stream().min(Comparator.comparing(this::dueAt));
  }

  /** Returns the earliest time at which a status may be sent. */
  public Instant dueAt(CommitStatus status) {
    return Optional.ofNullable(retries.get(status)).map(Retry::at).orElse(Instant.EPOCH);
  }

  /** Returns the number of consecutive failures of a status. */
  public int failures(CommitStatus status) {
    return Optional.ofNullable(retries.get(status)).map(Retry::failures).orElse(0);
  }

  /**
   * Returns the planner after a failed request.
   *
   * @param rejected whether the server is available, so that a user must change something
   */
  public StatusPlanner afterFailure(
      GitSource source, CommitStatus status, boolean rejected, Instant now) {
    Map<CommitStatus, Retry> next = new HashMap<>(retries);
    next.keySet().retainAll(source.unreported());
    int failures = failures(status) + 1;
    boolean latest = source.statuses().indexOf(status) == 0;
    next.put(
        status,
        new Retry(failures, now.plus((latest && !rejected ? LATEST : SLOW).delayAfter(failures))));
    return new StatusPlanner(next);
  }

  /** Returns the planner after a successful request, which shows that an outage has ended. */
  public StatusPlanner afterSuccess(CommitStatus status) {
    return failures(status) > 0 ? INITIAL : this;
  }
}
