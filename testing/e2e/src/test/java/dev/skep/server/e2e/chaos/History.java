package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.Request;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Everything that was done and observed in a run, ordered by start time. */
record History(List<Event> events) {
  History {
    events = events.stream().sorted(Comparator.comparing(Event::start)).toList();
  }

  /** Returns the start of the last event, or the epoch if there is none. */
  Instant end() {
    return events.isEmpty() ? Instant.EPOCH : events.getLast().start();
  }

  /** Returns the events of one type. */
  <T extends Event> List<T> all(Class<T> type) {
    return events.stream().filter(type::isInstance).map(type::cast).toList();
  }

  /** Returns the requests to each target. */
  Map<String, List<Request>> requestsByTarget() {
    return all(Request.class).stream()
        .collect(Collectors.groupingBy(Request::target, TreeMap::new, Collectors.toList()));
  }
}
