package dev.skep.store.atomix.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HardStateStoreTest {
  @TempDir Path directory;

  private HardStateStore open() throws IOException {
    return HardStateStore.open(directory.resolve("hard-state"), "me");
  }

  @Test
  void allowsOneVotePerTermAcrossRestarts() throws Exception {
    try (HardStateStore store = open()) {
      assertThat(store.hardState().canVoteFor(5, "a")).isTrue();
      store.recordVote(5, "a");
      store.recordVote(5, "a");
      assertThatThrownBy(() -> store.recordVote(5, "b"))
          .hasMessageContaining("cannot vote twice in term 5");
    }
    try (HardStateStore store = open()) {
      assertThat(store.hardState().term()).isEqualTo(5);
      assertThat(store.hardState().votedFor()).contains("a");
      assertThat(store.hardState().canVoteFor(4, "a")).isFalse();
      assertThat(store.hardState().canVoteFor(5, "a")).isTrue();
      assertThat(store.hardState().canVoteFor(5, "b")).isFalse();
      assertThat(store.hardState().canVoteFor(6, "b")).isTrue();
    }
  }

  @Test
  void snapshotPositionIsNotOverwrittenByOlderSnapshotOrVote() throws Exception {
    try (HardStateStore store = open()) {
      assertThat(store.hardState().coversSnapshot(new LogPosition(0, 0))).isTrue();
      store.recordSnapshot(100, 3);
      store.recordSnapshot(50, 4);
      store.recordVote(7, "a");
    }
    try (HardStateStore store = open()) {
      assertThat(store.hardState().snapshotIndex()).isEqualTo(100);
      assertThat(store.hardState().coversSnapshot(new LogPosition(3, 100))).isTrue();
      assertThat(store.hardState().coversSnapshot(new LogPosition(3, 99))).isFalse();
      assertThat(store.hardState().coversSnapshot(new LogPosition(2, 1000))).isFalse();
    }
  }

  @Test
  void rejectsHardStateOfAnotherNode() throws Exception {
    try (HardStateStore store = open()) {
      store.recordVote(1, "a");
    }
    assertThatThrownBy(() -> HardStateStore.open(directory.resolve("hard-state"), "other"))
        .isInstanceOf(CorruptLogException.class)
        .hasMessageContaining("node me");
  }

  @Test
  void recoversFromEitherMirroredFile() throws Exception {
    try (HardStateStore store = open()) {
      store.recordVote(5, "a");
      store.recordAcknowledged(new LogPosition(5, 40));
    }
    byte[] old = Files.readAllBytes(directory.resolve("hard-state"));
    try (HardStateStore store = open()) {
      store.recordVote(6, "b");
    }
    Files.write(directory.resolve("hard-state"), old);
    try (HardStateStore store = open()) {
      assertThat(store.hardState().votedFor()).as("with a stale primary file").contains("b");
    }
    Files.write(directory.resolve("hard-state.copy"), new byte[0]);
    try (HardStateStore store = open()) {
      assertThat(store.hardState().votedFor()).as("with an empty copy").contains("b");
      assertThat(store.hardState().acknowledged()).isEqualTo(new LogPosition(5, 40));
      store.recordVote(7, "c");
    }
    Files.delete(directory.resolve("hard-state"));
    try (HardStateStore store = open()) {
      assertThat(store.hardState().votedFor()).as("with a missing primary file").contains("c");
      assertThat(store.wasMissingAtStartup()).isFalse();
    }
  }

  @Test
  void retainsDataLossRecordUntilLogCatchesUp() throws Exception {
    try (HardStateStore store = open()) {
      assertThat(store.wasMissingAtStartup()).isTrue();
      store.recordAcknowledged(new LogPosition(5, 40));
      store.recordDataLoss(new LogPosition(4, 10));
      store.recordAcknowledged(new LogPosition(4, 20));
    }
    try (HardStateStore store = open()) {
      assertThat(store.hardState().lost()).isEqualTo(new LogPosition(5, 40));
      // The log is damaged again before it has caught up.
      store.recordDataLoss(new LogPosition(4, 15));
      assertThat(store.hardState().lost()).isEqualTo(new LogPosition(5, 40));
      store.recordAcknowledged(new LogPosition(5, 39));
      assertThat(store.hardState().lost()).isEqualTo(new LogPosition(5, 40));
      // A later leader has a shorter log, which nevertheless contains every committed entry.
      store.recordAcknowledged(new LogPosition(6, 30));
      assertThat(store.hardState().lost()).isEqualTo(LogPosition.NONE);
    }
  }
}
