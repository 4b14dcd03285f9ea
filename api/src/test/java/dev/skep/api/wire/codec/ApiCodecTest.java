package dev.skep.api.wire.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.skep.api.wire.rest.ApplyRequest;
import dev.skep.api.wire.rest.ServiceView;
import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ApiCodecTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '$',
      value = {
        "{\"referenced\": [{\"path\": \"/k\", \"content\": hunter2}]} | at line 1, column 43:"
            + " invalid JSON",
        "{\"dryRun\": \"hunter2\"} | at dryRun: expected true or false",
        "{\"files\": [{\"name\": \"f\"}, \"hunter2\"]} | at files[1]: expected an object",
        "{\"environment\": \"hunter2\"} | at environment: expected an object",
        "{} hunter2 | at line 1, column 4: invalid JSON",
        "[\"hunter2\"] | at the top level: expected an object",
        "null | at the top level: expected an object",
      })
  void reportsErrorLocationWithoutLeakingInput(String json, String message) {
    Throwable failure = catchThrowable(() -> ApiCodec.decode(json, ApplyRequest.class));
    StringWriter stackTrace = new StringWriter();
    failure.printStackTrace(new PrintWriter(stackTrace));
    assertThat(failure).isInstanceOf(IllegalArgumentException.class);
    assertThat(failure.getMessage()).startsWith(message);
    assertThat(stackTrace.toString()).doesNotContain("hunter2");
  }

  @Test
  void rejectsDeepNestingInAnUnknownField() {
    String json = "{\"unknown\": " + "[".repeat(600) + "]".repeat(600) + "}";

    assertThat(catchThrowable(() -> ApiCodec.decode(json, ApplyRequest.class)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("the nesting is too deep");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '$',
      value = {
        "{\"flags\": {\"env\": null}} | at the top level: 'env' must not be null",
        "{\"flags\": {\"env\": [null]}} | at the top level: 'env' must not contain null values",
      })
  void rejectsNullValuesInMap(String json, String message) {
    assertThat(catchThrowable(() -> ApiCodec.decode(json, ServiceView.UpdateRequest.class)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith(message);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '$',
      value = "\"no\" | at the top level: invalid ID: expected")
  void includesValidationMessageInDecodeError(String json, String message) {
    assertThat(catchThrowable(() -> ApiCodec.decode(json, dev.skep.api.Id.class)))
        .hasMessageStartingWith(message);
  }
}
