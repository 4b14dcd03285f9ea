package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class VolumeDirectorySizeTest {
  private static final long MIB = 1 << 20;

  private static void write(Path directory, long size) throws IOException {
    byte[] content = new byte[(int) size];
    new Random(1).nextBytes(content);
    Files.write(Files.createDirectories(directory).resolve("file"), content);
  }

  @Test
  void capturesAreMeasuredSeparatelyFromTheData(@TempDir Path volume) throws IOException {
    write(volume.resolve("_data"), MIB);
    write(volume.resolve("capture/data"), MIB);
    write(volume.resolve("round"), 2 * MIB);

    assertThat(VolumeDirectorySize.ofData(volume).bytes()).isBetween(MIB, 2 * MIB - 1);
    assertThat(VolumeDirectorySize.ofCaptures(volume)).isBetween(3 * MIB, 4 * MIB - 1);
  }
}
