package dev.skep.agent.task;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.task.ObservedContainer.Absent;
import dev.skep.agent.task.ObservedContainer.Created;
import dev.skep.agent.task.ObservedContainer.Exited;
import dev.skep.agent.task.ObservedContainer.Health;
import dev.skep.agent.task.ObservedContainer.Running;
import dev.skep.agent.task.TaskContext.Failure;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Task;
import dev.skep.api.model.Task.ContainerStatus;
import dev.skep.api.model.Task.HostPort;
import dev.skep.api.model.Task.Status;
import dev.skep.api.value.Protocol;
import dev.skep.api.value.TaskState;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

class TaskStateMachineTest {
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
  private static final Duration GRACE = Duration.ofSeconds(10);
  private static final ObservedContainer ABSENT = new Absent();
  private static final ObservedContainer CREATED = new Created("c1", "");
  private static final ObservedContainer RUNNING = running(Health.NONE);

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void choosesNextAction(Case example) {
    assertThat(describe(TaskStateMachine.next(example.context().build(), NOW)))
        .isEqualTo(example.expected());
  }

  private static Status nextReport(Builder task, Instant time) {
    Status status = ((TaskAction.Report) TaskStateMachine.next(task.build(), time)).status();
    task.reported(status);
    return status;
  }

  @ParameterizedTest
  @EnumSource(names = {"READY", "STARTING"})
  void holdBecomesTheWaitReasonAfterTwoSeconds(TaskState state) {
    Builder task = at(state).observed(CREATED).hold("the watchdog is starting");

    assertThat(nextReport(task, NOW).waitReason()).isEmpty();
    assertThat(TaskStateMachine.next(task.build(), NOW.plusSeconds(1)))
        .isInstanceOf(TaskAction.Idle.class);
    assertThat(nextReport(task, NOW.plusSeconds(2)).waitReason())
        .contains(ReasonCode.START_DELAYED.of("the watchdog is starting"));
    assertThat(nextReport(task.hold("no lease"), NOW.plusSeconds(3)).waitReason())
        .contains(ReasonCode.START_DELAYED.of("no lease"));
  }

  @Test
  void waitReasonEndsBeforeTheContainerIsCreated() {
    Builder task = at(TaskState.PREPARING).waitingFor("secret db");
    Instant later = NOW.plusSeconds(2);
    nextReport(task, NOW);

    assertThat(TaskStateMachine.next(task.build(), NOW)).isEqualTo(new TaskAction.Idle(later));
    assertThat(nextReport(task, later).waitReason())
        .contains(ReasonCode.START_DELAYED.of("waiting for secret db"));
    assertThat(nextReport(task.waitingFor(""), later).waitReason()).isEmpty();
    assertThat(TaskStateMachine.next(task.build(), later)).isEqualTo(new TaskAction.Create());
  }

  static Stream<Case> choosesNextAction() {
    return Stream.of(
        // Startup.
        of("a new task is accepted", at(TaskState.ASSIGNED), "report accepted 'accepted'"),
        of(
            "an accepted task starts preparing",
            at(TaskState.ACCEPTED),
            "report preparing 'preparing'"),
        of("a preparing task creates its container", at(TaskState.PREPARING), "create"),
        of(
            "a preparing task waits for its secrets",
            at(TaskState.PREPARING).waitingFor("secret db"),
            "report preparing 'waiting for secret db'"),
        of(
            "a task is ready once its container is created",
            at(TaskState.PREPARING).observed(CREATED),
            "report ready 'prepared'"),
        of(
            "a ready task waits while its desired state is ready",
            at(TaskState.READY).observed(CREATED).goal(TaskGoal.PREPARE),
            "idle"),
        of(
            "a ready task proceeds when its desired state is running",
            at(TaskState.READY).observed(CREATED),
            "report starting 'starting'"),
        of(
            "a starting task starts its container",
            at(TaskState.STARTING).observed(CREATED),
            "start"),
        of(
            "a task is running once its container has started",
            at(TaskState.STARTING).observed(RUNNING),
            "report running 'started'"),
        of(
            "a task with a health check is starting until it is healthy",
            at(TaskState.STARTING).observed(running(Health.STARTING)).message("starting"),
            "report starting 'starting'"),
        of(
            "a task with a health check is running once it is healthy",
            at(TaskState.STARTING).observed(running(Health.HEALTHY)),
            "report running 'started'"),
        // Container exits.
        of(
            "exit code 0 completes the task",
            at(TaskState.RUNNING).observed(exited(0)),
            "report complete 'finished'"),
        of(
            "a non-zero exit code fails the task",
            at(TaskState.RUNNING).observed(exited(3)),
            "report failed 'started': task: non-zero exit (3)"),
        of(
            "the error includes the engine's reason",
            at(TaskState.RUNNING)
                .observed(
                    new Exited("c1", 137, Health.NONE, "out of memory", null, true, List.of())),
            "report failed 'started': task: non-zero exit (137): out of memory"),
        of(
            "an unhealthy container is stopped",
            at(TaskState.RUNNING).observed(running(Health.UNHEALTHY)),
            "signal"),
        of(
            "a container that never became healthy is stopped",
            at(TaskState.STARTING).observed(running(Health.UNHEALTHY)),
            "signal"),
        of(
            "an unhealthy task fails regardless of its exit code",
            at(TaskState.RUNNING).observed(new Exited("c1", 0, Health.UNHEALTHY, "", null)),
            "report failed 'started': task: unhealthy container"),
        of(
            "a running task fails if its container is removed externally",
            at(TaskState.RUNNING),
            "report failed 'running': task: the container was removed externally"),
        of(
            "a starting task whose container never started is recreated",
            at(TaskState.STARTING).neverStarted(),
            "create"),
        of(
            "a starting task whose container may have run is not recreated",
            at(TaskState.STARTING),
            "report failed 'starting': task: the container was removed externally"),
        of(
            "a ready task whose container never started is recreated",
            at(TaskState.READY).neverStarted(),
            "create"),
        of(
            "the removal of a container that never started is not a shutdown error",
            at(TaskState.READY).neverStarted().goal(TaskGoal.STOP),
            "report shutdown 'shutdown'"),
        of(
            "a recreated container that may be incomplete is removed",
            at(TaskState.READY).observedAndReported().observed(new Created("c2", "")).found(),
            "remove"),
        of(
            "a starting task reports why its health check has not passed",
            at(TaskState.STARTING).observed(running(Health.STARTING)).healthCheckMessage("waiting"),
            "report starting 'waiting'"),
        of(
            "a ready task is rejected if an earlier agent may have started its removed container",
            at(TaskState.READY),
            "report rejected 'ready': task: the container was removed externally"),
        of(
            "a running task fails if its container is replaced externally",
            at(TaskState.RUNNING).observed(CREATED),
            "report failed 'running': task: the container was replaced externally"),
        // Errors.
        of(
            "an error before the start rejects the task",
            at(TaskState.PREPARING).failure("No such image: x:1", ""),
            "report rejected 'preparing': No such image: x:1"),
        of(
            "a rejection includes additional details as its message",
            at(TaskState.PREPARING).failure("No such image: x:1", "failed to pull x:1: denied"),
            "report rejected 'failed to pull x:1: denied': No such image: x:1"),
        of(
            "an error during the start fails the task",
            at(TaskState.STARTING).observed(CREATED).failure("starting container failed: x", ""),
            "report failed 'starting': starting container failed: x"),
        of(
            "a start error under a previous agent fails the task",
            at(TaskState.ASSIGNED).observed(new Created("c1", "no such file")).found(),
            "report failed 'starting': starting container failed: no such file"),
        of(
            "a container that runs despite a start error is stopped first",
            at(TaskState.STARTING).observed(RUNNING).failure("starting container failed: x", ""),
            "signal"),
        // Adoption.
        of(
            "an adopted running container is reported as running",
            at(TaskState.ASSIGNED).observed(RUNNING),
            "report running 'started'"),
        of(
            "an adopted container with a pending health check is reported as starting",
            at(TaskState.ASSIGNED).observed(running(Health.STARTING)),
            "report starting 'starting'"),
        of(
            "an adopted created container is recreated because it may be missing a network",
            at(TaskState.ASSIGNED).observed(CREATED).found(),
            "remove"),
        of(
            "a container is recreated if the engine connection was lost during its creation",
            at(TaskState.PREPARING).observed(CREATED).found(),
            "remove"),
        of(
            "the created container of a ready task is kept",
            at(TaskState.READY).observed(CREATED).found().goal(TaskGoal.PREPARE),
            "idle"),
        of(
            "an adopted exited container is reported as terminated",
            at(TaskState.ASSIGNED).observed(exited(3)),
            "report failed 'started': task: non-zero exit (3)"),
        of(
            "a running task that has been reported needs no action",
            at(TaskState.RUNNING).observedAndReported(),
            "idle"),
        // Shutdown.
        of(
            "a task that must stop is sent the stop signal",
            at(TaskState.RUNNING).observed(RUNNING).goal(TaskGoal.STOP),
            "signal"),
        of(
            "a signaled task is given its grace period",
            at(TaskState.RUNNING)
                .observed(RUNNING)
                .goal(TaskGoal.STOP)
                .signaled(NOW.minusMillis(9_999)),
            "idle until 2026-01-01T00:00:00.001Z"),
        of(
            "a signaled task is killed when its grace period ends",
            at(TaskState.RUNNING).observed(RUNNING).goal(TaskGoal.STOP).signaled(NOW.minus(GRACE)),
            "kill"),
        of(
            "a signaled task that exits is shut down regardless of its exit code",
            at(TaskState.RUNNING).observed(exited(143)).goal(TaskGoal.STOP).signaled(NOW),
            "report shutdown 'shutdown'"),
        of(
            "a task killed after its grace period is shut down without an error",
            at(TaskState.RUNNING).observed(exited(137)).goal(TaskGoal.STOP).signaled(NOW),
            "report shutdown 'shutdown'"),
        of(
            "an OOM kill during shutdown is reported",
            at(TaskState.RUNNING)
                .observed(
                    new Exited("c1", 137, Health.NONE, "out of memory", null, true, List.of()))
                .goal(TaskGoal.STOP)
                .signaled(NOW),
            "report shutdown 'shutdown': task: non-zero exit (137): out of memory"),
        of(
            "a non-zero exit before the stop signal is reported",
            at(TaskState.RUNNING).observed(exited(255)).goal(TaskGoal.STOP),
            "report shutdown 'shutdown': task: non-zero exit (255)"),
        of(
            "an unhealthy exit before the stop signal is reported",
            at(TaskState.RUNNING)
                .observed(new Exited("c1", 0, Health.UNHEALTHY, "", null))
                .goal(TaskGoal.STOP),
            "report shutdown 'shutdown': task: unhealthy container"),
        of(
            "a start error before the stop signal is reported",
            at(TaskState.STARTING).observed(new Created("c1", "no such file")).goal(TaskGoal.STOP),
            "report shutdown 'shutdown': starting container failed: no such file"),
        of(
            "a container removal before the stop signal is reported",
            at(TaskState.RUNNING).goal(TaskGoal.STOP),
            "report shutdown 'shutdown': task: the container was removed externally"),
        of(
            "a successful exit before the stop signal is not an error",
            at(TaskState.RUNNING).observed(exited(0)).goal(TaskGoal.STOP),
            "report shutdown 'shutdown'"),
        of(
            "a task that never started is shut down immediately",
            at(TaskState.PREPARING).goal(TaskGoal.STOP),
            "report shutdown 'shutdown'"),
        of(
            "a shut-down task has its files removed but keeps its container",
            at(TaskState.SHUTDOWN).observed(exited(143)).goal(TaskGoal.STOP),
            "removefiles"),
        of(
            "a shut-down task needs no action once its files are removed",
            at(TaskState.SHUTDOWN).observed(exited(143)).goal(TaskGoal.STOP).filesRemoved(),
            "idle"),
        // Terminated tasks.
        of(
            "a terminated task stays terminated",
            at(TaskState.COMPLETE).observed(exited(0)).filesRemoved(),
            "idle"),
        of(
            "a terminated task stays terminated without its container",
            at(TaskState.COMPLETE).observed(ABSENT).filesRemoved(),
            "idle"),
        of(
            "the running container of a terminated task is stopped",
            at(TaskState.FAILED).observed(RUNNING).filesRemoved(),
            "signal"),
        // Removal.
        of(
            "the running container of an unassigned task is stopped",
            at(TaskState.RUNNING).observed(RUNNING).goal(TaskGoal.DISCARD),
            "signal"),
        of(
            "the exited container of an unassigned task is removed",
            at(TaskState.RUNNING).observed(exited(0)).goal(TaskGoal.DISCARD),
            "remove"),
        of(
            "the created container of an unassigned task is removed",
            at(TaskState.READY).observed(CREATED).goal(TaskGoal.DISCARD),
            "remove"),
        of(
            "the files of an unassigned task are removed after its container",
            at(TaskState.RUNNING).goal(TaskGoal.DISCARD),
            "removefiles"),
        of(
            "an unassigned task is forgotten after cleanup",
            at(TaskState.RUNNING).goal(TaskGoal.DISCARD).filesRemoved(),
            "stoptracking"),
        // After a reboot without managers.
        of(
            "the exited container of an interrupted task is removed",
            at(TaskState.ASSIGNED).observed(exited(255)).interrupted(),
            "remove"),
        of(
            "the created container of an interrupted task is removed because its files are lost",
            at(TaskState.ASSIGNED).observed(CREATED).interrupted(),
            "remove"),
        of(
            "an interrupted task without a container starts over",
            at(TaskState.ASSIGNED).interrupted(),
            "report accepted 'accepted'"));
  }

  @Test
  void statusIncludesContainerAndPorts() {
    List<HostPort> ports = List.of(new HostPort(Protocol.TCP, 32768, 80));
    ObservedContainer observed = new Running("c1", 4711, Health.NONE, ports);

    TaskAction action =
        TaskStateMachine.next(at(TaskState.STARTING).observed(observed).build(), NOW);

    assertThat(action)
        .isEqualTo(
            new TaskAction.Report(
                new Status(
                    TaskState.RUNNING,
                    NOW,
                    "started",
                    "",
                    new ContainerStatus("c1", 4711, 0),
                    ports,
                    null,
                    null)));
  }

  @Test
  void slowHealthCheckIsReportedAsTheCause() {
    Builder starting = at(TaskState.STARTING).observed(running(Health.STARTING));

    TaskAction action = TaskStateMachine.next(starting.healthCheckMessage("slow").build(), NOW);

    assertThat(action)
        .isInstanceOfSatisfying(
            TaskAction.Report.class,
            report -> assertThat(report.status().awaitsHealthCheck()).isTrue());
  }

  @Test
  void probableOutOfMemoryKillIsReportedAsTheCause() {
    ObservedContainer killed = exited(137).withMemoryLimit(16 << 20);

    TaskAction action = TaskStateMachine.next(at(TaskState.RUNNING).observed(killed).build(), NOW);

    assertThat(action)
        .isInstanceOfSatisfying(
            TaskAction.Report.class,
            report ->
                assertThat(report.status().cause()).isEqualTo(Task.StatusCause.OUT_OF_MEMORY));
  }

  @Test
  void statusIncludesExitCode() {
    TaskAction action =
        TaskStateMachine.next(at(TaskState.RUNNING).observed(exited(3)).build(), NOW);

    assertThat(action)
        .isInstanceOfSatisfying(
            TaskAction.Report.class,
            report ->
                assertThat(report.status().container()).isEqualTo(new ContainerStatus("c1", 0, 3)));
  }

  @ParameterizedTest
  @EnumSource(TaskState.class)
  void mapsEveryDesiredStateToGoal(TaskState desired) {
    TaskGoal expected =
        switch (desired) {
          case NEW, PENDING, ASSIGNED, ACCEPTED, PREPARING, READY -> TaskGoal.PREPARE;
          case STARTING, RUNNING, COMPLETE -> TaskGoal.RUN;
          case SHUTDOWN, FAILED, REJECTED, REMOVE, ORPHANED -> TaskGoal.STOP;
        };
    assertThat(TaskGoal.of(desired)).isEqualTo(expected);
  }

  @Test
  void convergesFromEveryStateWithoutRegressing() {
    for (TaskGoal goal : TaskGoal.values()) {
      for (TaskState state : TaskState.values()) {
        for (ObservedContainer observed : allObservations()) {
          for (boolean interrupted : new boolean[] {false, true}) {
            Builder start = at(state).observed(observed).goal(goal);
            runUntilIdle(interrupted ? start.interrupted() : start);
            runUntilIdle(at(state).observed(observed).goal(goal).found());
          }
        }
      }
    }
  }

  /**
   * Runs the state machine until it is idle, simulating a runtime that completes every action
   * immediately.
   */
  private static void runUntilIdle(Builder context) {
    Instant now = NOW;
    List<String> steps = new ArrayList<>();
    while (true) {
      assertThat(steps).as("steps").hasSizeLessThan(16);
      TaskState before = context.reached.state();
      TaskAction action = TaskStateMachine.next(context.build(), now);
      steps.add(describe(action));
      switch (action) {
        case TaskAction.Report report -> {
          assertThat(report.status().state()).as("after %s", steps).isGreaterThanOrEqualTo(before);
          context.reached = report.status();
        }
        case TaskAction.Create ignored -> {
          context.observed(CREATED);
          context.interrupted = false;
          context.found = false;
          context.filesRemoved = false;
        }
        case TaskAction.Start ignored -> context.observed(RUNNING);
        case TaskAction.Signal ignored -> context.signaled = now;
        case TaskAction.Kill ignored -> context.observed(exited(137));
        case TaskAction.Remove ignored -> context.observed(ABSENT);
        case TaskAction.RemoveFiles ignored -> context.filesRemoved = true;
        case TaskAction.StopTracking ignored -> {
          return;
        }
        case TaskAction.Idle idle -> {
          if (idle.until() == null) {
            return;
          }
          now = idle.until();
        }
      }
    }
  }

  private static List<ObservedContainer> allObservations() {
    List<ObservedContainer> all = new ArrayList<>();
    all.add(ABSENT);
    all.add(CREATED);
    all.add(new Created("c1", "no such file"));
    for (Health health : Health.values()) {
      all.add(running(health));
      all.add(new Exited("c1", 0, health, "", null));
      all.add(new Exited("c1", 1, health, "", null));
    }
    return all;
  }

  private static ObservedContainer running(Health health) {
    return new Running("c1", 1, health, List.of());
  }

  private static ObservedContainer exited(int exitCode) {
    return new Exited("c1", exitCode, Health.NONE, "", null);
  }

  private static Builder at(TaskState reached) {
    return new Builder(reached);
  }

  private static Case of(String name, Builder context, String expected) {
    return new Case(name, context, expected);
  }

  private static String describe(TaskAction action) {
    return switch (action) {
      case TaskAction.Report report -> {
        Status status = report.status();
        String text = "report " + status.state().wireName() + " '" + status.message() + "'";
        yield status.error().isEmpty() ? text : text + ": " + status.error();
      }
      case TaskAction.Idle idle -> idle.until() == null ? "idle" : "idle until " + idle.until();
      default -> action.getClass().getSimpleName().toLowerCase(java.util.Locale.ROOT);
    };
  }

  record Case(String name, Builder context, String expected) {
    @Override
    public String toString() {
      return name;
    }
  }

  private static final class Builder {
    private TaskGoal goal = TaskGoal.RUN;
    private Status reached;
    private ObservedContainer observed = ABSENT;
    private @Nullable Failure failure;
    private String waitingFor = "";
    private @Nullable Instant signaled;
    private boolean interrupted;
    private boolean found;
    private boolean neverStarted;
    private String healthCheckMessage = "";
    private boolean filesRemoved;
    private String holdReason = "";

    Builder(TaskState state) {
      reached = Status.of(state, state.wireName());
    }

    Builder goal(TaskGoal value) {
      goal = value;
      return this;
    }

    Builder message(String value) {
      reached = Status.of(reached.state(), value);
      return this;
    }

    Builder observed(ObservedContainer value) {
      observed = value;
      return this;
    }

    Builder observedAndReported() {
      reached =
          new Status(
              reached.state(),
              NOW,
              "started",
              "",
              new ContainerStatus("c1", 1, 0),
              List.of(),
              null,
              null);
      observed = RUNNING;
      return this;
    }

    Builder failure(String error, String note) {
      failure = new Failure(error, note);
      return this;
    }

    Builder waitingFor(String value) {
      waitingFor = value;
      return this;
    }

    Builder signaled(Instant value) {
      signaled = value;
      return this;
    }

    Builder interrupted() {
      interrupted = true;
      return this;
    }

    Builder neverStarted() {
      neverStarted = true;
      return this;
    }

    Builder healthCheckMessage(String value) {
      healthCheckMessage = value;
      return this;
    }

    Builder found() {
      found = true;
      return this;
    }

    Builder filesRemoved() {
      filesRemoved = true;
      return this;
    }

    Builder hold(String reason) {
      holdReason = reason;
      return this;
    }

    Builder reported(Status status) {
      reached = status;
      return this;
    }

    TaskContext build() {
      return new TaskContext(
          goal,
          reached,
          observed,
          failure,
          waitingFor,
          signaled,
          GRACE,
          interrupted,
          found,
          neverStarted,
          healthCheckMessage,
          filesRemoved,
          holdReason,
          "",
          false,
          "",
          false,
          null,
          0,
          LifecycleStatus.NONE);
    }
  }
}
