package dev.skep.controllers.slots;

import static dev.skep.api.model.ServiceSpec.Dependency.Condition.SERVICE_COMPLETED_SUCCESSFULLY;
import static dev.skep.api.model.ServiceSpec.Dependency.Condition.SERVICE_HEALTHY;
import static dev.skep.api.model.ServiceSpec.Dependency.Condition.SERVICE_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.ServiceSpec.Dependency.Condition;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DependencyGateTest {

  private static ClusterFixture withDb(long replicas, SpecModifier... modifiers) {
    return ClusterFixture.nodes("a", "b").service("db", replicas, modifiers);
  }

  private static SpecModifier dependsOnDb(Condition condition) {
    return SpecModifier.dependsOn(new Dependency("db", condition, true, false));
  }

  private static ServiceRevision revision(ClusterFixture fixture, Service service) {
    return fixture.state().serviceRevision(service.revision()).orElseThrow();
  }

  private static String gateReason(ClusterFixture fixture) {
    Service web = fixture.service("web");
    return DependencyGate.of(fixture.state(), web, revision(fixture, web)).message();
  }

  @ParameterizedTest(name = "{0}, {1}: {2}")
  @CsvSource(
      delimiter = '|',
      value = {
        "SERVICE_STARTED | 1 pending | to start (0/2 tasks started)",
        "SERVICE_STARTED | 1 running@a | to start (1/2 tasks started)",
        "SERVICE_STARTED | 1 running@a, 2 starting@b | to start (1/2 tasks started)",
        "SERVICE_STARTED | 1 running@a, 2 running@b |",
        "SERVICE_HEALTHY | 1 running@a, 2 starting@b | to become healthy (1/2 tasks healthy)",
        "SERVICE_HEALTHY | 1 running@a, 2 failed@b | to become healthy (1/2 tasks healthy)",
        "SERVICE_HEALTHY | 1 running@a, 2 running@b -> shutdown | to become healthy (1/2 tasks"
            + " healthy)",
        "SERVICE_HEALTHY | 1 running@a, 2 running@b |",
        "SERVICE_HEALTHY | 1 running@a, 2 failed@b -> shutdown | to become healthy (1/2 tasks"
            + " healthy); task db.2 terminated in state failed and will not be restarted",
        "SERVICE_COMPLETED_SUCCESSFULLY | 1 running@a, 2 running@b | to complete successfully (0/2"
            + " tasks completed)",
        "SERVICE_COMPLETED_SUCCESSFULLY | 1 complete@a, 2 failed@b -> shutdown | to complete"
            + " successfully (1/2 tasks completed); task db.2 terminated in state failed and will"
            + " not be restarted",
        "SERVICE_COMPLETED_SUCCESSFULLY | 1 complete@a, 2 complete@b -> shutdown |",
      })
  void everySlotMustSatisfyCondition(Condition condition, String tasks, String reason) {
    ClusterFixture fixture =
        withDb(2).service("web", 1, dependsOnDb(condition)).tasks("db", tasks.split(", "));
    assertThat(gateReason(fixture))
        .isEqualTo(reason == null ? "" : "waiting for service db " + reason);
  }

  @Test
  void runningContainerCountsAsStartedBeforeItIsHealthy() {
    ClusterFixture fixture =
        withDb(1).service("web", 1, dependsOnDb(SERVICE_STARTED)).tasks("db", "1 starting@a");
    Task task = fixture.newestTask("db", 1);
    assertThat(gateReason(fixture)).isNotEmpty();

    Task.ContainerStatus container = new Task.ContainerStatus("c", 17, 0);
    fixture.apply(
        new Mutation.ReportTask(
            task.id(),
            task.node(),
            new Task.Status(
                TaskState.STARTING,
                Instant.EPOCH,
                "starting",
                "",
                container,
                List.of(),
                null,
                null)));

    assertThat(gateReason(fixture)).isEmpty();
  }

  @Test
  void completedTaskSatisfiesEveryConditionExceptHealthy() {
    ClusterFixture fixture =
        withDb(1).tasks("db", "1 running@a").service("web", 1, dependsOnDb(SERVICE_STARTED));
    fixture
        .reportTask(fixture.newestTask("db", 1), TaskState.COMPLETE)
        .tasks("db", "1 pending -> ready");
    assertThat(gateReason(fixture)).isEmpty();
    assertThat(
            gateReason(fixture.updateService("web", dependsOnDb(SERVICE_COMPLETED_SUCCESSFULLY))))
        .isEmpty();
    assertThat(gateReason(fixture.updateService("web", dependsOnDb(SERVICE_HEALTHY)))).isNotEmpty();
  }

  @Test
  void doesNotReportTerminatedTaskThatUpdateWillReplace() {
    ClusterFixture fixture =
        withDb(1)
            .tasks("db", "1 complete@a -> shutdown")
            .updateService("db", SpecModifier.image("db:2"))
            .service("web", 1, dependsOnDb(SERVICE_COMPLETED_SUCCESSFULLY));

    assertThat(gateReason(fixture))
        .isEqualTo("waiting for service db to complete successfully (0/1 tasks completed)");
  }

  @Test
  void taskOnDownNodeIsNotHealthy() {
    ClusterFixture fixture =
        withDb(1).service("web", 1, dependsOnDb(SERVICE_HEALTHY)).tasks("db", "1 running@a");
    assertThat(gateReason(fixture)).isEmpty();
    assertThat(gateReason(fixture.node("a", Node.State.DOWN))).isNotEmpty();
  }

  @Test
  void countsOnlyTasksWithCurrentSpecOfDependency() {
    ClusterFixture fixture =
        withDb(1)
            .tasks("db", "1 running@a")
            .updateService("db", SpecModifier.image("db:2"))
            .service("web", 1, dependsOnDb(SERVICE_HEALTHY));
    assertThat(gateReason(fixture))
        .isEqualTo("waiting for service db to become healthy (0/1 tasks healthy)");
  }

  @Test
  void reasonIncludesPausedUpdateOfDependency() {
    ClusterFixture fixture = withDb(1).service("web", 1, dependsOnDb(SERVICE_HEALTHY));
    UpdateStatus paused =
        UpdateStatus.updating(fixture.service("db").revision(), fixture.now(), 1)
            .paused(ReasonCode.TASK_FAILED.of(Samples.id("task"), ""));
    fixture.apply(new Mutation.ReportUpdate(Samples.id("db"), paused));
    assertThat(gateReason(fixture)).endsWith("healthy); " + paused.message());
  }

  @Test
  void waitsForMissingServiceOnlyIfRequired() {
    ClusterFixture fixture =
        ClusterFixture.nodes("a").service("web", 1, dependsOnDb(SERVICE_STARTED));
    assertThat(gateReason(fixture)).isEqualTo("waiting for service db, which does not exist");
    fixture.service(
        "lax", 1, SpecModifier.dependsOn(new Dependency("db", SERVICE_STARTED, false, false)));
    Service optionalDependent = fixture.service("lax");
    assertThat(
            DependencyGate.of(
                fixture.state(), optionalDependent, revision(fixture, optionalDependent)))
        .isEqualTo(DependencyGate.OPEN);
  }

  @Test
  void waitsForOptionalDependencyUntilItFailsPermanently() {
    SpecModifier optional =
        SpecModifier.dependsOn(new Dependency("db", SERVICE_HEALTHY, false, false));
    ClusterFixture fixture = withDb(1).service("web", 1, optional).tasks("db", "1 starting@a");
    assertThat(gateReason(fixture)).isNotEmpty();
    fixture.reportTask(fixture.newestTask("db", 1), TaskState.FAILED);
    assertThat(gateReason(fixture)).isNotEmpty();
    fixture.apply(
        new Mutation.SetDesiredState(fixture.newestTask("db", 1).id(), TaskState.SHUTDOWN));
    assertThat(gateReason(fixture)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"complete", "failed"})
  void waitsForUpdateOfOptionalDependency(String earlierRun) {
    Dependency optional = new Dependency("db", SERVICE_COMPLETED_SUCCESSFULLY, false, false);
    ClusterFixture fixture =
        withDb(1)
            .tasks("db", "1 " + earlierRun + "@a -> shutdown")
            .service("web", 1, SpecModifier.dependsOn(optional));
    assertThat(gateReason(fixture)).isEmpty();
    assertThat(gateReason(fixture.updateService("db", SpecModifier.image("db:2")))).isNotEmpty();
    assertThat(gateReason(fixture.tasks("db", "1 failed@a -> shutdown"))).isEmpty();
  }

  @Test
  void doesNotWaitForServiceWithZeroReplicas() {
    assertThat(gateReason(withDb(0).service("web", 1, dependsOnDb(SERVICE_HEALTHY)))).isEmpty();
  }

  @Test
  void waitsForGlobalServiceOnEveryEligibleNode() {
    ClusterFixture fixture =
        ClusterFixture.nodes("a", "b", "c")
            .node("c", Node.Availability.DRAIN)
            .service("db", 1, spec -> spec.withMode(new Mode.Global()))
            .service("web", 1, dependsOnDb(SERVICE_HEALTHY));
    assertThat(gateReason(fixture)).contains("0/2");
    fixture.tasks("db", "a running@a", "b starting@b", "c running@c -> shutdown");
    assertThat(gateReason(fixture)).contains("1/2");
    assertThat(gateReason(fixture.node("b", Node.Availability.DRAIN)))
        .as("a drained node counts while it still has a desired task")
        .contains("1/2");
    fixture.apply(new Mutation.SetDesiredState(taskOnNode(fixture, "b").id(), TaskState.SHUTDOWN));
    assertThat(gateReason(fixture)).isEmpty();
  }

  @Test
  void waitsForGlobalJobWithoutAnEligibleNodeUnlessItHasCompleted() {
    ClusterFixture fixture =
        ClusterFixture.nodes("a")
            .node("a", Node.Availability.DRAIN)
            .service("db", 1, spec -> spec.withMode(new Mode.GlobalJob()))
            .service("web", 1, dependsOnDb(Condition.SERVICE_COMPLETED_SUCCESSFULLY));
    assertThat(gateReason(fixture)).contains("0/1 tasks completed");

    assertThat(gateReason(fixture.tasks("db", "a complete@a -> shutdown"))).isEmpty();
  }

  private static Task taskOnNode(ClusterFixture fixture, String node) {
    return fixture.state().tasksOnNode(Samples.id(node)).findFirst().orElseThrow();
  }

  @Test
  void waitsForAllCompletionsOfJob() {
    ClusterFixture fixture =
        withDb(1, spec -> spec.withMode(new Mode.ReplicatedJob(1, 2)))
            .service("web", 1, dependsOnDb(SERVICE_COMPLETED_SUCCESSFULLY))
            .tasks("db", "1 complete@a");
    assertThat(gateReason(fixture)).contains("1/2");
    assertThat(gateReason(fixture.tasks("db", "2 complete@b"))).isEmpty();
  }

  @Test
  void reasonNamesFirstUnmetDependencyAndCountsOthers() {
    ClusterFixture fixture =
        withDb(1)
            .service(
                "web",
                1,
                SpecModifier.dependsOn(
                    new Dependency("db", SERVICE_HEALTHY, true, false),
                    new Dependency("queue", SERVICE_STARTED, true, false),
                    new Dependency("cache", SERVICE_STARTED, true, false)));
    assertThat(gateReason(fixture)).endsWith("tasks healthy); also waiting for 2 other services");
  }

  @Test
  void gateStaysOpenAfterTaskWasAllowedToStart() {
    ClusterFixture fixture =
        withDb(1)
            .service("web", 2, dependsOnDb(SERVICE_HEALTHY))
            .tasks("db", "1 running@a")
            .tasks("web", "1 pending");
    fixture.reportTask(fixture.newestTask("db", 1), TaskState.FAILED);
    assertThat(gateReason(fixture)).isEmpty();
    assertThat(
            gateReason(
                fixture.updateService(
                    "web", SpecModifier.replicas(3), dependsOnDb(SERVICE_HEALTHY))))
        .isEmpty();
    assertThat(
            gateReason(
                fixture.updateService(
                    "web", SpecModifier.image("web:2"), dependsOnDb(SERVICE_HEALTHY))))
        .as("a new task configuration closes the gate again")
        .isNotEmpty();
  }

  @Test
  void updateInProgressDoesNotWaitForDependencies() {
    ClusterFixture fixture = withDb(1).service("web", 1, dependsOnDb(SERVICE_HEALTHY));
    fixture.apply(
        new Mutation.ReportUpdate(
            Samples.id("web"),
            UpdateStatus.updating(fixture.service("web").revision(), fixture.now(), 1)));
    assertThat(gateReason(fixture)).isEmpty();
  }

  @Test
  void rollbackDoesNotWaitForDependencies() {
    ClusterFixture fixture = withDb(1).service("web", 1, dependsOnDb(SERVICE_HEALTHY));
    assertThat(gateReason(fixture)).isNotEmpty();
    fixture.apply(
        new Mutation.ReportUpdate(
            Samples.id("web"),
            UpdateStatus.rollingBack(
                fixture.service("web").revision(),
                fixture.now(),
                ReasonCode.ROLLBACK_REQUESTED.of())));
    assertThat(gateReason(fixture)).isEmpty();
  }
}
