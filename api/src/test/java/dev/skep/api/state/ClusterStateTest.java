package dev.skep.api.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Id;
import dev.skep.api.model.Blob;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Secret;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.state.index.Indexes;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.Protocol;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.codec.StoreCodec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class ClusterStateTest {
  private static final Instant NOON = Instant.parse("2026-01-01T12:00:00Z");
  private static final PublishedPort INGRESS_80 =
      new PublishedPort(Protocol.TCP, 80, 80, PublishMode.INGRESS);
  private static final PublishedPort HOST_80 =
      new PublishedPort(Protocol.TCP, 80, 80, PublishMode.HOST);

  private ClusterState state = ClusterState.EMPTY;
  private Instant clock = NOON;
  private int attempts;

  private ApplyResult apply(Transaction transaction) {
    ApplyResult applied = state.apply(new LogEntry(transaction, clock));
    state = applied.state();
    return applied;
  }

  private ApplyResult apply(Mutation... mutations) {
    return apply(Transaction.of(nextId(), List.of(mutations)));
  }

  private ApplyResult apply(List<Mutation> mutations) {
    return apply(Transaction.of(nextId(), mutations));
  }

  private Id nextId() {
    return Samples.id("tx" + attempts++);
  }

  private static String rejectionReason(ApplyResult applied) {
    assertThat(applied.outcome()).isInstanceOf(TransactionOutcome.Rejected.class);
    assertThat(applied.changes()).isEmpty();
    return ((TransactionOutcome.Rejected) applied.outcome()).reason();
  }

  private void createServiceAndNodes(ServiceSpec spec, String... nodes) {
    apply(Samples.create(spec));
    for (String node : nodes) {
      apply(new Mutation.Put(Samples.node(node)));
    }
  }

  @Test
  void acceptedTransactionIncrementsRevisionAndSetsVersionAndTimestamps() {
    apply(Samples.create(Samples.spec("web", 3)));
    Service web = state.serviceByName("web").orElseThrow();

    assertThat(state.revision()).isEqualTo(new Revision(1));
    assertThat(web.meta().version()).isEqualTo(1);
    assertThat(web.meta().createdAt()).isEqualTo(NOON);

    clock = NOON.plusSeconds(5);
    apply(new Mutation.Put(web.withMeta(web.meta().withLabels(Map.of("a", "b")))));
    Service changed = state.serviceByName("web").orElseThrow();
    assertThat(changed.meta().version()).isEqualTo(2);
    assertThat(changed.meta().createdAt()).isEqualTo(NOON);
    assertThat(changed.meta().updatedAt()).isEqualTo(clock);
  }

  @Test
  void rejectedTransactionChangesNothing() {
    apply(Samples.create(Samples.spec("web", 1)));
    List<Mutation> mutations = new ArrayList<>(Samples.create(Samples.spec("other", 1)));
    mutations.add(
        new Mutation.Put(
            Service.create(Metadata.of(Samples.id("x"), "web", Map.of()), Samples.id("web@1"))));

    ApplyResult applied = apply(mutations);

    assertThat(rejectionReason(applied))
        .isEqualTo("name conflicts with an existing object: service web already exists");
    assertThat(state.serviceByName("other")).isEmpty();
    assertThat(state.revision()).isEqualTo(new Revision(1));
  }

  @Test
  void duplicateTransactionReturnsOriginalOutcome() {
    Transaction create = Transaction.of(Samples.id("t"), Samples.create(Samples.spec("web", 1)));
    TransactionOutcome first = apply(create).outcome();
    apply(new Mutation.Put(Samples.node("n")));

    ApplyResult repeated = apply(create);

    assertThat(repeated.outcome()).isEqualTo(first);
    assertThat(repeated.changes()).isEmpty();
    assertThat(state.revision()).isEqualTo(new Revision(2));
  }

  @Test
  void transactionWindowIsBounded() {
    for (int i = 0; i < ClusterState.TRANSACTION_WINDOW + 10; i++) {
      apply(new Mutation[0]);
    }
    assertThat(state.outcomeOf(Samples.id("tx0"))).isEmpty();
    assertThat(state.outcomeOf(Samples.id("tx10"))).isPresent();
  }

  @Test
  void preconditionsCompareSpecVersion() {
    apply(new Mutation.Put(Samples.node("n")));
    Node node = state.node(Samples.id("n")).orElseThrow();
    apply(new Mutation.ReportNode(node.id(), new Node.Status(Node.State.DOWN, "", "")));

    Precondition unchanged = Precondition.unchanged(node);
    Mutation drain = new Mutation.Put(node.withAvailability(Node.Availability.DRAIN));
    ApplyResult first = apply(new Transaction(nextId(), List.of(unchanged), List.of(drain), 0));
    ApplyResult second = apply(new Transaction(nextId(), List.of(unchanged), List.of(drain), 0));

    assertThat(first.outcome()).isInstanceOf(TransactionOutcome.Accepted.class);
    assertThat(second.outcome()).isInstanceOf(TransactionOutcome.Conflicted.class);
    assertThat(state.node(node.id()).orElseThrow().status().state())
        .as("writing the spec preserves the status")
        .isEqualTo(Node.State.DOWN);
  }

  @Test
  void rejectsTransactionFromEarlierTerm() {
    apply(new Mutation.StartTerm(3, Samples.id("n1")));
    assertThat(apply(Transaction.of(nextId(), List.of()).withTerm(3)).outcome())
        .isInstanceOf(TransactionOutcome.Accepted.class);
    apply(
        Transaction.of(nextId(), List.of(new Mutation.StartTerm(4, Samples.id("n2")))).withTerm(4));

    assertThat(apply(Transaction.of(nextId(), List.of()).withTerm(3)).outcome())
        .isEqualTo(new TransactionOutcome.StaleTerm(3, 4));
    assertThat(rejectionReason(apply(new Mutation.StartTerm(3, Samples.id("n1")))))
        .contains("is stale");
  }

  @Test
  void noNodeIsReadyInATermUntilItsLeaderSaysSo() {
    createServiceAndNodes(Samples.spec("web", 1), "n1", "n2");
    Node.Status held = Node.Status.ready("10.0.0.1", 0).withHeldUntil(NOON.plusSeconds(60));
    apply(
        new Mutation.StartTerm(3, Samples.id("n1")),
        new Mutation.ReportNode(Samples.id("n1"), held),
        new Mutation.ReportNode(Samples.id("n2"), new Node.Status(Node.State.DOWN, "", "")));
    apply(new Mutation.StartTerm(3, Samples.id("n1")));
    assertThat(state.nodesById())
        .extracting(node -> node.status().state())
        .containsExactlyInAnyOrder(Node.State.READY, Node.State.DOWN);

    apply(new Mutation.StartTerm(4, Samples.id("n1")));

    assertThat(state.node(Samples.id("n1")).orElseThrow().status())
        .extracting(Node.Status::state, Node.Status::address, Node.Status::heldUntil)
        .containsExactly(Node.State.UNKNOWN, held.address(), held.heldUntil());
    assertThat(state.node(Samples.id("n2")).orElseThrow().isDown()).isTrue();
  }

  @Test
  void commitTimeNeverDecreases() {
    apply(new Mutation.Put(Samples.node("a")));
    clock = NOON.minusSeconds(60);
    apply(new Mutation.Put(Samples.node("b")));
    assertThat(state.time()).isEqualTo(NOON);
  }

  @Test
  void startsUpdateAtCommitTimeRegardlessOfRequesterClock() {
    apply(Samples.create(Samples.spec("web", 1)));
    Service web = state.serviceByName("web").orElseThrow();
    UpdateStatus requested =
        UpdateStatus.rollingBack(
            Samples.id("web@2"), NOON.plusSeconds(60), ReasonCode.ROLLBACK_REQUESTED.of());

    apply(new Mutation.Put(web.startRollout(revision(web, 2)).withUpdate(requested)));
    Service started = state.serviceByName("web").orElseThrow();
    assertThat(started.update()).isEqualTo(requested.withStartedAt(NOON));

    clock = NOON.plusSeconds(5);
    UpdateStatus continued =
        Objects.requireNonNull(started.update()).withRevision(Samples.id("web@3"));
    apply(new Mutation.Put(started.updateInPlace(revision(started, 3))));
    assertThat(state.serviceByName("web").orElseThrow().update()).isEqualTo(continued);
  }

  /**
   * Checks that an in-place change preserves the progress of a rolling update. Otherwise, the
   * update would restart and lose track of its failed tasks and of the slots being updated.
   */
  @Test
  void inPlaceChangeKeepsConcurrentlyReportedUpdateProgress() {
    apply(Samples.create(Samples.spec("web", 1)));
    Service requested = state.serviceByName("web").orElseThrow();
    UpdateStatus started = UpdateStatus.updating(requested.revision(), NOON, 3);
    UpdateStatus later = started.withFailed(List.of(Samples.id("task")));
    apply(new Mutation.ReportUpdate(requested.id(), later));

    clock = NOON.plusSeconds(5);
    Id next = Samples.id("web@2");
    apply(new Mutation.Put(requested.updateInPlace(revision(requested, 2))));

    assertThat(state.serviceByName("web").orElseThrow().update())
        .isEqualTo(later.withRevision(next));
  }

  private ServiceRevision revision(Service service, int number) {
    ServiceRevision next =
        ServiceRevision.of(
            Samples.id("web@" + number), service.id(), number, Samples.spec("web", number));
    apply(new Mutation.Put(next));
    return next;
  }

  @Test
  void ingressPortBelongsToOneService() {
    apply(Samples.create(Samples.spec("web", 1, INGRESS_80)));
    assertThat(rejectionReason(apply(Samples.create(Samples.spec("other", 1, INGRESS_80)))))
        .startsWith("port '80' is already in use by service 'web'")
        .endsWith("as an ingress port");
  }

  @Test
  void removedServiceReleasesNameAndPortsImmediately() {
    apply(Samples.create(Samples.spec("web", 1, INGRESS_80)));
    apply(new Mutation.Put(state.serviceByName("web").orElseThrow().markRemoving()));

    assertThat(state.serviceByName("web")).isEmpty();
    assertThat(state.ingressPortOwner(Protocol.TCP, 80)).isEmpty();
    assertThat(state.service(Samples.id("web")).orElseThrow().removingSince()).isEqualTo(NOON);
    assertThat(rejectionReason(apply(new Mutation.Put(Samples.task("web", 1)))))
        .contains("no longer exists");
  }

  @Test
  void reservesHostPortOnNodeUntilTaskTerminates() {
    createServiceAndNodes(Samples.spec("web", 2, HOST_80), "n1");
    apply(new Mutation.Put(Samples.task("web", 1)), new Mutation.Put(Samples.task("web", 2)));
    Id first = Samples.task("web", 1).id();
    Id second = Samples.task("web", 2).id();
    apply(new Mutation.AssignTask(first, Samples.id("n1"), "assigned"));

    assertThat(
            rejectionReason(apply(new Mutation.AssignTask(second, Samples.id("n1"), "assigned"))))
        .isEqualTo("host-mode port 80/tcp is in use on node n1");

    apply(new Mutation.ReportTask(first, Samples.id("n1"), Task.Status.of(TaskState.FAILED, "x")));
    assertThat(apply(new Mutation.AssignTask(second, Samples.id("n1"), "assigned")).outcome())
        .isInstanceOf(TransactionOutcome.Accepted.class);
  }

  @Test
  void reservationsNeverExceedNodeCapacity() {
    ServiceSpec spec = Samples.spec("web", 2);
    TaskSpec task = spec.task();
    TaskSpec largeReservation =
        new TaskSpec(
            task.container(),
            new TaskSpec.Resources(
                TaskSpec.Amount.zero(), new TaskSpec.Amount(0, 5L << 30, 0, Map.of())),
            task.restart(),
            task.placement(),
            List.of(),
            0,
            IsolationPolicy.keep());
    createServiceAndNodes(spec.withTask(largeReservation), "n1");
    apply(new Mutation.Put(Samples.task("web", 1)), new Mutation.Put(Samples.task("web", 2)));
    apply(new Mutation.AssignTask(Samples.task("web", 1).id(), Samples.id("n1"), ""));

    assertThat(
            rejectionReason(
                apply(new Mutation.AssignTask(Samples.task("web", 2).id(), Samples.id("n1"), ""))))
        .isEqualTo("insufficient resources on node n1");
    assertThat(state.reservations(Samples.id("n1")).memoryBytes()).isEqualTo(5L << 30);
  }

  @Test
  void acceptsOnlyForwardStateReportsFromAssignedNode() {
    createServiceAndNodes(Samples.spec("web", 1), "n1", "n2");
    Id task = Samples.task("web", 1).id();
    apply(new Mutation.Put(Samples.task("web", 1)));
    apply(new Mutation.AssignTask(task, Samples.id("n1"), ""));
    apply(report(task, "n1", TaskState.RUNNING));
    apply(report(task, "n1", TaskState.PREPARING));
    apply(report(task, "n2", TaskState.FAILED));

    assertThat(state.task(task).orElseThrow().state()).isEqualTo(TaskState.RUNNING);
  }

  private static Mutation report(Id task, String node, TaskState reported) {
    return new Mutation.ReportTask(task, Samples.id(node), Task.Status.of(reported, "m"));
  }

  @Test
  void desiredStateNeverMovesBackward() {
    createServiceAndNodes(Samples.spec("web", 1));
    apply(new Mutation.Put(Samples.task("web", 1)));
    Id task = Samples.task("web", 1).id();
    apply(new Mutation.SetDesiredState(task, TaskState.SHUTDOWN));
    apply(new Mutation.SetDesiredState(task, TaskState.RUNNING));
    assertThat(state.task(task).orElseThrow().desired()).isEqualTo(TaskState.SHUTDOWN);
    assertThat(state.unassignedTasks()).isEmpty();
  }

  @Test
  void rejectsDeletingReferencedResource() {
    createServiceAndNodes(Samples.spec("web", 1), "n1");
    Id task = Samples.task("web", 1).id();
    apply(new Mutation.Put(Samples.task("web", 1)));
    apply(new Mutation.AssignTask(task, Samples.id("n1"), ""));

    assertThat(rejectionReason(apply(new Mutation.Delete(Kind.SERVICE, Samples.id("web")))))
        .contains("still has tasks");
    assertThat(rejectionReason(apply(new Mutation.Delete(Kind.NODE, Samples.id("n1")))))
        .contains("still has tasks");
    assertThat(
            rejectionReason(apply(new Mutation.Delete(Kind.SERVICE_REVISION, Samples.id("web@1")))))
        .contains("still in use");

    apply(
        new Mutation.Delete(Kind.TASK, task),
        new Mutation.Delete(Kind.SERVICE, Samples.id("web")),
        new Mutation.Delete(Kind.SERVICE_REVISION, Samples.id("web@1")),
        new Mutation.Delete(Kind.NODE, Samples.id("n1")));
    assertThat(state.count(Kind.SERVICE) + state.count(Kind.NODE)).isZero();
    assertThat(state.indexes()).isEqualTo(Indexes.EMPTY);
  }

  @Test
  void rejectsDeletingSecretOrBlobUsedByService() {
    PayloadVersion version = new PayloadVersion("d", Samples.id("blob"), 3);
    Secret secret = new Secret(Metadata.of(Samples.id("s"), "s", Map.of()), List.of(version), "");
    FileReference file = new FileReference("s", secret.id(), "d", "s", "0", "0", 0444, "");
    ServiceSpec plain = Samples.spec("web", 1);
    ContainerSpec container = plain.task().container().toBuilder().secrets(List.of(file)).build();
    ServiceSpec spec = plain.withTask(plain.task().withContainer(container));
    Blob blob = new Blob(Metadata.of(version.blob(), "", Map.of()), Samples.encrypted("x"));

    assertThat(rejectionReason(apply(Samples.create(spec)))).isEqualTo("secret not found: s");
    apply(new Mutation.Put(blob), new Mutation.Put(secret));
    apply(Samples.create(spec));

    assertThat(rejectionReason(apply(new Mutation.Delete(Kind.BLOB, blob.id()))))
        .contains("in use");
    assertThat(rejectionReason(apply(new Mutation.Delete(Kind.SECRET, secret.id()))))
        .isEqualTo("secret 's' is in use by the following service: web");

    apply(new Mutation.Delete(Kind.SERVICE, Samples.id("web")));
    apply(new Mutation.Delete(Kind.SECRET, secret.id()), new Mutation.Delete(Kind.BLOB, blob.id()));
    assertThat(state.count(Kind.SECRET) + state.count(Kind.BLOB)).isZero();
  }

  @Test
  void rejectsDeletingNetworkWithAttachedService() {
    Network network =
        new Network(
            Metadata.of(Samples.id("net"), "net", Map.of()),
            new Network.Spec("overlay", false, false, false, Map.of(), List.of()));
    TaskSpec task = Samples.spec("web", 1).task();
    TaskSpec attached =
        new TaskSpec(
            task.container(),
            task.resources(),
            task.restart(),
            task.placement(),
            List.of(new TaskSpec.NetworkAttachment("net", List.of())),
            0,
            IsolationPolicy.keep());
    apply(new Mutation.Put(network));
    apply(Samples.create(Samples.spec("web", 1).withTask(attached)));
    Service web = state.serviceByName("web").orElseThrow();
    apply(new Mutation.Put(web.markRemoving()));

    assertThat(rejectionReason(apply(new Mutation.Delete(Kind.NETWORK, network.id()))))
        .contains("in use");
    apply(new Mutation.Delete(Kind.SERVICE, web.id()));
    apply(new Mutation.Delete(Kind.NETWORK, network.id()));
    assertThat(state.count(Kind.NETWORK)).isZero();
  }

  @Test
  void rejectsSecretWithoutStagedContent() {
    Secret secret =
        new Secret(
            Metadata.of(Samples.id("s"), "s", Map.of()),
            List.of(new PayloadVersion("d", Samples.id("blob"), 3)),
            "");
    assertThat(rejectionReason(apply(new Mutation.Put(secret)))).contains("was never staged");
  }

  @Test
  void clearsWaitReasonWhenTaskIsAssignedOrDeleted() {
    createServiceAndNodes(Samples.spec("web", 2), "n1");
    Id first = Samples.task("web", 1).id();
    Id second = Samples.task("web", 2).id();
    apply(new Mutation.Put(Samples.task("web", 1)), new Mutation.Put(Samples.task("web", 2)));
    apply(
        new Mutation.SetWaitReason(Kind.TASK, first, ReasonCode.NO_SUITABLE_NODE.of("", "")),
        new Mutation.SetWaitReason(Kind.TASK, second, ReasonCode.NO_SUITABLE_NODE.of("", "")));
    assertThat(state.waitMessage(first)).isEqualTo("no suitable node");

    apply(new Mutation.AssignTask(first, Samples.id("n1"), ""));
    apply(new Mutation.Delete(Kind.TASK, second));
    assertThat(state.waitReason(first)).isEmpty();
    assertThat(state.waitReason(second)).isEmpty();
    assertThat(
            apply(
                    new Mutation.SetWaitReason(
                        Kind.TASK, second, ReasonCode.NO_SUITABLE_NODE.of("", "")))
                .changes())
        .isEmpty();
  }

  @Test
  void reportedUpdateStartIsCappedAtCommitTime() {
    createServiceAndNodes(Samples.spec("web", 1), "n1");
    Service web = state.service(Samples.id("web")).orElseThrow();
    UpdateStatus early = UpdateStatus.updating(web.revision(), NOON.plusSeconds(90), 1);
    apply(new Mutation.ReportUpdate(web.id(), early));
    assertThat(state.service(web.id()).orElseThrow().update())
        .isEqualTo(UpdateStatus.updating(web.revision(), NOON, 1));
  }

  @Test
  void concurrentlyStartedUpdateContinuesAfterScaling() {
    createServiceAndNodes(Samples.spec("web", 1), "n1");
    Service web = state.service(Samples.id("web")).orElseThrow();
    UpdateStatus started = UpdateStatus.updating(web.revision(), NOON, 1);
    apply(new Mutation.ReportUpdate(web.id(), started));
    ServiceRevision scaled =
        ServiceRevision.of(Samples.id("scaled"), web.id(), 2, Samples.spec("web", 5));
    apply(new Mutation.Put(scaled), new Mutation.Put(web.updateInPlace(scaled)));
    assertThat(state.service(web.id()).orElseThrow().update())
        .isEqualTo(started.withRevision(scaled.id()));
  }

  @Test
  void timestampsEventsAndLimitsHistorySize() {
    Event event =
        Event.of("test", Kind.NODE, Samples.id("n"), "n", EventReason.SCALED_UP, "because")
            .withReason("Tested");
    for (int i = 0; i < ClusterState.MAX_EVENTS + 5; i++) {
      apply(new Mutation.EmitEvent(event));
    }
    assertThat(state.events()).hasSize(ClusterState.MAX_EVENTS);
    assertThat(state.events().findFirst().orElseThrow().revision()).isEqualTo(6);
    assertThat(state.events().findFirst().orElseThrow().at()).isEqualTo(NOON);
  }

  @Test
  void unknownFeatureLevelRequiresUpgrade() {
    assertThatThrownBy(() -> apply(new Mutation.RaiseFeatureLevel(FeatureLevel.supported() + 1)))
        .isInstanceOf(UnknownFeatureException.class)
        .hasMessageContaining("upgrade skepd");
  }

  @Test
  void restoredSnapshotHasSameStateAndIndexes() throws java.io.IOException {
    createServiceAndNodes(Samples.spec("web", 2, HOST_80), "n1", "n2");
    apply(new Mutation.Put(Samples.cluster()), new Mutation.StartTerm(2, Samples.id("n1")));
    apply(new Mutation.Put(Samples.task("web", 1)), new Mutation.Put(Samples.task("web", 2)));
    apply(new Mutation.AssignTask(Samples.task("web", 1).id(), Samples.id("n1"), "a"));
    apply(
        new Mutation.SetWaitReason(
            Kind.TASK, Samples.task("web", 2).id(), ReasonCode.NO_SUITABLE_NODE.of("", "")));
    apply(new Mutation.Delete(Kind.SERVICE, Samples.id("web")));

    var out = new java.io.ByteArrayOutputStream();
    StoreCodec.writeSnapshot(state, out);
    ClusterState restored =
        StoreCodec.readSnapshot(new java.io.ByteArrayInputStream(out.toByteArray()));

    assertThat(StoreCodec.digest(restored)).isEqualTo(StoreCodec.digest(state));
    assertThat(restored.indexes()).isEqualTo(state.indexes());
    assertThat(restored.tables()).isEqualTo(state.tables());
  }
}
