package dev.skep.testbed.image;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class JsonTest {
  @Test
  void writesAllValueTypesWithSortedKeys() {
    assertThat(Json.write(Map.of("b", List.of(1, true, Map.of()), "a", "text")))
        .isEqualTo("{\"a\":\"text\",\"b\":[1,true,{}]}");
  }

  @Test
  void escapesSpecialCharacters() {
    assertThat(Json.write("a\"b\\c\nd")).isEqualTo("\"a\\\"b\\\\c\\u000ad\"");
  }
}
