package dev.skep.controllers.rollingupdate;

import static dev.skep.controllers.rollingupdate.UpdateFixtures.NEW_IMAGE;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.ROLLBACK;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.UPDATE;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.WEB;
import static dev.skep.controllers.rollingupdate.UpdateFixtures.status;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.UpdateStatus.ImagePull;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.SessionMessage.PullResult;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.placement.Placement;
import dev.skep.controllers.service.GlobalServiceController;
import dev.skep.controllers.service.ReplicatedServiceController;
import dev.skep.controllers.slots.SlotId;
import dev.skep.controllers.task.RestartController;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Tests the image pull that precedes a rolling update. */
class UpdatePullTest {
  private static final String DENIED = "failed to pull web:2: access denied";

  private final ClusterFixture fixture = ClusterFixture.nodes();

  UpdatePullTest() {
    for (String name : List.of("a", "b", "c", "d")) {
      fixture.node(
          name, node -> node.withDescription(node.description().withPullsBeforeUpdates(true)));
    }
  }

  /** Starts an update of a service that has one running task on node a. */
  private void update(SpecModifier... modifiers) {
    fixture.service("web", 1).tasks("web", "1 running@a").updateService("web", modifiers);
    reconcile();
  }

  private void reconcile() {
    fixture.reconcile(UPDATE, WEB).reconcile(UPDATE, WEB);
  }

  private void report(String node, String error) {
    ImagePull pull = Objects.requireNonNull(status(fixture).pull());
    fixture.observePull(node, new PullResult(pull.id(), WEB, error));
    reconcile();
  }

  private List<String> pullingNodes() {
    return status(fixture).pullingNodes().stream()
        .map(id -> fixture.state().node(id).orElseThrow().meta().name())
        .toList();
  }

  private void assertUntouched() {
    assertThat(fixture.tasks("web")).containsExactly("1 running@a");
  }

  private void assertReplacing() {
    assertThat(fixture.tasks("web"))
        .containsExactly("1 running@a -> shutdown", "1 pending -> ready");
  }

  private String nextNode() {
    return Placement.of(fixture.state(), fixture.now(), 1)
        .assignments()
        .getFirst()
        .node()
        .meta()
        .name();
  }

  @Test
  void taskStopsOnlyAfterItsNodeHasPulledAndIsReplacedThere() {
    update(NEW_IMAGE);
    assertUntouched();
    assertThat(fixture.waitReason(WEB)).isEqualTo("update: pulling image web:2 on node a");

    report("a", "");

    assertReplacing();
    assertThat(fixture.waitReason(WEB)).isEmpty();
    assertThat(nextNode()).isEqualTo("a");
  }

  @Test
  void nodeToWhichTaskMovesPullsImage() {
    update(NEW_IMAGE, SpecModifier.constraints("node.hostname==c"));
    assertThat(pullingNodes()).containsExactly("c");
  }

  @Test
  void updateWithPendingTaskChecksAgainForANodeThatCanPull() {
    fixture.service("web", 2).tasks("web", "1 pending", "2 running@a");
    fixture.updateService("web", NEW_IMAGE, SpecModifier.constraints("node.hostname==e"));
    reconcile();
    assertThat(status(fixture).pull()).isNull();
    assertThat(fixture.waitReason(WEB)).contains("waiting for slot 1");

    assertThat(fixture.plan(UPDATE, WEB).requeueAt())
        .contains(fixture.now().plus(UpdateSteps.PLACEMENT_RECHECK_INTERVAL));
  }

  @Test
  void updateWithPendingTaskChecksAgainAfterThePullingNodeBecameUnsuitable() {
    fixture.service("web", 2).tasks("web", "1 pending", "2 running@a");
    fixture.node("d", Node.Availability.PAUSE);
    fixture.updateService("web", NEW_IMAGE, SpecModifier.constraints("node.hostname==d"));
    reconcile();
    fixture.node("d", Node.Availability.ACTIVE);
    reconcile();
    assertThat(pullingNodes()).containsExactly("d");

    fixture.node("d", Node.Availability.PAUSE);
    reconcile();

    assertThat(fixture.waitReason(WEB)).contains("waiting for slot 1");
    assertThat(fixture.plan(UPDATE, WEB).requeueAt())
        .contains(fixture.now().plus(UpdateSteps.PLACEMENT_RECHECK_INTERVAL));
  }

  @Test
  void secondNodePullsIfStoppingTaskHoldsHostPort() {
    fixture.service("web", 1, SpecModifier.hostPort(80)).tasks("web", "1 running@a");
    fixture.updateService("web", NEW_IMAGE).reconcile(UPDATE, WEB);
    assertThat(pullingNodes()).hasSize(2).contains("a");

    pullingNodes().forEach(node -> report(node, ""));

    assertThat(nextNode()).isNotEqualTo("a").isIn(pullingNodes());
  }

  @Test
  void globalServiceWaitsForAllItsNodesExceptThoseThatAreDown() {
    fixture.service("web", 1, SpecModifier.mode(new Mode.Global()));
    fixture.tasks("web", "a running@a", "b running@b", "c running@c");
    fixture.updateService("web", NEW_IMAGE).reconcile(UPDATE, WEB);
    report("a", "");
    report("b", "");
    assertThat(fixture.waitReason(WEB)).endsWith("on node c");

    fixture.node("c", Node.State.DOWN);
    reconcile();

    assertThat(fixture.tasks("web")).anyMatch(line -> line.endsWith("pending -> ready"));
  }

  @Test
  void failedPullPausesUpdateWithoutTouchingTasks() {
    update(NEW_IMAGE);
    report("a", DENIED);

    assertUntouched();
    assertThat(status(fixture).message())
        .isEqualTo("update paused due to failure to pull the image on node a: " + DENIED);
    assertThat(pullingNodes()).isEmpty();
  }

  @Test
  void taskThatCrashesDuringPullRestartsWithItsImageAndIsUpdatedLater() {
    update(NEW_IMAGE);
    Id old = fixture.newestTask("web", 1).revision();

    assertThat(crashAndGetNextRevision()).isEqualTo(old);

    report("a", "");
    assertThat(fixture.newestTask("web", 1).revision())
        .isEqualTo(fixture.service("web").revision());
  }

  @Test
  void taskThatCrashesAfterFailedPullRestartsWithItsImage() {
    update(NEW_IMAGE);
    report("a", DENIED);
    Id old = fixture.newestTask("web", 1).revision();

    assertThat(crashAndGetNextRevision()).isEqualTo(old);
  }

  @Test
  void taskThatCrashesBeforeUpdateStartsRestartsWithItsImageUntilPullFinishes() {
    fixture.service("web", 1).tasks("web", "1 running@a").updateService("web", NEW_IMAGE);
    Id old = fixture.newestTask("web", 1).revision();

    assertThat(crashAndGetNextRevision()).isEqualTo(old);

    report("a", "");
    assertThat(fixture.newestTask("web", 1).revision())
        .isEqualTo(fixture.service("web").revision());
  }

  @Test
  void slotsAddedAfterFailedPullUseWorkingImage() {
    update(NEW_IMAGE);
    report("a", DENIED);
    Id old = fixture.newestTask("web", 1).revision();

    assertThat(scaleUp().revision()).isEqualTo(old);

    fixture.placeTask(fixture.newestTask("web", 2), "b", TaskState.REJECTED);
    fixture.reconcile(new RestartController(), new SlotId(WEB, 2));
    assertThat(fixture.tasks("web")).hasSize(3);
    assertThat(fixture.newestTask("web", 2).revision()).isEqualTo(old);
  }

  @Test
  void slotsAddedDuringPullUseNewImage() {
    update(NEW_IMAGE);

    assertThat(scaleUp().revision()).isEqualTo(fixture.service("web").revision());
  }

  @Test
  void nodeThatJoinsAfterFailedPullGetsWorkingImageOfGlobalService() {
    fixture.service("web", 1, SpecModifier.mode(new Mode.Global())).tasks("web", "a running@a");
    fixture.updateService("web", NEW_IMAGE).reconcile(UPDATE, WEB);
    report("a", DENIED);

    fixture.reconcile(new GlobalServiceController(), WEB);

    assertThat(fixture.newestTask("web", "b").revision())
        .isEqualTo(fixture.newestTask("web", "a").revision());
  }

  @Test
  void slotIsNotRefilledWithSpecWhoseRestartPolicyGaveUpOnIt() {
    fixture.service("web", 2, SpecModifier.restart(RestartPolicy.Condition.NONE));
    fixture.tasks("web", "1 running@a", "2 running@a");
    fixture.updateService("web", NEW_IMAGE, SpecModifier.restart(RestartPolicy.Condition.ANY));
    reconcile();
    report("a", DENIED);

    fixture.reportTask(fixture.newestTask("web", 2), TaskState.FAILED);
    fixture.reconcile(new RestartController(), new SlotId(WEB, 2));
    fixture.reconcile(new ReplicatedServiceController(), WEB);

    assertThat(fixture.newestTask("web", 2).revision())
        .isEqualTo(fixture.service("web").revision());
  }

  private Task scaleUp() {
    fixture.updateService("web", SpecModifier.replicas(2));
    return fixture.reconcile(new ReplicatedServiceController(), WEB).newestTask("web", 2);
  }

  private Id crashAndGetNextRevision() {
    fixture.reportTask(fixture.newestTask("web", 1), TaskState.FAILED);
    reconcile();
    fixture.reconcile(new RestartController(), new SlotId(WEB, 1));
    fixture.placeTask(fixture.newestTask("web", 1), "a", TaskState.READY);
    reconcile();
    return fixture.newestTask("web", 1).revision();
  }

  @Test
  void failedPullRollsBackWithoutTouchingTasks() {
    update(NEW_IMAGE, SpecModifier.onFailure(FailureAction.ROLLBACK, 0));
    report("a", DENIED);
    fixture.reconcile(ROLLBACK, WEB);
    assertThat(status(fixture).message())
        .isEqualTo("update rolled back due to failure to pull the image on node a: " + DENIED);

    reconcile();

    assertUntouched();
    assertThat(status(fixture).state()).isEqualTo(UpdateStatus.State.ROLLBACK_COMPLETED);
  }

  @Test
  void failedPullIsIgnoredIfFailureActionIsContinue() {
    update(NEW_IMAGE, SpecModifier.onFailure(FailureAction.CONTINUE, 0));
    report("a", DENIED);
    assertReplacing();
  }

  @Test
  void updateContinuesIfNodeDoesNotReportInTime() {
    update(NEW_IMAGE);
    fixture.newLeader().advanceTime(ImagePull.TIMEOUT.minusSeconds(1));
    reconcile();
    assertUntouched();

    fixture.advanceTime(Duration.ofSeconds(1));
    reconcile();

    assertReplacing();
    assertThat(fixture.events())
        .contains("ImagePullTimedOut web: continuing without the image on node a");
  }

  @Test
  void updateThatKeepsImageDoesNotWait() {
    update(SpecModifier.forceUpdate());
    assertReplacing();
  }

  @Test
  void rollbackDoesNotWait() {
    fixture.service("web", 1).tasks("web", "1 running@a").updateService("web", NEW_IMAGE);
    fixture.apply(
        new Mutation.ReportUpdate(
            WEB,
            UpdateStatus.rollingBack(
                fixture.service("web").revision(),
                fixture.now(),
                ReasonCode.ROLLBACK_REQUESTED.of())));
    reconcile();
    assertReplacing();
  }
}
