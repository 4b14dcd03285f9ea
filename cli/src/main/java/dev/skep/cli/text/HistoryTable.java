package dev.skep.cli.text;

import dev.skep.api.wire.rest.StackView;
import java.time.Instant;
import java.util.List;

/** Formats the revisions of a stack for {@code stack history}. */
public final class HistoryTable {
  private static final int MAX_CHANGES_WIDTH = 72;

  private HistoryTable() {}

  /**
   * Builds the table, with the newest revision last. The revision that the stack runs is marked
   * with an asterisk. If its services run different revisions, each of these has their number
   * instead.
   */
  public static TextTable of(List<StackView.Revision> revisions, Instant now, boolean wide) {
    TextTable table = TextTable.of("REVISION", "OUTCOME", "APPLIED", "BY", "FILES", "CHANGES");
    for (StackView.Revision revision : revisions) {
      table.addRow(
          revision.number() + marker(revision),
          revision.outcome()
              + (wide && !revision.message().isEmpty() ? ": " + revision.message() : ""),
          wide ? revision.appliedAt().toString() : HumanDuration.since(revision.appliedAt(), now),
          revision.appliedBy(),
          String.join(", ", revision.files()),
          wide ? revision.changes() : abbreviate(revision.changes()));
    }
    return table;
  }

  /** Keeps the end, which has the new value of a change. */
  private static String abbreviate(String changes) {
    int half = MAX_CHANGES_WIDTH / 2;
    return changes.codePointCount(0, changes.length()) <= MAX_CHANGES_WIDTH
        ? changes
        : DockerFormat.truncate(changes, half)
            + changes.substring(changes.offsetByCodePoints(changes.length(), -half));
  }

  private static String marker(StackView.Revision revision) {
    if (revision.running()) {
      return " *";
    }
    return revision.runningServices() == 0
        ? ""
        : " (%d/%d services)".formatted(revision.runningServices(), revision.services());
  }
}
