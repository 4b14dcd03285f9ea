package dev.skep.server.e2e.chaos;

import static dev.skep.server.e2e.chaos.ChaosCluster.sleep;

import dev.skep.server.e2e.chaos.Event.RecoveryWait;
import dev.skep.server.e2e.chaos.Event.Remedy;
import dev.skep.server.e2e.chaos.Event.Request;
import dev.skep.server.e2e.chaos.Event.Restore;
import dev.skep.server.e2e.chaos.Event.Status;
import dev.skep.testbed.process.ExecResult;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Waits for the cluster to recover, and follows the advice of {@code skep status} literally. */
final class Recovery {
  /** Covers a failed backup, whose condition lasts until its next scheduled run, several times. */
  private static final Duration TIMEOUT = Duration.ofMinutes(7);

  /** The time for which a remedy must be printed before it is run, and before it is run again. */
  private static final Duration REMEDY_DELAY = Duration.ofSeconds(20);

  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
  private static final Duration CLI_INTERVAL = Duration.ofSeconds(7);

  private final Workload workload;
  private final Recorder recorder;
  private final Instant start = Instant.now();
  private final Map<String, Instant> advisedSince = new HashMap<>();
  private Instant nextCliCall = start;

  Recovery(Workload workload) {
    this.workload = workload;
    this.recorder = workload.recorder();
  }

  /**
   * Waits until the status has been healthy for the given time, every client succeeds, and the
   * follower has the digest of its tag.
   *
   * @return whether the cluster recovered in time
   */
  boolean await(Duration healthyFor) {
    while (!isServing(recorder.history(), healthyFor) || !workload.hasFollowedTag()) {
      if (Instant.now().isAfter(start.plus(TIMEOUT))) {
        String detail =
            workload.cluster().skep("status").stdout()
                + workload.cluster().skep("image", "outdated").stdout()
                + failing(recorder.history())
                    .map(request -> request.target() + " fails: " + request.detail() + "\n")
                    .collect(Collectors.joining());
        recorder.add(new RecoveryWait(start, Instant.now(), false, detail));
        return false;
      }
      followAdvice();
      sleep(POLL_INTERVAL);
    }
    recorder.add(new RecoveryWait(start, Instant.now(), true, ""));
    return true;
  }

  private boolean isServing(History history, Duration healthyFor) {
    Instant now = Instant.now();
    return HealthyPeriod.in(history).stream()
            .anyMatch(period ->
                period.end().isAfter(start)
                    && period.end().isAfter(now.minus(HealthyPeriod.MAX_GAP))
                    && !period.start().plus(healthyFor).isAfter(period.end()))
        && history.all(Status.class).getLast().healthy()
        && history.requestsByTarget().values().stream()
            .map(List::getLast)
            .allMatch(request -> request.succeeded() && request.start().isAfter(start));
  }

  private static Stream<Request> failing(History history) {
    return history.requestsByTarget().values().stream()
        .map(List::getLast)
        .filter(request -> !request.succeeded());
  }

  private void followAdvice() {
    List<Status> samples = recorder.history().all(Status.class);
    // The CLI starts a JVM, so it runs only if there is advice to read.
    if (samples.isEmpty()
        || samples.getLast().problems().stream().allMatch(problem -> problem.remedy().isEmpty())) {
      advisedSince.clear();
      return;
    }
    if (Instant.now().isBefore(nextCliCall)) {
      return;
    }
    Map<String, Problem> remedies = new LinkedHashMap<>();
    for (Problem problem : Problem.parseDegraded(workload.cluster().skep("status").stdout())) {
      problem.remedy().ifPresent(remedy -> remedies.putIfAbsent(remedy, problem));
    }
    Instant now = Instant.now();
    nextCliCall = now.plus(CLI_INTERVAL);
    advisedSince.keySet().retainAll(remedies.keySet());
    remedies.keySet().forEach(remedy -> advisedSince.putIfAbsent(remedy, now));
    remedies.entrySet().stream()
        .filter(it -> advisedSince.getOrDefault(it.getKey(), now).plus(REMEDY_DELAY).isBefore(now))
        .findFirst()
        .ifPresent(due -> {
          advisedSince.remove(due.getKey());
          follow(
              recorder,
              due.getValue(),
              arguments -> workload.backups().restore(Restore.Consent.NONE, arguments));
        });
  }

  /**
   * Runs the first remedy of a problem, which must have one.
   *
   * @param cli runs the CLI with the given arguments
   */
  static void follow(Recorder recorder, Problem problem, Function<String[], ExecResult> cli) {
    String remedy = problem.remedy().orElseThrow();
    Instant start = Instant.now();
    recorder.disturb(
        "remedy '" + remedy + "'",
        () -> {
          // A command that times out or loses its connection may still take effect.
          if (cli.apply(remedy.substring("skep ".length()).split(" ", -1)).exitCode() != 1) {
            recorder.add(new Remedy(start, problem));
          }
        });
  }
}
