package dev.skep.cli.text;

import dev.skep.api.value.ControlCharacters;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * A plain-text table with Docker's spacing: columns are at least 10 characters wide and separated
 * by at least three spaces.
 */
public final class TextTable {
  private static final int MIN_WIDTH = 10;
  private static final int PADDING = 3;

  private final List<List<String>> rows = new ArrayList<>();
  private final StringBuilder footer = new StringBuilder();

  private TextTable(List<String> header) {
    rows.add(header);
  }

  /** A column, defined by its heading and a function that extracts the cell from an item. */
  record Column<T>(String title, Function<T, String> cell) {}

  /** Creates a table with one row per item. */
  static <T> TextTable of(List<Column<T>> columns, List<T> items) {
    TextTable table = of(columns.stream().map(Column::title).toList());
    items.forEach(
        item -> table.addRow(columns.stream().map(column -> column.cell().apply(item)).toList()));
    return table;
  }

  /** Creates an empty table with the given column headings. */
  public static TextTable of(String... header) {
    return of(List.of(header));
  }

  /** Creates an empty table with the given column headings. */
  public static TextTable of(List<String> header) {
    return new TextTable(header);
  }

  /** Adds a row. Control characters in the cells are escaped. */
  public TextTable addRow(String... cells) {
    return addRow(List.of(cells));
  }

  /** Adds a row. Rows from a format template can differ in their number of cells. */
  public TextTable addRow(List<String> cells) {
    rows.add(cells.stream().map(ControlCharacters::escape).toList());
    return this;
  }

  /** Adds complete lines that follow the last row. */
  TextTable addFooter(String lines) {
    footer.append(lines);
    return this;
  }

  /** Renders the table. Every line ends with a newline. */
  @Override
  public String toString() {
    int[] widths = new int[rows.stream().mapToInt(List::size).max().orElseThrow()];
    for (List<String> cells : rows) {
      for (int i = 0; i < cells.size(); i++) {
        widths[i] = Math.max(widths[i], Math.max(MIN_WIDTH, width(cells.get(i)) + PADDING));
      }
    }
    StringBuilder out = new StringBuilder();
    for (List<String> cells : rows) {
      for (int i = 0; i < cells.size(); i++) {
        String cell = cells.get(i);
        out.append(cell);
        out.repeat(' ', i == cells.size() - 1 ? 0 : widths[i] - width(cell));
      }
      out.append('\n');
    }
    return out.append(footer).toString();
  }

  private static int width(String cell) {
    return cell.codePointCount(0, cell.length());
  }
}
