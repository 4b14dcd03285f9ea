package dev.skep.testbed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EnginesTest {
  @ParameterizedTest
  @CsvSource({"NONE,0000", "INSTALLED,0000", "NEWEST,1111", "MIXED,0101"})
  void selectsEngineVersionPerHost(Engines engines, String newest) {
    assertThat(IntStream.rangeClosed(1, 4).mapToObj(host -> engines.usesNewest(host) ? "1" : "0"))
        .containsExactly(newest.split(""));
  }

  @Test
  void listsValidValuesWhenRejectingUnknownValue() {
    assertThatThrownBy(() -> Engines.parse("28"))
        .hasMessage("invalid engines value \"28\": must be one of none, installed, newest, mixed");
  }
}
