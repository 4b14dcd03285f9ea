package dev.skep.controllers.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.controllers.Plan;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests how the driver divides its time among controllers when it is overloaded. */
class DriverFairnessTest {
  private static FakeController idleController(String... keyNames) {
    return new FakeController((view, now) -> Plan.empty(), keyNames);
  }

  @Test
  void busyControllerDoesNotStarveOtherControllers() {
    DriverFixture fixture =
        DriverFixture.with(
            DriverFixture.settingsWithLimits(2, 1 << 20),
            FakeController.emittingOneEventPerKey("a", "b", "c", "d", "e"),
            FakeController.emittingOneEventPerKey("urgent"));
    fixture.settle();
    assertThat(fixture.eventNames()).containsExactly("a", "b", "urgent", "c", "d", "e");
  }

  @Test
  void resumesWithNextControllerAfterTimeBudgetExpires() {
    FakeController busy = idleController("a", "b", "c");
    FakeController other = idleController("x");
    DriverFixture fixture = DriverFixture.of(busy, other);
    assertThat(fixture.driver.run(fixture.now(), () -> false)).contains(fixture.now());
    fixture.driver.run(fixture.now(), () -> false);
    assertThat(busy.reconciliations()).hasSize(1);
    assertThat(other.reconciliations()).hasSize(1);
    fixture.settle();
    assertThat(busy.reconciliations()).hasSize(3);
  }

  @Test
  void slowResyncDoesNotTriggerAnotherResync() {
    FakeController controller = idleController("a");
    DriverFixture fixture = DriverFixture.with(DriverSettings.defaults(), controller);
    fixture.settle();
    fixture.advanceTime(Duration.ofSeconds(10));
    fixture.settle();
    assertThat(controller.reconciliations()).hasSize(1);
  }

  @Test
  void missedCommitsTriggerResync() {
    FakeController controller = idleController("a");
    DriverFixture fixture = DriverFixture.of(controller);
    fixture.settle();
    fixture.driver.onMissedCommits();
    fixture.settle();
    assertThat(controller.reconciliations()).hasSize(2);
  }

  @Test
  void resyncIntervalIncreasesForVeryLargeClusters() {
    assertThat(DriverSettings.defaults().resyncInterval(10_000)).hasMinutes(1);
    assertThat(DriverSettings.defaults().resyncInterval(1_000_000)).hasMinutes(21);
  }
}
