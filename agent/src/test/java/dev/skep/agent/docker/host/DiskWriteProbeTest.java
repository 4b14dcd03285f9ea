package dev.skep.agent.docker.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.net.netlink.KernelException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DiskWriteProbeTest {
  private static final int ENOENT = 2;
  private static final int EROFS = 30;

  @TempDir private Path directory;
  private int errno;

  private DiskWriteProbe probe(String mountOptions, String fileSystemOptions) throws IOException {
    Path mountInfo = directory.resolve("mountinfo");
    Files.writeString(
        mountInfo,
        """
        1 0 8:1 / / rw,relatime - ext4 /dev/sda1 rw
        2 1 8:2 / %s %s,relatime shared:1 - ext4 /dev/sda2 %s
        """
            .formatted(directory.toRealPath(), mountOptions, fileSystemOptions));
    return new DiskWriteProbe(
        directory,
        mountInfo,
        path -> {
          if (errno != 0) {
            throw new KernelException("create " + path, errno, "");
          }
        });
  }

  @Test
  void writableOrMissingDirectoryHasNoFailureAndKeepsNoFile() {
    assertThat(new DiskWriteProbe(directory).check()).isEmpty();
    assertThat(new DiskWriteProbe(directory.resolve("missing")).check()).isEmpty();
    assertThat(directory).isEmptyDirectory();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # errno | mount | file system     | failed
          5       | rw    | rw              | true
          117     | rw    | rw              | true
          30      | rw    | ro              | true
          30      | ro    | ro              | true
          30      | rw    | rw,emergency_ro | true
          30      | ro    | rw,emergency_ro | true
          30      | ro    | rw              | false
          28      | rw    | rw              | false
          122     | rw    | rw              | false
          13      | rw    | rw              | false
          """)
  void onlyErrorsOfTheFileSystemAreFailures(
      int error, String mount, String fileSystem, boolean failed) throws IOException {
    errno = error;

    assertThat(probe(mount, fileSystem).check().isEmpty()).isEqualTo(!failed);
  }

  @Test
  void failureLastsUntilTheDiskIsWritableAgain() throws IOException {
    DiskWriteProbe probe = probe("ro", "rw");
    assertThat(probe.check()).isEmpty();

    errno = EROFS;
    assertThat(probe.check()).contains(directory.toString(), "read-only file system", "fail over");
    errno = ENOENT;
    assertThat(probe.check()).contains("read-only file system");

    errno = 0;
    assertThat(probe.check()).isEmpty();
  }
}
