package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Check.Violation;
import dev.skep.server.e2e.chaos.Event.Effect;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.json.JsonMapper;

/** The file format of a history, in which each line has the type of an event and its JSON. */
public final class SavedHistory {
  private SavedHistory() {}

  /** Runs all checks on the given file without a cluster, and exits with code 1 if one fails. */
  public static void main(String[] arguments) throws IOException {
    if (arguments.length != 1) {
      System.err.println("usage: SavedHistory FILE");
      System.exit(2);
    }
    History history = parse(Files.readString(Path.of(arguments[0])));
    List<Violation> violations = Check.runAll(history);
    System.out.println(Timeline.format(history, violations));
    AlertCheck.report(history).forEach(System.out::println);
    System.out.println(violations.size() + " violations");
    System.exit(violations.isEmpty() ? 0 : 1);
  }

  /** Omits each {@link Effect}, which refers to code, and which no {@link Check} reads. */
  static String format(History history) {
    return history.events().stream()
        .filter(event -> !(event instanceof Effect))
        .map(event ->
            event.getClass().getSimpleName()
                + " "
                + JsonMapper.shared().writeValueAsString(event)
                + "\n")
        .collect(Collectors.joining());
  }

  static History parse(String text) {
    return new History(text.lines().map(SavedHistory::parseEvent).toList());
  }

  private static Event parseEvent(String line) {
    String[] fields = line.split(" ", 2);
    Class<?> type =
        Stream.of(Event.class.getPermittedSubclasses())
            .filter(it -> it.getSimpleName().equals(fields[0]))
            .findFirst()
            .orElseThrow(() -> new IllegalArgumentException("unknown type of event: " + fields[0]));
    return (Event) JsonMapper.shared().readValue(fields[1], type);
  }
}
