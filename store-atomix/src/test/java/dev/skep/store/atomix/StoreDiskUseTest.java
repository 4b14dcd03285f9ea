package dev.skep.store.atomix;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.state.Samples;
import dev.skep.store.atomix.raft.StartMode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks the store's disk use over more log compactions than the endurance test reaches, which
 * fills only about two segments.
 */
@Tag("slow")
class StoreDiskUseTest {
  private static final Id SELF = Samples.id("self");
  private static final int COMPACTIONS = 20;
  private static final int COMMIT_BYTES = 2_048;
  private static final long TIMEOUT_SECONDS = 180;

  /** Two segments and two snapshots of up to 8 MiB each, and a few copies of the 2 MiB state. */
  private static final long MAX_MEBIBYTES = 40;

  @TempDir Path directory;

  @Test
  void diskUseIsBoundedIfTheStateIs() throws Exception {
    StoreSettings settings =
        TestManager.settings(
            SELF, directory, new TestAuthority().manager(SELF.toString()), Map.of());
    List<Long> peaks = new ArrayList<>();
    try (AtomixStore store = TestManager.open(settings, new TestManager.RecordingListener())) {
      store.start(new StartMode.Bootstrap(Set.of(SELF.toString())));
      ManagerCluster.await("a leader", TIMEOUT_SECONDS, () -> store.leadership().view().isSelf());
      CommitLoad load = new CommitLoad(store, COMMIT_BYTES);
      for (int segment = 1; segment <= COMPACTIONS; segment++) {
        Path full = segment(segment);
        while (!segment(segment + 1).toFile().exists()) {
          assertThat(load.run(1_000, 16).failed()).isZero();
        }
        peaks.add(usedMebibytes());
        ManagerCluster.await(
            "the compaction of " + full, TIMEOUT_SECONDS, () -> !full.toFile().exists());
        ManagerCluster.await(
            "the deletion of old files after " + peaks,
            TIMEOUT_SECONDS,
            () -> usedMebibytes() <= MAX_MEBIBYTES);
      }
    }

    System.out.println("MiB before each compaction: " + peaks);
  }

  private Path segment(int number) {
    return directory.resolve("raft").resolve("store-" + number + ".log");
  }

  /** Counts each file once, although the retained files are hard links. */
  private long usedMebibytes() {
    try {
      Process du = new ProcessBuilder("du", "-sm", directory.toString()).start();
      return Long.parseLong(du.inputReader().readLine().split("\t")[0]);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
