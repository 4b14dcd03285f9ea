package dev.skep.simulation;

import static dev.skep.api.state.SpecModifier.constraints;
import static dev.skep.api.state.SpecModifier.forceUpdate;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.admission.node.NodeAdmission;
import dev.skep.admission.node.NodeUpdate;
import dev.skep.admission.service.OneOffAdmission;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.api.model.Access;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.HostPathInventory;
import dev.skep.api.model.HostPathInventory.Content;
import dev.skep.api.model.HostPathInventory.Finding;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.TaskData;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.preview.EligibilityCheck;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests admission and the controllers of a service with a writable bind mount, without faults. */
class HostPathPinTest {
  private static final String DB = "shop_db";
  private static final String PATH = "/run/db";
  private static final Finding EMPTY = Finding.of(Content.EMPTY);
  private static final Finding FILES = Finding.of(Content.FILES);
  private static final SpecModifier UNPIN =
      spec -> spec.withLabels(Map.of(TaskData.UNPINNED_LABEL, "/data0"));

  private final ManualCluster cluster = new ManualCluster();

  private AdmittedRequest request(BiFunction<ClusterState, Request, AdmittedRequest> operation) {
    return cluster.request(Access.ADMIN, operation);
  }

  private Node node(String name) {
    return cluster.state().node(Samples.id(name)).orElseThrow();
  }

  private void raiseLevel(int level) {
    for (Node node : cluster.state().nodesById()) {
      cluster.commit(
          new Mutation.DescribeNode(node.id(), node.description().withFeatureLevel(level)));
    }
    cluster.commit(new Mutation.RaiseFeatureLevel(level));
  }

  private void report(String name, Finding finding) {
    HostPathInventory inventory = new HostPathInventory(Map.of(PATH, finding));
    cluster.commit(
        new Mutation.DescribeNode(
            Samples.id(name), node(name).description().withHostPaths(inventory)));
    cluster.advance(Duration.ZERO);
  }

  private void create(String name, int replicas, SpecModifier... modifiers) {
    SpecModifier bind = SpecModifier.mount(Mount.of(Mount.Type.BIND, PATH, "/data", false));
    request((s, r) ->
        ServiceAdmission.create(s, r, bind.apply(ManualCluster.spec(name, replicas, modifiers))));
  }

  private void deploy(Finding first, Finding second, SpecModifier... modifiers) {
    raiseLevel(FeatureLevel.HOST_PATHS);
    create(DB, 1, modifiers);
    report("n1", first);
    report("n2", second);
  }

  /** Starts the service on n2 and then lets it run anywhere. The scheduler keeps no history. */
  private void deployOnSecondNode(int level, SpecModifier... modifiers) {
    raiseLevel(level);
    Cluster settings = cluster.state().cluster().orElseThrow();
    cluster.commit(new Mutation.Put(settings.withSpec(settings.spec().withTaskHistoryLimit(0))));
    setAvailability("n1", Node.Availability.PAUSE);
    create(DB, 1, modifiers);
    if (level >= FeatureLevel.HOST_PATHS) {
      report("n1", EMPTY);
      report("n2", EMPTY);
    }
    setAvailability("n1", Node.Availability.ACTIVE);
    assertThat(runningOn()).containsExactly("n2");
  }

  private AdmittedRequest setAvailability(String name, Node.Availability availability) {
    return request(
        (s, r) -> NodeAdmission.update(s, r, name, NodeUpdate.availability(availability)));
  }

  private void setState(String name, Node.State state) {
    cluster.commit(
        new Mutation.ReportNode(Samples.id(name), new Node.Status(state, "", "10.0.0.1")));
    cluster.advance(Duration.ZERO);
  }

  private AdmittedRequest update(SpecModifier... modifiers) {
    return request((s, r) ->
        ServiceAdmission.update(s, r, DB, spec -> SpecModifier.applyAll(spec, modifiers)));
  }

  private void scale(int replicas) {
    request((s, r) -> ServiceAdmission.scale(s, r, DB, replicas));
    cluster.finishStops();
  }

  /** Returns the nodes of the running tasks that are not stopping. */
  private List<String> runningOn() {
    return cluster.running().stream()
        .filter(Task::shouldRun)
        .flatMap(task -> cluster.state().nodes().filter(node -> node.id().equals(task.node())))
        .map(node -> node.meta().name())
        .toList();
  }

  private Reason waitReason() {
    return cluster
        .state()
        .tasks()
        .filter(Task::shouldRun)
        .flatMap(task -> cluster.state().waitReason(task.id()).stream())
        .findFirst()
        .orElseThrow();
  }

  private List<EligibilityCheck.Finding> preview(
      BiFunction<ClusterState, Request, AdmittedRequest> operation) {
    ClusterState state = cluster.state();
    Request request = new Request(Samples.id("preview"), state.time(), "test");
    return EligibilityCheck.of(state, operation.apply(state, request).transaction(), state.time());
  }

  @ParameterizedTest
  @ValueSource(strings = {"n1", "n2"})
  void firstTaskGoesToTheNodeThatHasTheDirectory(String node) {
    Finding missing = Finding.of(Content.MISSING);
    deploy(node.equals("n1") ? EMPTY : missing, node.equals("n2") ? EMPTY : missing);

    assertThat(runningOn()).containsExactly(node);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void taskWaitsForItsDrainedNode(int level) {
    deployOnSecondNode(level, SpecModifier.startFirst());
    NodeUpdate drain = NodeUpdate.availability(Node.Availability.DRAIN);
    assertThat(preview((s, r) -> NodeAdmission.update(s, r, "n2", drain)))
        .singleElement()
        .satisfies(it -> assertThat(it.reason()).contains("/run/db on node n2, which is drained"));

    assertThat(setAvailability("n2", Node.Availability.DRAIN).warnings())
        .map(AdmissionWarning::message)
        .anyMatch(message -> message.contains("its files are in /run/db on node n2"));
    cluster.finishStops();

    assertThat(cluster.running()).isEmpty();
    assertThat(waitReason().message()).contains("skep node update --availability active n2");
    setAvailability("n2", Node.Availability.ACTIVE);
    assertThat(runningOn()).containsExactly("n2");
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void taskWaitsForItsLostNodeUntilThePinIsLifted(int level) {
    deployOnSecondNode(level);
    setState("n2", Node.State.DOWN);
    cluster.advance(Duration.ofDays(3));
    assertThat(cluster.state().tasks()).hasSize(1);
    assertThat(waitReason().message())
        .contains("which is down", "--label-add dev.skep.unpinned-mounts=/data0");

    update(UNPIN);
    assertThat(runningOn()).containsExactly("n1");

    update(spec -> spec.withLabels(Map.of()));
    setState("n2", Node.State.READY);
    cluster.finishStops();
    setAvailability("n1", Node.Availability.DRAIN);
    cluster.finishStops();
    assertThat(waitReason().argument("node")).isEqualTo("n1");
  }

  @Test
  void serviceThatNoLongerMountsThePathLeavesItsLostNode() {
    deployOnSecondNode(3);
    setState("n2", Node.State.DOWN);

    update(SpecModifier.image("db:2"));

    assertThat(runningOn()).containsExactly("n1");
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void pinOutlastsScalingToZeroAndEndsWithTheService(int level) {
    deployOnSecondNode(level);
    scale(0);
    setAvailability("n2", Node.Availability.PAUSE);
    scale(1);
    assertThat(cluster.running()).isEmpty();
    setAvailability("n2", Node.Availability.ACTIVE);
    assertThat(runningOn()).containsExactly("n2");
    assertThat(cluster.state().tasks()).extracting(Task::slot).containsExactly(1);

    scale(0);
    request((s, r) -> ServiceAdmission.remove(s, r, DB));
    assertThat(cluster.state().services()).isEmpty();
  }

  @Test
  void pinOfAnIdleServiceOutlastsTheFinalization() {
    deployOnSecondNode(2);
    scale(0);

    raiseLevel(3);
    cluster.advance(Duration.ZERO);

    assertThat(cluster.state().tasks()).isEmpty();
    scale(1);
    assertThat(runningOn()).containsExactly("n2");
  }

  @Test
  void severalReplicasSpreadAndTheFirstOneSurvivesAScaleDown() {
    deployOnSecondNode(3);
    scale(2);
    assertThat(runningOn()).containsExactlyInAnyOrder("n1", "n2");
    scale(1);
    update(forceUpdate());
    cluster.finishStops();
    assertThat(runningOn()).containsExactly("n2");
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void constraintDoesNotMoveTheTask(int level) {
    deployOnSecondNode(level);
    SpecModifier elsewhere = constraints("node.hostname == n1");
    assertThat(preview((s, r) -> ServiceAdmission.update(s, r, DB, elsewhere::apply))).hasSize(1);

    update(elsewhere);
    cluster.finishStops();
    assertThat(runningOn()).containsExactly("n2");

    update(UNPIN);
    cluster.finishStops();
    assertThat(runningOn()).containsExactly("n1");
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void replacementWaitsForAPredecessorThatIsSlowToStop(int level) {
    deployOnSecondNode(level, SpecModifier.startFirst());
    Task old = cluster.running().getFirst();

    update(forceUpdate());
    cluster.advance(Duration.ofMinutes(10));

    assertThat(cluster.running()).extracting(Task::id).containsExactly(old.id());
    assertThat(waitReason().is(ReasonCode.HOST_PATH_IN_USE)).isTrue();
    cluster.finishStops();
    assertThat(runningOn()).containsExactly("n2");
  }

  @Test
  void taskWaitsAfterItsNodeWasRemoved() {
    deployOnSecondNode(3);
    request((s, r) -> NodeAdmission.update(s, r, "n2", NodeUpdate.role(Node.Role.WORKER)));
    cluster.commit(new Mutation.Put(node("n2").withManager(null)));
    setState("n2", Node.State.DOWN);

    assertThat(request((s, r) -> NodeAdmission.remove(s, r, "n2", false)).warnings())
        .anyMatch(it -> it.volumes().equals(List.of(PATH)) && it.message().contains("on node n2"));

    assertThat(waitReason().message()).contains("node n2, which has left the cluster");
    update(UNPIN);
    assertThat(runningOn()).containsExactly("n1");
  }

  @Test
  void firstTaskWaitsForAllReportsAndGoesToTheFiles() {
    raiseLevel(3);
    create(DB, 1);
    report("n1", EMPTY);
    assertThat(waitReason().is(ReasonCode.HOST_PATH_NOT_INSPECTED)).isTrue();

    setAvailability("n2", Node.Availability.DRAIN);
    report("n2", FILES);
    assertThat(waitReason().is(ReasonCode.HOST_PATH_UNAVAILABLE)).isTrue();

    setAvailability("n2", Node.Availability.ACTIVE);
    assertThat(runningOn()).containsExactly("n2");
  }

  @Test
  void differentFilesOnTwoNodesWaitForAChoice() {
    deploy(new Finding(Content.FILES, "a"), new Finding(Content.FILES, "b"));
    assertThat(waitReason().message()).startsWith("nodes n1, n2 each have their own files");

    update(constraints("node.hostname == n2"));

    assertThat(runningOn()).containsExactly("n2");
  }

  @Test
  void sameFilesOnTwoNodesNeedNoChoice() {
    deploy(new Finding(Content.FILES, "a"), new Finding(Content.FILES, "a"));
    assertThat(runningOn()).hasSize(1);
  }

  @Test
  void rejectedTaskPinsNothing() {
    raiseLevel(2);
    create(DB, 1);
    Task first = cluster.running().getFirst();
    Task rejected =
        Task.pending(
            Samples.id("rejected"), first.service(), first.revision(), 1, TaskState.RUNNING);
    String other = runningOn().equals(List.of("n1")) ? "n2" : "n1";
    List<String> home = runningOn();
    cluster.commit(
        new Mutation.SetDesiredState(first.id(), TaskState.SHUTDOWN),
        new Mutation.Put(rejected),
        new Mutation.ReportTask(rejected.id(), null, rejected.status()),
        new Mutation.AssignTask(rejected.id(), Samples.id(other), "", List.of()),
        new Mutation.ReportTask(rejected.id(), null, Task.Status.of(TaskState.REJECTED, "")));
    cluster.finishStops();
    cluster.advance(Duration.ofMinutes(1));

    assertThat(runningOn()).isEqualTo(home);
  }

  @ParameterizedTest
  @EnumSource(names = {"NETWORK", "SPECIAL"})
  void sharedContentIsNoDataAndDoesNotPin(Content content) {
    deploy(Finding.of(content), Finding.of(content));
    Task task = cluster.running().getFirst();
    String first = runningOn().getFirst();
    ClusterState state = cluster.state();
    assertThat(
            TaskData.of(state, task.service(), state.spec(task.service()).orElseThrow()).isKept())
        .isFalse();

    setState(first, Node.State.DOWN);

    assertThat(runningOn()).hasSize(1).doesNotContain(first);
  }

  @Test
  void taskAvoidsANodeThatHasNotMountedTheNetworkFileSystem() {
    deploy(EMPTY, Finding.of(Content.NETWORK));
    assertThat(runningOn()).containsExactly("n2");

    report("n1", Finding.of(Content.NETWORK));
    report("n2", EMPTY);
    update(forceUpdate());
    cluster.finishStops();

    assertThat(runningOn()).containsExactly("n1");
  }

  @Test
  void servicesOfAStackAndOneOffTasksShareAnEmptyDirectory() {
    raiseLevel(3);
    create("shop_worker", 1);
    deploy(EMPTY, EMPTY);
    List<String> nodes = runningOn();
    assertThat(nodes).hasSize(2).containsOnly(nodes.getFirst());

    scale(0);
    request((s, r) -> OneOffAdmission.create(s, r, DB, container -> container));

    assertThat(cluster.state().tasks())
        .hasSize(2)
        .extracting(Task::node)
        .containsOnly(Samples.id(nodes.getFirst()));
  }

  @Test
  void taskWaitsIfItsVolumeAndItsFilesAreOnDifferentNodes() {
    raiseLevel(3);
    request((s, r) ->
        ServiceAdmission.create(
            s,
            r,
            ManualCluster.spec(
                "shop_app", 1, SpecModifier.volume("data"), constraints("node.hostname == n1"))));
    deploy(EMPTY, FILES, SpecModifier.volume("data"));
    assertThat(waitReason().is(ReasonCode.HOST_PATH_ELSEWHERE)).isTrue();

    report("n1", FILES);

    assertThat(runningOn()).containsExactly("n1", "n1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyAFailoverTakesTheTaskAwayWithItsVolume(boolean failover) {
    deployOnSecondNode(3, SpecModifier.volume("data"));
    setState("n2", Node.State.DOWN);

    cluster.commit(
        new Mutation.Put(
            cluster
                .state()
                .volumeByName("data")
                .orElseThrow()
                .boundTo(node("n1"))
                .withPromotedRound(failover ? cluster.state().time() : null)));
    cluster.advance(Duration.ZERO);

    assertThat(runningOn()).isEqualTo(failover ? List.of("n1") : List.of());
  }
}
