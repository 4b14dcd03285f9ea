package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.ApplySet;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Revision;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.InMemoryStore;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.api.wire.rest.WatchEntry;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.server.ops.view.NodeViews;
import dev.skep.server.ops.view.ServiceViews;
import dev.skep.server.ops.view.TaskViews;
import dev.skep.server.ops.view.WatchEntries;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the user-facing views of the cluster state. */
class ViewsTest {
  private static final Id SELF = Samples.id("node-1");

  private final InMemoryStore store =
      new InMemoryStore(SELF, () -> Instant.parse("2026-11-20T12:00:00Z"), Runnable::run);
  private int transactions;

  ViewsTest() {
    commit(new Mutation.Put(Samples.node("node-1")), new Mutation.Put(Samples.node("node-2")));
    commit(Samples.create(Samples.spec("web", 2)).toArray(Mutation[]::new));
    commit(
        new Mutation.Put(Samples.task("web", 1)),
        new Mutation.Put(Samples.task("web", 2)),
        new Mutation.AssignTask(Samples.id("web.1"), SELF, "assigned"),
        new Mutation.AssignTask(Samples.id("web.2"), Samples.id("node-2"), "assigned"));
  }

  private ClusterState state() {
    return store.state();
  }

  private ClusterHealth health() {
    return new ClusterHealth(state(), state().time());
  }

  private void commit(Mutation... mutations) {
    Id id = Id.derive(SELF, "transaction", ++transactions);
    store.commit(Transaction.of(id, List.of(mutations))).toCompletableFuture().join();
  }

  private static Mutation report(String task, String node, TaskState state) {
    return new Mutation.ReportTask(
        Samples.id(task), Samples.id(node), Task.Status.of(state, "started"));
  }

  private static Mutation report(String node, Node.State state, String message) {
    return new Mutation.ReportNode(Samples.id(node), new Node.Status(state, message, "10.0.0.2"));
  }

  private ServiceView web() {
    return ServiceViews.all(health(), service -> true, service -> Optional.empty()).getFirst();
  }

  @Test
  void taskOnDownNodeDoesNotCountAsRunning() {
    commit(
        report("web.1", "node-1", TaskState.RUNNING), report("web.2", "node-2", TaskState.RUNNING));
    assertThat(web().running()).isEqualTo(2);
    commit(report("node-2", Node.State.DOWN, "heartbeat failure"));
    assertThat(web().running()).isEqualTo(1);
    assertThat(web().desired()).isEqualTo(2);
  }

  @Test
  void managerReachabilityIsIndependentOfNodeState() {
    assertThat(reachability("node-2")).as("before the leader has checked").isEqualTo("unknown");
    setReachable("node-2", true);
    commit(report("node-2", Node.State.DOWN, "heartbeat failure"));
    assertThat(reachability("node-2")).as("regardless of the agent's state").isEqualTo("reachable");
    setReachable("node-2", false);
    List<NodeView> nodes = NodeViews.all(health(), Optional.of(SELF), List.of());
    assertThat(nodes)
        .filteredOn(NodeView::self)
        .singleElement()
        .satisfies(node -> {
          assertThat(node.hostname()).isEqualTo("node-1");
          assertThat(node.manager())
              .isEqualTo(
                  new NodeView.ManagerStatus(
                      true, "reachable", "10.0.0.1:2377", "10.0.0.1:2378", ""));
          assertThat(node.tasks()).isEqualTo(1);
        });
    assertThat(nodes)
        .filteredOn(node -> !node.self())
        .singleElement()
        .satisfies(node -> {
          assertThat(node.state()).isEqualTo("down");
          assertThat(node.message()).isEqualTo("heartbeat failure");
          assertThat(node.manager())
              .isEqualTo(
                  new NodeView.ManagerStatus(
                      false, "unreachable", "10.0.0.1:2377", "10.0.0.1:2378", ""));
        });
  }

  private String reachability(String node) {
    return Objects.requireNonNull(
            NodeViews.of(
                    health(),
                    state().node(Samples.id(node)).orElseThrow(),
                    Optional.empty(),
                    List.of())
                .manager())
        .reachability();
  }

  private void setReachable(String name, boolean reachable) {
    Node node = state().node(Samples.id(name)).orElseThrow();
    Node.Manager manager = Objects.requireNonNull(node.manager());
    commit(new Mutation.Put(node.withManager(manager.withReachable(reachable))));
  }

  @Test
  void taskIsUpToDateUntilTaskTemplateChanges() {
    revise(Samples.spec("web", 5), 2);
    assertThat(tasks()).allMatch(TaskView::upToDate);
    ServiceSpec other = Samples.spec("web", 5);
    revise(
        other.withTask(
            other
                .task()
                .withContainer(other.task().container().toBuilder().image("web:2").build())),
        3);
    assertThat(tasks()).noneMatch(TaskView::upToDate);
    assertThat(tasks()).extracting(TaskView::image).containsOnly("web:1");
    assertThat(web().image()).isEqualTo("web:2");
  }

  private void revise(ServiceSpec spec, int number) {
    Service service = state().serviceByName("web").orElseThrow();
    ServiceRevision next =
        ServiceRevision.of(Samples.id("web@" + number), service.id(), number, spec);
    commit(new Mutation.Put(next), new Mutation.Put(service.startRollout(next)));
  }

  private List<TaskView> tasks() {
    return TaskViews.all(state(), state().tasks());
  }

  @Test
  void pendingTaskShowsWaitReason() {
    commit(new Mutation.Put(Samples.task("web", 3)));
    commit(
        new Mutation.SetWaitReason(
            Kind.TASK, Samples.id("web.3"), ReasonCode.NO_SUITABLE_NODE.of("", "")));
    assertThat(tasks())
        .filteredOn(task -> task.name().equals("web.3"))
        .singleElement()
        .satisfies(task -> {
          assertThat(task.waitingOn()).isEqualTo("no suitable node");
          assertThat(task.waitReason()).hasFieldOrPropertyWithValue("code", "NoSuitableNode");
          assertThat(task.node()).isEmpty();
          assertThat(task.state()).isEqualTo("pending");
        });
  }

  @Test
  void watchReportsEveryKindOfChange() {
    Revision before = state().revision();
    Node second = state().node(Samples.id("node-2")).orElseThrow();
    Node drained = second.withAvailability(Node.Availability.DRAIN);
    commit(
        report("web.1", "node-1", TaskState.RUNNING),
        report("node-2", Node.State.DOWN, "heartbeat failure"),
        new Mutation.SetWaitReason(
            Kind.SERVICE, Samples.id("web"), ReasonCode.NO_SUITABLE_NODE.of("", "")),
        new Mutation.Put(drained.withMeta(drained.meta().withLabels(Map.of("disk", "ssd")))));
    commit(
        new Mutation.SetWaitReason(Kind.SERVICE, Samples.id("web"), null),
        new Mutation.SetDesiredState(Samples.id("web.2"), TaskState.SHUTDOWN),
        new Mutation.Delete(Kind.TASK, Samples.id("web.1")));
    List<String> watchLines = new ArrayList<>();
    store
        .watch(
            before,
            committed -> WatchEntries.of(committed).forEach(entry -> watchLines.add(line(entry))))
        .close();
    assertThat(watchLines)
        .containsExactly(
            "updated task web.1: assigned → running (started)",
            "updated node node-2: ready → down (heartbeat failure)",
            "waiting service web:  (no suitable node)",
            "updated node node-2: availability active → drain, labels ()",
            "waiting service web: no longer waiting ()",
            "updated task web.2: desired running → shutdown ()",
            "deleted task web.1:  ()");
  }

  private List<String> watchLines(Revision since) {
    List<String> watchLines = new ArrayList<>();
    store
        .watch(
            since,
            committed -> WatchEntries.of(committed).forEach(entry -> watchLines.add(line(entry))))
        .close();
    return watchLines;
  }

  @Test
  void watchReportsUpdateProgress() {
    Service web = state().serviceByName("web").orElseThrow();
    UpdateStatus updating = UpdateStatus.updating(web.revision(), Instant.EPOCH, 2);
    Revision before = state().revision();
    commit(new Mutation.ReportUpdate(web.id(), updating));
    commit(
        new Mutation.ReportUpdate(
            web.id(), updating.paused(ReasonCode.TASK_FAILED.of(Samples.id("web.1"), ""))));
    assertThat(watchLines(before))
        .containsExactly(
            "updated service web: update in progress ()",
            "updated service web: update paused due to failure or early"
                + " termination of task "
                + Samples.id("web.1")
                + " ()");
  }

  @Test
  void watchReportsRollbackFailuresOnlyIfTasksFailed() {
    Service web = state().serviceByName("web").orElseThrow();
    UpdateStatus rollback =
        UpdateStatus.rollingBack(web.revision(), Instant.EPOCH, ReasonCode.ROLLBACK_REQUESTED.of());
    commit(new Mutation.ReportUpdate(web.id(), rollback));
    Revision before = state().revision();
    commit(new Mutation.ReportUpdate(web.id(), rollback.withSlots(2)));
    commit(new Mutation.ReportUpdate(web.id(), rollback.withFailed(List.of(Samples.id("web.1")))));
    assertThat(watchLines(before))
        .containsExactly(
            "updated service web: 2 tasks to roll back ()",
            "updated service web: 1 task failed during the rollback ()");
  }

  @Test
  void watchReportsApplySetMembershipChanges() {
    Revision before = state().revision();
    ApplySet.Member one = new ApplySet.Member(Kind.NETWORK, Samples.id("one"), List.of(), false);
    ApplySet.Member two = new ApplySet.Member(Kind.NETWORK, Samples.id("two"), List.of(), false);
    ApplySet set = new ApplySet(Metadata.of(Samples.id("prod"), "prod", Map.of()), List.of(one));
    commit(new Mutation.Put(set));
    commit(new Mutation.Put(set.withMembers(List.of(one.withPendingDeletion(true), two))));
    commit(new Mutation.Put(set.withMembers(List.of(two))));
    assertThat(watchLines(before))
        .containsExactly(
            "created set prod: owns 1 object ()",
            "updated set prod: owns 2 objects, 1 added, 1 pending removal ()",
            "updated set prod: owns 1 object, 1 removed ()");
  }

  private static String line(WatchEntry entry) {
    return "%s %s %s: %s (%s)"
        .formatted(entry.op(), entry.kind(), entry.name(), entry.summary(), entry.reason());
  }
}
