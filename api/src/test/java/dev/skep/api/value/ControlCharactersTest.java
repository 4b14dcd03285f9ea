package dev.skep.api.value;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import org.junit.jupiter.api.Test;

class ControlCharactersTest {
  @Test
  void valueStaysOnOneLine() {
    String escaped = ControlCharacters.escape("é\n\t\u0007\u0085\u2028$1");
    assertThat(escaped)
        .isEqualTo("é\\n\\t\\u0007\\u0085\\u2028$1")
        .isEqualTo(ControlCharacters.escape(escaped));
  }

  @Test
  void styledTextKeepsOnlyColors() {
    assertThat(ControlCharacters.escapeStyledText("\u001b[1;31ma\u001b[2K\r\n"))
        .isEqualTo("\u001b[1;31ma\\u001b[2K\r\n\u001b[0m");
  }

  @Test
  void notificationFieldsAreEscaped() {
    Event event =
        Event.of("agent", Kind.NODE, new Id(0, 1), "a\nb", EventReason.SCALED_UP, "c\u0007")
            .withReason("Reason");
    assertThat(event.templateFields())
        .containsEntry("name", "a\\nb")
        .containsEntry("message", "c\\u0007");
  }
}
