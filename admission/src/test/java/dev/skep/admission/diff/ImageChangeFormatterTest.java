package dev.skep.admission.diff;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ImageChangeFormatterTest {
  private static final String OLD = "sha256:" + "1".repeat(64);
  private static final String NEW = "sha256:" + "2".repeat(64);

  @ParameterizedTest
  @CsvSource({
    "app:1@OLD, app:2@NEW, app:1, app:2",
    "app:1, app:2, app:1, app:2",
    "'', app:1@NEW, '', app:1",
    "app:1@OLD, app:1@NEW, app:1 (digest 111111111111), app:1 (new digest 222222222222)",
    "app:1, app:1@NEW, app:1 (not pinned to a digest), app:1 (digest 222222222222)",
    "app:1@OLD, app:1, app:1 (digest 111111111111), app:1 (not pinned to a digest)",
    "app@OLD, app:1, app@OLD, app:1",
  })
  void showsDigestOnlyWhenTagIsUnchanged(
      String before, String after, String expectedBefore, String expectedAfter) {
    FieldChange change =
        ImageChangeFormatter.of(
            new FieldChange("image", expandDigests(before), expandDigests(after), ""));

    assertThat(change.before()).isEqualTo(expandDigests(expectedBefore));
    assertThat(change.after()).isEqualTo(expectedAfter);
  }

  private static String expandDigests(String text) {
    return text.replace("OLD", OLD).replace("NEW", NEW);
  }
}
