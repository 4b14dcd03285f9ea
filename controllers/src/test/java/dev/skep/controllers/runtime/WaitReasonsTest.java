package dev.skep.controllers.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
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
  private Optional<Reason> reason = Optional.of(ReasonCode.NODE_DOWN.of(5));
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

  private Optional<Reason> storedReason() {
    return fixture.store.state().waitReason(Samples.id("web"));
  }

  private void runUntilNextResync() {
    fixture.runFor(DriverSettings.defaults().resyncInterval());
  }

  @Test
  void writesUnchangedReasonOnlyOnce() {
    runUntilNextResync();
    runUntilNextResync();
    assertThat(storedReason()).contains(ReasonCode.NODE_DOWN.of(5));
    assertThat(fixture.transactionSizes()).containsExactly(1);
    assertThat(controller.reconciliations()).hasSizeGreaterThanOrEqualTo(3);
  }

  @Test
  void replacesAndClearsWaitReason() {
    fixture.settle();
    reason = Optional.of(ReasonCode.NODE_DOWN.of(2));
    runUntilNextResync();
    assertThat(storedReason()).contains(ReasonCode.NODE_DOWN.of(2));
    reason = Optional.empty();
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
