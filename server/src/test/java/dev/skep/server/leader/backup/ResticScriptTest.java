package dev.skep.server.leader.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Injects failures into the commands of the backup script. */
class ResticScriptTest {
  /** Replaces mv with a function that ends the script at the call with the given number. */
  private static final String CRASH =
      "mv() { n=$((n + 1)); [ $n != %d ] || exit 137; command mv \"$@\"; }\n";

  /** Describes a disk with 1,000 inodes and 1,000,000 bytes, which is full once a file exists. */
  private static final String DISK =
      """
      stat() {
        [ -e "$4/filler" ] && free=99 || free=1000
        echo "$3" | sed "s/%a/$free/; s/%[bcdS]/1000/g"
      }
      sync() { :; }
      """;

  @TempDir private Path root;

  @BeforeEach
  void createVolumes() throws IOException {
    Files.createDirectories(root.resolve("volume/_data/previous"));
    Files.createDirectories(root.resolve("staging/_data/restored"));
  }

  private boolean exchange(int crashAt) {
    return Command.of(
            "sh",
            "-c",
            CRASH.formatted(crashAt) + ResticClient.SCRIPT,
            "sh",
            "exchange",
            root + "/volume",
            root + "/staging",
            "id")
        .run()
        .succeeded();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4})
  void repeatedExchangeCompletesOnce(int crashAt) {
    assertThat(exchange(crashAt)).isEqualTo(crashAt == 4);

    assertThat(exchange(0)).isTrue();

    assertThat(root.resolve("volume/_data").toFile().list()).containsExactly("restored");
    assertThat(root.resolve("staging/_data").toFile().list()).containsExactly("previous");
  }

  @Test
  void volumeIsUnchangedIfTheStagingVolumeWasPruned() throws IOException {
    Files.move(root.resolve("staging"), root.resolve("pruned"));

    assertThat(exchange(0)).isFalse();

    assertThat(root.resolve("volume/_data/previous")).exists();
  }

  @Test
  void previousDataIsNotSwitchedBackIntoAVolumeThatWasCreatedAgain() throws IOException {
    assertThat(exchange(0)).isTrue();
    Files.move(root.resolve("volume"), root.resolve("pruned"));
    Files.createDirectories(root.resolve("volume/_data"));

    assertThat(exchange(0)).isFalse();

    assertThat(root.resolve("staging/_data").toFile().list()).containsExactly("previous");
  }

  @ParameterizedTest
  @CsvSource({"staging/_data, false", "staging/_data/restored, true"})
  void downloadWritesOnlyToAnEmptyVolume(String directory, boolean writes) {
    String script = DISK + "restic() { echo \"$1\"; }\n" + ResticClient.SCRIPT;

    ExecResult result =
        Command.of("sh", "-c", script, "sh", "restore", "id", root + "/" + directory).run();

    assertThat(result.succeeded()).isEqualTo(writes);
    assertThat(result.stdout()).isEqualTo(writes ? "restore\n" : "");
  }

  @ParameterizedTest
  @CsvSource({
    "The specified bucket does not exist, true",
    "connection refused, false",
    "Access Denied, false"
  })
  void openCreatesOnlyAMissingRepositoryAndReportsOtherErrors(String error, boolean creates) {
    String stubs =
        "timeout() { echo '%s' >&2; return 137; }; restic() { echo \"$1\"; }\n".formatted(error);

    ExecResult result = Command.of("sh", "-c", stubs + ResticClient.SCRIPT, "sh", "open").run();

    assertThat(result.succeeded()).isEqualTo(creates);
    assertThat(result.stdout() + result.stderr())
        .isEqualTo(creates ? "init\nunlock\n" : error + "\n");
  }

  @ParameterizedTest
  @CsvSource({"--sparse, true", "--verify, false"})
  void downloadKeepsHolesIfResticCan(String help, boolean sparse) {
    String stubs =
        "restic() { [ \"$2\" = --help ] && echo %s || echo \"$@\"; }\n".formatted(help) + DISK;
    ExecResult result =
        Command.of(
                "sh",
                "-c",
                stubs + ResticClient.SCRIPT,
                "sh",
                "restore",
                "id",
                root + "/volume/_data/previous")
            .run();
    assertThat(result.stdout().contains("--sparse")).isEqualTo(sparse);
  }

  @ParameterizedTest
  @CsvSource({"800000, 0", "950000, 28"})
  void verificationLeavesATenthOfTheDiskFree(long size, int exitCode) {
    String stubs =
        """
        restic() { [ "$1" = stats ] && echo '{"total_size":%d,"total_file_count":2}' || echo "$1"; }
        """
                .formatted(size)
            + DISK;
    ExecResult result =
        Command.of("sh", "-c", stubs + ResticClient.SCRIPT, "sh", "verify", "id", "/scratch").run();
    assertThat(result.exitCode()).as(result.stderr()).isEqualTo(exitCode);
    assertThat(result.stdout()).isEqualTo(exitCode == 0 ? "restore\n" : "");
  }

  private ExecResult restore(String restic) {
    String volume = root + "/volume/_data/previous";
    String script = "volume=" + volume + "\n" + DISK + restic + ResticClient.SCRIPT;
    return Command.of("sh", "-c", script, "sh", "restore", "id", volume).run();
  }

  @ParameterizedTest
  @CsvSource({
    "--verify, 800000, 0, 0",
    "--verify, 950000, 0, 28",
    "--sparse, 99000000, 800000, 0",
    "--sparse, 950000, 950000, 28"
  })
  void restoreDownloadsOnlyWhatCanFit(String help, long size, long distinctBytes, int exitCode) {
    ExecResult result =
        restore(
            """
            restic() {
              case $* in
                *--help*) echo %s ;;
                *restore-size*) echo '{"total_size":%d,"total_file_count":2}' ;;
                *raw-data*) echo '{"total_size":5,"total_uncompressed_size":%d}' ;;
                *) echo "$1" ;;
              esac
            }
            """
                .formatted(help, size, distinctBytes));

    assertThat(result.exitCode()).as(result.stderr()).isEqualTo(exitCode);
    assertThat(result.stdout()).isEqualTo(exitCode == 0 ? "restore\n" : "");
  }

  @Test
  void downloadEndsAndDeletesItsFilesWhenTheDiskFillsUp() {
    ExecResult result =
        restore(
            """
            restic() { case $* in *--verify*) : >"$volume/filler"; exec sleep 60 ;; esac; }
            """);

    assertThat(result.exitCode()).as(result.stderr()).isEqualTo(28);
    assertThat(result.stderr()).contains("filled up");
    assertThat(root.resolve("volume/_data/previous")).isEmptyDirectory();
  }

  @ParameterizedTest
  @CsvSource({"root=7.8, 7.8, 0", "root=7.8, 9.9, 78", "root=7.8, '', 78", "restored, 7.8, 78"})
  void restoreRequiresTheUserMappingOfTheSnapshot(String tag, String node, int exitCode) {
    ExecResult result =
        restore(
            """
            SKEP_REMAPPED_ROOT=%s
            restic() { [ "$1" = cat ] && echo '{"tags": ["%s"]}' || echo "$1"; }
            """
                .formatted(node, tag));

    assertThat(result.exitCode()).as(result.stderr()).isEqualTo(exitCode);
    assertThat(result.stdout()).isEqualTo(exitCode == 0 ? "restore\n" : "");
  }

  @Test
  void failedDownloadKeepsTheExitCodeOfRestic() {
    assertThat(restore("restic() { case $* in *--verify*) return 7 ;; esac; }\n").exitCode())
        .isEqualTo(7);
  }
}
