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
          wide ? revision.changes() : DockerFormat.truncate(revision.changes(), MAX_CHANGES_WIDTH));
    }
    return table;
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
