package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.Closeable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DataDirectoryTest {
  @Test
  void createsDirectoryAccessibleOnlyByOwner(@TempDir Path parent) throws Exception {
    Path path = parent.resolve("a/b");

    try (Closeable locked = DataDirectory.lock(path)) {
      assertThat(locked).isNotNull();
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
          .isEqualTo("rwx------");
    }
  }

  @Test
  void secondDaemonCannotLockSameDirectory(@TempDir Path path) throws Exception {
    try (Closeable first = DataDirectory.lock(path)) {
      assertThat(first).isNotNull();
      assertThatThrownBy(() -> DataDirectory.lock(path))
          .isInstanceOf(StartupException.class)
          .hasMessageContaining("another skepd (process " + ProcessHandle.current().pid() + ")")
          .hasMessageContaining(path.toString());
    }
    try (Closeable again = DataDirectory.lock(path)) {
      assertThat(again).isNotNull();
    }
  }

  @Test
  void errorForUnwritableDirectoryIncludesPath(@TempDir Path parent) throws Exception {
    Path file = Files.writeString(parent.resolve("file"), "not a directory");

    assertThatThrownBy(() -> DataDirectory.lock(file.resolve("data")))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("cannot write to the data directory " + file.resolve("data"));
  }
}
