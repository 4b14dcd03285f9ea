package dev.skep.controllers.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Observations.NodeObservation;
import dev.skep.controllers.Plan;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Tests the triggers that make the driver reconcile a key: startup, a state change, a node
 * observation, a requeue time and the periodic resync.
 */
class ReconcileTriggersTest {
  private static final Duration RESYNC_INTERVAL = DriverSettings.defaults().resyncInterval();

  private static FakeController idleController(String... keyNames) {
    return new FakeController((view, now) -> Plan.empty(), keyNames);
  }

  private static Observations observationsOf(String node) {
    Id id = Samples.id(node);
    NodeObservation observation =
        new NodeObservation(Instant.MAX, true, "", Samples.node(node).description(), 0);
    return Observations.of(Map.of(id, observation));
  }

  @Test
  void reconcilesAllKeysPeriodically() {
    FakeController controller = idleController("a", "b");
    DriverFixture fixture = DriverFixture.of(controller);
    assertThat(fixture.settle()).isEqualTo(DriverFixture.START.plus(RESYNC_INTERVAL));
    fixture.runFor(RESYNC_INTERVAL.multipliedBy(2));
    for (String key : List.of("a", "b")) {
      assertThat(controller.reconciliationTimes(key))
          .containsExactly(
              DriverFixture.START,
              DriverFixture.START.plus(RESYNC_INTERVAL),
              DriverFixture.START.plus(RESYNC_INTERVAL.multipliedBy(2)));
    }
  }

  @Test
  void reconcilesOnlyKeysAffectedByChange() {
    FakeController controller = idleController("a", "b");
    DriverFixture fixture = DriverFixture.of(controller);
    fixture.settle();
    fixture.store.commitExternally(Samples.create(Samples.spec("b", 1)).toArray(Mutation[]::new));
    fixture.settle();
    assertThat(controller.reconciliationTimes("a")).hasSize(1);
    assertThat(controller.reconciliationTimes("b")).hasSize(2);
  }

  @Test
  void coalescesChangesBetweenRunsIntoOneReconciliation() {
    FakeController controller = idleController("n");
    DriverFixture fixture = DriverFixture.of(controller);
    fixture.settle();
    fixture.store.commitExternally(new Mutation.Put(Samples.node("n")));
    fixture.store.commitExternally(new Mutation.Put(Samples.node("n")));
    fixture.settle();
    assertThat(controller.reconciliationTimes("n")).hasSize(2);
  }

  @Test
  void repeatedNodeObservationTriggersOnlyOneReconciliation() {
    FakeController controller = idleController("n1");
    DriverFixture fixture = DriverFixture.of(controller);
    fixture.settle();
    fixture.driver.onObservations(observationsOf("n1"));
    fixture.settle();
    fixture.driver.onObservations(observationsOf("n1"));
    fixture.settle();
    assertThat(controller.reconciliationTimes("n1")).hasSize(2);
  }

  @Test
  void reconcilesKeyAgainAtRequeueTime() {
    FakeController controller =
        new FakeController(
            (view, now) ->
                now.equals(DriverFixture.START)
                    ? Plan.requeueAt(DriverFixture.START.plusSeconds(7))
                    : Plan.empty(),
            "a",
            "b");
    DriverFixture fixture = DriverFixture.of(controller);
    assertThat(fixture.settle()).isEqualTo(DriverFixture.START.plusSeconds(7));
    fixture.runFor(Duration.ofSeconds(30));
    assertThat(controller.reconciliationTimes("a"))
        .containsExactly(DriverFixture.START, DriverFixture.START.plusSeconds(7));
  }

  @Test
  void laterPlanOverridesEarlierRequeueTime() {
    FakeController controller =
        new FakeController(
            (view, now) ->
                now.equals(DriverFixture.START)
                    ? Plan.requeueAt(DriverFixture.START.plusSeconds(7))
                    : Plan.empty(),
            "n");
    DriverFixture fixture = DriverFixture.of(controller);
    fixture.settle();
    fixture.advanceTime(Duration.ofSeconds(1));
    fixture.store.commitExternally(new Mutation.Put(Samples.node("n")));
    assertThat(fixture.settle()).isEqualTo(DriverFixture.START.plus(RESYNC_INTERVAL));
    fixture.runFor(Duration.ofSeconds(30));
    assertThat(controller.reconciliationTimes("n"))
        .containsExactly(DriverFixture.START, DriverFixture.START.plusSeconds(1));
  }

  @Test
  void delaysImmediateRequeueOfEmptyPlan() {
    FakeController controller = new FakeController((view, now) -> Plan.requeueAt(now), "a");
    DriverFixture fixture = DriverFixture.of(controller);
    assertThat(fixture.settle())
        .isEqualTo(DriverFixture.START.plus(DriverSettings.defaults().initialBackoff()));
  }

  @Test
  void requeuesImmediatelyAfterPartialPlan() {
    FakeController controller =
        new FakeController(
            (view, now) ->
                FakeController.eventNames(view.state()).size() < 3
                    ? new Plan(
                        List.of(),
                        List.of(FakeController.event("part")),
                        Optional.of(now),
                        List.of())
                    : Plan.empty(),
            "a");
    DriverFixture fixture = DriverFixture.of(controller);
    fixture.settle();
    assertThat(fixture.eventNames()).containsExactly("part", "part", "part");
  }

  @Test
  void observationPeriodStartsAtElectionAndRestartsAfterStall() {
    List<Instant> since = new ArrayList<>();
    FakeController controller =
        new FakeController(
            (view, now) -> {
              since.add(view.observations().since());
              return Plan.empty();
            },
            "a");
    DriverFixture fixture = DriverFixture.of(controller);
    fixture.driver.onObservations(observationsOf("n1"));
    fixture.settle();
    fixture.runFor(RESYNC_INTERVAL);
    Duration stall =
        RESYNC_INTERVAL.plus(DriverSettings.defaults().stallThreshold()).plusSeconds(1);
    fixture.advanceTime(stall);
    fixture.settle();
    assertThat(since)
        .containsExactly(
            DriverFixture.START,
            DriverFixture.START,
            DriverFixture.START.plus(RESYNC_INTERVAL).plus(stall));
  }
}
