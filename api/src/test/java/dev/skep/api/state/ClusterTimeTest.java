package dev.skep.api.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.DivergedCopy;
import dev.skep.api.model.Event;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Volume;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how a new leader chooses the cluster's time, and how the state follows a correction. */
class ClusterTimeTest {
  private static final Instant NOON = Instant.parse("2026-01-01T12:00:00Z");
  private static final long THREE_HOURS = Duration.ofHours(3).toSeconds();

  private ClusterState state = ClusterState.EMPTY;

  private void commitAt(long second, Mutation mutation) {
    Transaction transaction =
        Transaction.of(Samples.id("tx " + state.revision()), List.of(mutation));
    state = state.apply(new LogEntry(transaction, NOON.plusSeconds(second))).state();
  }

  private Node node(String name) {
    return state.node(Samples.id(name)).orElseThrow();
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "the leader's clock is in the majority,   3, 200 205 9000, 200",
    "the leader's clock is ahead,             3, 9000 200 205, 200",
    "the leader's clock is behind,            3, 0 200 205,    200",
    "there is no majority,                    3, 9000 200,     200",
    "one early clock does not rewind,         3, 0 200,        100",
    "a small difference does not rewind,      3, 95 95 95,     100",
    "a majority rewinds,                      3, 9000 50 51,   50",
    "a single manager rewinds,                1, 50,           50",
    "a clock from before the cluster existed, 1, -9000,        100"
  })
  void termStartsAtTimeOfMajority(String name, int managers, String readings, long expected) {
    commitAt(0, new Mutation.Put(Samples.cluster()));
    commitAt(100, new Mutation.Put(Samples.node("a")));
    List<Instant> times =
        Arrays.stream(readings.split(" ", -1))
            .map(second -> NOON.plusSeconds(Long.parseLong(second)))
            .toList();
    assertThat(new ManagerClocks(times, managers).termStartTime(state))
        .isEqualTo(NOON.plusSeconds(expected));
  }

  @Test
  void rewindShiftsOnlyTimestampsFromWrongClock() {
    commitAt(0, new Mutation.Put(Samples.cluster()));
    commitAt(1, new Mutation.Put(Samples.node("early")));
    commitAt(THREE_HOURS + 10, new Mutation.Put(Samples.node("late")));
    commitAt(
        THREE_HOURS + 20,
        new Mutation.ReportNode(Samples.id("early"), new Node.Status(Node.State.DOWN, "", "")));
    Instant heldUntil = NOON.plusSeconds(THREE_HOURS + 90);
    commitAt(
        THREE_HOURS + 30,
        new Mutation.ReportNode(
            Samples.id("late"), node("late").status().withHeldUntil(heldUntil)));

    commitAt(30, new Mutation.StartTerm(2, Samples.id("early"), true));

    assertThat(state.time()).isEqualTo(NOON.plusSeconds(30));
    assertThat(node("early").meta().createdAt()).isEqualTo(NOON.plusSeconds(1));
    assertThat(node("late").meta().createdAt()).isEqualTo(NOON.plusSeconds(10));
    assertThat(node("early").status().downSince()).isEqualTo(NOON.plusSeconds(20));
    assertThat(node("late").status().heldUntil()).isEqualTo(NOON.plusSeconds(90));
    assertThat(state.events().map(Event::reason)).containsExactly("TimeCorrected", "NodeUnknown");
  }

  @Test
  void rewindKeepsTheNameOfADivergedCopy() {
    commitAt(600, new Mutation.RaiseFeatureLevel(FeatureLevel.VOLUME_HISTORY));
    DivergedCopy copy = new DivergedCopy(Samples.id("a"), "a", 1, state.time(), state.time());
    Volume volume = Volume.unbound(Metadata.of(Samples.id("data"), "data", Map.of()));
    commitAt(610, new Mutation.Put(volume.leaving(copy)));

    commitAt(10, new Mutation.StartTerm(2, Samples.id("a"), true));

    assertThat(state.volumeByName("data").orElseThrow().diverged())
        .containsExactly(new DivergedCopy(copy.node(), "a", 1, NOON, copy.failedOverAt()));
  }

  @Test
  void rewindShiftsAllTimestampsIfClockWasAlwaysWrong() {
    commitAt(600, new Mutation.Put(Samples.node("a")));
    commitAt(610, new Mutation.Put(Samples.node("b")));

    commitAt(10, new Mutation.StartTerm(2, Samples.id("a"), true));

    assertThat(node("a").meta().createdAt()).isEqualTo(NOON);
    assertThat(node("b").meta().createdAt()).isEqualTo(NOON.plusSeconds(10));
  }
}
