package dev.skep.cli.text;

import dev.skep.api.model.HealthReason;
import dev.skep.api.value.Strings;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.cli.text.TextTable.Column;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/** Formats health conditions. */
public final class HealthFormatter {
  /** The reasons that add nothing to the state {@code Healthy}. */
  private static final Set<HealthReason> IMPLIED_REASONS =
      Set.of(HealthReason.RUNNING, HealthReason.READY, HealthReason.SERVICES_HEALTHY);

  /** Maximum length of a message in a table that is not wide. */
  private static final int MAX_CELL_LENGTH = 80;

  private HealthFormatter() {}

  /** Returns the state and reason, for example {@code Degraded (CrashLoop)}. */
  public static String summary(HealthView health) {
    return health.reason().isEmpty() || health.isAny(IMPLIED_REASONS)
        ? health.state()
        : health.state() + " (" + health.reason() + ")";
  }

  /** Returns the state, reason and message as one line. */
  public static String line(HealthView health) {
    return summary(health) + ": " + Strings.oneLine(health.message());
  }

  /** Returns the line for {@code describe}, which includes the age of the condition. */
  static String describe(HealthView health, Instant now) {
    return "%s since %s: %s"
        .formatted(
            summary(health),
            HumanDuration.since(health.since(), now),
            HumanDuration.withAges(Strings.oneLine(health.message()), now));
  }

  /** Returns the message for a table cell, or an empty string if the object is healthy. */
  static String problem(HealthView health, boolean wide) {
    String message = health.is(HealthView.HEALTHY) ? "" : Strings.oneLine(health.message());
    return wide ? message : DockerFormat.truncate(message, MAX_CELL_LENGTH);
  }

  /** Returns the columns, followed by a message column if any item has a problem. */
  static <T> List<Column<T>> withMessages(
      List<Column<T>> columns, List<T> items, Function<T, HealthView> health, boolean wide) {
    Column<T> message = new Column<>("MESSAGE", item -> problem(health.apply(item), wide));
    return items.stream().map(message.cell()).allMatch(String::isEmpty)
        ? columns
        : Stream.concat(columns.stream(), Stream.of(message)).toList();
  }
}
