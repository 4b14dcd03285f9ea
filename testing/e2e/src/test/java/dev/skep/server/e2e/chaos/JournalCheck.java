package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.JournalCopies;
import dev.skep.server.e2e.chaos.Event.JournalEntry;
import dev.skep.server.e2e.chaos.Event.JournalSnapshot;
import dev.skep.server.e2e.chaos.Event.Remedy;
import dev.skep.server.e2e.chaos.Event.Rewind;
import dev.skep.server.e2e.chaos.Event.StandbyReport;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The journal keeps each acknowledged entry, unless skep has named its loss beforehand:
 *
 * <ul>
 *   <li>Only entries that are newer than the reported time of the standby are given up, unless the
 *       remedy was a restore.
 *   <li>A diverged copy keeps them, unless the disk that had them went back in time.
 *   <li>After a first remedy, a copy or snapshot has them only if the status named it as part of
 *       the problem. An automatic failover may leave a newer snapshot behind.
 * </ul>
 */
final class JournalCheck implements Check {
  /** The entries' times come from the machine's uptime, which has steps of 10 ms. */
  static final Duration CLOCK_ERROR = Duration.ofMillis(100);

  /** The remedies that choose the data with which the journal continues. */
  private static final Pattern CHOOSES_DATA =
      Pattern.compile("skep volume (failover|restore|move|release) .*" + Journal.VOLUME + ".*");

  @Override
  public List<Violation> violations(History history) {
    List<JournalEntry> entries = history.all(JournalEntry.class);
    return history.all(JournalCopies.class).stream()
        .flatMap(copies ->
            entries.stream()
                .filter(entry -> entry.start().isBefore(copies.start()))
                .filter(entry -> !copies.current().contains(entry.id()))
                .flatMap(entry ->
                    defect(entry, copies, history).stream()
                        .map(defect ->
                            new Violation(
                                entry.start(),
                                "entry %s from %s %s".formatted(entry.id(), entry.node(), defect))))
                .limit(1))
        .distinct()
        .toList();
  }

  private static Optional<String> defect(
      JournalEntry missing, JournalCopies copies, History history) {
    if (!copies.diverged().contains(missing.id()) && findRewind(missing, history).isEmpty()) {
      return Optional.of("is neither in the volume nor in a diverged copy");
    }
    Optional<Remedy> followed = findRemedy(missing, copies, history);
    return findReportedTime(missing, history)
        .filter(_ -> followed.filter(Remedy::restoresJournal).isEmpty())
        .map(
            time -> "was given up, although the standby's reported time was " + Timeline.time(time))
        .or(() ->
            followed.flatMap(remedy ->
                findUnnamedCopy(missing, remedy, copies, history)
                    .map(copy ->
                        "was given up by '%s', although %s has it"
                            .formatted(remedy.problem().remedy().orElseThrow(), copy))));
  }

  private static Optional<Rewind> findRewind(JournalEntry entry, History history) {
    return history.all(Rewind.class).stream().filter(it -> it.destroys(entry)).findFirst();
  }

  /** Returns the first reported time of the standby that promises an entry, if there is one. */
  static Optional<Instant> findReportedTime(JournalEntry entry, History history) {
    // Once another node is the primary, or the entry is destroyed, new rounds no longer include it.
    Instant destroyedAt = findRewind(entry, history).map(Rewind::end).orElse(Instant.MAX);
    return history.all(StandbyReport.class).stream()
        .filter(report -> report.start().isAfter(entry.start()))
        .takeWhile(report -> report.primary().equals(entry.node()))
        .map(StandbyReport::capturedAt)
        .filter(time -> time.isAfter(entry.start().plus(CLOCK_ERROR)) && time.isBefore(destroyedAt))
        .findFirst();
  }

  /**
   * Returns the last remedy that ran after an entry, and before the journal continued without it.
   */
  private static Optional<Remedy> findRemedy(
      JournalEntry missing, JournalCopies copies, History history) {
    Instant continuedAt =
        history.all(JournalEntry.class).stream()
            .filter(it -> it.start().isAfter(missing.start()) && copies.current().contains(it.id()))
            .map(JournalEntry::start)
            .findFirst()
            .orElse(copies.start());
    return history.all(Remedy.class).reversed().stream()
        .filter(it -> it.start().isAfter(missing.start()) && it.start().isBefore(continuedAt))
        .filter(it -> it.problem().remedy().filter(CHOOSES_DATA.asMatchPredicate()).isPresent())
        .findFirst();
  }

  /** A copy that only a later remedy offers, such as the last resort, does not count as named. */
  private static Optional<String> findUnnamedCopy(
      JournalEntry missing, Remedy remedy, JournalCopies copies, History history) {
    String diagnosis = remedy.problem().diagnosis();
    return Stream.concat(
            history.all(JournalSnapshot.class).stream()
                .filter(it -> it.entries().filter(ids -> ids.contains(missing.id())).isPresent())
                .filter(it -> !diagnosis.contains(it.id()))
                .map(it -> "snapshot " + it.id()),
            copies.copies().stream()
                .filter(it -> it.entries().contains(missing.id()) && !diagnosis.contains(it.node()))
                .map(it -> it.path() + " on " + it.node()))
        .findFirst();
  }
}
