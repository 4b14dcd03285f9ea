package dev.skep.api.model;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.value.Kind;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.ReasonView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks the catalogs of health reasons and warnings, and their documentation. */
class HealthReasonTest {
  @Test
  void documentationHasExactlyTheReasonsOfTheCatalogs() throws IOException {
    String pages =
        Files.readString(Path.of("../docs/guides/health.md"))
            + Files.readString(Path.of("../docs/runbooks/production-checklist.md"));
    List<String> otherWords = List.of("Healthy", "Degraded", "Ingress", "Notification");
    List<String> names =
        Stream.concat(
                Stream.of(HealthReason.values()).map(HealthReason::wireName),
                Stream.of(WarningReason.values()).map(WarningReason::wireName))
            .toList();

    assertThat(
            Pattern.compile("`([A-Z][a-z]\\w+)`").matcher(pages).results().map(it -> it.group(1)))
        .filteredOn(word -> !otherWords.contains(word))
        .hasSameElementsAs(names);
  }

  @Test
  void conditionOfAnotherReleaseKeepsItsReason() {
    String json =
        """
        {"state": "Degraded", "reason": "Overheated", "message": "", "since": "2026-01-01T00:00:00Z"}
        """;
    HealthView health =
        ApiCodec.decodeUntrusted(json, HealthView.class).withDefaultRemedy(Kind.NODE, "a");

    assertThat(health.reason()).isEqualTo("Overheated");
    assertThat(health.knownReason()).isEqualTo(HealthReason.UNKNOWN);
    assertThat(health.remedies().getFirst().command()).isEqualTo("skep describe node a");
  }

  @Test
  void firstRemedyIsSafeEvenIfTheCauseHasOnlyDestructiveOnes() {
    Reason cause = ReasonCode.VOLUME_EARLIER_FILES.of("data");
    HealthView health =
        HealthView.degraded(HealthReason.VOLUME_UNAVAILABLE, cause, Instant.EPOCH)
            .withDefaultRemedy(Kind.VOLUME, "data")
            .withDefaultRemedy(Kind.SERVICE, "db");

    assertThat(health.remedies())
        .extracting(ReasonView.Remedy::command)
        .containsExactly("skep describe volume data", "skep volume release --force data");
  }
}
