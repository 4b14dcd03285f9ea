package dev.skep.cli.command.manifest;

import dev.skep.api.wire.rest.ChangeReport.ObjectChange;

/** Formats an applied change with the same wording as {@code docker stack deploy}. */
public final class ChangeFormatter {
  private ChangeFormatter() {}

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
