package dev.skep.server.e2e.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.server.e2e.chaos.Schedule.Step;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ScheduleTest {
  private static List<Step> rounds(long seed, int count) {
    return rounds(seed, count, "");
  }

  private static List<Step> rounds(long seed, int count, String favored) {
    Schedule schedule = Schedule.favoring(seed, favored);
    return Stream.generate(schedule::nextRound).limit(count).flatMap(List::stream).toList();
  }

  @Test
  void seedDeterminesTheSchedule() {
    assertThat(rounds(7, 5)).isEqualTo(rounds(7, 5)).isNotEqualTo(rounds(8, 5));
  }

  @Test
  void fewRoundsCoverEveryFaultAndAction() {
    for (long seed = 0; seed < 20; seed++) {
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
    assertThat(rounds(7, 4, "prune,transfer"))
        .extracting(Step::operation)
        .containsAll(Transfers.ALL);
    assertThat(rounds(7, 2)).extracting(Step::operation).containsAnyElementsOf(Transfers.ALL);
  }

  @Test
  void fewRoundsThatFavorTheStandbyCoverEveryOperation() {
    assertThat(rounds(7, 4, "standby")).extracting(Step::operation).containsAll(Standbys.ALL);
    assertThat(rounds(7, 2)).extracting(Step::operation).containsAnyElementsOf(Standbys.ALL);
    assertThat(rounds(7, 8, "standby,transfer"))
        .extracting(Step::operation)
        .containsAll(Standbys.ALL)
        .containsAll(Transfers.ALL);
  }

  @Test
  void roundThatFavorsRoutesHasEveryRouteFault() {
    assertThat(rounds(7, 1, "routes")).extracting(Step::operation).containsAll(RouteFaults.ALL);
    assertThat(rounds(7, 6)).extracting(Step::operation).containsAll(RouteFaults.ALL);
  }

  @Test
  void seedOfTheIntegrationTestsHasTheStepsThatTheMakefileNames() {
    assertThat(rounds(102615, 1))
        .extracting(step -> step.operation().name())
        .containsExactlyInAnyOrder(
            "reboot",
            "prune",
            "prune",
            "full disk",
            "log flood",
            "partition",
            "move",
            "apply",
            "bad commit",
            "rollback");
  }

  @Test
  void faultsOverlap() {
    for (long seed = 0; seed < 20; seed++) {
      List<Step> faults =
          rounds(seed, 1).stream().filter(step -> Faults.ALL.contains(step.operation())).toList();
      assertThat(IntStream.range(1, faults.size()))
          .anyMatch(i -> {
            Step previous = faults.get(i - 1);
            return faults.get(i).offset().compareTo(previous.offset().plus(previous.duration()))
                < 0;
          });
    }
  }
}
