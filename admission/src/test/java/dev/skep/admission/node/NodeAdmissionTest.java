package dev.skep.admission.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.model.Resource;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.Kind;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests admission of cluster initialization and node operations. */
class NodeAdmissionTest {
  private static final NewNode MANAGER =
      new NewNode(
          Samples.id("m1"),
          Node.Role.MANAGER,
          Node.Availability.ACTIVE,
          Samples.node("m1").description(),
          Optional.of(new Node.Manager("10.0.0.1:2377", "10.0.0.1:2378")));

  private static NewNode worker(String name) {
    return new NewNode(
        Samples.id(name),
        Node.Role.WORKER,
        Node.Availability.ACTIVE,
        Samples.node(name).description(),
        Optional.empty());
  }

  private static AdmittedRequest initialize(ClusterState state, Request request) {
    Cluster sample = Samples.cluster();
    return NodeAdmission.initialize(state, request, sample.spec(), sample.trust(), MANAGER);
  }

  private static AdmissionFixture cluster() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.request(NodeAdmissionTest::initialize);
    return fixture;
  }

  /** Returns a cluster with one worker that is in the given state. */
  private static AdmissionFixture clusterWithWorker(Node.State nodeState) {
    AdmissionFixture fixture = cluster();
    fixture.request((state, request) -> NodeAdmission.admit(state, request, worker("w1")));
    return fixture.and(
        List.of(
            new Mutation.ReportNode(Samples.id("w1"), new Node.Status(nodeState, "", "10.0.0.2"))));
  }

  private static Node w1(AdmissionFixture fixture) {
    return fixture.state().node(Samples.id("w1")).orElseThrow();
  }

  private static AdmissionFixture.Operation update(NodeUpdate update) {
    return (state, request) -> NodeAdmission.update(state, request, "w1", update);
  }

  private static AdmissionFixture.Operation remove(String node, boolean force) {
    return (state, request) -> NodeAdmission.remove(state, request, node, force);
  }

  @Test
  void restartAnnouncementKeepsItsTimeWhenTheNodeChanges() {
    AdmissionFixture fixture = clusterWithWorker(Node.State.READY);
    List<Instant> received = new ArrayList<>();
    fixture.request((state, request) -> {
      received.add(request.receivedAt());
      return NodeAdmission.setRestarting(state, request, "w1", true);
    });

    fixture.request(update(NodeUpdate.availability(Node.Availability.DRAIN)));
    assertThat(w1(fixture).restartAnnouncedAt()).isEqualTo(received.getFirst());

    fixture.request((state, request) -> NodeAdmission.setRestarting(state, request, "w1", false));
    assertThat(w1(fixture).restartAnnouncedAt()).isNull();
  }

  @Test
  void initializeCreatesClusterAndFirstManager() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    AdmittedRequest admitted = fixture.request(NodeAdmissionTest::initialize);
    Cluster cluster = fixture.state().cluster().orElseThrow();
    assertThat(cluster.id()).isEqualTo(NodeAdmission.clusterId(admitted.transaction().id()));
    assertThat(cluster.meta().name()).isEqualTo("default");
    Node first = fixture.state().node(MANAGER.id()).orElseThrow();
    assertThat(first.role()).isEqualTo(Node.Role.MANAGER);
    assertThat(first.manager()).isEqualTo(MANAGER.manager().orElseThrow());
    assertThat(first.status().state()).isEqualTo(Node.State.UNKNOWN);
    assertThat(first.meta().name()).isEqualTo("m1");
  }

  @Test
  void rejectsSecondInitialization() {
    assertThat(cluster().rejection(NodeAdmissionTest::initialize))
        .isEqualTo(new Rejection.FailedPrecondition("the cluster is already initialized"));
  }

  @Test
  void onlyOneConcurrentInitializationSucceeds() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    AdmittedRequest stale = fixture.evaluate(NodeAdmissionTest::initialize);
    fixture.request(NodeAdmissionTest::initialize);
    assertThat(fixture.commit(stale.transaction())).isInstanceOf(TransactionOutcome.Rejected.class);
  }

  @Test
  void joinAddsNodeAndRecordsCallerInEvent() {
    AdmissionFixture fixture = cluster();
    fixture.request((state, request) -> NodeAdmission.admit(state, request, worker("w1")));
    assertThat(w1(fixture).role()).isEqualTo(Node.Role.WORKER);
    assertThat(w1(fixture).manager()).isNull();
    assertThat(fixture.lastEvent().source()).isEqualTo("join");
    assertThat(fixture.lastEvent().message()).isEqualTo("root@test: joined as a worker");
  }

  @Test
  void rejectsJoinBeforeInitialization() {
    assertThat(
            AdmissionFixture.empty()
                .rejection((state, request) -> NodeAdmission.admit(state, request, worker("w1"))))
        .isInstanceOf(Rejection.FailedPrecondition.class);
  }

  @Test
  void rejectsJoinOfExistingMember() {
    assertThat(
            clusterWithWorker(Node.State.READY)
                .rejection((state, request) -> NodeAdmission.admit(state, request, worker("w1"))))
        .isEqualTo(
            new Rejection.AlreadyExists(
                "node " + Samples.id("w1") + " is already a member of the cluster"));
  }

  @Test
  void concurrentJoinsWithSameIdConflict() {
    AdmissionFixture fixture = cluster();
    AdmissionFixture.Operation join =
        (state, request) -> NodeAdmission.admit(state, request, worker("w1"));
    AdmittedRequest stale = fixture.evaluate(join);
    fixture.request(join);
    assertThat(fixture.commit(stale.transaction()))
        .isInstanceOf(TransactionOutcome.Conflicted.class);
  }

  @Test
  void updateSetsAndRemovesLabels() {
    AdmissionFixture fixture = clusterWithWorker(Node.State.READY);
    fixture.request(
        update(
            new NodeUpdate(
                Optional.empty(), Optional.empty(), Map.of("a", "1", "b", "1"), List.of())));
    fixture.request(
        update(
            new NodeUpdate(
                Optional.empty(),
                Optional.empty(),
                Map.of("b", "2"),
                List.of("a", "never-there"))));
    assertThat(w1(fixture).meta().labels()).containsExactly(Map.entry("b", "2"));
    assertThat(fixture.lastEvent().message())
        .isEqualTo("root@test: label b set to 2, label a removed");
  }

  @Test
  void changingAvailabilityKeepsLabelsAndStatus() {
    AdmissionFixture fixture = clusterWithWorker(Node.State.READY);
    fixture.request(
        update(new NodeUpdate(Optional.empty(), Optional.empty(), Map.of("a", "1"), List.of())));
    for (Node.Availability desired : Node.Availability.values()) {
      fixture.request(update(NodeUpdate.availability(desired)));
      assertThat(w1(fixture).availability()).isEqualTo(desired);
    }
    assertThat(w1(fixture).meta().labels()).containsOnlyKeys("a");
    assertThat(w1(fixture).status().state()).isEqualTo(Node.State.READY);
  }

  @Test
  void updateWithCurrentValuesChangesNothing() {
    AdmittedRequest admitted =
        clusterWithWorker(Node.State.READY)
            .request(
                update(
                    new NodeUpdate(
                        Optional.empty(),
                        Optional.of(Node.Availability.ACTIVE),
                        Map.of(),
                        List.of("x"))));
    assertThat(admitted.changesNothing()).isTrue();
    assertThat(AdmissionFixture.describeChanges(admitted)).containsExactly("node w1 unchanged");
  }

  @Test
  void updateConflictsWhenNodeChangedAfterAdmission() {
    AdmissionFixture fixture = clusterWithWorker(Node.State.READY);
    AdmittedRequest stale =
        fixture.evaluate(update(NodeUpdate.availability(Node.Availability.DRAIN)));
    fixture.request(update(NodeUpdate.availability(Node.Availability.PAUSE)));
    assertThat(fixture.commit(stale.transaction()))
        .isInstanceOf(TransactionOutcome.Conflicted.class);
    assertThat(w1(fixture).availability()).isEqualTo(Node.Availability.PAUSE);
  }

  @Test
  void removingDownNodeDeletesOnlyItsOwnTasks() {
    AdmissionFixture fixture = clusterWithWorker(Node.State.READY);
    fixture.and(Samples.create(Samples.spec("web", 2)));
    fixture.and(
        List.of(
            new Mutation.ReportNode(
                MANAGER.id(), new Node.Status(Node.State.READY, "", "10.0.0.1"))));
    assignTask(fixture, 1, Samples.id("w1"));
    assignTask(fixture, 2, MANAGER.id());
    fixture.and(
        List.of(
            new Mutation.ReportNode(
                Samples.id("w1"), new Node.Status(Node.State.DOWN, "heartbeat failure", ""))));
    AdmittedRequest admitted = fixture.request(remove("w1", false));
    assertThat(AdmissionFixture.describeChanges(admitted)).containsExactly("node w1 removed");
    assertThat(fixture.state().node(Samples.id("w1"))).isEmpty();
    assertThat(fixture.state().tasks().map(Resource::id)).containsExactly(Samples.id("web.2"));
    assertThat(fixture.lastEvent().kind()).isEqualTo(Kind.NODE);
  }

  private static void assignTask(AdmissionFixture fixture, int slot, Id node) {
    fixture.and(
        List.of(
            new Mutation.Put(Samples.task("web", slot)),
            new Mutation.AssignTask(Samples.id("web." + slot), node, "placed")));
  }

  @Test
  void removingNodeThatIsNotDownRequiresForce() {
    for (Node.State nodeState :
        List.of(Node.State.READY, Node.State.UNKNOWN, Node.State.DISCONNECTED)) {
      AdmissionFixture fixture = clusterWithWorker(nodeState);
      assertThat(fixture.rejection(remove("w1", false)))
          .isEqualTo(
              new Rejection.FailedPrecondition(
                  "node " + Samples.id("w1") + " is not down and can't be removed",
                  "Run 'skep node rm --drain w1' to move its tasks first. To remove it while they run, use --force."));
      fixture.request(remove("w1", true));
      assertThat(fixture.state().node(Samples.id("w1"))).isEmpty();
    }
  }

  @Test
  void rejectsRemovalOfManagerEvenWithForce() {
    for (boolean force : new boolean[] {false, true}) {
      assertThat(cluster().rejection(remove("m1", force)))
          .isEqualTo(
              new Rejection.FailedPrecondition(
                  "node "
                      + MANAGER.id()
                      + " is a cluster manager and is a member of the raft cluster. It must be"
                      + " demoted to worker before removal",
                  "Run 'skep node demote m1' first."));
    }
  }

  @Test
  void rejectsRemovalWhenTaskWasAssignedAfterAdmission() {
    AdmissionFixture fixture = clusterWithWorker(Node.State.READY);
    fixture.and(Samples.create(Samples.spec("web", 1)));
    AdmittedRequest stale = fixture.evaluate(remove("w1", true));
    assignTask(fixture, 1, Samples.id("w1"));
    assertThat(fixture.commit(stale.transaction()))
        .isEqualTo(new TransactionOutcome.Rejected("node w1 still has tasks"));
  }

  @Test
  void rejectsUpdateAndRemovalOfUnknownNode() {
    Rejection unknown = new Rejection.NotFound("node w1 not found");
    assertThat(cluster().rejection(update(NodeUpdate.availability(Node.Availability.DRAIN))))
        .isEqualTo(unknown);
    assertThat(cluster().rejection(remove("w1", true))).isEqualTo(unknown);
  }

  private static Node manager(String name, Node.State nodeState) {
    return Samples.node(name)
        .withManager(new Node.Manager(name + ":2377", name + ":2378"))
        .withStatus(new Node.Status(nodeState, "", ""));
  }

  private static AdmissionFixture managers(Node.State... nodeStates) {
    List<Mutation> nodes = new ArrayList<>();
    for (int i = 0; i < nodeStates.length; i++) {
      nodes.add(new Mutation.Put(manager("m" + (i + 1), nodeStates[i])));
    }
    return AdmissionFixture.empty().and(nodes);
  }

  private static AdmissionFixture.Operation role(String node, Node.Role role) {
    return (state, request) -> NodeAdmission.update(state, request, node, NodeUpdate.role(role));
  }

  @Test
  void promotesAndDemotesWorker() {
    AdmissionFixture fixture = clusterWithWorker(Node.State.READY);
    fixture.request(role("w1", Node.Role.MANAGER));
    assertThat(w1(fixture).role()).isEqualTo(Node.Role.MANAGER);
    Node.Manager addresses = new Node.Manager("w1:2377", "w1:2378");
    fixture.request((state, request) ->
        ManagerAdmission.registerAddresses(state, request, Samples.id("w1"), addresses));
    assertThat(w1(fixture).manager()).isEqualTo(addresses);
    fixture.and(
        List.of(
            new Mutation.ReportNode(
                Samples.id("m1"), new Node.Status(Node.State.READY, "", "10.0.0.1"))));
    fixture.request(role("w1", Node.Role.WORKER));
    assertThat(w1(fixture).manager())
        .as("the addresses are kept until the node has left the Raft cluster")
        .isEqualTo(addresses);
    fixture.request((state, request) -> ManagerAdmission.retire(state, request, Samples.id("w1")));
    assertThat(w1(fixture).manager()).isNull();
  }

  @Test
  void rejectsDemotionOfLastManager() {
    assertThat(managers(Node.State.READY).rejection(role("m1", Node.Role.WORKER)))
        .isEqualTo(
            new Rejection.FailedPrecondition("attempting to demote the last manager of the swarm"));
  }

  @Test
  void rejectsDemotionThatWouldLoseQuorum() {
    Rejection result =
        managers(Node.State.READY, Node.State.READY, Node.State.DOWN)
            .rejection(role("m1", Node.Role.WORKER));
    assertThat(result.message())
        .startsWith(
            "can't remove member from the raft: this would result in a loss of quorum; 1 of the"
                + " other 2 managers are unreachable");
    managers(Node.State.READY, Node.State.READY, Node.State.DOWN)
        .request(role("m3", Node.Role.WORKER));
  }

  @Test
  void detectsConflictBetweenConcurrentDemotions() {
    AdmissionFixture fixture = managers(Node.State.READY, Node.State.READY);
    AdmittedRequest stale = fixture.evaluate(role("m1", Node.Role.WORKER));
    fixture.request(role("m2", Node.Role.WORKER));
    assertThat(fixture.commit(stale.transaction()))
        .isInstanceOf(TransactionOutcome.Conflicted.class);
  }

  @Test
  void skipsQuorumCheckWhenManagerStepsDown() {
    AdmissionFixture fixture = managers(Node.State.READY, Node.State.DOWN);
    fixture.request(
        (state, request) -> ManagerAdmission.stepDown(state, request, Samples.id("m1")));
    assertThat(fixture.state().node(Samples.id("m1")).orElseThrow().role())
        .isEqualTo(Node.Role.WORKER);
  }

  @Test
  void demotesAllOtherManagersInOneRequest() {
    AdmissionFixture fixture = managers(Node.State.READY, Node.State.DOWN, Node.State.DOWN);
    fixture.request(
        (state, request) -> ManagerAdmission.demoteOthers(state, request, Samples.id("m1")));
    assertThat(fixture.state().nodes().filter(node -> node.manager() != null))
        .extracting(Node::id)
        .containsExactly(Samples.id("m1"));
  }

  @Test
  void rotatingJoinTokenAffectsOnlyItsRole() {
    AdmissionFixture fixture = cluster();
    Cluster.Trust before = fixture.state().cluster().orElseThrow().trust();
    fixture.request((state, request) ->
        ManagerAdmission.rotateJoinToken(state, request, Node.Role.WORKER, before.caKey()));
    Cluster.Trust after = fixture.state().cluster().orElseThrow().trust();
    assertThat(after.workerSecret()).isEqualTo(before.caKey());
    assertThat(after.managerSecret()).isEqualTo(before.managerSecret());
  }

  @Test
  void updateOfAllSwarmSettingsKeepsTheDedication() {
    AdmissionFixture fixture = clusterWithWorker(Node.State.READY);
    fixture.request(
        update(
            new NodeUpdate(
                Optional.empty(), Optional.empty(), Map.of(), List.of(), Optional.of("gpu"))));
    assertThat(fixture.lastEvent().message()).endsWith("dedicated to gpu");

    fixture.request(
        update(
            new NodeUpdate(
                Optional.of(Node.Role.WORKER),
                Optional.of(Node.Availability.PAUSE),
                Map.of("a", "1"),
                List.of())));

    assertThat(w1(fixture).dedicated()).isEqualTo("gpu");
  }
}
