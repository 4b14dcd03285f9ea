package dev.skep.store.atomix.raft;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SnapshotWatchTest {
  private static final long PATIENCE = SnapshotWatch.PATIENCE.toNanos();

  private final SnapshotWatch watch = new SnapshotWatch();

  @Test
  void oneSnapshotThatLastsIsStuck() {
    Object snapshot = new Object();
    assertThat(watch.isStuck(null, 5 * PATIENCE)).isFalse();
    assertThat(watch.isStuck(snapshot, 6 * PATIENCE)).isFalse();
    assertThat(watch.isStuck(snapshot, 7 * PATIENCE + 1)).isTrue();
  }

  @Test
  void snapshotsThatFollowEachOtherWithoutAPauseAreNot() {
    for (long now = 0; now < 3 * PATIENCE; now += PATIENCE / 10) {
      assertThat(watch.isStuck(new Object(), now)).isFalse();
    }
  }
}
