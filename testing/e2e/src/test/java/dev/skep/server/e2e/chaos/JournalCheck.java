package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.JournalCopies;
import dev.skep.server.e2e.chaos.Event.JournalEntry;
import dev.skep.server.e2e.chaos.Event.StandbyReport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The journal keeps each acknowledged entry, unless a failover gives it up. A failover gives up
 * only entries that are newer than the reported time of the standby, and a diverged copy keeps
 * them.
 */
final class JournalCheck implements Check {
  /** The entries' times come from the machine's uptime, which has steps of 10 ms. */
  static final Duration CLOCK_ERROR = Duration.ofMillis(100);

  @Override
  public List<Violation> violations(History history) {
    List<JournalEntry> entries = history.all(JournalEntry.class);
    List<StandbyReport> reports = history.all(StandbyReport.class);
    return history.all(JournalCopies.class).stream()
        .flatMap(copies ->
            entries.stream()
                .filter(entry -> entry.start().isBefore(copies.start()))
                .filter(entry -> !copies.current().contains(entry.id()))
                .flatMap(entry -> check(entry, copies, reports).stream())
                .limit(1))
        .distinct()
        .toList();
  }

  private static Optional<Violation> check(
      JournalEntry missing, JournalCopies copies, List<StandbyReport> reports) {
    String entry = "entry %s from %s".formatted(missing.id(), missing.node());
    if (!copies.diverged().contains(missing.id())) {
      return Optional.of(
          new Violation(
              missing.start(), entry + " is neither in the volume nor in a diverged copy"));
    }
    // Once another node is the primary, its rounds no longer include the entry.
    return reports.stream()
        .filter(report -> report.start().isAfter(missing.start()))
        .takeWhile(report -> report.primary().equals(missing.node()))
        .filter(report -> report.capturedAt().isAfter(missing.start().plus(CLOCK_ERROR)))
        .findFirst()
        .map(report ->
            new Violation(
                missing.start(),
                "%s was given up, although the standby's reported time was %s"
                    .formatted(entry, Timeline.time(report.capturedAt()))));
  }
}
