package dev.skep.api.state;

import dev.skep.api.model.Event;
import java.time.Instant;

/**
 * An event in the {@link EventHistory}, with its repeats folded into it.
 *
 * @param event the latest occurrence
 * @param scope the scope of the latest occurrence
 * @param count the number of occurrences, at least 1
 * @param announced whether live views show the latest occurrence
 * @param announcedAt the time of the latest occurrence that live views showed, or of the first
 *     occurrence if they showed none
 */
public record HistoryEntry(
    Event event, EventScope scope, int count, boolean announced, Instant announcedAt) {

  /** Returns the entry for an event that occurred once. */
  public static HistoryEntry of(Event event, EventScope scope) {
    return new HistoryEntry(event, scope, 1, true, event.at());
  }
}
