package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.store.atomix.log.RaftSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RaftReserveTest {
  private static final long PLENTY = 1L << 30;

  @TempDir Path directory;

  @Test
  void pendingEvictionDelaysTheReleaseForALimitedTime() throws IOException {
    Path store = Files.createDirectory(directory.resolve("store"));
    Path file = Files.createFile(directory.resolve("raft-reserve"));
    try (RaftReserve reserve = new RaftReserve(store, () -> true)) {
      for (int check = 0; check < RaftReserve.MAX_DELAYED_CHECKS; check++) {
        reserve.update(0);
      }
      assertThat(file).exists();

      reserve.update(0);
      assertThat(file).doesNotExist();
    }
  }

  @Test
  void onlyAManagerHoldsTheReserveAndReleasesItBeforeTheStoreStopsWriting() throws IOException {
    Path store = directory.resolve("store");
    Path file = directory.resolve("raft-reserve");
    long storeMinimum = RaftSettings.defaults("a", store).reserveBytes();
    try (RaftReserve reserve = new RaftReserve(store, () -> false)) {
      reserve.update(PLENTY);
      assertThat(file).doesNotExist();

      Files.createDirectory(store);
      reserve.update(PLENTY);
      reserve.update(RaftReserve.RELEASE_BELOW_BYTES);
      assertThat(file).hasSize(2 * storeMinimum);

      reserve.update(storeMinimum + 1);
      reserve.update(storeMinimum + RaftReserve.BYTES);
      assertThat(file).doesNotExist();

      reserve.update(PLENTY);
      assertThat(file).exists();
      Files.delete(store);
      reserve.update(PLENTY);
      assertThat(file).doesNotExist();
    }
  }
}
