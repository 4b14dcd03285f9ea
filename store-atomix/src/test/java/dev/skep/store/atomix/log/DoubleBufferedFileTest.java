package dev.skep.store.atomix.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DoubleBufferedFileTest {
  @TempDir Path directory;

  private Path path() {
    return directory.resolve("slots");
  }

  private Optional<String> read() throws IOException {
    try (DoubleBufferedFile file = DoubleBufferedFile.open(path())) {
      return file.content().map(String::new);
    }
  }

  private void write(String text) throws IOException {
    try (DoubleBufferedFile file = DoubleBufferedFile.open(path())) {
      file.write(text.getBytes(java.nio.charset.StandardCharsets.UTF_8));
    }
  }

  @Test
  void newFileIsPreallocatedAndHasNoRecord() throws Exception {
    assertThat(read()).isEmpty();
    assertThat(Files.size(path())).isEqualTo(8192);
  }

  @Test
  void readsMostRecentlyWrittenRecord() throws Exception {
    for (int i = 0; i < 5; i++) {
      write("record " + i);
      assertThat(read()).contains("record " + i);
    }
    assertThat(Files.size(path())).isEqualTo(8192);
  }

  @Test
  void tornWritePreservesPreviousRecord() throws Exception {
    write("old");
    write("new");
    byte[] intact = Files.readAllBytes(path());
    for (int slot = 0; slot < 2; slot++) {
      for (int offset = 0; offset < 24; offset++) {
        byte[] torn = intact.clone();
        torn[slot * 4096 + offset] ^= 0x55;
        Files.write(path(), torn);
        assertThat(read().orElseThrow()).isIn("old", "new");
      }
    }
  }

  @Test
  void rejectsOversizedRecord() throws Exception {
    try (DoubleBufferedFile file = DoubleBufferedFile.open(path())) {
      assertThatThrownBy(() -> file.write(new byte[DoubleBufferedFile.MAX_BYTES + 1]))
          .isInstanceOf(IllegalArgumentException.class);
      file.write(new byte[DoubleBufferedFile.MAX_BYTES]);
    }
    assertThat(read()).isPresent();
  }
}
