package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.Read;
import dev.skep.server.e2e.chaos.Event.Snapshot;
import java.util.List;
import java.util.Optional;

/** Every snapshot that is listed as complete restores to a database with the rows of its time. */
final class SnapshotCheck implements Check {
  @Override
  public List<Violation> violations(History history) {
    Ledger ledger = new Ledger(history);
    return history.all(Snapshot.class).stream()
        .flatMap(snapshot ->
            defect(snapshot, ledger).stream()
                .map(defect ->
                    new Violation(
                        snapshot.start(),
                        "complete snapshot %s %s".formatted(snapshot.id(), defect))))
        .toList();
  }

  private static Optional<String> defect(Snapshot snapshot, Ledger ledger) {
    if (snapshot.rows().isEmpty()) {
      return Optional.of("does not restore to a valid database: " + snapshot.detail());
    }
    Read read = new Read(snapshot.start(), snapshot.start(), snapshot.rows().get());
    return Optional.of(ledger.missingFrom(read))
        .filter(missing -> !missing.isEmpty())
        .map(missing -> "lacks " + Ledger.describe(missing));
  }
}
