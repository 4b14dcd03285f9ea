package dev.skep.api.util;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AtomicFileTest {
  @Test
  void replacesAFileWithAPrivateOneDespiteALeftoverTemporaryFile(@TempDir Path directory)
      throws IOException {
    Path file = Files.writeString(directory.resolve("key"), "old");
    Files.writeString(directory.resolve("key.next"), "left by a crash");
    AtomicFile.write(file, new byte[] {1});
    assertThat(file).hasBinaryContent(new byte[] {1});
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    AtomicFile.writeWithoutSync(file, new byte[] {2});
    assertThat(file).hasBinaryContent(new byte[] {2});
    assertThat(directory.resolve("key.next")).doesNotExist();
  }

  @Test
  void defersAnInterruptUntilTheWriteHasCompleted(@TempDir Path directory) throws IOException {
    Thread.currentThread().interrupt();
    AtomicFile.write(directory.resolve("key"), new byte[] {1});
    assertThat(Thread.interrupted()).isTrue();
    assertThat(directory.resolve("key")).hasBinaryContent(new byte[] {1});
  }
}
