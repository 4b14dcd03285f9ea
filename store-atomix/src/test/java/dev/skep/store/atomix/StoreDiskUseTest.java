package dev.skep.store.atomix;

import static java.util.Objects.requireNonNull;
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
import java.util.stream.Stream;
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
  private static final int COMPACTIONS = 8;
  private static final int COMMIT_BYTES = 2_048;
  private static final long TIMEOUT_SECONDS = 180;

  /** The number of segments, snapshots, and state files that the store may keep, by extension. */
  private static final Map<String, Integer> MAX_FILES =
      Map.of(".log", 2, ".snapshot", 2, ".checksum", 2, ".skep", 6);

  /**
   * The size of those files: 8 MiB for a segment, 3 MiB for the state, and up to 16 MiB for a
   * snapshot, because Atomix rounds its size of just over 8 MiB up to a power of two.
   */
  private static final long MAX_MEBIBYTES = 70;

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
        MAX_FILES.forEach((extension, max) ->
            ManagerCluster.await(
                "at most " + max + " " + extension + " files",
                TIMEOUT_SECONDS,
                () -> countFiles(extension) <= max));
        assertThat(usedMebibytes()).isLessThanOrEqualTo(MAX_MEBIBYTES);
      }
    }

    System.out.println("MiB before each compaction: " + peaks);
  }

  private Path segment(int number) {
    return directory.resolve("raft").resolve("store-" + number + ".log");
  }

  /** Counts a file and its retained link as one, because they have the same name. */
  private long countFiles(String extension) {
    return Stream.of("raft", "retained", "state")
        .flatMap(name -> Stream.of(requireNonNull(directory.resolve(name).toFile().list())))
        .filter(name -> name.endsWith(extension))
        .distinct()
        .count();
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
