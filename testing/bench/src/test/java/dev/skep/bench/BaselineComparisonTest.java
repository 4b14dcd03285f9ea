package dev.skep.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class BaselineComparisonTest {
  @Test
  void reportsOnlyRegressionsAboveTenPercent() {
    BaselineComparison comparison =
        BaselineComparison.of(
            List.of("a\t2", "b\t2", "c\t2"), List.of("a\t2.18", "b\t2.24", "c\t1", "d\t9"));
    assertThat(comparison.report()).endsWith("regressions above 10%:", "  +12 %  b");
  }

  @Test
  void ignoresOneSlowRoundOutOfThree() {
    BaselineComparison comparison =
        BaselineComparison.of(List.of("a\t2"), List.of("a\t2", "a\t9", "a\t2.1"));
    assertThat(comparison.report()).endsWith("no regressions above 10%");
  }

  @Test
  void skippedMeasurementsAreCountedAndKeptInBaseline() {
    BaselineComparison comparison =
        BaselineComparison.of(List.of("a\t2", "b\t3"), List.of("c\t1", "b\t4"));
    assertThat(comparison.report()).contains("baseline measurements skipped in this run: 1");
    assertThat(comparison.merged()).containsExactly("a\t2.000", "b\t4.000", "c\t1.000");
  }

  @Test
  void errorIncludesMalformedLine() {
    assertThatThrownBy(() -> BaselineComparison.of(List.of("a 2"), List.of()))
        .hasMessageEndingWith("a 2");
  }

  @Test
  void recordedBaselineIsParsableAndPositive() throws IOException {
    BaselineComparison comparison =
        BaselineComparison.of(Files.readAllLines(Path.of("recorded.tsv")), List.of());
    assertThat(comparison.recorded().values()).isNotEmpty().allMatch(cost -> cost > 0);
  }
}
