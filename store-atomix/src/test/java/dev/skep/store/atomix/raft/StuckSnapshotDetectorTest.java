package dev.skep.store.atomix.raft;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class StuckSnapshotDetectorTest {
  private static final long TIMEOUT_NANOS = StuckSnapshotDetector.SNAPSHOT_TIMEOUT.toNanos();

  private final StuckSnapshotDetector detector = new StuckSnapshotDetector();

  @Test
  void snapshotIsStuckAfterTimeout() {
    Object snapshot = new Object();
    assertThat(detector.isStuck(null, 5 * TIMEOUT_NANOS)).isFalse();
    assertThat(detector.isStuck(snapshot, 6 * TIMEOUT_NANOS)).isFalse();
    assertThat(detector.isStuck(snapshot, 7 * TIMEOUT_NANOS + 1)).isTrue();
  }

  @Test
  void backToBackSnapshotsAreNotStuck() {
    for (long now = 0; now < 3 * TIMEOUT_NANOS; now += TIMEOUT_NANOS / 10) {
      assertThat(detector.isStuck(new Object(), now)).isFalse();
    }
  }
}
