package dev.skep.admission.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Request;
import dev.skep.admission.node.NewNode;
import dev.skep.admission.token.TokenAdmission;
import dev.skep.admission.volume.BackupAdmission;
import dev.skep.api.Id;
import dev.skep.api.access.Tokens;
import dev.skep.api.model.Access;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Event;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.JobHistory;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Notification;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.StatusReporting;
import dev.skep.api.model.Task;
import dev.skep.api.model.Token;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.Backup;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.Kind;
import dev.skep.api.value.SealedValue;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.slots.DueTimes;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the first state of a restored cluster. */
class RestoreAdmissionTest {
  private static final Id NEW = Samples.id("new");
  private static final Duration AGE = Duration.ofDays(1);
  private static final Duration TIMEOUT = Duration.ofHours(1);

  private final AdmissionFixture fixture =
      AdmissionFixture.with(
          new Mutation.Put(Samples.cluster()),
          new Mutation.Put(labeled(Samples.node("m1"))),
          new Mutation.Put(labeled(worker("w1", Node.State.READY))),
          new Mutation.Put(worker("w2", Node.State.DOWN)));
  private final Instant now = fixture.state().time().plus(AGE);

  private static Node labeled(Node node) {
    return node.withMeta(node.meta().withLabels(Map.of("disk", "ssd"))).withDedicated("db");
  }

  private static Node worker(String name, Node.State state) {
    return Samples.node(name)
        .withRole(Node.Role.WORKER)
        .withManager(null)
        .withStatus(new Node.Status(state, "", "10.0.0.2"));
  }

  private ClusterState restoreOn(String hostname, String address) {
    return RestoreAdmission.restore(
        new Backup(now.minus(AGE), "0.1.0", "key", fixture.state()),
        new Request(Samples.id("restore"), now, "restore"),
        new NewNode(
            NEW,
            Node.Role.MANAGER,
            Node.Availability.ACTIVE,
            Samples.node(hostname).description(),
            Optional.of(new Node.Manager(address + ":2377", address + ":2378"))),
        TIMEOUT);
  }

  private static Node node(ClusterState state, String name) {
    return state.node(Samples.id(name)).orElseThrow();
  }

  @Test
  void newNodeIsTheOnlyManagerEvenAtThePreviousManagersAddress() {
    ClusterState state = restoreOn("new", "10.0.0.1");

    assertThat(state.nodes().filter(node -> node.manager() != null).map(Node::id))
        .containsExactly(NEW);
    assertThat(node(state, "m1").role()).isEqualTo(Node.Role.WORKER);
    assertThat(state.term()).isZero();
  }

  @Test
  void allNodesMustReconnectButOnlyThoseThatAreExpectedGetTime() {
    ClusterState state = restoreOn("new", "10.0.0.9");

    assertThat(node(state, "w1").status().reconnectBy()).isEqualTo(now.plus(TIMEOUT));
    assertThat(node(state, "w1").status().message()).contains("skep swarm reconnect 10.0.0.9:2377");
    assertThat(node(state, "w2").isDown()).isTrue();
    assertThat(node(state, "w2").status().reconnectBy()).isEqualTo(now);
    assertThat(node(state, "m1").status().reconnectBy()).isEqualTo(now);
    assertThat(node(state, "new").status().reconnectBy()).isEqualTo(now.plus(TIMEOUT));
    assertThat(state.nodes().filter(Node::acceptsTasks)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"m1, 10.0.0.9", "w1, 10.0.0.2"})
  void newNodeReplacesThePreviousNodeOfItsHost(String hostname, String address) {
    Node node = ObjectLookup.node(restoreOn(hostname, address), hostname);

    assertThat(node.id()).isEqualTo(NEW);
    assertThat(node.meta().labels()).containsEntry("disk", "ssd");
    assertThat(node.dedicated()).isEqualTo("db");
  }

  @Test
  void workerWithTheSameHostnameAtAnotherAddressIsKept() {
    assertThat(restoreOn("w1", "10.0.0.9").node(Samples.id("w1"))).isPresent();
  }

  private ClusterState forceOnM1() {
    return RestoreAdmission.forceNewCluster(
        fixture.state(), new Request(Samples.id("force"), now, "force"), Samples.id("m1"));
  }

  @Test
  void forcedClusterKeepsItsManagerAndAwaitsItLikeTheWorkers() {
    fixture.and(List.of(new Mutation.Put(Samples.node("m2"))));

    ClusterState state = forceOnM1();

    assertThat(state.nodes().filter(node -> node.role() == Node.Role.MANAGER).map(Node::id))
        .containsExactly(Samples.id("m1"));
    assertThat(node(state, "m1").status().reconnectBy()).isEqualTo(now.plusSeconds(120));
    assertThat(node(state, "w1").status().reconnectBy()).isEqualTo(now.plusSeconds(120));
    assertThat(node(state, "m2").status().reconnectBy()).isEqualTo(now);
    assertThat(state.cluster().orElseThrow().recovery()).isNotNull();
  }

  @Test
  void forcedClusterSkipsRevisionsAndEventNumbersAndCancelsMoves() {
    Volume volume =
        Volume.bound(Metadata.of(Samples.id("data"), "data", Map.of()), node(fixture.state(), "w1"))
            .withStamped(true)
            .withMove(new Volume.Move(Samples.id("m1"), Samples.id("move")));
    fixture.and(List.of(new Mutation.Put(volume)));

    ClusterState state = forceOnM1();

    assertThat(state.revision().value()).isGreaterThan(AGE.toMillis());
    assertThat(state.events().filter(event -> event.reason().equals("ClusterForced")))
        .singleElement()
        .matches(event -> event.number() > AGE.toMillis());
    assertThat(state.volumeByName("data").orElseThrow().moveFailure())
        .matches(failure -> failure.has(ReasonCode.CLUSTER_FORCED));
  }

  @Test
  void restoredClusterGetsARecoveryId() {
    assertThat(restoreOn("new", "10.0.0.9").cluster().orElseThrow().recovery()).isNotNull();
  }

  @Test
  void revisionsOfLostCommitsAreNotReused() {
    assertThat(restoreOn("new", "10.0.0.9").revision().value())
        .isGreaterThan(fixture.state().revision().value() + AGE.toMillis());
  }

  @Test
  void numbersOfLostEventsAreNotReused() {
    long last = fixture.state().events().mapToLong(Event::number).max().orElse(0);

    assertThat(restoreOn("new", "10.0.0.9").events().filter(event -> event.number() > last))
        .isNotEmpty()
        .allMatch(event -> event.number() > last + AGE.toMillis());
  }

  @Test
  void backupRunsAndVolumeRestoresAreCanceled() {
    VolumeRestore restore =
        new VolumeRestore(
            Samples.id("download"),
            "data",
            "data",
            "snapshot",
            Samples.id("w1"),
            VolumeRestore.Phase.DOWNLOADING,
            now.minus(AGE),
            "");
    JobHistory queued = JobHistory.EMPTY.enqueue(null);
    ScheduledBackup backup =
        Samples.backup("nightly", "data")
            .withHistory(queued.replace(queued.runs().getFirst().start(now.minus(AGE))))
            .withRestores(List.of(restore));
    fixture.and(List.of(new Mutation.Put(backup)));

    ScheduledBackup restored = restoreOn("new", "10.0.0.9").backup(backup.id()).orElseThrow();

    assertThat(restored.operations()).isEmpty();
    assertThat(restored.restores().getFirst().outcome()).contains("may have exchanged its data");
  }

  @Test
  void provisionalBindingIsReleasedAndItsTaskIsPlacedAgain() {
    Task task = Samples.task("db", 1);
    fixture.and(Samples.create(SpecModifier.volume("data").apply(Samples.spec("db", 1))));
    fixture.and(
        List.of(
            new Mutation.Put(task),
            new Mutation.AssignTask(task.id(), Samples.id("w1"), "", List.of("data"))));
    assertThat(fixture.state().volumeByName("data").orElseThrow().provisional()).isTrue();

    ClusterState state = restoreOn("new", "10.0.0.9");

    assertThat(state.volumeByName("data").orElseThrow().node()).isNull();
    assertThat(state.task(task.id()).orElseThrow().desired()).isEqualTo(TaskState.REMOVE);
  }

  @Test
  void bindingIsReleasedIfItsNodeHasNotListedTheVolumeYet() {
    Node node = node(fixture.state(), "w1");
    fixture.and(
        List.of(
            new Mutation.DescribeNode(
                node.id(), node.description().withVolumes(VolumeInventory.EMPTY)),
            new Mutation.Put(
                Volume.bound(Metadata.of(Samples.id("data"), "data", Map.of()), node))));

    assertThat(restoreOn("new", "10.0.0.9").volumeByName("data").orElseThrow().node()).isNull();
  }

  @Test
  void volumeMoveIsCanceled() {
    Volume volume =
        Volume.bound(Metadata.of(Samples.id("data"), "data", Map.of()), node(fixture.state(), "w1"))
            .withStamped(true)
            .withMove(new Volume.Move(Samples.id("m1"), Samples.id("move")));
    fixture.and(List.of(new Mutation.Put(volume)));

    Volume restored = restoreOn("new", "10.0.0.9").volumeByName("data").orElseThrow();

    assertThat(restored.move()).isNull();
    assertThat(restored.node()).isEqualTo(Samples.id("w1"));
  }

  private ScheduledBackup scheduleBackup() {
    ScheduledBackup backup = Samples.backup("nightly", "data");
    backup =
        backup.withSpec(backup.spec().withSchedule("0 * * * *").withVerifySchedule("0 0 * * *"));
    fixture.and(List.of(new Mutation.Put(backup)));
    return backup;
  }

  @Test
  void backupSchedulesWaitForARunOnRequest() {
    Id id = scheduleBackup().id();

    ClusterState state = restoreOn("new", "10.0.0.9");

    ScheduledBackup restored = state.backup(id).orElseThrow();
    assertThat(DueTimes.advance(restored.history(), restored.spec().job(), now).history().runs())
        .isEmpty();
    assertThat(restored.verification().history().suspended()).isTrue();

    Request request = new Request(Samples.id("run"), now, "admin");
    ScheduledBackup resumed =
        state
            .apply(new LogEntry(BackupAdmission.run(state, request, "nightly").transaction(), now))
            .state()
            .backup(id)
            .orElseThrow();

    DueTimes due = DueTimes.advance(resumed.history(), resumed.spec().job(), now);
    assertThat(due.next()).isPresent();
    assertThat(due.skipped()).isEmpty();
    assertThat(resumed.verification().history().suspended()).isFalse();
  }

  @Test
  void forcedClusterKeepsItsBackupSchedules() {
    Id id = scheduleBackup().id();

    assertThat(forceOnM1().backup(id).orElseThrow().history().suspended()).isFalse();
  }

  @Test
  void testRestoreNeitherNotifiesNorReportsToGit() {
    GitSource source = Samples.source("prod");
    Notification notification =
        new Notification(
            Metadata.of(Samples.id("ops"), "ops", Map.of()),
            new Notification.Spec(
                "https://example.com", List.of(), List.of(), List.of(), "", Map.of(), "", ""),
            0,
            "");
    fixture.and(
        List.of(
            new Mutation.Put(
                source.withSpec(
                    source
                        .spec()
                        .withReportStatus(
                            new StatusReporting(
                                StatusReporting.Provider.GITEA, "token", "", "", "")))),
            new Mutation.Put(notification)));
    ClusterState restored = restoreOn("new", "10.0.0.9");
    assertThat(restored.count(Kind.NOTIFICATION)).isOne();

    ClusterState state =
        RestoreAdmission.isolate(restored, new Request(Samples.id("restore"), now, "restore"));

    assertThat(state.count(Kind.NOTIFICATION)).isZero();
    assertThat(state.gitSources())
        .singleElement()
        .matches(it -> it.spec().suspend() && it.spec().reportStatus() == null);
  }

  @ParameterizedTest
  @CsvSource({"new", "m1"})
  void adviceInATestRestoreNamesNoHostOfTheOriginalCluster(String hostname) {
    Volume data = Volume.unbound(Metadata.of(Samples.id("data"), "data", Map.of()));
    fixture.and(
        List.of(new Mutation.Put(data.boundTo(node(fixture.state(), "m1")).withStamped(true))));

    ClusterState state =
        RestoreAdmission.isolate(
            restoreOn(hostname, "10.0.0.9"), new Request(Samples.id("restore"), now, "restore"));

    assertThat(state.node(NEW).orElseThrow().meta().name()).isEqualTo(hostname);
    assertThat(node(state, "w1").meta().name()).isEqualTo("copy-of-w1");
    assertThat(node(state, "w1").status().message()).doesNotContain("swarm reconnect");
    assertThat(state.volumeByName("data").orElseThrow().hostname()).isEqualTo("copy-of-m1");
  }

  @Test
  void tokensOfTheBackupExpireAndCanBeCreatedAgain() {
    Metadata meta = Metadata.of(Samples.id("ci"), "ci", Map.of());
    fixture.and(List.of(new Mutation.Put(new Token(meta, Access.ADMIN, "hash", "", "root", null))));
    Request request = new Request(Samples.id("restore"), now, "restore");
    SealedValue secret = Samples.encrypted("new join secret");

    ClusterState state =
        RestoreAdmission.invalidateTokens(restoreOn("new", "10.0.0.9"), request, () -> secret);

    assertThat(Tokens.isValid(state, state.token(meta.id()).orElseThrow(), fixture.state().time()))
        .isFalse();
    Cluster.Trust trust = state.cluster().orElseThrow().trust();
    assertThat(List.of(trust.managerSecret(), trust.workerSecret())).containsOnly(secret);
    TokenAdmission.NewToken successor =
        new TokenAdmission.NewToken(NEW, "ci", Access.ADMIN, "other", "", Duration.ZERO);
    assertThat(TokenAdmission.create(state, request, successor).changed()).hasSize(2);
  }
}
