package dev.skep.server.e2e.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.server.e2e.chaos.Schedule.Step;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests properties that do not depend on the seed, each with many seeds. */
class ScheduleTest {
  private static final int SEEDS = 100;

  private static List<Step> rounds(long seed, int count) {
    return rounds(seed, count, "");
  }

  private static List<Step> rounds(long seed, int count, String favored) {
    Schedule schedule = Schedule.favoring(seed, favored);
    return Stream.generate(schedule::nextRound).limit(count).flatMap(List::stream).toList();
  }

  @Test
  void seedDeterminesTheSchedule() {
    for (long seed = 0; seed < SEEDS; seed++) {
      assertThat(rounds(seed, 5)).isEqualTo(rounds(seed, 5)).isNotEqualTo(rounds(seed + 1, 5));
    }
  }

  @Test
  void fewRoundsCoverEveryFaultAndAction() {
    for (long seed = 0; seed < SEEDS; seed++) {
      assertThat(rounds(seed, 4))
          .extracting(Step::operation)
          .containsAll(Faults.ALL)
          .containsAll(Actions.ALL);
    }
  }

  @Test
  void favoredFaultsAreFourTimesAsFrequent() {
    assertThat(Faults.favoring("")).isEqualTo(Faults.ALL);
    assertThat(Faults.favoring("full-disk,prune"))
        .containsAll(Faults.ALL)
        .filteredOn(fault -> fault.name().equals("full disk"))
        .hasSize(4);
    assertThatThrownBy(() -> Faults.favoring("flood")).hasMessageContaining("log-flood");
  }

  @Test
  void fewRoundsThatFavorTransfersCoverEveryInterruption() {
    for (long seed = 0; seed < SEEDS; seed++) {
      assertThat(rounds(seed, 3, "transfer"))
          .extracting(Step::operation)
          .containsAll(Transfers.CONNECTION_FAULTS);
      assertThat(rounds(seed, 7, "prune,transfer"))
          .extracting(Step::operation)
          .containsAll(Transfers.ALL);
      assertThat(rounds(seed, 2)).extracting(Step::operation).containsAnyElementsOf(Transfers.ALL);
    }
  }

  @Test
  void fewRoundsThatFavorTheStandbyCoverEveryOperation() {
    for (long seed = 0; seed < SEEDS; seed++) {
      assertThat(rounds(seed, 4, "standby")).extracting(Step::operation).containsAll(Standbys.ALL);
      assertThat(rounds(seed, 2)).extracting(Step::operation).containsAnyElementsOf(Standbys.ALL);
      assertThat(rounds(seed, 14, "standby,transfer"))
          .extracting(Step::operation)
          .containsAll(Standbys.ALL)
          .containsAll(Transfers.ALL);
    }
  }

  @Test
  void disastersRunOnceEachIfFavoredAndAlsoInOtherRounds() {
    for (long seed = 0; seed < SEEDS; seed++) {
      assertThat(rounds(seed, 1, "disaster"))
          .extracting(Step::operation)
          .containsExactlyInAnyOrderElementsOf(Disasters.ALL);
      assertThat(rounds(seed, 2, "standby")).extracting(Step::operation).containsAll(Disasters.ALL);
      assertThat(rounds(seed, 5)).extracting(Step::operation).containsAll(Disasters.ALL);
      assertThat(rounds(seed, 1)).noneMatch(Disasters::includes);
      assertThat(rounds(seed, 5, "steady")).noneMatch(Disasters::includes);
    }
  }

  @Test
  void roundThatFavorsRoutesHasEveryRouteFault() {
    for (long seed = 0; seed < SEEDS; seed++) {
      assertThat(rounds(seed, 1, "routes"))
          .extracting(Step::operation)
          .containsAll(RouteFaults.ALL);
      assertThat(rounds(seed, 6)).extracting(Step::operation).containsAll(RouteFaults.ALL);
    }
  }

  @Test
  void longRunHasDrillsUnlessItFavorsSomething() {
    assertThat(Schedule.favoring(1, "").hasDrills(Duration.ofMinutes(30))).isTrue();
    assertThat(Schedule.favoring(1, "").hasDrills(Duration.ofMinutes(10))).isFalse();
    assertThat(Schedule.favoring(1, "steady").hasDrills(Duration.ofMinutes(90))).isFalse();
    assertThat(Schedule.favoring(1, "prune").hasDrills(Duration.ofMinutes(30))).isFalse();
  }

  @Test
  void faultsOverlapInNearlyAllRounds() {
    assertThat(LongStream.range(0, SEEDS).filter(ScheduleTest::hasOverlappingFaults).count())
        .isGreaterThan(SEEDS * 8 / 10);
  }

  private static boolean hasOverlappingFaults(long seed) {
    List<Step> faults =
        rounds(seed, 1).stream().filter(step -> Faults.ALL.contains(step.operation())).toList();
    return IntStream.range(1, faults.size())
        .anyMatch(i -> {
          Step previous = faults.get(i - 1);
          return faults.get(i).offset().compareTo(previous.offset().plus(previous.duration())) < 0;
        });
  }
}
