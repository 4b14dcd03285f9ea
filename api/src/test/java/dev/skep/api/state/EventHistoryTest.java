package dev.skep.api.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.codec.StoreCodec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class EventHistoryTest {
  private ClusterState state = ClusterState.EMPTY;
  private Instant now = Instant.parse("2026-01-01T12:00:00Z");
  private int transactions;

  @BeforeEach
  void createService() {
    apply(Samples.create(Samples.spec("web", 2)));
    apply(
        List.of(
            new Mutation.Put(Samples.task("web", 1)), new Mutation.Put(Samples.task("web", 2))));
  }

  @Test
  void foldsWarningsAcrossTasksButNotAcrossErrors() {
    task(1, "TaskFailed", "failed on node a: container 0a1b2c3d4e5f6a7b: exit (1) after 1.5s");
    task(2, "TaskFailed", "failed on node b: container ffee11223344aabb: exit (1) after 20ms");
    task(1, "TaskFailed", "failed on node a: container 0a1b2c3d4e5f6a7b: exit (137) after 1.5s");
    assertThat(history()).containsExactly("web.2 TaskFailed 2", "web.1 TaskFailed 1");
    assertThat(state.events()).as("events for notifications").hasSize(3);
  }

  @Test
  void foldsEventsWithADetailOnlyIfTheDetailsAndActorsAreEqual() {
    Event down =
        Event.of("test", Kind.SERVICE, Samples.id("web"), "web", EventReason.WAITING_FOR_VOLUME, "")
            .withDetail(ReasonCode.VOLUME_NODE_DOWN.of("data", "a"));
    Event missing = down.withDetail(ReasonCode.VOLUME_MISSING.of("data", "a"));

    for (Event event : List.of(down, down, missing, missing.withActor("anna"))) {
      apply(List.of(new Mutation.EmitEvent(event)));
    }

    assertThat(state.history().entries().map(HistoryEntry::count)).containsExactly(2, 1, 1);
  }

  @Test
  void foldsRestartStepsWithinOneSlot() {
    task(1, "TaskReplaced", "the replacement starts in 1 s");
    task(2, "TaskReplaced", "the replacement starts in 1 s");
    task(1, "TaskReplaced", "the replacement starts in 2 s");
    assertThat(history()).containsExactly("web.2 TaskReplaced 1", "web.1 TaskReplaced 2");
  }

  @Test
  void transitionOrLongPauseStartsANewCount() {
    object("a", "NodeDown", "heartbeat failure");
    object("a", "NodeReady", "");
    object("a", "NodeDown", "heartbeat failure");
    now = now.plus(Duration.ofMinutes(11));
    object("a", "NodeDown", "heartbeat failure");
    assertThat(history())
        .containsExactly("a NodeDown 1", "a NodeReady 1", "a NodeDown 1", "a NodeDown 1");
  }

  @Test
  void announcesThreeOccurrencesAndThenOneEveryThirtySeconds() {
    List<Integer> announced = new ArrayList<>();
    for (int i = 0; i < 70; i++) {
      task(1, "TaskFailed", "exit (1)");
      state
          .history()
          .entries()
          .filter(HistoryEntry::announced)
          .forEach(e -> announced.add(e.count()));
      now = now.plusSeconds(1);
    }
    assertThat(announced).containsExactly(1, 2, 3, 33, 63);
  }

  @Test
  void noisyServiceDisplacesOnlyItsOwnEntries() {
    object("other", "NodeJoined", "");
    for (int i = 0; i <= EventHistory.MAX_ENTRIES; i++) {
      task(1 + i % 2, "TaskFailed", "exit (" + i + ")");
    }
    assertThat(history()).hasSize(1 + EventHistory.MAX_PER_OWNER).startsWith("other NodeJoined 1");
  }

  @Test
  void restartStepsDoNotDisplaceOtherEntriesOfTheService() {
    object("web", "ServiceCreated", "");
    for (int i = 0; i < 2 * EventHistory.MAX_PER_OWNER; i++) {
      task(1, "TaskAssigned", "step " + i);
    }
    assertThat(history()).hasSize(EventHistory.MAX_PER_OWNER).startsWith("web ServiceCreated 1");
  }

  @Test
  void dropsOldestEntriesAtTheTotalLimit() {
    for (int i = 0; i < EventHistory.MAX_ENTRIES + 2; i++) {
      object("n" + i, "NodeJoined", "");
    }
    assertThat(history()).hasSize(EventHistory.MAX_ENTRIES).startsWith("n2 NodeJoined 1");
  }

  @Test
  void foldingContinuesAfterRestoringASnapshot() throws IOException {
    object("a", "NodeJoined", "");
    task(1, "TaskFailed", "exit (1)");
    ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
    StoreCodec.writeSnapshot(state, snapshot);
    ClusterState restored =
        StoreCodec.readSnapshot(new ByteArrayInputStream(snapshot.toByteArray()));
    assertThat(restored.history()).isEqualTo(state.history());
    state = restored;
    task(2, "TaskFailed", "exit (1)");
    assertThat(history()).containsExactly("a NodeJoined 1", "web.2 TaskFailed 2");
  }

  @Test
  void levelOneStoresAndFoldsLikeTheFirstRelease() throws IOException {
    crashLoop(2 * EventHistory.MAX_PER_OWNER);
    for (String reason : List.of("NodeDown", "NodeDown", "VolumeFailedBack", "VolumeFailedBack")) {
      object("a", reason, "");
    }
    assertThat(history()).endsWith("a NodeDown 2", "a VolumeFailedBack 1", "a VolumeFailedBack 1");
    assertThat(new String(snapshot(), StandardCharsets.ISO_8859_1))
        .contains("announcedAt")
        .doesNotContain("archive", "firstAt");
  }

  @Test
  void archiveKeepsEventsOfLevelOneThroughAClockStepAndASnapshot() throws IOException {
    Instant start = now;
    object("web", "ServiceCreated", "");
    apply(List.of(new Mutation.RaiseFeatureLevel(FeatureLevel.EVENT_ARCHIVE)));
    now = start.plus(Duration.ofDays(365));
    crashLoop(2 * EventHistory.MAX_PER_OWNER);
    now = start.plusSeconds(10);
    apply(List.of(new Mutation.StartTerm(2, Samples.id("a"), true)));
    assertThat(history())
        .hasSize(1 + 2 * EventHistory.MAX_PER_OWNER)
        .startsWith("web ServiceCreated 1");
    assertThat(state.history().entries().map(HistoryEntry::start)).containsOnly(start, now);
    assertThat(StoreCodec.readSnapshot(new ByteArrayInputStream(snapshot())).history())
        .isEqualTo(state.history());
  }

  @Test
  void fullArchiveIsReported() {
    apply(
        List.of(
            new Mutation.RaiseFeatureLevel(FeatureLevel.EVENT_ARCHIVE),
            new Mutation.Put(Samples.cluster())));
    for (int i = 0; i < 5_500; i++) {
      object("web", "ServiceUpdated", "x".repeat(Event.MAX_MESSAGE_LENGTH));
    }
    assertThat(history()).filteredOn(line -> line.contains("EventArchiveFull")).hasSize(1);
  }

  private void crashLoop(int failures) {
    for (int i = 0; i < failures; i++) {
      task(1, "TaskFailed", "exit (" + i + ")");
    }
  }

  private byte[] snapshot() throws IOException {
    ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
    StoreCodec.writeSnapshot(state, snapshot);
    return snapshot.toByteArray();
  }

  private void task(int slot, String reason, String message) {
    emit(Kind.TASK, "web." + slot, reason, message);
  }

  private void object(String name, String reason, String message) {
    emit(name.equals("web") ? Kind.SERVICE : Kind.NODE, name, reason, message);
  }

  private void emit(Kind kind, String name, String reason, String message) {
    Event event =
        Event.of("test", kind, Samples.id(name), name, EventReason.SCALED_UP, message)
            .withReason(reason);
    apply(List.of(new Mutation.EmitEvent(event)));
  }

  private void apply(List<Mutation> mutations) {
    Transaction transaction = Transaction.of(Samples.id("tx" + transactions++), mutations);
    state = state.apply(new LogEntry(transaction, now)).state();
  }

  private List<String> history() {
    return state
        .history()
        .entries()
        .map(entry -> entry.event().name() + " " + entry.event().reason() + " " + entry.count())
        .toList();
  }
}
