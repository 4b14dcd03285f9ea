package dev.skep.simulation.writers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Parses the writer table from the controllers' package documentation. */
final class WriterTable {
  private static final Path SOURCE =
      Path.of("../../controllers/src/main/java/dev/skep/controllers/package-info.java");
  private static final String CELL = "<td>([^<]+)</td>";
  private static final Pattern ROW = Pattern.compile("<tr>" + CELL.repeat(4) + "</tr>");

  private WriterTable() {}

  /**
   * One kind of write to system-managed state, as listed in the writer table.
   *
   * @param target the kind of object that is created or deleted, or the field that is written
   * @param condition the condition under which the write happens
   * @param mutation the name of the mutation type
   */
  record WriteCase(String target, String condition, String mutation) {}

  /** A row of the table, which maps a write case to its writer. */
  record Row(WriteCase writeCase, String writer) {}

  static List<Row> read() {
    String text;
    try {
      text = Files.readString(SOURCE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return ROW.matcher(text.replaceAll("\\R \\* *", "")).results().map(WriterTable::row).toList();
  }

  private static Row row(MatchResult match) {
    return new Row(new WriteCase(match.group(1), match.group(2), match.group(3)), match.group(4));
  }
}
