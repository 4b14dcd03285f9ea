package dev.skep.simulation;

import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.value.ClusterTime;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Consumer;

/**
 * Checks that the cluster's time follows a majority of the managers' clocks, and that setting it
 * back neither leaves timestamps in the future nor makes deadlines expire early.
 */
final class ClusterTimeInvariant implements Invariant {
  @Override
  public void check(Commit commit) {
    Instant before = commit.before().time();
    Instant now = commit.after().time();
    if (!now.isBefore(before)) {
      return;
    }
    if (commit.committed().changes().stream().noneMatch(Change.TermStarted.class::isInstance)) {
      throw new InvariantViolation(
          "time is set back only when a term starts", before + " became " + now);
    }
    for (Task task : commit.after().tasks().toList()) {
      Duration age = Duration.between(task.status().at(), now);
      Duration ageBefore =
          Duration.between(commit.before().task(task.id()).orElseThrow().status().at(), before);
      if (age.isNegative() || age.compareTo(ageBefore) > 0) {
        throw new InvariantViolation(
            "timestamps are corrected with the cluster's time",
            TraceFormatter.describe(task)
                + " was "
                + ageBefore
                + " old and is now "
                + age
                + " old");
      }
    }
  }

  @Override
  public void checkConvergence(SimWorld world, Consumer<String> problem) {
    if (world.consensus().needsTimeCorrection()) {
      problem.accept("the cluster's time has not been corrected");
    }
    long offset = Duration.between(world.eventQueue().now(), world.consensus().time()).toMillis();
    long tolerance = ClusterTime.TOLERANCE.toMillis();
    for (SimManager manager : world.managers()) {
      long clock = manager.host().clockOffset();
      // Clocks that are this close all agree, and the cluster's time must agree with a clock that
      // agrees with one of them.
      long close =
          world.managers().stream()
              .filter(other -> Math.abs(other.host().clockOffset() - clock) <= tolerance / 2)
              .count();
      if (2 * close > world.managers().size() && Math.abs(offset - clock) > 3 * tolerance) {
        problem.accept(
            "the cluster's time is " + (offset - clock) + " ms from the majority's clocks");
      }
    }
  }
}
