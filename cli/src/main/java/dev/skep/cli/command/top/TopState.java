package dev.skep.cli.command.top;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The immutable UI state of {@code skep top}.
 *
 * @param order the sort order of nodes and services
 * @param filter a substring that service names must contain to be shown
 * @param editingFilter whether key presses edit the filter
 * @param selected the name of the selected service; the first row is selected if it is not listed
 * @param showingLogs whether the logs of the selected service are shown
 * @param quit whether the user has quit
 */
record TopState(
    SortOrder order,
    String filter,
    boolean editingFilter,
    String selected,
    boolean showingLogs,
    boolean quit) {
  /** Maximum length of the filter, equal to the maximum length of a service name. */
  private static final int MAX_FILTER_LENGTH = 63;

  /** The sort orders and their shortcut keys. */
  enum SortOrder {
    CPU('c', Comparator.comparingDouble(Row::cpu).reversed()),
    MEMORY('m', Comparator.comparingLong(Row::memoryBytes).reversed()),
    NETWORK('n', Comparator.comparingLong(Row::network).reversed()),
    RESTARTS('r', Comparator.comparingInt(Row::restarts).reversed()),
    NAME('a', Comparator.comparing(Row::name));

    private final char key;

    @SuppressWarnings("ImmutableEnumChecker") // The comparators are stateless.
    private final Comparator<Row> comparator;

    SortOrder(char key, Comparator<Row> comparator) {
      this.key = key;
      this.comparator = comparator.thenComparing(Row::name);
    }

    List<Row> sort(List<Row> unordered) {
      return unordered.stream().sorted(comparator).toList();
    }

    static Optional<SortOrder> forKey(char key) {
      return List.of(values()).stream().filter(order -> order.key == key).findFirst();
    }
  }

  /** Returns the initial state. */
  static TopState initial() {
    return new TopState(SortOrder.CPU, "", false, "", false, false);
  }

  /** Returns the services to display, filtered and sorted. */
  List<Row> services(UsageSnapshot snapshot) {
    return order.sort(
        snapshot.services().stream()
            .filter(row -> row.name().toLowerCase(Locale.ROOT).contains(filter))
            .toList());
  }

  /** Returns the index of the selected service, or 0 if it is not in the list. */
  int position(List<Row> services) {
    List<String> names = services.stream().map(Row::name).toList();
    return Math.max(0, names.indexOf(selected));
  }

  /** Returns the state after a key press. */
  TopState handleKey(Key key, UsageSnapshot snapshot) {
    if (key == Key.Special.INTERRUPT) {
      return new TopState(order, filter, editingFilter, selected, showingLogs, true);
    } else if (showingLogs) {
      return handleLogKey(key);
    }
    return editingFilter ? handleFilterKey(key) : handleTableKey(key, snapshot);
  }

  private TopState handleLogKey(Key key) {
    boolean back =
        switch (key) {
          case Key.Printable(char letter) -> letter == 'q' || letter == 'l';
          case Key.Special special -> special == Key.Special.ESCAPE || special == Key.Special.ENTER;
        };
    return new TopState(order, filter, editingFilter, selected, !back, quit);
  }

  private TopState handleFilterKey(Key key) {
    return switch (key) {
      case Key.Printable(char letter) when filter.length() < MAX_FILTER_LENGTH ->
          withFilter(filter + Character.toLowerCase(letter), true);
      case Key.Printable _ -> this;
      case Key.Special special ->
          switch (special) {
            case BACKSPACE -> withFilter(filter.replaceFirst(".$", ""), !filter.isEmpty());
            case ENTER -> withFilter(filter, false);
            case ESCAPE -> withFilter("", false);
            default -> this;
          };
    };
  }

  private TopState withFilter(String text, boolean editing) {
    return new TopState(order, text, editing, selected, showingLogs, quit);
  }

  private TopState handleTableKey(Key key, UsageSnapshot snapshot) {
    return switch (key) {
      case Key.Special special ->
          switch (special) {
            case UP -> moveSelection(-1, snapshot);
            case DOWN -> moveSelection(1, snapshot);
            case ENTER -> openLogs(snapshot);
            case ESCAPE -> withFilter("", false);
            default -> this;
          };
      case Key.Printable(char letter) ->
          switch (letter) {
            case 'l' -> openLogs(snapshot);
            case 'q' -> new TopState(order, filter, editingFilter, selected, showingLogs, true);
            case '/' -> withFilter(filter, true);
            default ->
                SortOrder.forKey(letter)
                    .map(newOrder ->
                        new TopState(newOrder, filter, editingFilter, selected, showingLogs, quit))
                    .orElse(this);
          };
    };
  }

  private TopState moveSelection(int offset, UsageSnapshot snapshot) {
    return select(position(services(snapshot)) + offset, snapshot, false);
  }

  private TopState openLogs(UsageSnapshot snapshot) {
    return select(position(services(snapshot)), snapshot, true);
  }

  private TopState select(int position, UsageSnapshot snapshot, boolean showLogs) {
    List<Row> services = services(snapshot);
    if (services.isEmpty()) {
      return this;
    }
    Row row = services.get(Math.clamp(position, 0, services.size() - 1));
    return new TopState(order, filter, editingFilter, row.name(), showLogs, quit);
  }
}
