package dev.skep.controllers.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Kind;
import dev.skep.controllers.Plan;
import dev.skep.controllers.WaitReason;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests that the driver writes a wait reason only when it changes. */
class WaitReasonsTest {
  private String reason = "no node is ready";
  private Optional<Instant> requeueAt = Optional.empty();
  private final FakeController controller =
      new FakeController(
          (view, now) ->
              new Plan(
                  List.of(),
                  List.of(),
                  requeueAt,
                  List.of(new WaitReason(Kind.SERVICE, Samples.id("web"), reason))),
          "web");
  private final DriverFixture fixture = DriverFixture.of(controller);

  WaitReasonsTest() {
    fixture.store.commitExternally(Samples.create(Samples.spec("web", 1)).toArray(Mutation[]::new));
  }

  private Optional<String> storedReason() {
    return fixture.store.state().waitReason(Samples.id("web"));
  }

  private void runUntilNextResync() {
    fixture.runFor(DriverSettings.defaults().resyncInterval());
  }

  @Test
  void writesUnchangedReasonOnlyOnce() {
    runUntilNextResync();
    runUntilNextResync();
    assertThat(storedReason()).contains("no node is ready");
    assertThat(fixture.transactionSizes()).containsExactly(1);
    assertThat(controller.reconciliations()).hasSizeGreaterThanOrEqualTo(3);
  }

  @Test
  void replacesAndClearsWaitReason() {
    fixture.settle();
    reason = "2 of 5 nodes are drained";
    runUntilNextResync();
    assertThat(storedReason()).contains("2 of 5 nodes are drained");
    reason = "";
    runUntilNextResync();
    assertThat(storedReason()).isEmpty();
    runUntilNextResync();
    assertThat(fixture.transactionSizes()).containsExactly(1, 1, 1);
  }

  @Test
  void unchangedReasonWithImmediateRequeueDoesNotCauseBusyLoop() {
    fixture.settle();
    requeueAt = Optional.of(Instant.MIN);
    fixture.advanceTime(Duration.ofMinutes(1));
    assertThat(fixture.settle())
        .isEqualTo(fixture.now().plus(DriverSettings.defaults().initialBackoff()));
    assertThat(fixture.transactionSizes()).containsExactly(1);
  }
}
