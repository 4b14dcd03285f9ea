package dev.skep.server.e2e.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.e2e.chaos.Event.Footprint;
import dev.skep.testbed.process.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
class FootprintsTest {
  @TempDir Path disk;

  private Footprint sample() {
    return Footprints.sample(
        "node-1", ProcessHandle.current().pid(), disk, command -> Command.of(command).run());
  }

  @Test
  void layerStoreIsMeasuredApartFromTheDataDirectory() throws IOException {
    Files.createDirectories(disk.resolve("skep"));
    Files.createDirectories(disk.resolve("docker"));
    assertThat(sample().layers()).isZero();

    // A file system cannot compress random bytes.
    byte[] layer = new byte[2 << 20];
    new SecureRandom().nextBytes(layer);
    Path blobs = Files.createDirectories(disk.resolve("skep/images/blobs"));
    Files.write(blobs.resolve("leaked"), layer, StandardOpenOption.CREATE, StandardOpenOption.SYNC);

    assertThat(sample()).extracting(Footprint::layers, Footprint::data).containsExactly(2L, 0L);
  }
}
