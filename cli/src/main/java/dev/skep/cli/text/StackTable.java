package dev.skep.cli.text;

import dev.skep.api.wire.rest.StackView;
import dev.skep.cli.text.TextTable.Column;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Formats stacks for {@code stack ls}. */
public final class StackTable {
  private static final List<Column<StackView>> COLUMNS =
      List.of(
          new Column<>("NAME", StackView::name),
          new Column<>("SERVICES", stack -> String.valueOf(stack.services())),
          new Column<>("HEALTH", stack -> HealthFormatter.summary(stack.health())),
          new Column<>("REVISION", stack -> String.valueOf(stack.revision())),
          new Column<>("APPLIED", stack -> String.valueOf(stack.appliedAt())),
          new Column<>("ID", StackView::id));

  /** Number of columns shown unless wide output is requested. */
  private static final int DEFAULT_COLUMN_COUNT = 3;

  private StackTable() {}

  /** Builds the table, sorted by name. It has a column for the expiry only if a stack expires. */
  public static TextTable of(List<StackView> stacks, boolean wide, Instant now) {
    List<Column<StackView>> columns =
        new ArrayList<>(wide ? COLUMNS : COLUMNS.subList(0, DEFAULT_COLUMN_COUNT));
    if (stacks.stream().anyMatch(stack -> stack.expiresAt() != null)) {
      columns.add(
          DEFAULT_COLUMN_COUNT,
          new Column<>(
              "EXPIRES IN",
              stack ->
                  stack.expiresAt() == null
                      ? "-"
                      : HumanDuration.format(Duration.between(now, stack.expiresAt()))));
    }
    return TextTable.of(
        HealthFormatter.withMessages(columns, stacks, StackView::health, wide), sorted(stacks));
  }

  /** Builds the table of the removed stacks that can be restored. */
  public static TextTable ofRemoved(List<StackView.Removed> stacks, Instant now) {
    TextTable table = TextTable.of("NAME", "SERVICES", "SECRETS", "REMOVED", "BY", "EXPIRES IN");
    stacks.forEach(stack ->
        table.addRow(
            stack.name(),
            String.valueOf(stack.services()),
            String.valueOf(stack.secrets()),
            HumanDuration.since(stack.removedAt(), now),
            stack.removedBy(),
            HumanDuration.format(Duration.between(now, stack.expiresAt()))));
    return table;
  }

  /** Sorts stacks by name. */
  public static List<StackView> sorted(List<StackView> stacks) {
    return stacks.stream()
        .sorted(Comparator.comparing(StackView::name, NaturalOrder.ORDER))
        .toList();
  }
}
