package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.JournalCopies;
import dev.skep.server.e2e.chaos.Event.JournalEntry;
import dev.skep.server.e2e.chaos.Event.JournalSnapshot;
import dev.skep.server.e2e.chaos.Event.UnusableStandby;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Every snapshot of the journal that is listed as complete restores to the entries of its time. It
 * may lack those that a failover gave up, which {@link JournalCheck} limits. That includes a
 * failover that is undone later, because the standby cannot run the writer.
 */
final class JournalSnapshotCheck implements Check {
  @Override
  public List<Violation> violations(History history) {
    return history.all(JournalSnapshot.class).stream()
        .flatMap(snapshot ->
            defect(snapshot, history).stream()
                .map(defect ->
                    new Violation(
                        snapshot.start(),
                        "complete snapshot %s %s".formatted(snapshot.id(), defect))))
        .toList();
  }

  private static Optional<String> defect(JournalSnapshot snapshot, History history) {
    if (snapshot.entries().isEmpty()) {
      return Optional.of("does not restore to a journal: " + snapshot.detail());
    }
    Set<String> restored = snapshot.entries().get();
    Set<String> kept =
        history.all(JournalCopies.class).stream()
            .filter(copies -> copies.start().isAfter(snapshot.start()))
            .findFirst()
            .map(JournalCopies::current)
            .orElse(Set.of());
    Instant limit = snapshot.start().minus(JournalCheck.CLOCK_ERROR);
    boolean mayBeOfPromotedCopy =
        history.all(UnusableStandby.class).stream()
            .anyMatch(
                it -> it.start().isBefore(snapshot.start()) && it.end().isAfter(snapshot.start()));
    return history.all(JournalEntry.class).stream()
        .filter(entry -> entry.start().isBefore(limit))
        .filter(entry -> kept.contains(entry.id()) && !restored.contains(entry.id()))
        .filter(entry ->
            !mayBeOfPromotedCopy || JournalCheck.findReportedTime(entry, history).isPresent())
        .findFirst()
        .map(entry ->
            "lacks entry %s, which was acknowledged at %s"
                .formatted(entry.id(), Timeline.time(entry.start())));
  }
}
