package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.JobLogEntry;
import dev.skep.server.e2e.chaos.Event.ScheduledRun;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * No due time runs twice, and a run counts as succeeded only if its command finished. The job has
 * no retries, so each of its runs may start the command once.
 */
final class ScheduledRunCheck implements Check {
  @Override
  public List<Violation> violations(History history) {
    List<Violation> violations = new ArrayList<>();
    Map<Integer, List<JobLogEntry>> log =
        history.all(JobLogEntry.class).stream()
            .collect(Collectors.groupingBy(JobLogEntry::run, TreeMap::new, Collectors.toList()));
    log.forEach((run, entries) -> {
      List<JobLogEntry> starts = entries.stream().filter(entry -> !entry.finished()).toList();
      if (starts.size() > 1) {
        violations.add(
            new Violation(
                starts.get(1).start(),
                "run %d of %s started %d times".formatted(run, Workload.JOB, starts.size())));
      }
    });
    Map<List<Object>, Integer> firstRuns = new HashMap<>();
    for (ScheduledRun run : history.all(ScheduledRun.class).stream().distinct().toList()) {
      int first = firstRuns.computeIfAbsent(List.of(run.owner(), run.start()), _ -> run.number());
      if (first != run.number()) {
        violations.add(
            new Violation(
                run.start(),
                "runs %d and %d of %s have the same due time"
                    .formatted(first, run.number(), run.owner())));
      }
      if (run.owner().equals(Workload.JOB)
          && run.succeeded()
          && log.getOrDefault(run.number(), List.of()).stream().noneMatch(JobLogEntry::finished)) {
        violations.add(
            new Violation(
                run.start(),
                "run %d of %s is listed as succeeded, but its command did not finish"
                    .formatted(run.number(), run.owner())));
      }
    }
    return violations;
  }
}
