package dev.skep.controllers.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.controllers.runtime.ScriptedStore.Response;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * Tests when the driver is allowed to plan, and what happens to its transactions when the leader
 * changes.
 */
class LeadershipChangeTest {
  private final FakeController controller = FakeController.emittingOneEventPerKey("a");
  private final DriverFixture fixture = DriverFixture.of(controller);

  @Test
  void doesNotPlanUntilFirstEntryOfTermIsCommitted() {
    fixture.driver.onLeadershipChange(DriverFixture.leaderView(2));
    assertThat(fixture.run()).isEmpty();
    assertThat(controller.reconciliations()).isEmpty();
    fixture.store.startTerm(2, DriverFixture.SELF);
    fixture.settle();
    assertThat(fixture.eventNames()).containsExactly("a");
    assertThat(fixture.store.attempts()).extracting(Transaction::term).containsExactly(2L);
  }

  @Test
  void followerDoesNotPlan() {
    fixture.driver.onLeadershipChange(DriverFixture.followerView(1));
    assertThat(fixture.run()).isEmpty();
    assertThat(controller.reconciliations()).isEmpty();
  }

  @Test
  void transactionFromEarlierTermIsRejectedAndDropped() {
    fixture.store.enqueueResponses(new Response.Hold());
    fixture.run();
    fixture.store.startTerm(2, Samples.id("other"));
    fixture.store.release();
    assertThat(fixture.run()).isEmpty();
    fixture.driver.onLeadershipChange(DriverFixture.followerView(2));
    fixture.advanceTime(Duration.ofMinutes(5));
    assertThat(fixture.run()).isEmpty();
    assertThat(fixture.store.attempts()).hasSize(1);
    assertThat(fixture.eventNames()).isEmpty();
    fixture.assertNoErrors();
  }

  @Test
  void ignoresLateResponseFromPreviousTerm() {
    fixture.store.enqueueResponses(new Response.Hold(), new Response.Hold());
    fixture.run();
    fixture.driver.onLeadershipChange(DriverFixture.followerView(2));
    fixture.store.startTerm(3, DriverFixture.SELF);
    fixture.driver.onLeadershipChange(DriverFixture.leaderView(3));
    fixture.run();
    assertThat(fixture.store.attempts()).hasSize(2);
    fixture.store.release();
    fixture.run();
    assertThat(fixture.driver.counters.failures).isZero();
    assertThat(fixture.store.attempts()).hasSize(2);
    fixture.store.release();
    fixture.settle();
    assertThat(fixture.eventNames()).containsExactly("a");
    assertThat(fixture.store.attempts()).extracting(Transaction::id).doesNotHaveDuplicates();
  }

  @Test
  void reelectedLeaderReconcilesAllKeys() {
    fixture.settle();
    fixture.driver.onLeadershipChange(DriverFixture.followerView(2));
    fixture.store.startTerm(3, DriverFixture.SELF);
    fixture.driver.onLeadershipChange(DriverFixture.leaderView(3));
    int before = controller.reconciliations().size();
    fixture.settle();
    assertThat(controller.reconciliations()).hasSize(before + 1);
  }

  @Test
  void duplicateLeadershipNotificationHasNoEffect() {
    fixture.store.enqueueResponses(new Response.Hold());
    fixture.run();
    fixture.driver.onLeadershipChange(DriverFixture.leaderView(1));
    fixture.run();
    assertThat(fixture.store.attempts()).hasSize(1);
    fixture.store.release();
    fixture.settle();
    assertThat(fixture.store.attempts()).hasSize(1);
    assertThat(fixture.driver.counters.commits).isEqualTo(1);
  }
}
