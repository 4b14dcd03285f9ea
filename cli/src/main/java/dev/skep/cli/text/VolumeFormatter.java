package dev.skep.cli.text;

import dev.skep.api.wire.rest.VolumeView;
import java.time.Instant;
import java.util.List;

/** Formats the details of a volume. */
public final class VolumeFormatter {
  private VolumeFormatter() {}

  /** Returns the volume's nodes, its copies, and its standby. The text ends with a newline. */
  public static String pretty(VolumeView volume, Instant now) {
    return VolumeTable.of(List.of(volume), now)
        + history(volume, now)
        + StandbyFormatter.describe(List.of(volume), now)
        + (volume.moveError().isEmpty() ? "" : "\nLatest move: " + volume.moveError() + "\n");
  }

  private static String history(VolumeView volume, Instant now) {
    TextTable table = TextTable.of("COPY", "NAME", "LOCATION", "AGE", "TO CONTINUE FROM IT");
    for (VolumeView.HistoryEntry copy : volume.history()) {
      table.addRow(
          copy.role(),
          copy.name(),
          copy.backup().isEmpty() ? copy.node() : "backup " + copy.backup(),
          copy.time() != null
              ? HumanDuration.since(copy.time(), now)
              : copy.role().equals("primary") ? "current" : "-",
          copy.command().isEmpty() ? "-" : copy.command());
    }
    return volume.history().isEmpty() ? "" : "\nCopies, newest first:\n" + table;
  }
}
