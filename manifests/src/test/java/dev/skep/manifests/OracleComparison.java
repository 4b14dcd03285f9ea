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

  void print(String collection) {
    System.out.printf(
        "compose oracle, %s, %s: %d of %d match%n",
        collection, aspect, compared - differences.size(), compared);
  }

  void assertAllMatch() {
    assertThat(differences).as(aspect).isEmpty();
  }
}
