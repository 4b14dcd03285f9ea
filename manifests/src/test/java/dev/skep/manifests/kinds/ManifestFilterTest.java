package dev.skep.manifests.kinds;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.manifests.values.InvalidValueException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ManifestFilterTest {
  private static List<String> accepted(String ignoreFile, String... paths)
      throws InvalidValueException {
    ManifestFilter filter = ManifestFilter.parse(".skepignore", ignoreFile);
    return Stream.of(paths).filter(path -> filter.accepts(Path.of(path))).toList();
  }

  @Test
  void acceptsVisibleYamlFiles() throws InvalidValueException {
    assertThat(accepted("", "a.yml", "b/c.yaml", "README.md", ".a.yml", ".github/ci.yml"))
        .containsExactly("a.yml", "b/c.yaml");
  }

  @Test
  void patternWithSlashIsRelativeToDirectory() throws InvalidValueException {
    assertThat(
            accepted(
                "# a comment\n/top.yml\nbase/\n*.dev.yml\n",
                "top.yml",
                "a/top.yml",
                "a/base/x.yml",
                "a/b.dev.yml"))
        .containsExactly("a/top.yml");
  }

  @Test
  void limitsPatternsAndWildcards() throws InvalidValueException {
    assertThat(accepted("*a*b*c*\n".repeat(500), "x.yml")).hasSize(1);
    assertThatThrownBy(() -> accepted("a\n".repeat(501)))
        .hasMessageContaining("more than 500 patterns");
    assertThatThrownBy(() -> accepted("\n*a*b*c*{d,e}"))
        .hasMessageStartingWith(".skepignore:2: a pattern can have at most 4");
  }

  @Test
  void rejectsNegatedAndMalformedPatterns() {
    assertThatThrownBy(() -> accepted("!a")).hasMessageStartingWith(".skepignore:1: negated");
    assertThatThrownBy(() -> accepted("[a"))
        .hasMessageStartingWith(".skepignore:1: invalid pattern");
  }
}
