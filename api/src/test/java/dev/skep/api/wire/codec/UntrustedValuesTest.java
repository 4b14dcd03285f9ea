package dev.skep.api.wire.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.SessionMessage;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UntrustedValuesTest {
  private static void assertRejected(Object message, String error) {
    byte[] bytes = Mappers.LENIENT.writeValueAsBytes(message);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> SessionCodec.decodeUntrusted(bytes))
        .withMessage(error);
  }

  private static Map<String, ?> report(Map<String, ?> status) {
    return Map.of(
        "type", "reports", "tasks", List.of(Map.of("task", new Id(1, 1), "status", status)));
  }

  @Test
  void rejectsSessionMessageThatIsNotAMap() {
    assertRejected(List.of("heartbeat", Map.of()), "invalid session message: expected a map");
  }

  @Test
  void rejectsMissingValuesAtAnyDepth() {
    assertRejected(Map.of("type", "describe"), "Describe.description is missing");
    assertRejected(report(Map.of("at", Instant.EPOCH)), "Status.state is missing");
    assertRejected(
        Map.of("type", "heartbeat", "conflictingPorts", List.of(Map.of("number", 80))),
        "Port.protocol is missing");
  }

  @Test
  void acceptsMissingOptionalValues() {
    SessionMessage hello =
        new SessionMessage.Hello(new Id(1, 1), Node.Description.unknown("😀"), null);
    assertThat(SessionCodec.decodeUntrusted(SessionCodec.encode(hello))).isEqualTo(hello);
  }

  @Test
  void rejectsTimesThatWouldOverflow() {
    assertRejected(
        report(Map.of("state", TaskState.FAILED, "at", Instant.MAX)), "Status.at is out of range");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> UntrustedValues.requireValid(Duration.ofSeconds(Long.MIN_VALUE)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{\"a\": null} | Description.engineLabels is missing",
        "{\"a\": \"\\ud800\"} | Description.engineLabels is not valid Unicode",
        "{\"\\udc00\": \"b\"} | Description.engineLabels is not valid Unicode",
      })
  void rejectsMapsThatTheRaftLogCannotStore(String labels, String error) {
    String json =
        ApiCodec.encode(Node.Description.unknown("n"))
            .replace("\"engineLabels\":{}", "\"engineLabels\":" + labels);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ApiCodec.decodeUntrusted(json, Node.Description.class))
        .withMessage(error);
  }

  private record Hidden(String message) {}

  @Test
  void checksAPrivateRecord() {
    assertThat(ApiCodec.decodeUntrusted("{\"message\":\"gone\"}", Hidden.class).message())
        .isEqualTo("gone");
  }
}
