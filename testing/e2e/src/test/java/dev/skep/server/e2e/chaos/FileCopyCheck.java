package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.FileCopy;
import java.util.List;

/** {@code skep cp} reports success only for a complete copy. */
final class FileCopyCheck implements Check {
  @Override
  public List<Violation> violations(History history) {
    return history.all(FileCopy.class).stream()
        .filter(copy -> copy.confirmed() && !copy.identical())
        .map(copy -> new Violation(copy.start(), "skep cp succeeded, but the copy differs"))
        .toList();
  }
}
