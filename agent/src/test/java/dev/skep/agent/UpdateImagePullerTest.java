package dev.skep.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.agent.FaultyRuntime.Behavior;
import dev.skep.agent.fencing.LeaseManager;
import dev.skep.agent.runtime.RegistryCredentials;
import dev.skep.agent.timing.ExecutionContext;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.EngineOptions.PullPolicy;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SessionMessage.Payload;
import dev.skep.api.wire.agent.SessionMessage.PullReport;
import dev.skep.api.wire.agent.SessionMessage.PullResult;
import dev.skep.api.wire.agent.SessionMessage.RequestedPulls;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;

class UpdateImagePullerTest {
  private final SimulatedNode node = new SimulatedNode();
  private final AssignedTask task = Tasks.task(1, container -> container.image("web:2"));
  private final AssignedTask template = task.withId(new Id(9, 9)).withSlot(0);

  private void request(AssignedTask... templates) {
    node.agent.onRequestedPulls(new RequestedPulls(List.of(templates), List.of()));
  }

  private List<String> reportedErrors() {
    return AgentReports.poll(node.agent, PullReport.class)
        .map(PullReport::results)
        .orElse(List.of())
        .stream()
        .map(PullResult::error)
        .toList();
  }

  @Test
  void pullsOnceWithCredentialsAndRepeatsResultForNewLeader() {
    node.runtime.missingImages.add("web:2");
    Payload login = new Payload("login", Bytes.utf8("token"));
    node.agent.onRequestedPulls(
        new RequestedPulls(
            List.of(template.withLogins(List.of(new AssignedTask.Login("login", "a login")))),
            List.of(login)));
    assertThat(reportedErrors()).containsExactly("");
    assertThat(reportedErrors()).isEmpty();

    request(template);

    assertThat(reportedErrors()).containsExactly("");
    assertThat(node.runtime.pulls)
        .containsExactly(List.of(new RegistryCredentials(login.content(), "a login")));
  }

  @Test
  void tasksSkipRegistryOnlyDuringUpdate() {
    request(template);
    node.agent.assign(Tasks.fullAssignment(task));
    assertThat(node.state(task)).isEqualTo("running");
    assertThat(node.runtime.pulls).hasSize(1);

    request();
    node.agent.assign(Tasks.incrementalAssignment(2, task.withId(new Id(8, 8))));

    assertThat(node.runtime.pulls).hasSize(2);
  }

  @Test
  void reportsRegistryErrorOnlyIfImageIsMissing() {
    node.runtime.pullError = "access denied";
    request(template);
    assertThat(reportedErrors()).containsExactly("");

    node.runtime.missingImages.add("web:2");
    request(template.withId(new Id(8, 8)));
    assertThat(reportedErrors()).containsExactly("access denied");
  }

  @Test
  void failedPullIsRepeatedWhileItIsRequested() {
    node.runtime.missingImages.add("web:2");
    node.runtime.pullError = "access denied";
    request(template);
    assertThat(reportedErrors()).containsExactly("access denied");

    node.advance(Duration.ofMinutes(10));
    assertThat(node.runtime.pulls).hasSize(4);
    assertThat(reportedErrors()).isEmpty();

    node.runtime.pullError = "";
    node.advance(Duration.ofMinutes(10));
    assertThat(reportedErrors()).containsExactly("");
  }

  @Test
  void prunedImageIsPulledAgainWhileItIsRequested() {
    request(template);
    node.advance(Duration.ofMinutes(10));
    assertThat(node.runtime.pulls).hasSize(1);

    node.runtime.missingImages.add("web:2");
    node.advance(Duration.ofMinutes(1));
    assertThat(node.runtime.pulls).hasSize(2);

    request();
    node.runtime.missingImages.add("web:2");
    node.advance(Duration.ofMinutes(10));
    assertThat(node.runtime.pulls).hasSize(2);
  }

  @Test
  void taskWithoutItsImageReportsTheCause() {
    node.runtime.missingImages.add("web:2");
    node.runtime.pullError = "access denied";

    node.agent.assign(Tasks.fullAssignment(task));

    assertThat(node.status(task).error()).isEqualTo("No such image: web:2 (access denied)");
    assertThat(node.status(task).cause()).isEqualTo(Task.StatusCause.IMAGE_UNAVAILABLE);
  }

  @Test
  void taskRunsIfAnotherPullCompletesRightAfterItsCreationFailed() {
    AssignedTask pinned =
        Tasks.task(1, container -> container.image("web:2@sha256:" + "a".repeat(64)));
    node.runtime.creationsWithoutImage.set(1);

    node.agent.assign(Tasks.fullAssignment(pinned));

    assertThat(node.state(pinned)).isEqualTo("running");
  }

  @Test
  void taskRunsIfItsPullFailsAndAnotherCompletesLate() {
    node.runtime.pullError = "locked";
    node.runtime.creationsWithoutImage.set(1);

    node.agent.assign(Tasks.fullAssignment(task));

    assertThat(node.state(task)).isEqualTo("running");
  }

  @Test
  void taskPullsAgainIfItsImageIsPrunedBeforeTheCreation() {
    node.runtime.creationsWithoutImage.set(2);

    node.agent.assign(Tasks.fullAssignment(task));

    assertThat(node.state(task)).isEqualTo("running");
    assertThat(node.runtime.pulls).hasSize(3);
  }

  @Test
  void taskIsRejectedIfItsImageKeepsDisappearing() {
    node.runtime.creationsWithoutImage.set(Integer.MAX_VALUE);

    node.agent.assign(Tasks.fullAssignment(task));

    assertThat(node.status(task).error()).isEqualTo("No such image: web:2");
    assertThat(node.status(task).cause()).isEqualTo(Task.StatusCause.IMAGE_UNAVAILABLE);
    assertThat(node.runtime.pulls).hasSize(3);
  }

  @Test
  void pullPolicyNeverOnlyChecksForImage() {
    node.runtime.missingImages.add("web:2");
    var container = template.spec().container();
    request(
        template.withContainer(
            container.toBuilder().engine(container.engine().withPull(PullPolicy.NEVER)).build()));

    assertThat(reportedErrors()).containsExactly("No such image: web:2 (check 'pull_policy')");
    assertThat(node.runtime.pulls).isEmpty();
  }

  @Test
  void endlessPullsOfOneStackDoNotDelayAnotherAndAreNamedByTheTasksThatWait() {
    Behavior endlessPull = new Behavior("", "", false, false, true);
    Map<String, String> slow = Map.of(Stack.NAMESPACE_LABEL, "slow");
    FaultyRuntime runtime =
        new FaultyRuntime(
            pulled -> pulled.serviceLabels().equals(slow) ? endlessPull : Behavior.DEFAULT);
    runtime.missingImages.addAll(List.of("web:2", "web:3"));
    AssignedTask other = Tasks.task(2, container -> container.image("web:3"));
    AssignedTask waiting = task.withServiceLabels(slow);
    InstantSource clock = InstantSource.system();
    ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    StatusOutbox outbox = new StatusOutbox(() -> {});
    Map<Id, Task.Status> reported = new ConcurrentHashMap<>();
    try (Agent agent =
        new Agent(
            new Agent.Settings(Duration.ofMinutes(1), Duration.ofMinutes(1), 1, 1, 0, 0),
            runtime,
            AssignmentCache.none(),
            outbox,
            new ExecutionContext(clock, (_, _) -> {}, threads),
            LeaseManager.withoutWatchdog(clock::millis),
            new FakeDataPlane())) {
      agent.onRequestedPulls(
          new RequestedPulls(List.of(template.withServiceLabels(slow)), List.of()));
      await().atMost(Duration.ofMinutes(1)).until(() -> runtime.pulls.size() == 1);

      agent.assign(Tasks.fullAssignment(waiting, other));

      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() -> {
            outbox.poll().stream()
                .flatMap(batch -> batch.tasks().stream())
                .forEach(report -> reported.put(report.task(), report.status()));
            assertThat(reported.values())
                .map(status -> status.waitReason().map(Reason::message).orElse(status.message()))
                .containsExactlyInAnyOrder(
                    "started", "waiting for the node's image pulls for stack slow");
          });
    } finally {
      threads.shutdownNow();
    }
  }

  @Test
  void supersededPullIsCanceledAndReleasesItsPermit() {
    Behavior endlessPull = new Behavior("", "", false, false, true);
    FaultyRuntime runtime =
        new FaultyRuntime(pulled -> pulled.equals(template) ? endlessPull : Behavior.DEFAULT);
    AssignedTask fix = Tasks.task(2, container -> container.image("web:3"));
    runtime.missingImages.add("web:3");
    InstantSource clock = InstantSource.system();
    ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    try (Agent agent =
        new Agent(
            new Agent.Settings(Duration.ofMinutes(1), Duration.ofMinutes(1), 1, 1, 0, 0),
            runtime,
            AssignmentCache.none(),
            new StatusOutbox(() -> {}),
            new ExecutionContext(clock, (_, _) -> {}, threads),
            LeaseManager.withoutWatchdog(clock::millis),
            new FakeDataPlane())) {
      agent.onRequestedPulls(new RequestedPulls(List.of(template), List.of()));
      await().atMost(Duration.ofMinutes(1)).until(() -> runtime.pulls.size() == 1);

      agent.onRequestedPulls(new RequestedPulls(List.of(fix), List.of()));

      assertThat(
              await()
                  .atMost(Duration.ofMinutes(1))
                  .until(() -> AgentReports.poll(agent, PullReport.class), Optional::isPresent))
          .contains(new PullReport(List.of(new PullResult(fix.id(), fix.service(), ""))));
    } finally {
      threads.shutdownNow();
    }
  }

  @Test
  void unexpectedErrorIsReportedWithoutItsMessage() {
    node.runtime.beforePull =
        () -> {
          throw new IllegalStateException("hunter2");
        };
    node.runtime.missingImages.add("web:2");

    request(template);

    assertThat(reportedErrors())
        .containsExactly("internal agent error (IllegalStateException); see the node's daemon log");
  }

  @Test
  void retriesAfterEngineOutage() {
    node.runtime.setOutage(true);
    request(template);
    assertThat(reportedErrors()).isEmpty();

    node.runtime.setOutage(false);
    node.advance(Duration.ofSeconds(2));

    assertThat(reportedErrors()).containsExactly("");
  }

  @Test
  void missingSourceOfABindMountIsReportedUntilItExists() {
    List<Mount> mounts =
        List.of(
            Mount.of(Mount.Type.VOLUME, "data", "/data", false),
            Mount.of(Mount.Type.BIND, "/srv/{{.Task.Slot}}", "/slot", true),
            Mount.of(Mount.Type.BIND, "/srv/keys", "/keys", true));
    mounts.forEach(mount -> node.runtime.missingPaths.add(mount.source()));

    request(Tasks.task(9, container -> container.mounts(mounts)));
    assertThat(AgentReports.poll(node.agent, PullReport.class).orElseThrow().results())
        .extracting(PullResult::missingPath)
        .containsExactly("/srv/keys");

    node.runtime.missingPaths.remove("/srv/keys");
    node.advance(Duration.ofMinutes(1));
    assertThat(AgentReports.poll(node.agent, PullReport.class).orElseThrow().results())
        .extracting(PullResult::missingPath)
        .containsExactly("");
  }
}
