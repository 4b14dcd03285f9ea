package dev.skep.controllers.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.state.Transaction;
import dev.skep.api.store.StoreException;
import dev.skep.controllers.runtime.ScriptedStore.Response;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the behavior of the driver while the outcome of a transaction is unknown. */
class UncertainCommitTest {
  private final StoreException outcomeUnknown = new StoreException.OutcomeUnknown("lost");

  @Test
  void keepsRetryingTransactionWithUnknownOutcomeWhenRetriesFail() {
    List<Transaction> attempts =
        attempts(
            new Response.Fail(outcomeUnknown),
            new Response.Fail(new StoreException.NoQuorum()),
            new Response.Fail(new StoreException.NotLeader("no leader")));
    assertThat(attempts).hasSize(4).containsOnly(attempts.getFirst());
  }

  @Test
  void appliesTransactionOnlyOnceWhenResponseIsLost() {
    List<Transaction> attempts =
        attempts(
            new Response.ApplyAndFail(outcomeUnknown), new Response.ApplyAndFail(outcomeUnknown));
    assertThat(attempts).hasSize(3).containsOnly(attempts.getFirst());
  }

  @Test
  void replansTransactionThatWasDefinitelyNotApplied() {
    List<Transaction> attempts = attempts(new Response.Fail(new StoreException.NoQuorum()));
    assertThat(attempts).hasSize(2).extracting(Transaction::id).doesNotHaveDuplicates();
  }

  @Test
  void blocksOtherCommitsAndRetriesUntilOutcomeIsKnown() {
    Response[] lostResponses =
        Stream.generate(() -> new Response.Fail(outcomeUnknown)).limit(12).toArray(Response[]::new);
    DriverFixture fixture =
        DriverFixture.with(
            DriverFixture.settingsWithLimits(1, 1 << 20),
            FakeController.emittingOneEventPerKey("a", "b"));
    fixture.store.enqueueResponses(lostResponses);
    // Twelve backoff delays that double from 50 ms up to 10 s add up to less than one minute.
    fixture.runFor(Duration.ofMinutes(1));
    List<Transaction> attempts = fixture.store.attempts();
    assertThat(attempts).hasSize(lostResponses.length + 2);
    assertThat(attempts.subList(0, lostResponses.length + 1)).containsOnly(attempts.getFirst());
    assertThat(fixture.eventNames()).containsExactly("a", "b");
    assertThat(fixture.driver.counters.unknownOutcomes).isEqualTo(lostResponses.length);
  }

  /**
   * Scripts the responses to the first commit attempts and returns all transactions that the driver
   * attempts.
   */
  private static List<Transaction> attempts(Response... responses) {
    DriverFixture fixture = DriverFixture.of(FakeController.emittingOneEventPerKey("a"));
    fixture.store.enqueueResponses(responses);
    fixture.runFor(Duration.ofSeconds(5));
    assertThat(fixture.eventNames()).containsExactly("a");
    fixture.assertNoErrors();
    return fixture.store.attempts();
  }
}
