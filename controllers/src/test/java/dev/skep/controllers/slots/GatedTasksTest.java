package dev.skep.controllers.slots;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.ServiceSpec.Dependency.Condition;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.state.Change;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.rollingupdate.RollingUpdateController;
import dev.skep.controllers.service.ReplicatedServiceController;
import dev.skep.controllers.task.RestartController;
import dev.skep.controllers.task.SchedulerController;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests how controllers behave while the dependency gate of a service is closed. */
class GatedTasksTest {
  private static final ReplicatedServiceController REPLICATED = new ReplicatedServiceController();
  private static final RestartController RESTART = new RestartController();
  private static final RollingUpdateController UPDATE = new RollingUpdateController();
  private static final SlotId SLOT = new SlotId(Samples.id("web"), 1);
  private static final SpecModifier DEPENDS_ON_DB =
      SpecModifier.dependsOn(new Dependency("db", Condition.SERVICE_HEALTHY, true, false));
  private static final String WAIT_REASON =
      "waiting for service db to become healthy (0/1 tasks healthy)";

  private static ClusterFixture webAndDb() {
    return ClusterFixture.nodes("a", "b")
        .service("db", 1)
        .tasks("db", "1 starting@a")
        .service("web", 1, DEPENDS_ON_DB);
  }

  private static ClusterFixture dbBecomesHealthy(ClusterFixture fixture) {
    return fixture.reportTask(fixture.newestTask("db", 1), TaskState.RUNNING);
  }

  @Test
  void createsAndAssignsWaitingTasksWhileGateIsClosed() {
    ClusterFixture fixture = webAndDb().reconcile(REPLICATED, SLOT.service());
    assertThat(fixture.tasks("web")).containsExactly("1 pending -> ready");

    fixture
        .reconcile(new SchedulerController(), SchedulerController.Scope.CLUSTER)
        .reconcile(RESTART, SLOT);

    assertThat(fixture.tasks("web")).containsExactly("1 assigned@b -> ready");
    assertThat(fixture.waitReason(fixture.newestTask("web", 1).id())).isEqualTo(WAIT_REASON);
    fixture.advanceTime(Duration.ofHours(1)).assertSettled(RESTART, SLOT);
  }

  @Test
  void waitingTasksStartWhenGateOpens() {
    ClusterFixture fixture = webAndDb().tasks("web", "1 ready@b -> ready").reconcile(RESTART, SLOT);
    var before = fixture.newestTask("db", 1);
    dbBecomesHealthy(fixture);
    assertThat(
            RESTART.affectedKeys(
                new Change.Updated(before, fixture.newestTask("db", 1)), fixture.state()))
        .as("slots affected by the dependency becoming healthy")
        .contains(SLOT);

    fixture.reconcile(RESTART, SLOT);

    assertThat(fixture.tasks("web")).containsExactly("1 ready@b");
    assertThat(fixture.waitReason(fixture.newestTask("web", 1).id())).isEmpty();
    fixture.assertSettled(RESTART, SLOT);
  }

  @Test
  void specThatWasSupersededWhileItWaitedNeverStarts() {
    ClusterFixture fixture =
        webAndDb()
            .tasks("web", "1 ready@b -> ready")
            .updateService("web", SpecModifier.image("web:2"), DEPENDS_ON_DB);

    dbBecomesHealthy(fixture).reconcile(RESTART, SLOT);

    assertThat(fixture.tasks("web")).containsExactly("1 ready@b -> shutdown", "1 pending -> ready");
    assertThat(fixture.newestTask("web", 1).revision())
        .isEqualTo(fixture.service("web").revision());
  }

  @Test
  void taskOfAnUpdateStartsAlthoughALaterSpecWaits() {
    ClusterFixture fixture = dbBecomesHealthy(webAndDb()).tasks("web", "1 running@b");
    var old = fixture.newestTask("web", 1);
    fixture.updateService("web", SpecModifier.image("web:2")).reconcile(UPDATE, SLOT.service());
    var released = fixture.service("web").revision();
    Dependency migration =
        new Dependency("migrate", Condition.SERVICE_COMPLETED_SUCCESSFULLY, true, false);

    fixture
        .updateService("web", SpecModifier.image("web:3"), SpecModifier.dependsOn(migration))
        .reportTask(old, TaskState.SHUTDOWN)
        .reconcile(RESTART, SLOT);

    assertThat(fixture.tasks("web")).containsExactly("1 shutdown@b -> shutdown", "1 pending");
    assertThat(fixture.newestTask("web", 1).revision()).isEqualTo(released);
  }

  @Test
  void tasksStartImmediatelyIfGateIsOpen() {
    ClusterFixture fixture = dbBecomesHealthy(webAndDb()).reconcile(REPLICATED, SLOT.service());
    assertThat(fixture.tasks("web")).containsExactly("1 pending");
  }

  @Test
  void restartsPreviouslyRunningTaskEvenIfDependencyIsUnhealthy() {
    ClusterFixture fixture = dbBecomesHealthy(webAndDb()).tasks("web", "1 running@b");
    fixture.reportTask(fixture.newestTask("db", 1), TaskState.FAILED);
    fixture.reportTask(fixture.newestTask("web", 1), TaskState.FAILED).reconcile(RESTART, SLOT);
    fixture.advanceTime(Duration.ofSeconds(5)).reconcile(RESTART, SLOT);
    assertThat(fixture.tasks("web")).containsExactly("1 failed@b -> shutdown", "1 pending");
  }

  @Test
  void replacementOfRejectedWaitingTaskAlsoWaits() {
    ClusterFixture fixture =
        webAndDb().tasks("web", "1 rejected@b -> ready").advanceTime(Duration.ofSeconds(5));
    fixture.reconcile(RESTART, SLOT).advanceTime(Duration.ofMinutes(1)).reconcile(RESTART, SLOT);
    assertThat(fixture.tasks("web"))
        .containsExactly("1 rejected@b -> shutdown", "1 pending -> ready");
  }

  @Test
  void updateDoesNotStartUntilGateOpens() {
    ClusterFixture fixture =
        dbBecomesHealthy(webAndDb())
            .tasks("web", "1 running@b")
            .updateService("db", SpecModifier.image("db:2"))
            .updateService("web", SpecModifier.image("web:2"), DEPENDS_ON_DB)
            .reconcile(UPDATE, SLOT.service());
    assertThat(fixture.tasks("web")).containsExactly("1 running@b");
    assertThat(fixture.waitReason(SLOT.service())).isEqualTo("update: " + WAIT_REASON);

    fixture.apply(
        new dev.skep.api.state.Mutation.SetDesiredState(
            fixture.newestTask("db", 1).id(), TaskState.SHUTDOWN));
    fixture.tasks("db", "1 running@a").reconcile(UPDATE, SLOT.service());

    assertThat(fixture.tasks("web"))
        .containsExactly("1 running@b -> shutdown", "1 pending -> ready");
    assertThat(fixture.waitReason(SLOT.service())).isEmpty();
  }

  @Test
  void failedTaskRestartsWithOldRevisionWhileGateIsClosed() {
    ClusterFixture fixture = dbBecomesHealthy(webAndDb()).tasks("web", "1 running@b");
    var earlier = fixture.service("web").revision();
    fixture
        .updateService("db", SpecModifier.image("db:2"))
        .updateService("web", SpecModifier.image("web:2"), DEPENDS_ON_DB)
        .reportTask(fixture.newestTask("web", 1), TaskState.FAILED)
        .reconcile(RESTART, SLOT);

    assertThat(fixture.newestTask("web", 1).revision()).isEqualTo(earlier);
    assertThat(fixture.tasks("web")).endsWith("1 pending -> ready");
    fixture.advanceTime(Duration.ofSeconds(5)).reconcile(RESTART, SLOT);
    assertThat(fixture.tasks("web")).endsWith("1 pending");
  }

  @Test
  void currentJobRunContinuesWhileNextRunWaitsForGate() {
    ClusterFixture fixture =
        ClusterFixture.nodes("a", "b")
            .service("db", 1)
            .tasks("db", "1 starting@a")
            .service("web", 1, SpecModifier.mode(new Mode.ReplicatedJob(1, 1)))
            .tasks("web", "0 rejected@b");
    SlotId slot = new SlotId(SLOT.service(), 0);
    var run = fixture.service("web").revision();
    fixture
        .updateService("web", SpecModifier.image("web:2"), DEPENDS_ON_DB)
        .reconcile(RESTART, slot);

    assertThat(fixture.tasks("web"))
        .containsExactly("0 rejected@b -> shutdown", "0 pending -> ready");
    assertThat(fixture.newestTask("web", 0).revision()).isEqualTo(run);
    fixture.advanceTime(Duration.ofSeconds(5)).reconcile(RESTART, slot);
    assertThat(fixture.tasks("web")).endsWith("0 pending");
  }
}
