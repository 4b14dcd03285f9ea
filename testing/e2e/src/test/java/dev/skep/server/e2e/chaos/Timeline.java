package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Check.Violation;
import dev.skep.server.e2e.chaos.Event.AddressHolders;
import dev.skep.server.e2e.chaos.Event.Note;
import dev.skep.server.e2e.chaos.Event.Request;
import dev.skep.server.e2e.chaos.Event.Status;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Formats a history for people. Times are in UTC, like those in the daemons' logs. */
final class Timeline {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss.S").withZone(ZoneOffset.UTC);

  private Timeline() {}

  static String time(Instant time) {
    return TIME.format(time);
  }

  static String line(Instant time, String text) {
    return time(time) + "  " + text.strip().replace("\n", "\n              ");
  }

  /**
   * Returns the notes, the violations, and each change in the status, in a route's responses, and
   * in the holders of the floating address.
   */
  static String format(History history, List<Violation> violations) {
    List<Note> lines = new ArrayList<>(history.all(Note.class));
    violations.forEach(each -> lines.add(new Note(each.time(), "VIOLATION " + each.message())));
    history
        .requestsByTarget()
        .forEach((target, requests) ->
            changes(requests, Request::succeeded)
                .forEach(request ->
                    lines.add(
                        new Note(
                            request.start(),
                            target
                                + (request.succeeded()
                                    ? " responds"
                                    : " fails: " + request.detail())))));
    changes(
            history.all(Status.class),
            status -> status.problems().stream().map(Problem::subject).toList())
        .forEach(status -> lines.add(new Note(status.end(), describe(status))));
    changes(history.all(AddressHolders.class), AddressHolders::nodes)
        .forEach(it -> lines.add(new Note(it.start(), "the floating address is on " + it.nodes())));
    return lines.stream()
        .sorted(Comparator.comparing(Note::start))
        .map(note -> line(note.start(), note.text()) + "\n")
        .collect(Collectors.joining());
  }

  private static String describe(Status status) {
    return "status on %s:%s"
        .formatted(
            status.node(),
            status.healthy()
                ? " healthy"
                : status.problems().stream()
                    .map(problem -> "\n" + problem.subject() + ": " + problem.message())
                    .collect(Collectors.joining()));
  }

  /** Returns the events whose key differs from that of the previous event. */
  private static <T> List<T> changes(List<T> events, Function<T, Object> key) {
    return IntStream.range(0, events.size())
        .filter(i -> i == 0 || !key.apply(events.get(i)).equals(key.apply(events.get(i - 1))))
        .mapToObj(events::get)
        .toList();
  }
}
