package dev.skep.agent.fencing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.Tasks;
import dev.skep.agent.fencing.LeaseFile.Content;
import dev.skep.agent.fencing.LeaseFile.Lease;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how a restarted agent reads the lease file. */
class LeaseFileTest {
  private static final Content CONTENT =
      new Content(
          7_000,
          List.of(
              new Lease(Tasks.task(1).id().toString(), "c0ffee", 22_000),
              new Lease(Tasks.task(2).id().toString(), "", 23_000)));

  @TempDir private Path directory;
  private Path file = Path.of("");

  @BeforeEach
  void write() throws IOException {
    file = directory.resolve("leases");
    new LeaseFile(directory, BootClock.bootId()).write(CONTENT);
  }

  private Content readLeases() {
    return new WatchdogProcess(directory, () -> 8_000).readLeases();
  }

  @Test
  void readsLeasesWrittenByPreviousProcess() {
    assertThat(readLeases()).isEqualTo(CONTENT);
  }

  @Test
  void agentStartsWithoutLeasesWhenFileIsCorrupt() throws IOException {
    byte[] good = Files.readAllBytes(file);
    for (int at = 0; at < good.length; at++) {
      byte[] changed = good.clone();
      changed[at] ^= 1;
      for (byte[] corrupt : List.of(changed, Arrays.copyOf(good, at))) {
        Files.write(file, corrupt);
        assertThat(readLeases()).as("corrupted at byte %d", at).isEqualTo(Content.empty());
        assertThatCode(() -> LeaseManager.withWatchdogIn(directory)).doesNotThrowAnyException();
      }
    }
  }

  @Test
  void corruptionErrorIncludesFilePath() throws IOException {
    Files.write(file, new byte[] {(byte) 0xff, 0, 10});
    assertThatThrownBy(() -> new LeaseFile(directory, "boot").read())
        .isInstanceOf(IOException.class)
        .hasMessage(file + " (3 bytes) is corrupt or was written by a different version of skepd");
  }
}
