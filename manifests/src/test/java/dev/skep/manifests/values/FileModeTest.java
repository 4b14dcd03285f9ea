package dev.skep.manifests.values;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ContainerSpec;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.TestManifests;
import dev.skep.manifests.support.FeatureCheck;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class FileModeTest {
  private static ReadResult read(String service) {
    return TestManifests.readWith(
        "services:\n  a:\n    image: x\n    " + service + "\nconfigs: {c: {external: true}}",
        Map.of("MODE", "0755", "PLAIN", "755", "OWNER", "0400", "BAD", "rwx"),
        Map.of(),
        FeatureCheck.SKIPPED);
  }

  private static ContainerSpec container(ReadResult result) {
    return TestManifests.stack(result).services().getFirst().task().container();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "0755",
        "0o755",
        "\"0755\"",
        "\"755\"",
        "\"0o755\"",
        "\"${MODE}\"",
        "$PLAIN",
        "493"
      })
  void parsesAllNotationsToSameMode(String mode) {
    ReadResult config = read("configs: [{source: c, mode: " + mode + "}]");
    assertThat(container(config).configs().getFirst().mode()).isEqualTo(0755);
    assertThat(config.problems()).isEmpty();

    ReadResult tmpfs = read("volumes: [{type: tmpfs, target: /t, tmpfs: {mode: " + mode + "}}]");
    assertThat(container(tmpfs).mounts().getFirst().tmpfsMode()).isEqualTo(0755);
    assertThat(tmpfs.problems()).isEmpty();
  }

  @Test
  void parsesInterpolatedModeAsOctal() {
    assertThat(
            container(read("configs: [{source: c, mode: \"${OWNER}\"}]"))
                .configs()
                .getFirst()
                .mode())
        .isEqualTo(0400);
  }

  @ParameterizedTest
  @CsvSource({
    "755,01363,0755",
    "400,0620,0400",
    "440,0670,0440",
    "444,0674,0444",
    "500,0764,0500",
    "600,01130,0600",
    "644,01204,0644",
    "711,01307,0711",
    "777,01411,0777",
    "1777,03361,01777"
  })
  void warnsAboutDecimalNumberThatLooksOctal(String number, String actual, String intended) {
    assertThat(TestManifests.warnings(read("configs: [{source: c, mode: " + number + "}]")))
        .containsExactly(
            "4:33 mode "
                + number
                + " is a decimal number and equals octal "
                + actual
                + "; if you meant an octal value, use mode: "
                + intended);
  }

  @Test
  void doesNotWarnAboutCommonModes() {
    for (int mode : new int[] {0400, 0440, 0444, 0500, 0550, 0555, 0600, 0640, 0644, 0660, 0664}) {
      assertThat(FileMode.warnIfDecimal(String.valueOf(mode))).isEmpty();
    }
    for (int mode : new int[] {0666, 0700, 0711, 0750, 0755, 0770, 0775, 0777, 01777, 02755}) {
      assertThat(FileMode.warnIfDecimal(String.valueOf(mode))).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"\"rwx\"", "\"0800\"", "\"17777\"", "\"\"", "\"${BAD}\""})
  void rejectsInvalidOctalMode(String mode) {
    assertThat(TestManifests.errors(read("configs: [{source: c, mode: " + mode + "}]")))
        .singleElement()
        .asString()
        .startsWith("4:33 ")
        .contains("invalid file mode")
        .endsWith(": use an octal value such as 0440");
  }
}
