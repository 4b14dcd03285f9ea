package dev.skep.cli.command.top;

import dev.skep.api.value.Strings;
import dev.skep.cli.command.base.InteractiveTerminal.Size;
import java.util.ArrayList;
import java.util.List;

/** Renders the UI as exactly one line per terminal row, each truncated to the terminal width. */
final class TopScreen {
  private static final String KEY_HELP =
      "c cpu  m memory  n network  r restarts  a name  / filter  Enter logs  q quit";

  /** Number of rows used by the summary, the two headers, the blank lines and the key help. */
  private static final int RESERVED_ROWS = 6;

  /** Divisor that limits the height of the node table to a fraction of the available rows. */
  private static final int NODE_ROWS_DIVISOR = 3;

  private final TopState state;
  private final UsageSnapshot snapshot;
  private final Size size;
  private final Columns columns;
  private final List<Line> lines = new ArrayList<>();

  private TopScreen(TopState state, UsageSnapshot snapshot, Size size) {
    this.state = state;
    this.snapshot = snapshot;
    this.size = size;
    this.columns = Columns.within(size.columns(), snapshot);
  }

  /** The display style of a line. */
  enum Style {
    PLAIN,
    HEADER,
    SELECTED
  }

  /** A line of output that contains no control characters. */
  record Line(String text, Style style) {}

  /**
   * Renders the node and service tables.
   *
   * @param error the error that prevented a refresh, or an empty string if the data is current
   */
  static List<Line> tables(TopState state, UsageSnapshot snapshot, String error, Size size) {
    TopScreen screen = new TopScreen(state, snapshot, size);
    screen.add(error.isEmpty() ? screen.summary() : error, Style.PLAIN);
    screen.add("", Style.PLAIN);
    int availableRows = Math.max(2, size.rows() - RESERVED_ROWS);
    int shown = screen.nodes(Math.max(1, availableRows / NODE_ROWS_DIVISOR));
    screen.add("", Style.PLAIN);
    screen.services(Math.max(1, availableRows - shown));
    return screen.finish(state.editingFilter() ? "/" + state.filter() + "_" : KEY_HELP);
  }

  /** Renders the last lines of a service's logs. */
  static List<Line> log(TopState state, UsageSnapshot snapshot, List<String> log, Size size) {
    TopScreen screen = new TopScreen(state, snapshot, size);
    screen.add("Logs of " + state.selected(), Style.HEADER);
    int availableRows = Math.max(0, size.rows() - 2);
    log.subList(Math.max(0, log.size() - availableRows), log.size())
        .forEach(line -> screen.add(line, Style.PLAIN));
    return screen.finish("Esc back  Ctrl-C quit");
  }

  private String summary() {
    double cpu = snapshot.nodes().stream().mapToDouble(Row::cpu).sum();
    int cores = snapshot.nodes().stream().mapToInt(Row::cores).sum();
    long memory = snapshot.nodes().stream().mapToLong(Row::memoryBytes).sum();
    long totalMemory = snapshot.nodes().stream().mapToLong(Row::memoryTotalBytes).sum();
    return "%s, %s   cpu %s of %d   memory %s of %s%s"
        .formatted(
            Strings.pluralize(snapshot.nodes().size(), "node"),
            Strings.pluralize(snapshot.services().size(), "service"),
            QuantityFormat.cores(cpu),
            cores,
            QuantityFormat.bytes(memory),
            QuantityFormat.bytes(totalMemory),
            state.filter().isEmpty() ? "" : "   filter: *" + state.filter() + "*");
  }

  /** Renders as many node rows as fit on the screen, and returns the number of rows used. */
  private int nodes(int availableRows) {
    List<Row> nodes = state.order().sort(snapshot.nodes());
    boolean allFit = nodes.size() <= availableRows;
    int shown = allFit ? nodes.size() : availableRows - 1;
    add(columns.header("NODE"), Style.HEADER);
    nodes.subList(0, shown).forEach(row -> add(columns.row(row), Style.PLAIN));
    if (!allFit) {
      add("… and " + (nodes.size() - shown) + " more", Style.PLAIN);
    }
    return allFit ? shown : availableRows;
  }

  /**
   * Renders as many service rows as fit on the screen, scrolling to keep the selected service
   * visible.
   */
  private void services(int availableRows) {
    List<Row> services = state.services(snapshot);
    int selected = state.position(services);
    int first = Math.max(0, selected - availableRows + 1);
    add(columns.header("SERVICE"), Style.HEADER);
    for (int i = first; i < Math.min(services.size(), first + availableRows); i++) {
      add(columns.row(services.get(i)), i == selected ? Style.SELECTED : Style.PLAIN);
    }
  }

  private void add(String text, Style style) {
    String line = text.replace('\t', ' ').replaceAll("\\p{Cc}", "");
    int width = Math.min(line.length(), size.columns());
    lines.add(new Line(line.substring(0, width), style));
  }

  private List<Line> finish(String footer) {
    int availableRows = Math.max(0, size.rows() - 1);
    while (lines.size() < availableRows) {
      add("", Style.PLAIN);
    }
    lines.subList(availableRows, lines.size()).clear();
    add(footer, Style.PLAIN);
    return lines;
  }
}
