package dev.skep.api.wire.docker;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ApiVersionRangeTest {
  @ParameterizedTest
  @CsvSource({
    "1.12, 1.41, 1.41, 1.24, 1.41",
    "1.24, 1.51, 1.51, 1.24, 1.51",
    "1.44, 1.53, 1.51, 1.44, 1.52",
    "1.60, 1.100, 1.60, 1.60, 1.60"
  })
  void staysWithinTheRangeOfTheEngine(
      String min, String max, String negotiated, String advertisedMin, String advertisedMax) {
    ApiVersionRange engine =
        ApiVersionRange.parse(
                "{\"MinAPIVersion\":\"%s\",\"ApiVersion\":\"%s\"}".formatted(min, max))
            .orElseThrow();

    assertThat(engine.negotiate(ApiVersion.NEWEST_TESTED)).hasToString(negotiated);
    assertThat(engine.advertised().min()).hasToString(advertisedMin);
    assertThat(engine.advertised().max()).hasToString(advertisedMax);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "OK",
        "null",
        "[]",
        "{}",
        "{\"ApiVersion\":[]}",
        "{\"ApiVersion\":\"1.4/../x\"}"
      })
  void ignoresMalformedResponse(String body) {
    assertThat(ApiVersionRange.parse(body)).isEmpty();
  }
}
