package dev.skep.server.ops.view;

import static dev.skep.api.state.Samples.id;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.GitSync;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.Change;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.InMemoryStore;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Protocol;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.cli.text.ServiceTable;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.health.HealthChanges;
import dev.skep.controllers.health.RolloutProgress;
import dev.skep.controllers.health.TaskCounts;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the conditions against hand-written task histories and a manual clock. */
class ClusterHealthTest {
  private static final Id NODE = id("node-2");
  private static final Map<String, String> SHOP = Map.of(Stack.NAMESPACE_LABEL, "shop");

  private Instant now = Instant.parse("2026-11-20T12:00:00Z");
  private final InMemoryStore store = new InMemoryStore(id("node-1"), () -> now, Runnable::run);
  private int sequence;

  ClusterHealthTest() {
    commit(new Mutation.Put(Samples.node("node-1")), new Mutation.Put(Samples.node("node-2")));
  }

  private List<Change> commit(Mutation... mutations) {
    Transaction transaction = Transaction.of(id("commit " + ++sequence), List.of(mutations));
    return store.commit(transaction).toCompletableFuture().join().changes();
  }

  private void create(ServiceSpec spec) {
    commit(Samples.create(spec).toArray(Mutation[]::new));
  }

  private Service service(String name) {
    return store.state().serviceByName(name).orElseThrow();
  }

  private ServiceRevision nextRevision(ServiceSpec spec, String image) {
    Service service = service(spec.name());
    ContainerSpec container = spec.task().container().toBuilder().image(image).build();
    return ServiceRevision.of(
        id(image),
        service.id(),
        service.number() + 1,
        spec.withTask(spec.task().withContainer(container)));
  }

  private void rollOut(ServiceRevision next) {
    commit(
        new Mutation.Put(next), new Mutation.Put(service(next.spec().name()).startRollout(next)));
  }

  private Id pendingTask(String name, TaskState desired) {
    Id task = id("task " + ++sequence);
    commit(new Mutation.Put(Task.pending(task, id(name), service(name).revision(), 1, desired)));
    return task;
  }

  private Id startGlobal(String name) {
    Id task = id("task " + ++sequence);
    SlotKey slot = SlotKey.forNode(NODE);
    commit(
        new Mutation.Put(
            Task.pending(task, id(name), service(name).revision(), slot, TaskState.RUNNING)));
    commit(new Mutation.AssignTask(task, NODE, "assigned"), report(task, TaskState.RUNNING, ""));
    return task;
  }

  private void setAvailability(Id node, Node.Availability availability) {
    commit(new Mutation.Put(store.state().node(node).orElseThrow().withAvailability(availability)));
  }

  /** Returns the spec of a job that is not restarted. */
  private static ServiceSpec job(String name) {
    ServiceSpec spec = Samples.spec(name, 1).withMode(new Mode.ReplicatedJob(1, 1));
    RestartPolicy never =
        new RestartPolicy(RestartPolicy.Condition.NONE, Duration.ZERO, 0, Duration.ZERO);
    return spec.withTask(spec.task().withRestart(never));
  }

  private static Dependency completionOf(String job) {
    return new Dependency(job, Dependency.Condition.SERVICE_COMPLETED_SUCCESSFULLY, true, false);
  }

  private Id start(String name) {
    boolean job = store.state().spec(id(name)).orElseThrow().isJob();
    Id task = pendingTask(name, job ? TaskState.COMPLETE : TaskState.RUNNING);
    commit(new Mutation.AssignTask(task, NODE, "assigned"), report(task, TaskState.RUNNING, ""));
    return task;
  }

  private static Mutation report(Id task, TaskState state, String error) {
    return new Mutation.ReportTask(task, NODE, Task.Status.of(state, "").withError(error));
  }

  private List<Change> crash(Id task, int afterSeconds) {
    elapse(afterSeconds);
    return commit(
        report(task, TaskState.FAILED, "task: non-zero exit (1)"),
        new Mutation.SetDesiredState(task, TaskState.SHUTDOWN));
  }

  private void elapse(int seconds) {
    now = now.plusSeconds(seconds);
  }

  private ClusterHealth health() {
    return new ClusterHealth(store.state(), now);
  }

  private HealthView condition(String name) {
    return health().of(service(name));
  }

  private static HealthView degradedWeb(HealthReason reason, String message, Instant since) {
    return HealthView.degraded(reason, message, since).withDefaultRemedy(Kind.SERVICE, "web");
  }

  private static String summary(HealthView health) {
    return health.state() + " " + health.reason();
  }

  private void assertService(String name, String expected) {
    assertThat(summary(condition(name))).as("%s", condition(name)).isEqualTo(expected);
  }

  private Node node() {
    return store.state().node(NODE).orElseThrow();
  }

  private void assertNode(String expected) {
    assertThat(summary(health().of(node(), List.of()))).isEqualTo(expected);
  }

  @Test
  void serviceIsHealthyOnlyAfterTheMonitorPeriod() {
    create(Samples.spec("web", 1));
    assertService("web", "Progressing Scaling");
    start("web");
    assertService("web", "Progressing Starting");
    elapse(5);
    assertThat(HealthChanges.of(health(), List.of(), now.minusSeconds(1))).hasSize(1);
    HealthView healthy = HealthView.healthy(HealthReason.RUNNING, "1/1 tasks running", now);
    assertThat(condition("web")).isEqualTo(healthy);
    elapse(600);
    create(Samples.spec("other", 0));
    assertThat(condition("web")).isEqualTo(healthy);
    assertService("other", "Healthy ScaledToZero");
  }

  @Test
  void crashLoopLastsUntilATaskOutlivesItsPredecessor() {
    create(Samples.spec("web", 1));
    crash(start("web"), 20);
    Instant firstFailure = now;
    Id second = start("web");
    assertService("web", "Progressing Restarting");
    crash(second, 20);
    start("web");
    elapse(39);
    assertThat(condition("web"))
        .isEqualTo(
            degradedWeb(
                HealthReason.CRASH_LOOP, "tasks keep failing: non-zero exit (1)", firstFailure));
    elapse(1);
    assertService("web", "Healthy Running");
  }

  @Test
  void crashLoopIsReportedWhenTheFailedTasksWereDeleted() {
    create(Samples.spec("web", 1));
    Task task = Samples.task("web", 1).withPrecedingFailures(4);
    commit(new Mutation.Put(task));
    commit(
        new Mutation.AssignTask(task.id(), NODE, "assigned"),
        report(task.id(), TaskState.RUNNING, ""));
    elapse(59);
    assertService("web", "Degraded CrashLoop");
    Instant previous = now;
    elapse(1);
    assertThat(HealthChanges.of(health(), List.of(), previous))
        .extracting(entry -> summary(entry.getValue()))
        .containsExactly("Healthy Running");
  }

  @Test
  void globalServiceReportsThePausedNodeThatItsUpdateSkipped() {
    ServiceSpec spec = Samples.spec("agent", 1).withMode(new Mode.Global());
    create(spec);
    startGlobal("agent");
    elapse(60);
    setAvailability(NODE, Node.Availability.PAUSE);
    rollOut(nextRevision(spec, "web:2"));
    UpdateStatus update = UpdateStatus.updating(id("web:2"), now, 1);
    commit(new Mutation.ReportUpdate(id("agent"), update));
    assertService("agent", "Progressing Updating");

    commit(new Mutation.ReportUpdate(id("agent"), update.completed(now)));

    assertService("agent", "Degraded UpdateBlocked");
    assertThat(condition("agent").message()).contains("node-2 is paused");
  }

  @Test
  void failedTaskThatMayBeRestartedIsNotAPermanentFailure() {
    create(Samples.spec("agent", 1).withMode(new Mode.Global()));
    Id task = startGlobal("agent");
    setAvailability(NODE, Node.Availability.DRAIN);
    crash(task, 60);

    setAvailability(NODE, Node.Availability.ACTIVE);

    assertService("agent", "Progressing Scaling");
  }

  @Test
  void failedDependencyIsReportedWhileAnotherOneIsStillRunning() {
    create(job("migrate"));
    create(job("seed"));
    List<Dependency> jobs = List.of(completionOf("migrate"), completionOf("seed"));
    create(Samples.spec("web", 1).withDependencies(jobs));
    start("migrate");

    crash(start("seed"), 1);

    assertService("web", "Degraded DependencyFailed");
    assertThat(condition("web").message()).contains("seed");
  }

  @Test
  void portConflictStartsNoEarlierThanItsNodeJoined() {
    PublishedPort port =
        new PublishedPort(Protocol.TCP, 80, 8080, PublishedPort.PublishMode.INGRESS);
    create(Samples.spec("web", 1, port));
    start("web");
    elapse(600);
    Instant joined = now;
    Node node = Samples.node("node-3");
    List<Node.Port> conflicts = List.of(new Node.Port(Protocol.TCP, 8080));
    commit(
        new Mutation.Put(node.withDescription(node.description().withConflictingPorts(conflicts))));
    elapse(5);

    String message = "another process is using port 8080/tcp on node-3";
    assertThat(condition("web"))
        .isEqualTo(degradedWeb(HealthReason.PORT_UNAVAILABLE, message, joined));
  }

  @Test
  void rareFailuresAreNotACrashLoop() {
    create(Samples.spec("web", 1));
    crash(start("web"), 3600);
    crash(start("web"), 3600);
    start("web");
    assertService("web", "Progressing Restarting");
  }

  @Test
  void newRevisionIsProgressingBeforeAnyControllerHasRun() {
    ServiceSpec spec = Samples.spec("web", 1);
    create(spec);
    start("web");
    elapse(60);
    rollOut(nextRevision(spec, "web:2"));
    assertService("web", "Progressing Updating");
    commit(
        new Mutation.ReportUpdate(
            id("web"),
            UpdateStatus.updating(id("web:2"), now, 1)
                .paused(ReasonCode.TASK_FAILED.of("task", ""))));
    assertService("web", "Degraded UpdatePaused");
  }

  @Test
  void automaticRollbackLeavesTheServiceDegradedUntilItsStackIsApplied() {
    ServiceSpec spec = Samples.spec("web", 1).withLabels(SHOP);
    create(spec);
    start("web");
    elapse(60);
    Reason failure =
        ReasonCode.UPDATE_ROLLED_BACK.of().causedBy(ReasonCode.TASK_FAILED.of("t1", ""));
    rollOut(nextRevision(spec, "web:1").withCause(ServiceRevision.Cause.failure(failure)));
    UpdateStatus rollback =
        UpdateStatus.rollingBack(id("web:1"), now, ReasonCode.ROLLBACK_REQUESTED.of());
    commit(new Mutation.ReportUpdate(id("web"), rollback));
    assertService("web", "Progressing RollingBack");
    commit(new Mutation.ReportUpdate(id("web"), rollback.completed(now)));
    assertThat(condition("web"))
        .isEqualTo(degradedWeb(HealthReason.ROLLED_BACK, failure.message(), now));

    Map<String, Id> applied = Map.of("web", id("web:1"));
    Stack.Revision reverted =
        new Stack.Revision(
            3,
            now,
            applied,
            List.of(),
            List.of(),
            List.of(),
            "",
            List.of(),
            "",
            "",
            List.of(),
            List.of(),
            Stack.RevisionStatus.INITIAL);
    Metadata shop = Metadata.of(id("shop"), "shop", Map.of());
    List<Change> changes = commit(new Mutation.Put(Stack.of(shop, "{}", List.of(reverted))));
    assertService("web", "Healthy Running");
    assertThat(HealthChanges.of(health(), changes, now))
        .extracting(entry -> entry.getKey().meta().name())
        .containsExactly("web", "shop");
  }

  private static Reason noSuitableNode(Reason... causes) {
    return ReasonCode.NO_SUITABLE_NODE.of("excluded", causes.length).causedBy(List.of(causes));
  }

  static Stream<Arguments> waitReasons() {
    Reason connecting = ReasonCode.NODE_CONNECTING.of(1);
    return Stream.of(
        Arguments.of(
            noSuitableNode(ReasonCode.INSUFFICIENT_RESOURCE.of(2, "CPU")),
            "Degraded Unschedulable"),
        Arguments.of(
            noSuitableNode(ReasonCode.NODE_DRAINED.of(1), connecting),
            "Progressing WaitingForNode"),
        Arguments.of(
            ReasonCode.VOLUME_NODE_UNSUITABLE.of("data", "a", "", "").causedBy(connecting),
            "Progressing WaitingForNode"),
        Arguments.of(ReasonCode.VOLUME_NODE_DOWN.of("data", "a"), "Degraded VolumeUnavailable"),
        Arguments.of(ReasonCode.VOLUME_MOVING.of("data", "a"), "Progressing WaitingForVolume"),
        // An argument that reads like another reason has no effect.
        Arguments.of(
            noSuitableNode(
                ReasonCode.CONSTRAINT_MISMATCH.of(1, "node.labels.x == still connecting")),
            "Degraded Unschedulable"));
  }

  @ParameterizedTest
  @MethodSource("waitReasons")
  void classifiesWaitReasons(Reason reason, String expected) {
    create(Samples.spec("web", 1));
    commit(new Mutation.SetWaitReason(Kind.TASK, pendingTask("web", TaskState.RUNNING), reason));
    assertService("web", expected);
  }

  @ParameterizedTest
  @CsvSource({"NODE_DRAINED, Degraded UpdateBlocked", "NODE_CONNECTING, Progressing Updating"})
  void updateIsNotBlockedByANodeThatIsConnecting(ReasonCode nodeState, String expected) {
    ServiceSpec spec = Samples.spec("web", 1);
    create(spec);
    start("web");
    elapse(60);
    rollOut(nextRevision(spec, "web:2"));
    Reason reason =
        ReasonCode.UPDATE_WAITING
            .of()
            .causedBy(
                ReasonCode.REPLACEMENTS_UNSCHEDULABLE
                    .of(1, 1)
                    .causedBy(noSuitableNode(nodeState.of(1))));
    commit(new Mutation.SetWaitReason(Kind.SERVICE, id("web"), reason));

    assertService("web", expected);
  }

  @ParameterizedTest
  @CsvSource({
    "failed to pull web:1: not found, IMAGE_UNAVAILABLE, IMAGE_ERROR",
    "no such user, , TASK_REJECTED"
  })
  void rejectedTaskDegradesTheServiceAtOnce(
      String error, Task.StatusCause cause, HealthReason reason) {
    create(Samples.spec("web", 1));
    Id task = pendingTask("web", TaskState.RUNNING);
    Task.Status status = Task.Status.of(TaskState.REJECTED, "").withError(error).withCause(cause);
    commit(
        new Mutation.AssignTask(task, NODE, "assigned"),
        new Mutation.ReportTask(task, NODE, status));
    assertThat(condition("web")).isEqualTo(degradedWeb(reason, error, now));
  }

  @Test
  void rejectionIsIgnoredOnceALaterTaskIsReady() {
    create(job("migrate"));
    create(Samples.spec("web", 1).withDependencies(List.of(completionOf("migrate"))));
    crash(start("migrate"), 1);
    Id first = pendingTask("web", TaskState.READY);
    commit(
        new Mutation.AssignTask(first, NODE, "assigned"),
        report(first, TaskState.REJECTED, "removed"),
        new Mutation.SetDesiredState(first, TaskState.SHUTDOWN));
    Id second = pendingTask("web", TaskState.READY);
    assertService("web", "Degraded TaskRejected");

    commit(new Mutation.AssignTask(second, NODE, "assigned"), report(second, TaskState.READY, ""));

    assertService("web", "Degraded DependencyFailed");
  }

  @Test
  void pendingHealthCheckExplainsAStartAndAnUpdate() {
    ServiceSpec spec = Samples.spec("web", 1);
    create(spec);
    Id task = pendingTask("web", TaskState.RUNNING);
    String message = "waiting for the health check: its command exited with code 1";
    commit(
        new Mutation.AssignTask(task, NODE, "assigned"),
        new Mutation.ReportTask(
            task,
            NODE,
            Task.Status.of(TaskState.STARTING, message)
                .withCause(Task.StatusCause.HEALTH_CHECK_PENDING)));
    assertThat(condition("web"))
        .isEqualTo(HealthView.progressing(HealthReason.STARTING, message, now));
    assertThat(new TaskViews(store.state()).of(store.state().task(task).orElseThrow()).waitingOn())
        .isEqualTo(message);

    rollOut(nextRevision(spec, "web:2"));

    assertThat(condition("web").message()).isEqualTo("updating to service revision 2; " + message);
  }

  @Test
  void failedMigrationDegradesTheUpdateThatWaitsForIt() {
    ServiceSpec web = Samples.spec("web", 1).withLabels(SHOP);
    commit(new Mutation.Put(Stack.of(Metadata.of(id("shop"), "shop", Map.of()), "{}", List.of())));
    create(web);
    start("web");
    create(job("migrate").withLabels(SHOP));
    rollOut(nextRevision(web.withDependencies(List.of(completionOf("migrate"))), "web:2"));
    Id job = start("migrate");
    assertService("migrate", "Progressing JobRunning");
    assertService("web", "Progressing WaitingForDependency");

    List<Change> changes = crash(job, 1);

    assertService("migrate", "Degraded JobFailed");
    assertThat(condition("migrate").message())
        .endsWith("see 'skep service logs --tail 50 migrate'");
    assertService("web", "Degraded DependencyFailed");
    assertThat(condition("web").message())
        .startsWith("tasks still run service revision 1 (web:1); ");
    assertThat(health().of(store.state().stackByName("shop").orElseThrow()).message())
        .startsWith("migrate (and 1 more): non-zero exit (1)");
    assertThat(HealthChanges.of(health(), changes, now))
        .extracting(entry -> entry.getKey().meta().name())
        .containsExactly("migrate", "web", "shop");
  }

  @Test
  void completedJobIsHealthy() {
    create(Samples.spec("job", 1).withMode(new Mode.ReplicatedJob(1, 1)));
    commit(report(start("job"), TaskState.COMPLETE, ""));
    assertService("job", "Healthy Completed");
  }

  @Test
  void portThatANodeCannotOpenDegradesTheService() {
    create(Samples.spec("web", 0, new PublishedPort(Protocol.TCP, 80, 8080, PublishMode.INGRESS)));
    List<Node.Port> ports = List.of(new Node.Port(Protocol.TCP, 8080));
    List<Change> changes =
        commit(new Mutation.DescribeNode(NODE, node().description().withConflictingPorts(ports)));
    assertThat(HealthChanges.of(health(), changes, now))
        .extracting(entry -> entry.getValue().message())
        .contains("another process is using port 8080/tcp on node-2");
  }

  @Test
  void nodeIsDegradedOnlyByFailures() {
    assertNode("Healthy Ready");
    create(Samples.spec("web", 1));
    Id task = start("web");
    commit(new Mutation.Put(node().withAvailability(Node.Availability.DRAIN)));
    assertNode("Progressing Draining");
    crash(task, 1);
    assertNode("Healthy Drained");
    commit(new Mutation.Put(node().withManager(new Node.Manager("a:1", "a:2", false))));
    assertNode("Degraded ManagerUnreachable");
    commit(new Mutation.Put(node().withManager(new Node.Manager("a:1", "a:2", true))));
    commit(new Mutation.ReportNode(NODE, node().status().withHeldUntil(now.plusSeconds(9))));
    assertNode("Degraded Flapping");
    commit(new Mutation.ReportNode(NODE, new Node.Status(Node.State.DISCONNECTED, "", "")));
    assertNode("Degraded Disconnected");
    Node.Departure shutdown = new Node.Departure(Node.Departure.Kind.SHUTDOWN, now);
    commit(new Mutation.ReportNode(NODE, node().status().withDeparture(shutdown)));
    assertNode("Progressing ShuttingDown");
    commit(new Mutation.ReportNode(NODE, new Node.Status(Node.State.DOWN, "", "")));
    assertNode("Degraded Down");
  }

  @Test
  void downWorkerMayNeedTheNewAddressOfTheOnlyManager() {
    Node manager =
        store.state().node(id("node-1")).orElseThrow().withManager(new Node.Manager("a:1", "a:2"));
    commit(
        new Mutation.Put(manager),
        new Mutation.Put(node().withRole(Node.Role.WORKER).withManager(null)));
    commit(new Mutation.ReportNode(NODE, new Node.Status(Node.State.DOWN, "", "")));
    assertThat(health().of(node(), List.of()).message()).doesNotContain("reconnect");

    commit(new Mutation.EmitEvent(Event.of("managers", manager, EventReason.MANAGER_READY, "")));
    assertThat(health().of(node(), List.of()).message()).contains("'skep swarm reconnect a:1'");

    now = now.plusSeconds(1);
    commit(new Mutation.EmitEvent(Event.of("nodes", node(), EventReason.NODE_READY, "")));
    assertThat(health().of(node(), List.of()).message()).doesNotContain("reconnect");
  }

  @Test
  void silentManagerOfAnAutolockedClusterMayNeedTheKey() {
    commit(new Mutation.ReportNode(NODE, new Node.Status(Node.State.DOWN, "", "")));
    assertThat(health().of(node(), List.of()).message()).doesNotContain("unlock");

    commit(new Mutation.Put(Samples.cluster().withUnlockKey(Samples.encrypted("key"))));
    for (Node.State state : List.of(Node.State.DOWN, Node.State.DISCONNECTED)) {
      commit(new Mutation.ReportNode(NODE, new Node.Status(state, "", "")));
      assertThat(health().of(node(), List.of()).message()).contains("'skep swarm unlock'");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "failed to bind host port 0.0.0.0:8080/tcp: address already in use",
    "failed to bind host port for 0.0.0.0:8080:172.17.0.2:80/tcp: address already in use",
    "Error starting userland proxy: listen tcp6 [::]:8080: bind: address already in use",
    "Bind for 0.0.0.0:8080 failed: port is already allocated"
  })
  void occupiedHostPortIsReportedWithItsNumber(String cause) {
    create(Samples.spec("web", 1));
    Id task = pendingTask("web", TaskState.RUNNING);
    String error = "driver failed programming external connectivity on endpoint web.1.x: " + cause;
    commit(new Mutation.AssignTask(task, NODE, "assigned"), report(task, TaskState.FAILED, error));
    String message = "another process is using port 8080 on node-2";
    assertThat(condition("web"))
        .isEqualTo(degradedWeb(HealthReason.PORT_UNAVAILABLE, message, now));
  }

  @Test
  void waitThatANodeReportsStallsUntilTheTaskStarts() {
    create(Samples.spec("db", 1));
    Id task = pendingTask("db", TaskState.RUNNING);
    Task.Status held =
        Task.Status.of(TaskState.READY, "waiting for a lease")
            .withCause(Task.StatusCause.START_DELAYED);
    commit(
        new Mutation.AssignTask(task, NODE, "assigned"), new Mutation.ReportTask(task, NODE, held));
    assertStallsAfter("db", 5 + 300);
    assertThat(condition("db").since()).isEqualTo(now);
    assertThat(condition("db").message())
        .isEqualTo("no progress since 2026-11-20T12:00:05Z: waiting for a lease");
    assertThat(HealthChanges.of(health(), List.of(), now.minusSeconds(60))).hasSize(1);

    commit(report(task, TaskState.RUNNING, ""));
    assertService("db", "Progressing Starting");
  }

  private void assertStallsAfter(String name, int seconds) {
    elapse(seconds - 1);
    assertThat(condition(name).state()).isEqualTo(HealthView.PROGRESSING);
    elapse(1);
    assertService(name, "Degraded Stalled");
  }

  @Test
  void startPeriodExtendsTheDeadline() {
    ServiceSpec spec = Samples.spec("db", 1);
    var check = new ContainerSpec.HealthCheck(List.of(), null, null, Duration.ofHours(1), null, 0);
    create(
        spec.withTask(spec.task().withContainer(spec.task().container().withHealthCheck(check))));
    Id task = pendingTask("db", TaskState.RUNNING);
    commit(new Mutation.AssignTask(task, NODE, "assigned"), report(task, TaskState.STARTING, ""));
    assertStallsAfter("db", 3600 + 600 + 300);
  }

  @Test
  void restartDelayExtendsTheDeadline() {
    ServiceSpec spec = Samples.spec("web", 1);
    create(
        spec.withTask(
            spec.task()
                .withRestart(
                    new RestartPolicy(
                        RestartPolicy.Condition.ANY, Duration.ofHours(1), 0, Duration.ZERO))));
    crash(start("web"), 100);
    Id next = pendingTask("web", TaskState.READY);
    commit(new Mutation.AssignTask(next, NODE, "assigned"), report(next, TaskState.READY, ""));
    elapse(3600);
    commit(new Mutation.SetDesiredState(next, TaskState.RUNNING));
    assertStallsAfter("web", 300);
  }

  @Test
  void longMigrationStallsNeitherItselfNorItsDependents() {
    create(job("migrate").withMode(new Mode.Replicated(1)));
    create(job("seed"));
    create(Samples.spec("web", 1).withDependencies(List.of(completionOf("migrate"))));
    pendingTask("web", TaskState.READY);
    Id migration = start("migrate");
    start("seed");
    elapse(36_000);
    assertService("seed", "Progressing JobRunning");
    assertService("web", "Progressing WaitingForDependency");
    commit(report(migration, TaskState.COMPLETE, ""));
    assertService("web", "Progressing Starting");
  }

  @Test
  void healthyDependencyThatCannotMeetItsConditionIsReported() {
    create(Samples.spec("server", 1));
    create(Samples.spec("web", 1).withDependencies(List.of(completionOf("server"))));
    start("server");
    assertStallsAfter("web", 300);

    create(job("seed"));
    commit(report(start("seed"), TaskState.COMPLETE, ""));
    create(
        Samples.spec("api", 1)
            .withDependencies(
                List.of(
                    new Dependency("seed", Dependency.Condition.SERVICE_HEALTHY, true, false))));
    assertService("api", "Degraded DependencyFailed");
  }

  @ParameterizedTest
  @CsvSource({"VOLUME_MOVING, Progressing WaitingForVolume", "VOLUME_NOT_LISTED, Degraded Stalled"})
  void onlyATransferCanHoldAVolumeForHours(ReasonCode code, String expected) {
    create(Samples.spec("db", 1));
    commit(
        new Mutation.SetWaitReason(
            Kind.TASK, pendingTask("db", TaskState.RUNNING), code.of("data", "a")));
    elapse(36_000);
    assertService("db", expected);
  }

  private void updateWaitsFor(Reason reason) {
    ServiceSpec spec = Samples.spec("web", 1);
    create(spec);
    start("web");
    rollOut(nextRevision(spec, "web:2"));
    commit(
        new Mutation.ReportUpdate(id("web"), UpdateStatus.updating(id("web:2"), now, 1)),
        new Mutation.SetWaitReason(
            Kind.SERVICE, id("web"), ReasonCode.UPDATE_WAITING.of().causedBy(reason)));
  }

  @Test
  void deadlineStartsAtTheAnnouncedEndOfAWait() {
    updateWaitsFor(ReasonCode.CANARY_SERVING.of("web", 10, now.plusSeconds(7200)));
    assertStallsAfter("web", 7200 + 900);
  }

  @Test
  void forgottenCanaryIsDegradedButFailsNeitherItsCommitNorItsDependents() {
    updateWaitsFor(ReasonCode.CANARY_AWAITS_PROMOTION.of("web", 10));
    create(
        Samples.spec("api", 1)
            .withDependencies(
                List.of(new Dependency("web", Dependency.Condition.SERVICE_HEALTHY, true, false))));
    GitSync sync =
        Samples.sync(RolloutOutcome.PROGRESSING).withAt(now).withServices(List.of(id("web:2")));
    elapse(36_000);
    assertService("web", "Degraded PromotionRequired");
    assertService("api", "Progressing WaitingForDependency");
    assertThat(RolloutProgress.of(health(), Samples.source("prod"), sync).outcome())
        .isEqualTo(RolloutOutcome.PROGRESSING);
  }

  @Test
  void newNodeDoesNotStallAnOldGlobalService() {
    setAvailability(id("node-1"), Node.Availability.DRAIN);
    create(Samples.spec("agent", 1).withMode(new Mode.Global()));
    startGlobal("agent");
    elapse(36_000);
    commit(new Mutation.Put(Samples.node("node-3")));
    assertStallsAfter("agent", 300);
  }

  @Test
  void drainAndGitSourceHaveADeadline() {
    create(Samples.spec("web", 1));
    start("web");
    setAvailability(NODE, Node.Availability.DRAIN);
    commit(new Mutation.Put(Samples.source("prod")));
    elapse(899);
    assertNode("Progressing Draining");
    elapse(1);
    assertNode("Degraded Stalled");
    assertThat(store.state().resources(Kind.GITSOURCE).map(health()::ofObject))
        .extracting(ClusterHealthTest::summary)
        .containsExactly("Degraded Stalled");
  }

  @Test
  void completedMigrationIsNotListedAsAMissingReplica() {
    create(job("migrate").withMode(new Mode.Replicated(1)));
    Id task = start("migrate");
    commit(
        report(task, TaskState.COMPLETE, ""),
        new Mutation.SetDesiredState(task, TaskState.SHUTDOWN));

    assertThat(
            ServiceTable.of(ServiceViews.all(health(), _ -> true, _ -> Optional.empty()), false)
                .toString())
        .contains(" completed ", "Healthy (Completed)")
        .doesNotContain("0/1");
    // The Docker API reports these counts, as Swarm does.
    assertThat(TaskCounts.of(store.state(), service("migrate"))).isEqualTo(new TaskCounts(0, 1, 0));
  }
}
