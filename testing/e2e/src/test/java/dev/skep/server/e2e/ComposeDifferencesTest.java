package dev.skep.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Checks the table of differences against the expectations of {@link ComposeComparisonIT}. */
class ComposeDifferencesTest {
  @Test
  void tableHasOneRowForEachExpectedDifference() throws IOException {
    Map<String, Boolean> expected = new TreeMap<>();
    new ComposeDifferences()
        .rules()
        .forEach(rule -> expected.merge(rule.row(), rule.isWarning(), Boolean::logicalOr));

    assertThat(new TreeMap<>(ComposeDifferences.documentedRows())).isEqualTo(expected);
  }

  @Test
  void reportsOnlyDifferencesThatTheTableLacks() throws IOException {
    ComposeDifferences differences = new ComposeDifferences();
    Map<String, String> compose = Map.of("default-success: runs", "1", "no-success: runs", "1");
    Map<String, String> skep = Map.of("default-success: runs", "many", "no-success: runs", "many");

    assertThat(differences.findUnlisted("exits", compose, skep))
        .containsExactly("exits/no-success: runs: 1 => many");
    assertThat(differences.findStale()).hasSize(differences.rules().size() - 1);
  }
}
