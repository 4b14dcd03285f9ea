package dev.skep.api.wire.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Id;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.DatabindException;

class CompactValueModuleTest {
  private static final Id ID = new Id(-1, 7);

  private record Sample(Instant at, Duration duration, Id id, Map<Id, Instant> byId) {}

  private static Sample roundTrip(Sample sample) {
    return Mappers.STRICT.readValue(Mappers.STRICT.writeValueAsBytes(sample), Sample.class);
  }

  @Test
  void roundTripsExtremeValues() {
    List<Instant> times =
        List.of(
            Instant.EPOCH,
            Instant.parse("1969-12-31T23:59:59.999999999Z"),
            Instant.parse("2026-12-21T22:58:26.348284352Z"),
            Instant.MIN,
            Instant.MAX);
    for (Instant time : times) {
      for (Duration duration :
          List.of(Duration.ZERO, Duration.ofNanos(-1), Duration.ofSeconds(Long.MAX_VALUE))) {
        Sample sample = new Sample(time, duration, ID, Map.of(ID, time));
        assertThat(roundTrip(sample)).isEqualTo(sample);
      }
    }
  }

  @Test
  void readsStringRepresentations() {
    byte[] encoded =
        Mappers.STRICT.writeValueAsBytes(
            Map.of("at", "2026-01-01T00:00:00Z", "duration", "PT5S", "id", ID.toString()));

    assertThat(Mappers.STRICT.readValue(encoded, Sample.class))
        .isEqualTo(
            new Sample(Instant.parse("2026-01-01T00:00:00Z"), Duration.ofSeconds(5), ID, Map.of()));
  }

  @Test
  void rejectsMalformedValues() {
    for (Map<String, Object> wrong :
        List.<Map<String, Object>>of(
            Map.of("id", new byte[3]), Map.of("id", "web"), Map.of("duration", "long"))) {
      byte[] bytes = Mappers.STRICT.writeValueAsBytes(wrong);
      assertThatThrownBy(() -> Mappers.STRICT.readValue(bytes, Sample.class))
          .isInstanceOf(DatabindException.class);
    }
  }
}
