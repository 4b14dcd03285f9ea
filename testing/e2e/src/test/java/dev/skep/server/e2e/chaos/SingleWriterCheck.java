package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.JournalEntry;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** No container of the journal writes after its successor has written. */
final class SingleWriterCheck implements Check {
  @Override
  public List<Violation> violations(History history) {
    Set<String> writers = new HashSet<>();
    String current = "";
    for (JournalEntry entry : history.all(JournalEntry.class)) {
      if (!entry.writer().equals(current) && !writers.add(entry.writer())) {
        return List.of(
            new Violation(
                entry.start(),
                "%s wrote entry %s after another writer had started"
                    .formatted(entry.node(), entry.id())));
      }
      current = entry.writer();
    }
    return List.of();
  }
}
