package dev.skep.agent.docker.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.runtime.NodeStorage.Size;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectorySizeTest {
  @Test
  void countsNeitherHolesNorLinksToOtherFiles(@TempDir Path directory) throws IOException {
    try (RandomAccessFile sparse = new RandomAccessFile(directory.resolve("a").toFile(), "rw")) {
      sparse.setLength(1L << 30);
    }
    Files.createLink(directory.resolve("hard"), directory.resolve("a"));
    Files.createSymbolicLink(directory.resolve("symbolic"), Path.of("/usr"));

    Size size = DirectorySize.of(directory);

    assertThat(size.bytes()).isLessThan(1 << 20);
    assertThat(size.inodes()).isEqualTo(3);
    assertThat(size.complete()).isTrue();
  }
}
