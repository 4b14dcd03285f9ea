package dev.skep.agent.floating;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class HookScheduleTest {
  private static final Set<Id> PEER = Set.of(new Id(1, 1));

  private Instant now = Instant.EPOCH;
  private HookSchedule schedule = HookSchedule.start(Duration.ofMinutes(1), now);
  private boolean hasLeader = true;
  private boolean succeeds = true;

  /** Advances the time, and returns the seconds from now at which the hook runs. */
  private List<Integer> runsWithin(int seconds) {
    List<Integer> runs = new ArrayList<>();
    for (int i = 0; i < seconds; i++, now = now.plusSeconds(1)) {
      if (schedule.isDue(hasLeader, now)) {
        runs.add(i);
        schedule = succeeds ? schedule.afterSuccess(now, now) : schedule.afterFailure(now);
      }
    }
    return runs;
  }

  @Test
  void repeatsUntilTheHookOfAFormerHolderHasTimedOut() {
    assertThat(runsWithin(3600)).containsExactly(0, 5, 15, 35, 75);
  }

  @Test
  void retriesWithBackoffEvenWithoutALeader() {
    hasLeader = false;
    succeeds = false;
    schedule = schedule.withUnreachable(PEER, now);
    assertThat(runsWithin(200)).containsExactly(0, 1, 3, 7, 15, 31, 63, 123, 183);
  }

  @Test
  void minorityRunsOnceUntilThePartitionHeals() {
    hasLeader = false;
    schedule = schedule.withUnreachable(PEER, now);
    assertThat(runsWithin(3600)).containsExactly(0);

    schedule = schedule.withUnreachable(Set.of(), now);
    assertThat(runsWithin(3600)).containsExactly(3, 8, 18, 38, 78);
  }

  @Test
  void majorityRepeatsWhileACandidateIsUnreachable() {
    runsWithin(3600);
    schedule = schedule.withUnreachable(PEER, now);
    assertThat(runsWithin(1000)).containsExactly(3, 8, 18, 38, 78, 158, 318, 618, 918);
  }

  @Test
  void isolatedHolderDoesNotRunAgain() {
    runsWithin(3600);
    hasLeader = false;
    schedule = schedule.withUnreachable(PEER, now);
    assertThat(runsWithin(3600)).isEmpty();
  }

  @Test
  void runThatStartedBeforeAnotherHolderWasMetIsRepeated() {
    hasLeader = false;
    Instant started = now;
    now = now.plusSeconds(1);
    schedule = schedule.withUnreachable(PEER, now).afterOtherHolder(now).afterSuccess(started, now);
    assertThat(runsWithin(3600)).containsExactly(5);
  }

  @Test
  void constantlyMeetingAnotherHolderNeitherPreventsNorFloodsRuns() {
    runsWithin(3600);
    int runs = 0;
    for (int i = 0; i < 60; i++) {
      schedule = schedule.afterOtherHolder(now);
      runs += runsWithin(1).size();
    }
    assertThat(runs).isBetween(10, 20);
  }
}
