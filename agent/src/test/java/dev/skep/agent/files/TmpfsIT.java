package dev.skep.agent.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.skep.testbed.process.Prerequisites;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TmpfsIT {
  @TempDir Path directory;

  @Test
  void mountsPrivateTmpfsOverDirectoryOnDisk() throws Exception {
    Prerequisites.requireRoot("mounting");
    assumeTrue(
        !Files.getFileStore(directory).type().equals("tmpfs"),
        "the temporary directory is already on a tmpfs");
    try {
      Tmpfs.ensure(directory);
      Tmpfs.ensure(directory);

      assertThat(Files.getFileStore(directory).type()).isEqualTo("tmpfs");
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(directory)))
          .isEqualTo("rwx------");
    } finally {
      assertThat(new ProcessBuilder("umount", directory.toString()).start().waitFor()).isZero();
    }
    assertThat(Files.getFileStore(directory).type())
        .as("the tmpfs was mounted only once")
        .isNotEqualTo("tmpfs");
  }
}
