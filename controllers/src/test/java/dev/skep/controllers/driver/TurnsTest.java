package dev.skep.controllers.driver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.controllers.Plan;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** How the driver shares its time when there is more to do than it has time for. */
class TurnsTest {
  private static Keys content(String... keys) {
    return new Keys((view, now) -> Plan.nothing(), keys);
  }

  @Test
  void aControllerWithLittleToCommitDoesNotWaitForOneWithMuch() {
    Reign reign =
        Reign.with(
            Reign.bounds(2, 1 << 20),
            Keys.wantingAnEventEach("a", "b", "c", "d", "e"),
            Keys.wantingAnEventEach("urgent"));
    reign.settle();
    assertThat(reign.happened()).containsExactly("a", "b", "urgent", "c", "d", "e");
  }

  @Test
  void aRunEndsWithItsTimeAndTheNextOneBeginsWithAnotherController() {
    Keys busy = content("a", "b", "c");
    Keys other = content("x");
    Reign reign = Reign.of(busy, other);
    assertThat(reign.driver.run(reign.now(), () -> false)).contains(reign.now());
    reign.driver.run(reign.now(), () -> false);
    assertThat(busy.looks()).hasSize(1);
    assertThat(other.looks()).hasSize(1);
    reign.settle();
    assertThat(busy.looks()).hasSize(3);
  }

  @Test
  void aLookAtEverythingThatTakesLongDoesNotCallForTheNextOne() {
    Keys keys = content("a");
    Reign reign = Reign.with(DriverSettings.defaults(), keys);
    reign.settle();
    reign.sleep(Duration.ofSeconds(10));
    reign.settle();
    assertThat(keys.looks()).hasSize(1);
  }

  @Test
  void commitsThatWereMissedCallForALookAtEverything() {
    Keys keys = content("a");
    Reign reign = Reign.of(keys);
    reign.settle();
    reign.driver.missedCommits();
    reign.settle();
    assertThat(keys.looks()).hasSize(2);
  }

  @Test
  void theLargestClustersAreLookedAtAsAWholeMoreRarely() {
    assertThat(DriverSettings.defaults().lookAtEverythingEvery(10_000)).hasMinutes(1);
    assertThat(DriverSettings.defaults().lookAtEverythingEvery(1_000_000)).hasMinutes(21);
  }
}
