package dev.skep.testbed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EnginesTest {
  @ParameterizedTest
  @CsvSource({
    "NONE,0000",
    "INSTALLED,0000",
    "NEWEST,1111",
    "MIXED,0101",
    "LIKE_29,1111",
    "MIXED_29,0101"
  })
  void selectsEngineVersionPerHost(Engines engines, String newest) {
    assertThat(IntStream.rangeClosed(1, 4).mapToObj(host -> engines.usesNewest(host) ? "1" : "0"))
        .containsExactly(newest.split(""));
  }

  @ParameterizedTest
  @CsvSource({"newest,0000", "mixed,0000", "like-29,1111", "mixed-29,0100"})
  void selectsHostsThatImitateEngine29(String label, String imitating) {
    Engines engines = Engines.parse(label);
    assertThat(IntStream.rangeClosed(1, 4).mapToObj(host -> engines.imitates29(host) ? "1" : "0"))
        .containsExactly(imitating.split(""));
  }

  @Test
  void listsValidValuesWhenRejectingUnknownValue() {
    assertThatThrownBy(() -> Engines.parse("28"))
        .hasMessage(
            "invalid engines value \"28\": must be one of none, installed, newest, mixed, like-29, mixed-29");
  }
}
