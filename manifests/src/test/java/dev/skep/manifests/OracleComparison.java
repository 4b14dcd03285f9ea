package dev.skep.manifests;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Compares one aspect of skep's output with the recorded Docker CLI results, counting the matching
 * files and collecting the differences.
 */
final class OracleComparison {
  private final String aspect;
  private final List<String> differences = new ArrayList<>();
  private int compared = 0;

  OracleComparison(String aspect) {
    this.aspect = aspect;
  }

  void compare(String name, boolean matches, Supplier<String> difference) {
    compared++;
    if (!matches) {
      differences.add(name + ": " + difference.get());
    }
  }

  /** Asserts that the given number of files was compared and that all of them match. */
  void assertAllMatch(int expected) {
    assertThat(differences).as(aspect).isEmpty();
    assertThat(compared).as("files compared for %s", aspect).isEqualTo(expected);
  }
}
