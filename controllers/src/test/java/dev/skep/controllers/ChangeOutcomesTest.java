package dev.skep.controllers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ChangeOutcome;
import dev.skep.api.model.ChangeOutcome.State;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * Tests that the outcome of a spec change is derived from the state its tasks reached before the
 * next change.
 */
class ChangeOutcomesTest {
  private static final Duration MONITOR_PERIOD = Duration.ofSeconds(5);

  private final ClusterFixture fixture = ClusterFixture.nodes("a", "b").service("web", 2);

  private State outcome(long commit) {
    return ChangeOutcome.of(fixture.service("web"), commit).state();
  }

  private long revision() {
    return fixture.state().revision().value();
  }

  @Test
  void creationIsCompletedIfTasksRanForMonitorPeriodBeforeNextChange() {
    long created = revision();
    fixture.tasks("web", "1 running@a", "2 running@b").advanceTime(MONITOR_PERIOD);
    assertThat(outcome(created)).isEqualTo(State.CURRENT);
    fixture.updateService("web", SpecModifier.image("web:2"));
    assertThat(outcome(created)).isEqualTo(State.COMPLETED);
  }

  @Test
  void creationIsSupersededIfTasksRanForLessThanMonitorPeriod() {
    long created = revision();
    fixture.tasks("web", "1 running@a", "2 running@b").advanceTime(MONITOR_PERIOD.minusSeconds(1));
    fixture.updateService("web", SpecModifier.image("web:2"));
    assertThat(outcome(created)).isEqualTo(State.SUPERSEDED);
  }

  /** The update status does not cover replicas that were added by the change. */
  @Test
  void scaleUpIsSupersededIfNewReplicasNeverRan() {
    fixture.tasks("web", "1 running@a", "2 running@b").advanceTime(MONITOR_PERIOD);
    fixture.updateService("web", SpecModifier.replicas(3));
    long scaled = revision();
    fixture.tasks("web", "3 assigned@a").advanceTime(MONITOR_PERIOD);
    fixture.updateService("web", SpecModifier.replicas(1));
    assertThat(outcome(scaled)).isEqualTo(State.SUPERSEDED);
  }

  @Test
  void updateIsSupersededIfTasksStillRunEarlierSpec() {
    fixture.tasks("web", "1 running@a", "2 running@b").advanceTime(MONITOR_PERIOD);
    fixture.updateService("web", SpecModifier.image("web:2"));
    long updated = revision();
    fixture.tasks("web", "1 running@a").advanceTime(MONITOR_PERIOD);
    fixture.updateService("web", SpecModifier.image("web:3"));
    assertThat(outcome(updated)).isEqualTo(State.SUPERSEDED);
  }

  @Test
  void countsCompletedTaskAsSuccessful() {
    long created = revision();
    fixture.tasks("web", "1 running@a", "2 complete@b -> shutdown").advanceTime(MONITOR_PERIOD);
    assertThat(fixture.newestTask("web", 2).state()).isEqualTo(TaskState.COMPLETE);
    fixture.updateService("web", SpecModifier.image("web:2"));
    assertThat(outcome(created)).isEqualTo(State.COMPLETED);
  }
}
