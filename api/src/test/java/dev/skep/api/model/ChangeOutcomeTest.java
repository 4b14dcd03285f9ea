package dev.skep.api.model;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.ChangeOutcome.State;
import dev.skep.api.state.Samples;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests that a client can query the outcome of its service update at any later time. */
class ChangeOutcomeTest {
  private static final Id REVISION = Samples.id("web@1");
  private static final ServiceRevision.Cause USER_REQUEST =
      ServiceRevision.Cause.request("ben", "service update");

  private static final Service WEB =
      Service.create(Metadata.of(Samples.id("web"), "web", Map.of()), REVISION);

  private static SpecChange taskChange(long commit) {
    return new SpecChange(commit / 10, commit, true, false, USER_REQUEST, false, null);
  }

  private static SpecChange scaleChange(long commit) {
    return new SpecChange(commit / 10, commit, false, true, USER_REQUEST, false, null);
  }

  private static Service after(SpecChange... changes) {
    Service service = WEB;
    for (SpecChange change : changes) {
      service = service.recordChange(change);
    }
    return service;
  }

  private static State state(Service service, long commit) {
    return ChangeOutcome.of(service, commit).state();
  }

  @Test
  void changeIsCurrentUntilSuperseded() {
    assertThat(state(WEB, 10)).isEqualTo(State.CURRENT);
    assertThat(state(after(taskChange(20)), 20)).isEqualTo(State.CURRENT);
    assertThat(state(after(taskChange(20), scaleChange(30)), 20))
        .as("update followed by scaling")
        .isEqualTo(State.CURRENT);
    assertThat(state(after(scaleChange(20), taskChange(30)), 20))
        .as("scaling followed by an update")
        .isEqualTo(State.CURRENT);
  }

  @Test
  void reportsSupersedingChangeInMessage() {
    ChangeOutcome outcome =
        ChangeOutcome.of(after(taskChange(20), scaleChange(30), taskChange(40)), 20);
    assertThat(outcome.state()).isEqualTo(State.SUPERSEDED);
    assertThat(outcome.message()).isEqualTo("superseded by revision 4 (ben: service update)");
    assertThat(state(after(scaleChange(20), scaleChange(30)), 20)).isEqualTo(State.SUPERSEDED);
    assertThat(state(after(taskChange(20)), 10))
        .as("service creation followed by an update")
        .isEqualTo(State.SUPERSEDED);
  }

  @Test
  void rolledBackChangeStaysFailedAfterLaterChanges() {
    Reason reason =
        ReasonCode.UPDATE_ROLLED_BACK.of().causedBy(ReasonCode.TASK_FAILED.of("t1", ""));
    SpecChange rollback =
        new SpecChange(3, 30, true, false, ServiceRevision.Cause.failure(reason), false, null);
    ChangeOutcome outcome = ChangeOutcome.of(after(taskChange(20), rollback, taskChange(40)), 20);
    assertThat(outcome)
        .isEqualTo(
            new ChangeOutcome(
                State.FAILED,
                "update rolled back due to failure or early termination of task t1",
                true,
                reason));
    assertThat(state(after(taskChange(20), rollback), 30))
        .as("the rollback itself")
        .isEqualTo(State.CURRENT);
  }

  @Test
  void completedChangeStaysCompleted() {
    SpecChange later = new SpecChange(3, 30, true, false, USER_REQUEST, true, null);
    assertThat(state(after(taskChange(20), later), 20)).isEqualTo(State.COMPLETED);
  }

  @Test
  void pausedUpdateDoesNotAffectOutcomeOfScaling() {
    UpdateStatus paused =
        UpdateStatus.updating(REVISION, Instant.EPOCH, 2)
            .paused(ReasonCode.TASK_FAILED.of(Samples.id("task"), ""));
    Service service = after(taskChange(20), scaleChange(30)).withUpdate(paused);
    assertThat(ChangeOutcome.of(service, 20))
        .isEqualTo(new ChangeOutcome(State.PAUSED, paused.message(), true, paused.reason()));
    assertThat(ChangeOutcome.of(service, 30))
        .isEqualTo(new ChangeOutcome(State.CURRENT, "", false));
  }

  /**
   * Checks that replacing tasks does not supersede a scale request, even if the request did not
   * change the replica count.
   */
  @Test
  void taskConfigChangesDoNotSupersedeScaling() {
    Service service = after(taskChange(20), taskChange(40));
    assertThat(ChangeOutcome.ofScaling(service, 20).state()).isEqualTo(State.CURRENT);
    assertThat(ChangeOutcome.ofScaling(service.recordChange(scaleChange(50)), 20).state())
        .isEqualTo(State.SUPERSEDED);
  }

  @Test
  void reportsPausedChangeAsFailedAfterLaterChange() {
    Reason paused = ReasonCode.UPDATE_PAUSED.of().causedBy(ReasonCode.TASK_FAILED.of("t1", ""));
    SpecChange later = new SpecChange(4, 40, true, false, USER_REQUEST, false, paused);
    Service service = after(taskChange(20), later);
    assertThat(ChangeOutcome.of(service, 20))
        .isEqualTo(new ChangeOutcome(State.FAILED, paused.message(), true, paused));
    assertThat(state(service, 40)).isEqualTo(State.CURRENT);
  }

  @Test
  void frequentlyScaledServiceKeepsLastRolloutInHistory() {
    Service service = after(taskChange(10), taskChange(20));
    for (long commit = 30; commit <= 400; commit += 10) {
      service = service.recordChange(scaleChange(commit));
    }
    assertThat(service.changes()).hasSize(SpecChange.MAX_HISTORY);
    assertThat(state(service, 20)).isEqualTo(State.CURRENT);
    assertThat(state(service, 10)).isEqualTo(State.SUPERSEDED);
    assertThat(state(service, 30)).isEqualTo(State.SUPERSEDED);
  }
}
