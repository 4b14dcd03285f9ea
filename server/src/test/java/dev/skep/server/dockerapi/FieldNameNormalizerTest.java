package dev.skep.server.dockerapi;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Mapping;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FieldNameNormalizerTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "{\"HealthCheck\":{\"test\":[\"a\"]}} | {\"Healthcheck\":{\"Test\":[\"a\"]}}",
        "{\"Mode\":{\"replicated\":{\"replicas\":3}}} | {\"Mode\":{\"Replicated\":{\"Replicas\":3}}}",
        "{\"ports\":[{\"targetPort\":80}]} | {\"Ports\":[{\"TargetPort\":80}]}",
        "{\"Image\":\"a\",\"image\":\"b\"} | {\"Image\":\"a\"}",
        "{\"labels\":{\"env\":\"a\",\"Env\":\"b\"}} | {\"Labels\":{\"env\":\"a\",\"Env\":\"b\"}}",
        "{\"LogDriver\":{\"Options\":{\"labels\":\"a\"}}} | {\"LogDriver\":{\"Options\":{\"labels\":\"a\"}}}",
        "{\"unheardOf\":{\"env\":1}} | {\"unheardOf\":{\"Env\":1}}",
      })
  void normalizesFieldNamesButPreservesUserDefinedKeys(String sent, String documented) {
    assertThat(JsonWriter.compact(FieldNameNormalizer.normalize((Mapping) JsonReader.read(sent))))
        .isEqualTo(documented);
  }
}
