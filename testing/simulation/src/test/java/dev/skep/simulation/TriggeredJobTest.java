package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.admission.service.JobAdmission;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.JobHistory.Run;
import dev.skep.api.model.JobHistory.State;
import dev.skep.api.model.JobSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.state.ApplyResult;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.codec.StoreCodec;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.gc.TaskGcController;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.service.JobController;
import dev.skep.controllers.service.TriggeredJobController;
import dev.skep.controllers.task.RestartController;
import dev.skep.controllers.task.SchedulerController;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Test;

/** Tests admission and the controllers of a triggered job together, without faults. */
class TriggeredJobTest {
  private static final Instant START = Instant.parse("2028-05-01T10:05:00Z");
  private static final JobSpec HOURLY = JobSpec.DEFAULTS.withCron("0 * * * *");
  private static final Node NODE = Samples.node("n1");

  private ClusterState state = ClusterState.EMPTY;
  private Instant now = START;
  private int transactions;

  static ServiceSpec spec(String name, JobSpec job, int retries) {
    ServiceSpec spec = Samples.spec(name, 1);
    RestartPolicy restart =
        new RestartPolicy(
            retries == 0 ? RestartPolicy.Condition.NONE : RestartPolicy.Condition.ON_FAILURE,
            Duration.ZERO,
            retries,
            Duration.ZERO);
    return spec.withMode(new ServiceSpec.Mode.ReplicatedJob(0, 0))
        .withTask(spec.task().withRestart(restart))
        .withJob(job);
  }

  private void create(JobSpec job, int retries) {
    commit(new Mutation.Put(Samples.cluster()), new Mutation.Put(NODE));
    request((s, r) -> ServiceAdmission.create(s, r, spec("job", job, retries)));
  }

  private void update(ServiceSpec spec) {
    request((s, r) -> ServiceAdmission.update(s, r, "job", _ -> spec));
  }

  private Id nextId() {
    return Samples.id("transaction " + ++transactions);
  }

  private TransactionOutcome commit(Transaction transaction) {
    LogEntry entry = new LogEntry(transaction, now);
    assertThat(StoreCodec.decodeEntry(StoreCodec.encode(entry))).isEqualTo(entry);
    ApplyResult result = state.apply(entry);
    state = result.state();
    return result.outcome();
  }

  private void commit(Mutation... mutations) {
    commit(Transaction.of(nextId(), List.of(mutations)));
  }

  private TransactionOutcome commit(Plan plan) {
    return commit(
        new Transaction(nextId(), plan.preconditions(), plan.mutations(), Transaction.ANY_TERM));
  }

  private void request(BiFunction<ClusterState, Request, AdmittedRequest> operation) {
    commit(operation.apply(state, new Request(nextId(), now, "test")).transaction());
    settle();
  }

  private <K, S> List<Plan> plans(Controller<K, S> controller) {
    return controller
        .allKeys(state, Observations.none())
        .flatMap(key -> controller.observe(state, Observations.none(), key).stream())
        .map(view -> controller.plan(view, now))
        .toList();
  }

  private void settle() {
    List<Controller<?, ?>> controllers =
        List.of(
            new JobController(),
            new RestartController(),
            new TriggeredJobController(),
            new SchedulerController(),
            new TaskGcController());
    for (int round = 0; round < 4; round++) {
      for (Controller<?, ?> controller : controllers) {
        plans(controller).stream().filter(p -> !p.mutations().isEmpty()).forEach(this::commit);
      }
    }
  }

  private void advanceTo(String time) {
    now = Instant.parse("2028-05-01T" + time + ":00Z");
    settle();
  }

  private void finish(TaskState outcome) {
    Task task = state.tasks().filter(each -> !each.state().isTerminal()).findFirst().orElseThrow();
    commit(new Mutation.ReportTask(task.id(), task.node(), Task.Status.of(outcome, "")));
    settle();
  }

  private Service service() {
    return state.serviceByName("job").orElseThrow();
  }

  private List<Run> runs() {
    return service().jobHistoryOrEmpty().runs();
  }

  private List<State> states() {
    return runs().stream().map(Run::state).toList();
  }

  private String healthReason() {
    return new ClusterHealth(state, now).of(service()).reason();
  }

  @Test
  void idleJobWritesNothingAndRequeuesAtItsDueTime() {
    create(HOURLY, 0);

    assertThat(plans(new TriggeredJobController()))
        .containsExactly(Plan.requeueAt(Instant.parse("2028-05-01T11:00:00Z")));
    assertThat(state.tasks()).isEmpty();
    assertThat(healthReason()).isEqualTo("Idle");
  }

  @Test
  void planThatIsCommittedTwiceStartsOneRun() {
    create(HOURLY, 0);
    now = START.plus(Duration.ofHours(1));
    Plan plan = plans(new TriggeredJobController()).getFirst();

    assertThat(commit(plan)).isInstanceOf(TransactionOutcome.Accepted.class);
    assertThat(commit(plan)).isInstanceOf(TransactionOutcome.Conflicted.class);
  }

  @Test
  void missedDueTimesRunOnce() {
    create(HOURLY, 0);
    advanceTo("15:30");
    finish(TaskState.COMPLETE);

    assertThat(states()).containsExactly(State.SUCCEEDED);
    assertThat(runs().getFirst().due()).contains(Instant.parse("2028-05-01T15:00:00Z"));
  }

  @Test
  void missedDueTimesCanBeSkipped() {
    create(HOURLY.withMissedFires(JobSpec.MissedFires.SKIP), 0);
    advanceTo("15:30");
    assertThat(states()).isEmpty();

    advanceTo("16:00");
    assertThat(states()).containsExactly(State.RUNNING);
  }

  @Test
  void forbidSkipsDueTimesAndRejectsRequestsDuringARun() {
    create(HOURLY, 0);
    advanceTo("11:00");
    advanceTo("12:00");

    assertThatThrownBy(() -> request((s, r) -> JobAdmission.run(s, r, "job")))
        .hasMessageContaining("run 1 of job job is running");
    finish(TaskState.COMPLETE);
    assertThat(states()).containsExactly(State.SUCCEEDED);
  }

  @Test
  void queueKeepsOneWaitingRun() {
    create(HOURLY.withConcurrency(JobSpec.Concurrency.QUEUE), 0);
    List.of("11:00", "12:00", "13:00").forEach(this::advanceTo);
    assertThat(states()).containsExactly(State.RUNNING, State.QUEUED);

    finish(TaskState.COMPLETE);
    assertThat(states()).containsExactly(State.SUCCEEDED, State.RUNNING);
  }

  @Test
  void manualFalseRejectsRequests() {
    create(HOURLY.withManual(false), 0);

    assertThatThrownBy(() -> request((s, r) -> JobAdmission.run(s, r, "job")))
        .hasMessageContaining("only on its schedule");
  }

  @Test
  void runKeepsItsSpecAndRetriesWhenTheJobChanges() {
    create(HOURLY, 2);
    advanceTo("11:00");
    Id revision = service().revision();
    update(spec("job", HOURLY, 1));

    for (String time : List.of("11:10", "11:20", "11:30")) {
      advanceTo(time);
      assertThat(states()).containsExactly(State.RUNNING);
      finish(TaskState.FAILED);
    }

    assertThat(states()).containsExactly(State.FAILED);
    assertThat(state.tasks()).hasSize(3).allMatch(task -> task.revision().equals(revision));
    assertThat(healthReason()).isEqualTo("JobRunFailed");
    assertThat(new ClusterHealth(state, now).of(service()).message())
        .endsWith("; see 'skep job logs " + service().meta().name() + " --run 1'");
  }

  @Test
  void runThatWasNeverScheduledUsesTheCorrectedSpec() {
    create(HOURLY, 0);
    ServiceSpec spec = spec("job", HOURLY, 1);
    var tooLarge = new TaskSpec.Amount(0, 1L << 50, 0, Map.of());
    update(
        spec.withTask(
            spec.task().withResources(new TaskSpec.Resources(TaskSpec.Amount.zero(), tooLarge))));
    advanceTo("11:00");
    assertThat(state.tasks()).singleElement().matches(task -> task.node() == null);

    update(spec);

    assertThat(state.tasks())
        .singleElement()
        .matches(task -> task.node() != null && task.desired() == TaskState.COMPLETE);
    // The replacement has not used up the retry.
    finish(TaskState.FAILED);
    advanceTo("11:10");
    finish(TaskState.COMPLETE);
    assertThat(states()).containsExactly(State.SUCCEEDED);
  }

  @Test
  void runThatAwaitsADependencyUsesTheNextSpec() {
    create(HOURLY, 0);
    ServiceSpec spec = spec("job", HOURLY, 0);
    Dependency onDb = new Dependency("db", Dependency.Condition.SERVICE_HEALTHY, true, false);
    request((s, r) -> ServiceAdmission.create(s, r, Samples.spec("db", 1)));
    ServiceSpec waiting = SpecModifier.dependsOn(onDb).apply(spec).withJob(HOURLY);
    update(SpecModifier.image("job:2").apply(waiting));
    advanceTo("11:00");
    assertThat(state.tasksOfService(service().id()))
        .singleElement()
        .matches(it -> it.node() != null);

    update(SpecModifier.image("job:3").apply(waiting));

    assertThat(state.tasksOfService(service().id()).filter(Task::shouldRun))
        .singleElement()
        .matches(it -> it.revision().equals(service().revision()));
    assertThat(states()).containsExactly(State.RUNNING);
  }

  @Test
  void runWhoseVolumeIsUnavailableDegradesTheJob() {
    create(HOURLY, 0);
    advanceTo("11:00");
    Id task = state.tasks().findFirst().orElseThrow().id();

    commit(
        new Mutation.SetWaitReason(Kind.TASK, task, ReasonCode.VOLUME_NODE_DOWN.of("data", "a")));

    assertThat(healthReason()).isEqualTo("VolumeUnavailable");
  }

  @Test
  void nextRunWaitsUntilTheTaskOfATimedOutRunHasStopped() {
    create(HOURLY.withTimeout(Duration.ofMinutes(59)), 2);
    List.of("11:00", "11:59", "12:00").forEach(this::advanceTo);
    assertThat(states()).containsExactly(State.TIMED_OUT, State.QUEUED);
    assertThat(state.tasks()).noneMatch(Task::shouldRun);

    finish(TaskState.SHUTDOWN);
    assertThat(states()).containsExactly(State.TIMED_OUT, State.RUNNING);
  }

  @Test
  void historyAndTasksAreBounded() {
    create(HOURLY.withHistory(2), 0);
    for (String time : List.of("11:00", "12:00", "13:00")) {
      advanceTo(time);
      finish(TaskState.COMPLETE);
    }

    assertThat(runs()).extracting(Run::number).containsExactly(2, 3);
    assertThat(state.tasks().map(Task::slot)).containsExactlyInAnyOrder(2, 3);
  }

  @Test
  void resumingOrChangingAScheduleDoesNotRunPastDueTimes() {
    create(HOURLY, 0);
    request((s, r) -> JobAdmission.setSuspended(s, r, "job", true));
    advanceTo("12:30");
    request((s, r) -> JobAdmission.setSuspended(s, r, "job", false));
    advanceTo("12:50");
    update(spec("job", HOURLY.withCron("40 * * * *"), 0));
    assertThat(states()).isEmpty();

    advanceTo("13:40");
    assertThat(states()).containsExactly(State.RUNNING);
  }

  @Test
  void dueTimeThatRanEarlyDoesNotRunAgainAfterTheTimeIsSetBack() {
    create(HOURLY, 0);
    advanceTo("12:35");
    finish(TaskState.COMPLETE);
    now = START.plusSeconds(60);
    commit(new Mutation.StartTerm(1, NODE.id(), true));

    advanceTo("11:00");
    finish(TaskState.COMPLETE);
    advanceTo("12:00");

    assertThat(runs().stream().map(run -> run.due().orElseThrow().toString()))
        .containsExactly("2028-05-01T12:00:00Z", "2028-05-01T11:00:00Z");
  }
}
