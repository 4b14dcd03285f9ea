package dev.skep.server.cluster.dispatcher;

import static dev.skep.server.cluster.dispatcher.ClusterFixture.M1;
import static dev.skep.server.cluster.dispatcher.ClusterFixture.M2;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Role;
import dev.skep.api.model.Route;
import dev.skep.api.model.RouteCertificate;
import dev.skep.api.model.Secret;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.UpdateStatus.ImagePull;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.RetainedImages;
import dev.skep.api.state.Samples;
import dev.skep.api.store.Leadership;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PasswordFile;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.PushedImage;
import dev.skep.api.value.RegistryLogin;
import dev.skep.api.value.SealedValue;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.AssignedTask.NetworkAddress;
import dev.skep.api.wire.agent.NetworkEdit;
import dev.skep.api.wire.agent.NetworkStateLine;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Member;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.ProxyConfig;
import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.agent.SessionMessage.AssignedHooks;
import dev.skep.api.wire.agent.SessionMessage.Assignments;
import dev.skep.api.wire.agent.SessionMessage.ConnectEngine;
import dev.skep.api.wire.agent.SessionMessage.ConnectPort;
import dev.skep.api.wire.agent.SessionMessage.ContainerPort;
import dev.skep.api.wire.agent.SessionMessage.EngineTunnelRequest;
import dev.skep.api.wire.agent.SessionMessage.Heartbeat;
import dev.skep.api.wire.agent.SessionMessage.Hello;
import dev.skep.api.wire.agent.SessionMessage.ImageUsageRequest;
import dev.skep.api.wire.agent.SessionMessage.LeaseGrant;
import dev.skep.api.wire.agent.SessionMessage.LeaseRequest;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.api.wire.agent.SessionMessage.Managers;
import dev.skep.api.wire.agent.SessionMessage.Networks;
import dev.skep.api.wire.agent.SessionMessage.Payload;
import dev.skep.api.wire.agent.SessionMessage.PortTunnelRequest;
import dev.skep.api.wire.agent.SessionMessage.ProxyUpdate;
import dev.skep.api.wire.agent.SessionMessage.PullReport;
import dev.skep.api.wire.agent.SessionMessage.PullResult;
import dev.skep.api.wire.agent.SessionMessage.Redirect;
import dev.skep.api.wire.agent.SessionMessage.Reports;
import dev.skep.api.wire.agent.SessionMessage.ReportsAck;
import dev.skep.api.wire.agent.SessionMessage.RequestedPulls;
import dev.skep.api.wire.agent.SessionMessage.TaskReport;
import dev.skep.api.wire.agent.SessionMessage.TunnelRejected;
import dev.skep.api.wire.agent.SessionMessage.UnusedImages;
import dev.skep.api.wire.agent.SessionMessage.VolumeReport;
import dev.skep.api.wire.agent.SessionMessage.Welcome;
import dev.skep.api.wire.codec.SessionCodec;
import dev.skep.controllers.Observations;
import dev.skep.server.cluster.store.ControllableStore;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class DispatcherTest {
  private final ClusterFixture fixture = new ClusterFixture();
  private final ControllableStore store =
      new ControllableStore(fixture.store, ControllableStore.leaderView(M1));
  private volatile Observations observed = Observations.none();

  /** Number of upcoming payload decryptions that fail with an unexpected exception. */
  private final AtomicInteger decryptFailures = new AtomicInteger();

  private volatile int paddingBytes;
  private volatile InstantSource clock = InstantSource.system();
  private final List<PushedImage> providedImages = new CopyOnWriteArrayList<>();
  private final Dispatcher dispatcher =
      new Dispatcher(
          M1,
          store,
          new FakeDecryptor(this::open),
          update -> observed = update,
          _ -> true,
          (_, image, _, _) -> {
            providedImages.add(image);
            return List.of();
          },
          () -> clock.instant(),
          new Random(2));

  private Bytes open(PayloadVersion version) {
    if (decryptFailures.getAndUpdate(remaining -> Math.max(0, remaining - 1)) > 0) {
      throw new IllegalArgumentException("injected failure");
    }
    return Bytes.utf8("content of " + version.digest() + " ".repeat(paddingBytes));
  }

  @AfterEach
  void close() {
    dispatcher.close();
  }

  @Test
  void sendsWelcomeFollowedByCompleteAssignments() {
    Id task = fixture.assign(1, M2);
    fixture.assign(2, M1);

    FakeChannel channel = connect(M2);

    Welcome welcome = channel.awaitMessage(Welcome.class, 0);
    assertThat(welcome.lease()).isEqualTo(ClusterFixture.LEASE);
    assertThat(welcome.managers()).hasSize(2);
    Assignments all = channel.awaitMessage(Assignments.class, 0);
    assertThat(all.number()).isEqualTo(1);
    assertThat(all.complete()).isTrue();
    assertThat(all.put()).extracting(AssignedTask::id).containsExactly(task);
    assertThat(channel.sent.getFirst()).isInstanceOf(Welcome.class);
  }

  @Test
  void sendsNoAssignmentsWhileTheNodesVolumesAreThoseOfARestoredBackup() {
    fixture.commit(
        new Mutation.ReportNode(M2, Node.Status.unknown().withReconnectBy(Instant.EPOCH)));
    FakeChannel awaited = connect(M2);
    connect(M1).awaitMessage(Assignments.class, 0);
    Id task = fixture.assign(1, M2);

    fixture.commit(new Mutation.ReportNode(M2, Node.Status.unknown()));

    Assignments first = awaited.awaitMessage(Assignments.class, 0);
    assertThat(first.put()).extracting(AssignedTask::id).containsExactly(task);
  }

  @Test
  void sendsChangesAsConsecutiveIncrements() {
    FakeChannel channel = connect(M2);
    channel.awaitMessage(Assignments.class, 0);

    Id task = fixture.assign(1, M2);
    Assignments placed = channel.awaitMessage(Assignments.class, 1);
    fixture.commit(new Mutation.SetDesiredState(task, TaskState.SHUTDOWN));
    Assignments stopped = channel.awaitMessage(Assignments.class, 2);
    fixture.commit(new Mutation.Delete(Kind.TASK, task));
    Assignments removed = channel.awaitMessage(Assignments.class, 3);

    assertThat(placed.complete()).isFalse();
    assertThat(placed.put().getFirst().desired()).isEqualTo(TaskState.RUNNING);
    assertThat(stopped.put().getFirst().desired()).isEqualTo(TaskState.SHUTDOWN);
    assertThat(removed.removed()).containsExactly(task);
    assertThat(List.of(placed.number(), stopped.number(), removed.number()))
        .containsExactly(2L, 3L, 4L);
  }

  @Test
  void incrementContainsAtMost100Changes() {
    FakeChannel channel = connect(M2);
    channel.awaitMessage(Assignments.class, 0);

    List<Id> tasks = fixture.assign(1, 250, M2);

    // The number of increments depends on timing, but none of them may exceed the limit.
    Eventually.holds(
        "all tasks to be sent",
        () -> increments(channel).stream().mapToInt(a -> a.put().size()).sum() == 250);
    assertThat(increments(channel)).allMatch(a -> a.put().size() <= 100);
    assertThat(increments(channel).stream().flatMap(a -> a.put().stream()).map(AssignedTask::id))
        .containsExactlyInAnyOrderElementsOf(tasks);
  }

  @Test
  void servesNodesFairlyWhenRoundLimitIsExceeded() {
    SessionRegistry sessions = new SessionRegistry(Duration.ofDays(1));
    List<FakeChannel> channels = openSessions(sessions, SessionRegistry.MAX_NODES_PER_ROUND + 1);
    assertThat(sessions.sendMarked(store::state)).isTrue();
    assertThat(channels)
        .filteredOn(candidate -> candidate.sent(Assignments.class).isEmpty())
        .hasSize(1);

    // A node that was already served must not be served again before the remaining one.
    sessions.markAll(store.state().revision());
    sessions.sendMarked(store::state);
    assertThat(channels).noneMatch(candidate -> candidate.sent(Assignments.class).isEmpty());
  }

  @Test
  void networkUpdatesYieldTheThreadAndStillReachEveryNodeUnderConstantChange() {
    SessionRegistry sessions = new SessionRegistry(Duration.ZERO);
    List<FakeChannel> channels = openSessions(sessions, 5);

    for (int served = 1; served <= channels.size(); served++) {
      sessions.markNetworks(store.state().revision());
      sessions.sendMarked(store::state);
      assertThat(channels)
          .filteredOn(channel -> !channel.sent(Networks.class).isEmpty())
          .hasSize(served);
    }
  }

  @Test
  void reconnectWindowGrowsWithTheClusterUpToHalfALease() {
    Duration lease = Duration.ofSeconds(15);

    assertThat(InitialMessages.reconnectWindow(49, lease)).isZero();
    assertThat(InitialMessages.reconnectWindow(200, lease)).hasSeconds(4);
    assertThat(InitialMessages.reconnectWindow(5_000, lease)).hasMillis(7_500);
  }

  private List<FakeChannel> openSessions(SessionRegistry sessions, int count) {
    List<FakeChannel> channels =
        IntStream.range(0, count)
            .mapToObj(number -> new FakeChannel(Samples.id("n" + number), Role.WORKER))
            .toList();
    for (FakeChannel channel : channels) {
      SessionConnection connection = dispatcher.onConnected(channel);
      connection.open(
          new NodeSession(
              channel,
              List.of(),
              (state, task) -> task,
              this::open,
              new ProxySnapshotCache(new FakeDecryptor(this::open)),
              new HookAssignments(new FakeDecryptor(this::open))));
      sessions.open(connection);
      sessions.mark(connection);
    }
    return channels;
  }

  private static List<Assignments> increments(FakeChannel channel) {
    return channel.sent(Assignments.class).stream().filter(a -> !a.complete()).toList();
  }

  @Test
  void sendsEachPayloadOncePerSession() {
    fixture.assign(1, M2);
    FakeChannel channel = connect(M2);
    Assignments first = channel.awaitMessage(Assignments.class, 0);
    fixture.assign(2, M2);
    Assignments second = channel.awaitMessage(Assignments.class, 1);

    assertThat(first.payloads()).hasSize(1);
    assertThat(first.payloads().getFirst().content()).isEqualTo(Bytes.utf8("content of d1"));
    assertThat(second.payloads()).isEmpty();
  }

  @Test
  void replicasShareContentThatIsTooLargeToTrack() {
    paddingBytes = 17 << 20;
    fixture.assign(1, 3, M2);
    FakeChannel channel = connect(M2);

    channel.awaitMessage(SessionMessage.RequestedPulls.class, 0);

    assertThat(channel.sent(Assignments.class))
        .flatMap(Assignments::payloads)
        .extracting(Payload::digest)
        .containsExactly("d1");
  }

  @Test
  void sendsRegistryLoginOnlyToNodesWithTasksOfService() {
    Service web = fixture.store.state().serviceByName("web").orElseThrow();
    PayloadVersion login = new PayloadVersion("login", Samples.id("blob"), 5);
    fixture.commit(
        new Mutation.Put(web.withLogins(List.of(new RegistryLogin("docker.io/web", login)))));
    fixture.assign(1, M2);

    Assignments withTask = connect(M2).awaitMessage(Assignments.class, 0);
    Assignments elsewhere = connect(M1).awaitMessage(Assignments.class, 0);

    assertThat(withTask.put())
        .flatExtracting(AssignedTask::logins)
        .extracting(AssignedTask.Login::digest)
        .containsExactly("login");
    assertThat(withTask.payloads()).extracting(Payload::digest).contains("login");
    assertThat(elsewhere.payloads()).isEmpty();
  }

  @Test
  void relaysRequestedPullsOfUpdatesAndTheirResults() {
    Service web = fixture.store.state().serviceByName("web").orElseThrow();
    PayloadVersion login = new PayloadVersion("login", Samples.id("blob"), 5);
    fixture.commit(
        new Mutation.Put(web.withLogins(List.of(new RegistryLogin("docker.io/web", login)))));
    FakeChannel channel = new FakeChannel(M2, Role.MANAGER);
    SessionConnection connection = sendHello(channel);
    assertThat(channel.awaitMessage(RequestedPulls.class, 0).templates()).isEmpty();
    ImagePull pull = new ImagePull(Samples.id("pull"), Instant.EPOCH, List.of(M2), false);
    UpdateStatus update = UpdateStatus.updating(web.revision(), Instant.EPOCH, 1).withPull(pull);

    fixture.commit(new Mutation.ReportUpdate(web.id(), update));

    RequestedPulls requests = channel.awaitMessage(RequestedPulls.class, 1);
    assertThat(requests.templates()).extracting(AssignedTask::id).containsExactly(pull.id());
    assertThat(requests.payloads()).extracting(Payload::digest).containsExactly("login");
    assertThat(SessionCodec.decode(SessionCodec.encode(requests))).isEqualTo(requests);
    assertThat(connect(M1).awaitMessage(RequestedPulls.class, 0).templates()).isEmpty();

    PullReport report = new PullReport(List.of(new PullResult(pull.id(), web.id(), "")));
    connection.onMessage(SessionCodec.decode(SessionCodec.encode(report)));
    Eventually.holds("the result", () -> observed.pullResult(M2, pull.id()).isPresent());

    fixture.commit(new Mutation.ReportUpdate(web.id(), update.completed(Instant.EPOCH)));
    assertThat(channel.awaitMessage(RequestedPulls.class, 2).templates()).isEmpty();
  }

  @Test
  void nodeCannotFetchImageThatItsTasksDoNotUse() {
    FakeChannel channel = new FakeChannel(M2, Role.MANAGER);
    SessionConnection connection = sendHello(channel);
    channel.awaitMessage(Assignments.class, 0);
    connection.onMessage(
        new SessionMessage.ImageFetchRequest(
            new PushedImage("other", "amd64", "0".repeat(64)).toString()));
    // Requests are handled in order.
    connection.onMessage(new ImageUsageRequest(List.of("web:1")));
    channel.awaitMessage(UnusedImages.class, 0);
    assertThat(providedImages).isEmpty();
  }

  /** Creates a floating address whose only candidate is m2. */
  private void createHook(String image) {
    for (Node node : fixture.store.state().nodesById()) {
      fixture.commit(new Mutation.DescribeNode(node.id(), node.description().withFeatureLevel(2)));
    }
    fixture.commit(new Mutation.RaiseFeatureLevel(2));
    label(M2, Map.of("server-id", "7"));
    FloatingAddress.Hook hook =
        new FloatingAddress.Hook(
            image, List.of("move"), Map.of(), Map.of("TOKEN", "cloud"), Duration.ofMinutes(1));
    FloatingAddress address =
        new FloatingAddress(
            Metadata.of(Samples.id("public"), "public", Map.of()),
            new FloatingAddress.Spec("10.9.0.1", "", List.of("node.labels.server-id==7"), hook),
            1);
    fixture.commit(new Mutation.Put(address));
  }

  private FakeChannel connectAtLevel2(Id node) {
    FakeChannel channel = new FakeChannel(node, Role.MANAGER);
    Node.Description description = Node.Description.unknown("host").withFeatureLevel(2);
    dispatcher.onConnected(channel).onMessage(new Hello(node, description, null));
    return channel;
  }

  private void label(Id id, Map<String, String> labels) {
    Node node = fixture.store.state().node(id).orElseThrow();
    fixture.commit(new Mutation.Put(node.withMeta(node.meta().withLabels(labels))));
  }

  @Test
  void onlyCandidatesGetAHookAndItsSecrets() {
    createHook("tool:1");
    FakeChannel other = connectAtLevel2(M1);
    FakeChannel channel = connectAtLevel2(M2);
    assertThat(channel.awaitMessage(AssignedHooks.class, 0).hooks().getFirst().error())
        .contains("onMove.secrets.TOKEN does not exist")
        .doesNotContain("cloud");

    PayloadVersion version = new PayloadVersion("v1", Samples.id("blob"), 5);
    fixture.commit(
        new Mutation.Put(
            new Secret(Metadata.of(Samples.id("cloud"), "cloud", Map.of()), List.of(version), "")));
    AssignedHooks sent = channel.awaitMessage(AssignedHooks.class, 1);
    assertThat(sent.hooks().getFirst().secrets()).isEqualTo(Map.of("TOKEN", "content of v1"));
    assertThat(sent.hooks().getFirst().environment())
        .containsEntry("SKEP_ADDRESS", "10.9.0.1")
        .containsEntry("SKEP_NODE_NAME", "m2")
        .containsEntry("SKEP_NODE_LABEL_SERVER_ID", "7");
    assertThat(sent.toString()).doesNotContain("content of");
    assertThat(SessionCodec.decode(SessionCodec.encode(sent))).isEqualTo(sent);

    label(M2, Map.of());
    assertThat(channel.awaitMessage(AssignedHooks.class, 2).hooks()).isEmpty();
    other.awaitMessage(AssignedHooks.class, 0);
    assertThat(other.sent(AssignedHooks.class)).containsExactly(new AssignedHooks(List.of()));
  }

  @Test
  void pushedImageOfAHookIsKeptAndOnlyCandidatesCanFetchIt() {
    String image = new PushedImage("tool", "amd64", "0".repeat(64)).toString();
    createHook(image);
    ClusterState state = fixture.store.state();

    assertThat(AssignmentView.findImageOwner(state, M2, image)).isPresent();
    assertThat(AssignmentView.findImageOwner(state, M1, image)).isEmpty();
    assertThat(AssignmentView.unusedImages(state, List.of(image))).isEmpty();
    assertThat(RetainedImages.servicesByImage(state))
        .containsEntry(image, List.of("floatingaddress/public"));
  }

  @Test
  void reportsImagesThatNoServiceUses() {
    FakeChannel channel = new FakeChannel(M2, Role.MANAGER);
    SessionConnection connection = sendHello(channel);
    channel.awaitMessage(Assignments.class, 0);

    connection.onMessage(new ImageUsageRequest(List.of("web:1", "old:1")));

    assertThat(channel.awaitMessage(UnusedImages.class, 0).images()).containsExactly("old:1");
  }

  @Test
  void volumeReportUpdatesTheObservedDescription() {
    FakeChannel channel = new FakeChannel(M2, Role.MANAGER);
    SessionConnection connection = sendHello(channel);
    channel.awaitMessage(Assignments.class, 0);

    connection.onMessage(new VolumeReport(VolumeInventory.of(List.of("data"), List.of())));

    Eventually.holds(
        "the inventory",
        () ->
            observed
                .node(M2)
                .filter(node -> node.description().hasLocalVolume("data"))
                .isPresent());
  }

  @Test
  void retriesAssignmentsAfterInternalError() {
    decryptFailures.set(1);
    Id task = fixture.assign(1, M2);

    FakeChannel channel = connect(M2);

    assertThat(channel.awaitMessage(Assignments.class, 0).put())
        .extracting(AssignedTask::id)
        .containsExactly(task);
  }

  @Test
  void slowNodeReceivesOnlyLatestState() {
    FakeChannel channel = connect(M2);
    channel.awaitMessage(Assignments.class, 0);
    channel.full = true;
    Id task = fixture.assign(1, M2);
    fixture.commit(new Mutation.SetDesiredState(task, TaskState.SHUTDOWN));
    channel.full = false;

    Assignments increment = channel.awaitMessage(Assignments.class, 1);

    assertThat(increment.put()).hasSize(1);
    assertThat(increment.put().getFirst().desired()).isEqualTo(TaskState.SHUTDOWN);
  }

  @Test
  void sendsNetworkChangesAsDiffs() {
    FakeChannel channel = connect(M2);
    Networks none = channel.awaitMessage(Networks.class, 0);
    Id task = fixture.assignOnNetwork("front", M2);
    List<Overlay> overlays = awaitNetworks(channel, "front with 1 tasks, STARTING");
    Assignments assigned = channel.awaitMessage(Assignments.class, 1);

    assertThat(none.number()).isEqualTo(1);
    assertThat(none.edits()).flatExtracting(NetworkEdit::add).hasOnlyElementsOfType(Member.class);
    assertThat(assigned.put().getFirst().addresses())
        .containsExactly(
            new NetworkAddress(
                overlays.getFirst().id(),
                "front",
                overlays.getFirst().services().getFirst().tasks().getFirst().address()));

    fixture.commit(new Mutation.ReportTask(task, M2, Task.Status.of(TaskState.RUNNING, "started")));
    awaitNetworks(channel, "front with 1 tasks, SERVING");
    assertThat(channel.sent(Networks.class).getLast().edits())
        .satisfiesExactly(edit -> assertThat(edit.add()).hasSize(1));
    assertThat(channel.sent(Networks.class).getLast().revision())
        .isEqualTo(fixture.store.state().revision().value());
  }

  /** Waits until applying all messages sent on the channel yields exactly the expected network. */
  private static List<Overlay> awaitNetworks(FakeChannel channel, String expected) {
    return Eventually.present(
        expected,
        () -> {
          List<NetworkStateLine> lines = List.of();
          for (Networks message : channel.sent(Networks.class)) {
            lines = NetworkEdit.apply(lines, message.edits());
          }
          List<Overlay> overlays = NetworkStateLine.parse(0, 0, 0, lines).overlays();
          List<String> found = overlays.stream().map(DispatcherTest::describe).toList();
          return found.equals(List.of(expected)) ? Optional.of(overlays) : Optional.empty();
        });
  }

  private static String describe(Overlay overlay) {
    List<Backend> tasks =
        overlay.services().stream().flatMap(service -> service.tasks().stream()).toList();
    return overlay.name()
        + " with "
        + tasks.size()
        + " tasks, "
        + String.join(", ", tasks.stream().map(task -> task.state().name()).toList());
  }

  @Test
  void grantsLeasesOnlyForDesiredTasksAndOnlyWithQuorum() {
    Id desired = fixture.assign(1, M2);
    Id elsewhere = fixture.assign(2, M1);
    FakeChannel channel = new FakeChannel(M2, Role.MANAGER);
    SessionConnection session = sendHello(channel);
    channel.awaitMessage(Assignments.class, 0);

    session.onMessage(new LeaseRequest(1, List.of(desired, elsewhere)));
    assertThat(channel.awaitMessage(LeaseGrant.class, 0))
        .isEqualTo(new LeaseGrant(1, List.of(desired)));

    store.hasQuorum = false;
    session.onMessage(new LeaseRequest(2, List.of(desired)));
    session.onMessage(new Reports(1, List.of(running(desired))));
    channel.awaitMessage(SessionMessage.ReportsAck.class, 0);
    assertThat(channel.sent(LeaseGrant.class)).hasSize(1);

    store.hasQuorum = true;
    fixture.commit(new Mutation.SetDesiredState(desired, TaskState.SHUTDOWN));
    session.onMessage(new LeaseRequest(3, List.of(desired)));
    assertThat(channel.awaitMessage(LeaseGrant.class, 1)).isEqualTo(new LeaseGrant(3, List.of()));
  }

  @Test
  void acknowledgesReportsAfterCommit() {
    Id task = fixture.assign(1, M2);
    FakeChannel channel = new FakeChannel(M2, Role.MANAGER);
    SessionConnection session = sendHello(channel);
    channel.awaitMessage(Assignments.class, 0);

    session.onMessage(new Reports(1, List.of(running(task))));

    assertThat(channel.awaitMessage(ReportsAck.class, 0).number()).isEqualTo(1);
    assertThat(fixture.stateOf(task)).isEqualTo(TaskState.RUNNING);
  }

  /**
   * A node that loses its session tries the other managers first. If it can reach only the leader,
   * it could be marked down before it reconnects, and its tasks would be replaced.
   */
  @Test
  void failedReportCommitKeepsSessionOpen() {
    Id task = fixture.assign(1, M2);
    FakeChannel channel = new FakeChannel(M2, Role.MANAGER);
    SessionConnection session = sendHello(channel);
    channel.awaitMessage(Assignments.class, 0);
    store.quorumFailures.set(1);

    session.onMessage(new Reports(1, List.of(running(task))));

    assertThat(channel.awaitMessage(ReportsAck.class, 0).number()).isEqualTo(1);
    assertThat(fixture.stateOf(task)).isEqualTo(TaskState.RUNNING);
    Eventually.holds("an observation", () -> observed.node(M2).isPresent());
    assertThat(observed.node(M2).orElseThrow().connected()).isTrue();
  }

  @Test
  void newSessionWaitsForReportsOfThePreviousSession() {
    Id task = fixture.assign(1, M2);
    FakeChannel first = new FakeChannel(M2, Role.MANAGER);
    SessionConnection session = sendHello(first);
    first.awaitMessage(Assignments.class, 0);
    CompletableFuture<Void> flushed = new CompletableFuture<>();
    store.commitGate = flushed;
    session.onMessage(new Reports(1, List.of(running(task))));

    FakeChannel second = new FakeChannel(M2, Role.MANAGER);
    sendHello(second);
    // The dispatcher handles connections in order, so this shows that it has seen the second one.
    FakeChannel other = new FakeChannel(M1, Role.MANAGER);
    sendHello(other);
    other.awaitMessage(Assignments.class, 0);
    assertThat(second.sent(SessionMessage.class)).isEmpty();

    flushed.complete(null);
    second.awaitMessage(Assignments.class, 0);
  }

  @Test
  void nodeIsNotObservedUntilTheTasksThatTerminatedInItsAbsenceAreCommitted() {
    Id task = fixture.assign(1, M2);
    CompletableFuture<Void> flushed = new CompletableFuture<>();
    store.commitGate = flushed;
    TaskReport interrupted = new TaskReport(task, Task.Status.of(TaskState.SHUTDOWN, "rebooted"));

    FakeChannel returned = new FakeChannel(M2, Role.MANAGER);
    dispatcher
        .onConnected(returned)
        .onMessage(
            new Hello(M2, Node.Description.unknown("m2"), new Id(1, 1))
                .withTerminated(List.of(interrupted)));
    connect(M1);
    Eventually.holds("the later node to be observed", () -> observed.node(M1).isPresent());
    assertThat(observed.node(M2)).isEmpty();

    flushed.complete(null);
    returned.awaitMessage(Welcome.class, 0);
    assertThat(fixture.stateOf(task)).isEqualTo(TaskState.SHUTDOWN);
  }

  @Test
  void batchesReportsIntoSharedTransactions() {
    List<Id> tasks = fixture.assign(1, 40, M2);
    FakeChannel channel = new FakeChannel(M2, Role.MANAGER);
    SessionConnection session = sendHello(channel);
    channel.awaitMessage(Assignments.class, 0);
    int before = store.commits.get();
    CompletableFuture<Void> flushed = new CompletableFuture<>();
    store.commitGate = flushed;

    for (int i = 0; i < 20; i++) {
      session.onMessage(
          new Reports(i + 1, List.of(running(tasks.get(i)), running(tasks.get(20 + i)))));
    }

    flushed.complete(null);

    channel.awaitMessage(ReportsAck.class, 19);
    assertThat(tasks).allMatch(task -> fixture.stateOf(task) == TaskState.RUNNING);
    assertThat(store.commits.get() - before)
        .as("one commit for the first reports and one for those that arrived in the meantime")
        .isLessThanOrEqualTo(2);
  }

  @Test
  void retriesCommitWithUnknownOutcomeBeforeAcknowledging() {
    Id task = fixture.assign(1, M2);
    FakeChannel channel = new FakeChannel(M2, Role.MANAGER);
    SessionConnection session = sendHello(channel);
    channel.awaitMessage(Assignments.class, 0);
    store.unknownOutcomes.set(1);
    int before = store.commits.get();

    session.onMessage(new Reports(1, List.of(running(task))));

    channel.awaitMessage(ReportsAck.class, 0);
    assertThat(store.commits.get() - before).isEqualTo(2);
  }

  @Test
  void duplicateReportCausesNoCommit() {
    Id task = fixture.assign(1, M2);
    FakeChannel channel = new FakeChannel(M2, Role.MANAGER);
    SessionConnection session = sendHello(channel);
    channel.awaitMessage(Assignments.class, 0);
    session.onMessage(new Reports(1, List.of(running(task))));
    channel.awaitMessage(ReportsAck.class, 0);
    int before = store.commits.get();

    session.onMessage(new Reports(2, List.of(running(task))));

    channel.awaitMessage(ReportsAck.class, 1);
    assertThat(store.commits.get()).isEqualTo(before);
  }

  @Test
  void heartbeatsExtendLeaseWithoutCommit() {
    FakeChannel channel = new FakeChannel(M2, Role.MANAGER);
    SessionConnection session = sendHello(channel);
    channel.awaitMessage(Assignments.class, 0);
    Eventually.holds("an observation", () -> observed.node(M2).isPresent());
    var first = observed.node(M2).orElseThrow();
    int commits = store.commits.get();

    Eventually.holds(
        "the lease to be extended",
        () -> {
          session.onMessage(new Heartbeat(7));
          return observed
              .node(M2)
              .filter(now -> now.leaseExpiry().isAfter(first.leaseExpiry()))
              .filter(now -> now.networkRevision() == 7)
              .isPresent();
        });

    assertThat(first.address()).isEqualTo("10.0.0.9");
    assertThat(first.connected()).isTrue();
    assertThat(store.commits.get()).isEqualTo(commits);
  }

  @Test
  void closedSessionMarksNodeDisconnectedImmediately() {
    FakeChannel channel = new FakeChannel(M2, Role.MANAGER);
    SessionConnection session = sendHello(channel);
    channel.awaitMessage(Assignments.class, 0);

    session.onClosed();

    Eventually.holds(
        "the node to be observed as disconnected",
        () -> observed.node(M2).filter(node -> !node.connected()).isPresent());
  }

  @Test
  void pingsHostAfterItsSessionCloses() {
    FakeChannel channel = new FakeChannel(M2, Role.MANAGER);
    SessionConnection session = sendHello(channel);
    channel.awaitMessage(Assignments.class, 0);

    session.onClosed();

    assertThat(Eventually.present("a probe", () -> observed.probe(M2)).reachable()).isTrue();
  }

  @Test
  void closesSessionWithBusyCodeWhenLeaderHasNoQuorum() {
    store.hasQuorum = false;

    FakeChannel channel = connect(M2);

    assertThat(channel.awaitClose()).isEqualTo(SessionCloseCode.BUSY);
    assertThat(channel.sent).isEmpty();
  }

  @Test
  void rejectsSessionOfUnknownNode() {
    FakeChannel channel = connect(Samples.id("stranger"));

    assertThat(channel.awaitClose()).isEqualTo(SessionCloseCode.REMOVED);
  }

  @Test
  void closesSessionWhenNodeIsRemoved() {
    FakeChannel channel = connect(M2);
    channel.awaitMessage(Assignments.class, 0);

    fixture.commit(new Mutation.Delete(Kind.NODE, M2));

    assertThat(channel.awaitClose()).isEqualTo(SessionCloseCode.REMOVED);
  }

  @Test
  void rejectsHelloWithIdOfAnotherNode() {
    FakeChannel channel = new FakeChannel(M2, Role.MANAGER);
    dispatcher
        .onConnected(channel)
        .onMessage(new Hello(M1, Node.Description.unknown("liar"), null));

    assertThat(channel.awaitClose()).isEqualTo(SessionCloseCode.MALFORMED);
  }

  @Test
  void rejectsSessionThatDoesNotStartWithHello() {
    FakeChannel channel = new FakeChannel(M2, Role.MANAGER);
    dispatcher.onConnected(channel).onMessage(new Reports(1, List.of()));

    assertThat(channel.awaitClose()).isEqualTo(SessionCloseCode.MALFORMED);
  }

  @Test
  void newSessionReplacesPreviousOne() {
    FakeChannel first = connect(M2);
    first.awaitMessage(Assignments.class, 0);
    FakeChannel second = connect(M2);
    second.awaitMessage(Assignments.class, 0);

    assertThat(first.awaitClose()).isEqualTo(SessionCloseCode.REPLACED);
    Id task = fixture.assign(1, M2);
    assertThat(second.awaitMessage(Assignments.class, 1).put().getFirst().id()).isEqualTo(task);
  }

  @Test
  void requestsCertificateRenewalWhenRoleChanged() {
    FakeChannel channel = new FakeChannel(M2, Role.WORKER);
    sendHello(channel);

    assertThat(channel.awaitClose()).isEqualTo(SessionCloseCode.RENEW);
  }

  @Test
  void requestsCertificateRenewalWhenSessionOutlivesItsCertificate() {
    FakeChannel channel = new FakeChannel(M2, Role.MANAGER);
    // The fixture has no real root certificate, so its pin is empty.
    channel.roots = Optional.of(new Node.Tls("", "", Instant.EPOCH, Instant.EPOCH));
    sendHello(channel);

    assertThat(channel.awaitClose()).isEqualTo(SessionCloseCode.RENEW);
  }

  @Test
  void followerRedirectsToLeader() {
    store.setView(ControllableStore.followerView(M2));

    FakeChannel channel = connect(M1);

    assertThat(channel.awaitMessage(Redirect.class, 0).leaderAddress()).isEqualTo("10.0.0.1:2377");
    assertThat(channel.awaitClose()).isEqualTo(SessionCloseCode.REDIRECTED);
  }

  @Test
  void sessionOpenedDuringElectionWaitsForLeader() {
    store.setView(Leadership.View.none());
    FakeChannel channel = connect(M2);

    store.setView(ControllableStore.leaderView(M1));

    channel.awaitMessage(Welcome.class, 0);
    assertThat(channel.closeCode).isEmpty();
  }

  @Test
  void formerLeaderRedirectsNodesToNewLeader() {
    FakeChannel channel = connect(M2);
    channel.awaitMessage(Assignments.class, 0);

    store.setView(ControllableStore.followerView(M2));

    channel.awaitMessage(Redirect.class, 0);
    assertThat(channel.awaitClose()).isEqualTo(SessionCloseCode.REDIRECTED);
    Eventually.holds("the observations to be cleared", () -> observed.nodes().isEmpty());
  }

  @Test
  void notifiesNodesOfNewManagers() {
    FakeChannel channel = connect(M2);
    channel.awaitMessage(Assignments.class, 0);

    fixture.commit(new Mutation.Put(Samples.node("m3")));

    assertThat(channel.awaitMessage(Managers.class, 0).managers()).hasSize(3);
  }

  @Test
  void relaysTunnelRequestsToTargetNode() {
    FakeChannel node = connect(M2);
    node.awaitMessage(Welcome.class, 0);
    FakeChannel manager = new FakeChannel(M1, Role.MANAGER);
    SessionConnection session = sendHello(manager);
    manager.awaitMessage(Welcome.class, 0);

    session.onMessage(new EngineTunnelRequest("t1", M2));
    assertThat(node.awaitMessage(ConnectEngine.class, 0))
        .isEqualTo(new ConnectEngine("t1", new ManagerAddress(M1, "10.0.0.1:2377")));

    ContainerPort port = new ContainerPort("c", 80);
    session.onMessage(new PortTunnelRequest("t3", M2, port));
    assertThat(node.awaitMessage(ConnectPort.class, 0))
        .as("a separate message type, so that it cannot be mistaken for an engine tunnel")
        .isEqualTo(new ConnectPort("t3", new ManagerAddress(M1, "10.0.0.1:2377"), port));

    session.onMessage(new EngineTunnelRequest("t2", Samples.id("m3")));
    assertThat(manager.awaitMessage(TunnelRejected.class, 0).token()).isEqualTo("t2");
  }

  @Test
  void tunnelRequestCanBeRepeatedWhileTheNodeLooksForANewLeader() {
    FakeChannel manager = new FakeChannel(M1, Role.MANAGER);
    SessionConnection session = sendHello(manager);
    manager.awaitMessage(Welcome.class, 0);

    clock = InstantSource.fixed(Instant.EPOCH);
    session.onMessage(new EngineTunnelRequest("t1", M2));
    assertThat(manager.awaitMessage(TunnelRejected.class, 0).retryable()).isTrue();

    clock = InstantSource.offset(InstantSource.system(), ObservedNodes.DISCOVERY_PERIOD);
    session.onMessage(new EngineTunnelRequest("t2", M2));
    assertThat(manager.awaitMessage(TunnelRejected.class, 1).retryable()).isFalse();
  }

  @Test
  void rejectsTunnelRequestFromWorker() {
    FakeChannel node = connect(M2);
    node.awaitMessage(Welcome.class, 0);
    FakeChannel worker = new FakeChannel(M1, Role.WORKER);
    SessionConnection session = sendHello(worker);
    worker.awaitMessage(Welcome.class, 0);

    session.onMessage(new EngineTunnelRequest("t1", M2));

    assertThat(worker.awaitMessage(TunnelRejected.class, 0).reason()).contains("only managers");
    assertThat(node.sent(ConnectEngine.class)).isEmpty();
  }

  private FakeChannel connect(Id node) {
    FakeChannel channel = new FakeChannel(node, Role.MANAGER);
    sendHello(channel);
    return channel;
  }

  private SessionConnection sendHello(FakeChannel channel) {
    SessionConnection connection = dispatcher.onConnected(channel);
    connection.onMessage(
        new Hello(channel.peer().node(), Node.Description.unknown("a host"), null));
    return connection;
  }

  private static TaskReport running(Id task) {
    return new TaskReport(task, Task.Status.of(TaskState.RUNNING, "started"));
  }

  @Test
  void onlyNodesWithAProxyTaskGetRoutesAndEachKeyOnce() {
    Route route = Route.of("shop.example.com", 80);
    fixture.commit(Samples.create(Samples.spec("shop", 0).withRoutes(List.of(route))));
    fixture.commit(certificate(route.host(), "first"));
    FakeChannel other = connect(M1);
    FakeChannel channel = connect(M2);
    channel.awaitMessage(Assignments.class, 0);

    fixture.assignProxy(M2);
    ProxyUpdate initial = channel.awaitMessage(ProxyUpdate.class, 0);
    Assignments proxy = channel.awaitMessage(Assignments.class, 1);
    Route protectedRoute = route.withPath("/admin").withBasicAuth(Route.secret("missing"));
    fixture.commit(Samples.create(Samples.spec("admin", 0).withRoutes(List.of(protectedRoute))));
    ProxyUpdate added = channel.awaitMessage(ProxyUpdate.class, 1);
    fixture.commit(certificate(route.host(), "second"));
    ProxyUpdate renewed = channel.awaitMessage(ProxyUpdate.class, 2);

    assertThat(channel.sent).containsSubsequence(initial, proxy);
    assertThat(initial.certificates())
        .containsExactly(
            new SessionMessage.Payload(
                initial.config().hosts().getFirst().certificate(), Bytes.utf8("first\nfirst key")));
    assertThat(added.config().hosts().getFirst().routes())
        .extracting(ProxyConfig.ProxyRoute::users)
        .containsExactly(PasswordFile.EMPTY, PasswordFile.EMPTY);
    assertThat(added.certificates()).isEmpty();
    assertThat(renewed.certificates()).hasSize(1);
    assertThat(other.sent(ProxyUpdate.class)).isEmpty();
  }

  @Test
  void onlyHostsThatWaitForAnHttpChallengeGetTheTemporaryCertificate() {
    List<Route> routes =
        Stream.of("*.example.org", "a.example.com", "b.example.com", "c.internal")
            .map(host -> Route.of(host, 80))
            .toList();
    fixture.commit(Samples.create(Samples.spec("shop", 0).withRoutes(routes)));
    FakeChannel channel = connect(M2);
    fixture.assignProxy(M2);
    ProxyUpdate initial = channel.awaitMessage(ProxyUpdate.class, 0);
    fixture.commit(certificate("a.example.com", "first"));
    ProxyUpdate issued = channel.awaitMessage(ProxyUpdate.class, 1);

    String temporary = initial.certificates().getFirst().digest();
    assertThat(initial.config().hosts())
        .extracting(ProxyConfig.VirtualHost::certificate)
        .containsExactly("", temporary, temporary, "");
    assertThat(issued.config().hosts())
        .extracting(ProxyConfig.VirtualHost::certificate)
        .containsExactly("", issued.certificates().getFirst().digest(), temporary, "");
  }

  private static Mutation certificate(String host, String chain) {
    SealedValue key = FakeDecryptor.seal(chain + " key");
    return new Mutation.Put(
        new RouteCertificate(
            Metadata.of(Samples.id(host), host, Map.of()),
            new RouteCertificate.Issued(
                "acme", chain, key, "CA", Instant.EPOCH, Instant.EPOCH, null),
            null,
            null));
  }
}
