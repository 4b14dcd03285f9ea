package dev.skep.api.state;

import dev.skep.api.SinceLevel;
import dev.skep.api.model.Event;
import java.time.Instant;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * An event in the {@link EventHistory}, with its repeats folded into it.
 *
 * @param event the latest occurrence
 * @param scope the scope of the latest occurrence
 * @param count the number of occurrences, at least 1
 * @param announced whether live views show the latest occurrence
 * @param announcedAt the time of the latest occurrence that live views showed, or of the first
 *     occurrence if they showed none
 * @param firstAt the time of the first occurrence, or null if there is only one or it is unknown
 */
public record HistoryEntry(
    Event event,
    EventScope scope,
    int count,
    boolean announced,
    Instant announcedAt,
    @SinceLevel(2) @Nullable Instant firstAt) {
  /** Orders entries by their latest occurrence. */
  public static final Comparator<HistoryEntry> OLDEST_FIRST =
      Comparator.comparingLong(entry -> entry.event().number());

  /** Returns the entry for an event that occurred once. */
  public static HistoryEntry of(Event event, EventScope scope) {
    return new HistoryEntry(event, scope, 1, true, event.at(), null);
  }

  /** Returns the time of the earliest known occurrence. */
  public Instant start() {
    return firstAt == null ? event.at() : firstAt;
  }
}
