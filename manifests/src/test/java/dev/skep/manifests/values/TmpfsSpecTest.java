package dev.skep.manifests.values;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.manifests.TestManifests;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TmpfsSpecTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "exec",
        "noexec",
        "suid",
        "dev",
        "noatime",
        "relatime",
        "rshared",
        "uid=1000",
        "gid=1000",
        "size=10%",
        "nr_inodes=10k",
        "nr_blocks=1000",
        "mpol=bind:0-3"
      })
  void passesEngineOptionsThroughUnchanged(String option) throws InvalidValueException {
    assertThat(TmpfsSpec.parse("/run:" + option))
        .isEqualTo(new TmpfsSpec("/run", false, 0, 0, List.of(option)));
  }

  @Test
  void parsesOptionsAndKeepsLastValueOfRepeatedOption() throws InvalidValueException {
    assertThat(TmpfsSpec.parse("/run:defaults,ro,size=5%,size=64m,mode=700,mode=1777,exec"))
        .isEqualTo(new TmpfsSpec("/run", true, 64 << 20, 01777, List.of("exec")));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "uid=root   | the owner of a tmpfs must be a numeric ID",
        "nr_inodes=x| does not have a valid number; use a value such as 10k",
        "mode=rwx   | invalid file mode 'rwx': use an octal value",
        "exce       | 'exce' is not a tmpfs option; did you mean 'exec'?",
        "huge=always| 'huge=always' is not a tmpfs option; valid options are size, mode,",
        "remount    | 'remount' is not a tmpfs option",
      })
  void rejectsOptionsThatEngineRejects(String option, String problem) {
    assertThatThrownBy(() -> TmpfsSpec.parse("/run:" + option)).hasMessageContaining(problem);
  }

  @Test
  void copiesOptionsToServiceMount() {
    Mount mount =
        TestManifests.stack(
                TestManifests.read("services: {a: {image: x, tmpfs: \"/run:uid=5,exec,size=1m\"}}"))
            .services()
            .getFirst()
            .task()
            .container()
            .mounts()
            .getFirst();

    assertThat(mount.tmpfsOptions()).containsExactly("uid=5", "exec");
    assertThat(mount.tmpfsSizeBytes()).isEqualTo(1 << 20);
  }
}
