package dev.skep.manifests.validate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.manifests.TestManifests;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the warnings about a misplaced or misspelled {@code x-skep}. */
class ExtensionKeysTest {
  private static final String SERVICE = "services:\n  web:\n    image: x\n";

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          `    deploy: {x-skep: {routes: [a.test]}}` | 4:14 'x-skep' in 'deploy' is ignored; put 'x-skep' directly under the service
          `    x-skep: {x-skep: {routes: [a.test]}}` | 4:14 'x-skep' in 'x-skep' is ignored
          `    x-skeep: {routes: [a.test]}`          | 4:5 key 'x-skeep' in 'web' is ignored; did you mean 'x-skep'?
          `    x-skp: {routes: [a.test]}`            | 4:5 key 'x-skp'
          `    x-sekp: {routes: [a.test]}`           | 4:5 key 'x-sekp'
          `    x-SKEP: {routes: [a.test]}`           | 4:5 key 'x-SKEP'
          `    x--skep_: {routes: [a.test]}`         | 4:5 key 'x--skep_'
          `    deploy: {x-skeep: {singleton: true}}` | 4:14 key 'x-skeep' in 'deploy' is ignored; if it has settings
          x-skeep: {routes: [a.test]}                | 4:1 key 'x-skeep' in the file is ignored
          """)
  void warnsAboutIgnoredSettings(String line, String warning) {
    assertThat(TestManifests.warnings(TestManifests.read(SERVICE + line)))
        .singleElement()
        .asString()
        .startsWith(warning);
  }

  @Test
  void acceptsAnchorsAndUnrelatedExtensions() {
    String text =
        """
        x-step: &step {image: x}
        x-defaults: &defaults
          x-skep: {routes: [a.test]}
        x-skep-routes: {routes: [b.test]}
        services:
          web: {<<: [*step, *defaults], x-sleep: 1, x-skepui: 1, x-other: {x-skep: 1}}
        """;

    assertThat(TestManifests.read(text).problems()).isEmpty();
  }

  @Test
  void rejectedKeyHasNoAdditionalWarning() {
    String text = SERVICE + "x-skep: {a: b}\nnetworks: {default: {x-skep: {a: b}}}\n";

    assertThat(TestManifests.warnings(TestManifests.read(text))).isEmpty();
    assertThat(TestManifests.errors(TestManifests.read(text))).hasSize(2);
  }
}
