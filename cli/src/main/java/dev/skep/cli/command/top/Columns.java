package dev.skep.cli.command.top;

import dev.skep.cli.text.TextTable;
import java.util.List;
import java.util.stream.Stream;

/** The column layout of the node and service tables. */
final class Columns {
  private static final List<String> TITLES =
      List.of("TASKS", "CPU", "MEMORY", "IN/S", "OUT/S", "RESTARTS");
  private static final int[] WIDTHS = {8, 10, 12, 8, 8, 10};

  /** Total width of all columns except the name column. */
  private static final int FIXED_WIDTH = 56;

  private static final int GAP = 2;

  private final int nameWidth;

  private Columns(int nameWidth) {
    this.nameWidth = nameWidth;
  }

  /**
   * Creates a layout whose name column fits the longest name, as far as the terminal width allows.
   */
  static Columns within(int width, UsageSnapshot snapshot) {
    int longest =
        Stream.concat(snapshot.nodes().stream(), snapshot.services().stream())
            .mapToInt(row -> row.name().length())
            .max()
            .orElse(0);
    return new Columns(
        Math.max(1, Math.min(width - FIXED_WIDTH, Math.max(longest, FIXED_WIDTH / 2) + GAP)));
  }

  String header(String kind) {
    return line(kind, TITLES);
  }

  String row(Row row) {
    return row.note().isEmpty()
        ? line(row.name(), cells(row))
        : padded(row.name()) + "  " + row.note();
  }

  private String line(String name, List<String> cells) {
    StringBuilder line = new StringBuilder(padded(name));
    for (int i = 0; i < cells.size(); i++) {
      line.repeat(' ', Math.max(1, WIDTHS[i] - cells.get(i).length())).append(cells.get(i));
    }
    return line.toString();
  }

  private String padded(String name) {
    return name.length() > nameWidth
        ? name.substring(0, nameWidth - 1) + "…"
        : name + " ".repeat(nameWidth - name.length());
  }

  private static List<String> cells(Row row) {
    return List.of(
        row.tasks(),
        QuantityFormat.cores(row.cpu()) + (row.cores() == 0 ? "" : "/" + row.cores()),
        QuantityFormat.bytes(row.memoryBytes())
            + (row.memoryTotalBytes() == 0
                ? ""
                : "/" + QuantityFormat.bytes(row.memoryTotalBytes())),
        QuantityFormat.bytes(row.receivedPerSecond()),
        QuantityFormat.bytes(row.sentPerSecond()),
        String.valueOf(row.restarts()));
  }

  /**
   * Formats all rows as a plain table for non-interactive output. If a node has no usage data, its
   * row shows the reason.
   */
  static String table(String kind, List<Row> rows) {
    TextTable table = TextTable.of(Stream.concat(Stream.of(kind), TITLES.stream()).toList());
    for (Row row : rows) {
      List<String> cells =
          row.note().isEmpty() ? cells(row) : List.of("", "", "", "", "", row.note());
      table.addRow(Stream.concat(Stream.of(row.name()), cells.stream()).toList());
    }
    return table.toString();
  }
}
