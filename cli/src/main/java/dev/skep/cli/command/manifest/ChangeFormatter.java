package dev.skep.cli.command.manifest;

import static java.util.stream.Collectors.joining;

import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.ChangeReport.ObjectChange;

/** Formats an applied change with the same wording as {@code docker stack deploy}. */
public final class ChangeFormatter {
  private ChangeFormatter() {}

  /** Returns one line for each applied change, or the diff if the report is for a dry run. */
  public static String format(ChangeReport report, boolean dryRun) {
    return dryRun
        ? DiffFormatter.format(report)
        : report.changes().stream()
            .map(change -> format(change) + "\n" + removals(change))
            .collect(joining());
  }

  private static String removals(ObjectChange change) {
    return change.action().equals("updated") ? DiffFormatter.removals(change) : "";
  }

  public static String format(ObjectChange change) {
    String verb =
        switch (change.action()) {
          case "created" -> "Creating ";
          case "updated" -> "Updating ";
          case "removed" -> "Removing ";
          case "kept" -> "Keeping ";
          default -> "Unchanged ";
        };
    boolean showId = change.action().equals("updated") && !change.id().isEmpty();
    return verb
        + change.kind()
        + " "
        + change.name()
        + (showId ? " (id: " + change.id() + ")" : "");
  }
}
