package dev.skep.api.model;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.value.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class EventReasonTest {
  private static final Pattern ROW =
      Pattern.compile("(?m)^\\| `([^|]+)` \\| (Normal|Warning) \\| (\\w+) \\|");

  @Test
  void referenceListsEachReasonWithItsTypeAndCategory() throws IOException {
    Stream<String> documented =
        ROW.matcher(Files.readString(Path.of("../docs/reference/events.md")))
            .results()
            .flatMap(row ->
                Stream.of(row.group(1).split("`, `"))
                    .map(name -> name + " " + row.group(2) + " " + row.group(3)));
    assertThat(documented)
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(EventReason.values())
                .map(reason -> describe(reason) + " " + reason.category().wireName())
                .toList());
  }

  @Test
  void releasedReasonsAreUnchanged() {
    String released =
        Stream.of(EventReason.values())
            .filter(reason -> reason.level() == 1)
            .map(EventReasonTest::describe)
            .sorted()
            .collect(Collectors.joining(","));
    assertThat(released.hashCode())
        .as("checksum of the reasons of level 1; a new reason must declare the current level")
        .isEqualTo(0xb60ada3b);
  }

  @Test
  void unknownReasonIsNormalAndRoutine() {
    Event event =
        Event.of("test", Kind.NODE, new Id(0, 1), "a", EventReason.NODE_DOWN, "")
            .withReason("Later");
    assertThat(event.isWarning()).isFalse();
    assertThat(event.category()).isEqualTo(EventReason.Category.ROUTINE);
  }

  private static String describe(EventReason reason) {
    return reason.wireName() + (reason.isWarning() ? " Warning" : " Normal");
  }
}
