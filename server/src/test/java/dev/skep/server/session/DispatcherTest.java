package dev.skep.server.session;

import static dev.skep.server.session.World.M1;
import static dev.skep.server.session.World.M2;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Role;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.session.AssignedTask;
import dev.skep.api.session.AssignedTask.NetworkAddress;
import dev.skep.api.session.NetworkEdit;
import dev.skep.api.session.NetworkLine;
import dev.skep.api.session.NodeNetworks.Backend;
import dev.skep.api.session.NodeNetworks.Overlay;
import dev.skep.api.session.SessionMessage;
import dev.skep.api.session.SessionMessage.Acknowledged;
import dev.skep.api.session.SessionMessage.Asked;
import dev.skep.api.session.SessionMessage.Assignments;
import dev.skep.api.session.SessionMessage.ConnectBack;
import dev.skep.api.session.SessionMessage.ConnectPort;
import dev.skep.api.session.SessionMessage.ContainerPort;
import dev.skep.api.session.SessionMessage.Granted;
import dev.skep.api.session.SessionMessage.Heartbeat;
import dev.skep.api.session.SessionMessage.Hello;
import dev.skep.api.session.SessionMessage.ImagesInQuestion;
import dev.skep.api.session.SessionMessage.ImagesUnneeded;
import dev.skep.api.session.SessionMessage.ManagerAddress;
import dev.skep.api.session.SessionMessage.Managers;
import dev.skep.api.session.SessionMessage.Networks;
import dev.skep.api.session.SessionMessage.Payload;
import dev.skep.api.session.SessionMessage.PortWanted;
import dev.skep.api.session.SessionMessage.Redirect;
import dev.skep.api.session.SessionMessage.Reports;
import dev.skep.api.session.SessionMessage.TaskReport;
import dev.skep.api.session.SessionMessage.TunnelRefused;
import dev.skep.api.session.SessionMessage.TunnelWanted;
import dev.skep.api.session.SessionMessage.Welcome;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.store.Leadership;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.RegistryLogin;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.Observations;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class DispatcherTest {
  private final World world = new World();
  private final ElectedStore store = new ElectedStore(world.memory, ElectedStore.leads(M1));
  private volatile Observations observed = Observations.none();

  /** So many contents cannot be opened, for no reason that anybody has thought of. */
  private final AtomicInteger faults = new AtomicInteger();

  private final Dispatcher dispatcher =
      new Dispatcher(
          M1, store, this::open, news -> observed = news, InstantSource.system(), new Random(2));

  private Bytes open(PayloadVersion version) {
    if (faults.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
      throw new IllegalArgumentException("a fault of the test");
    }
    return Bytes.utf8("content of " + version.digest());
  }

  @AfterEach
  void close() {
    dispatcher.close();
  }

  @Test
  void aNodeIsWelcomedWithItsCompleteSetFirst() {
    Id mine = world.assign(1, M2);
    world.assign(2, M1);

    FakeChannel channel = connect(M2);

    Welcome welcome = channel.awaits(Welcome.class, 0);
    assertThat(welcome.lease()).isEqualTo(World.LEASE);
    assertThat(welcome.managers()).hasSize(2);
    Assignments all = channel.awaits(Assignments.class, 0);
    assertThat(all.number()).isEqualTo(1);
    assertThat(all.complete()).isTrue();
    assertThat(all.put()).extracting(AssignedTask::id).containsExactly(mine);
    assertThat(channel.sent.getFirst()).isInstanceOf(Welcome.class);
  }

  @Test
  void laterChangesFollowAsIncrementsWithoutGaps() {
    FakeChannel channel = connect(M2);
    channel.awaits(Assignments.class, 0);

    Id task = world.assign(1, M2);
    Assignments placed = channel.awaits(Assignments.class, 1);
    world.commit(new Mutation.DesireTask(task, TaskState.SHUTDOWN));
    Assignments stopped = channel.awaits(Assignments.class, 2);
    world.commit(new Mutation.Delete(Kind.TASK, task));
    Assignments removed = channel.awaits(Assignments.class, 3);

    assertThat(placed.complete()).isFalse();
    assertThat(placed.put().getFirst().desired()).isEqualTo(TaskState.RUNNING);
    assertThat(stopped.put().getFirst().desired()).isEqualTo(TaskState.SHUTDOWN);
    assertThat(removed.removed()).containsExactly(task);
    assertThat(List.of(placed.number(), stopped.number(), removed.number()))
        .containsExactly(2L, 3L, 4L);
  }

  @Test
  void oneIncrementHasAtMostAHundredChanges() {
    FakeChannel channel = connect(M2);
    channel.awaits(Assignments.class, 0);

    List<Id> tasks = world.assign(1, 250, M2);

    // How many increments these become is a matter of timing; that none is too large is not.
    Eventually.holds(
        "all tasks to be sent",
        () -> increments(channel).stream().mapToInt(a -> a.put().size()).sum() == 250);
    assertThat(increments(channel)).allMatch(a -> a.put().size() <= 100);
    assertThat(increments(channel).stream().flatMap(a -> a.put().stream()).map(AssignedTask::id))
        .containsExactlyInAnyOrderElementsOf(tasks);
  }

  @Test
  void moreNodesThanARoundHasRoomForAreToldInTurns() {
    OpenSessions sessions = new OpenSessions();
    List<FakeChannel> channels =
        IntStream.rangeClosed(0, OpenSessions.NODES_IN_A_ROUND)
            .mapToObj(number -> new FakeChannel(Samples.id("n" + number), Role.WORKER))
            .toList();
    for (FakeChannel channel : channels) {
      SessionConnection connection = dispatcher.connected(channel);
      connection.open();
      sessions.open(connection);
      sessions.mark(connection);
    }
    assertThat(sessions.sendMarked(store::state, this::open)).isTrue();
    assertThat(channels).filteredOn(each -> each.sent(Assignments.class).isEmpty()).hasSize(1);

    // Who has had a turn does not get another before the last one.
    sessions.markAll(store.state().revision());
    sessions.sendMarked(store::state, this::open);
    assertThat(channels).noneMatch(each -> each.sent(Assignments.class).isEmpty());
  }

  private static List<Assignments> increments(FakeChannel channel) {
    return channel.sent(Assignments.class).stream().filter(a -> !a.complete()).toList();
  }

  @Test
  void aContentIsCarriedOnceInASession() {
    world.assign(1, M2);
    FakeChannel channel = connect(M2);
    Assignments first = channel.awaits(Assignments.class, 0);
    world.assign(2, M2);
    Assignments second = channel.awaits(Assignments.class, 1);

    assertThat(first.payloads()).hasSize(1);
    assertThat(first.payloads().getFirst().content()).isEqualTo(Bytes.utf8("content of d1"));
    assertThat(second.payloads()).isEmpty();
  }

  @Test
  void aLoginGoesToTheNodesThatHaveTasksOfItsService() {
    Service web = world.memory.state().serviceNamed("web").orElseThrow();
    PayloadVersion login = new PayloadVersion("login", Samples.id("blob"), 5);
    world.commit(
        new Mutation.Put(web.withLogins(List.of(new RegistryLogin("docker.io/web", login)))));
    world.assign(1, M2);

    Assignments here = connect(M2).awaits(Assignments.class, 0);
    Assignments elsewhere = connect(M1).awaits(Assignments.class, 0);

    assertThat(here.put()).extracting(AssignedTask::login).containsExactly("login");
    assertThat(here.payloads()).extracting(Payload::digest).contains("login");
    assertThat(elsewhere.payloads()).isEmpty();
  }

  @Test
  void aNodeHearsWhichImagesNoServiceNeeds() {
    FakeChannel channel = new FakeChannel(M2, Role.MANAGER);
    SessionConnection connection = hello(channel);
    channel.awaits(Assignments.class, 0);

    connection.received(new ImagesInQuestion(List.of("web:1", "old:1")));

    assertThat(channel.awaits(ImagesUnneeded.class, 0).images()).containsExactly("old:1");
  }

  @Test
  void aFaultWhileTellingANodeIsMadeUpFor() {
    faults.set(1);
    Id task = world.assign(1, M2);

    FakeChannel channel = connect(M2);

    assertThat(channel.awaits(Assignments.class, 0).put())
        .extracting(AssignedTask::id)
        .containsExactly(task);
  }

  @Test
  void aSlowNodeIsToldTheNewestStateOnly() {
    FakeChannel channel = connect(M2);
    channel.awaits(Assignments.class, 0);
    channel.full = true;
    Id task = world.assign(1, M2);
    world.commit(new Mutation.DesireTask(task, TaskState.SHUTDOWN));
    channel.full = false;

    Assignments increment = channel.awaits(Assignments.class, 1);

    assertThat(increment.put()).hasSize(1);
    assertThat(increment.put().getFirst().desired()).isEqualTo(TaskState.SHUTDOWN);
  }

  @Test
  void aNodeIsToldWhatChangesOfItsNetworks() {
    FakeChannel channel = connect(M2);
    Networks none = channel.awaits(Networks.class, 0);
    Id task = world.assignOnNetwork("front", M2);
    List<Overlay> told = networksOf(channel, "front with 1 tasks, AWAY");
    Assignments assigned = channel.awaits(Assignments.class, 1);

    assertThat(none.number()).isEqualTo(1);
    assertThat(none.edits()).isEmpty();
    assertThat(assigned.put().getFirst().addresses())
        .containsExactly(
            new NetworkAddress(
                told.getFirst().id(),
                "front",
                told.getFirst().services().getFirst().tasks().getFirst().address()));

    world.commit(new Mutation.ReportTask(task, M2, Task.Status.of(TaskState.RUNNING, "started")));
    networksOf(channel, "front with 1 tasks, SERVES");
    assertThat(channel.sent(Networks.class).getLast().edits())
        .satisfiesExactly(edit -> assertThat(edit.add()).hasSize(1));
    assertThat(channel.sent(Networks.class).getLast().revision())
        .isEqualTo(world.memory.state().revision().value());
  }

  /** Waits until a node that was told all this has just these networks. */
  private static List<Overlay> networksOf(FakeChannel channel, String expected) {
    return Eventually.becomes(
        expected,
        () -> {
          List<NetworkLine> lines = List.of();
          for (Networks message : channel.sent(Networks.class)) {
            lines = NetworkEdit.apply(lines, message.edits());
          }
          List<Overlay> overlays = NetworkLine.overlays(lines);
          List<String> found = overlays.stream().map(DispatcherTest::words).toList();
          return found.equals(List.of(expected)) ? Optional.of(overlays) : Optional.empty();
        });
  }

  private static String words(Overlay overlay) {
    List<Backend> tasks =
        overlay.services().stream().flatMap(service -> service.tasks().stream()).toList();
    return overlay.name()
        + " with "
        + tasks.size()
        + " tasks, "
        + String.join(", ", tasks.stream().map(task -> task.state().name()).toList());
  }

  @Test
  void onlyWhatIsWantedThereIsGrantedAndOnlyByALeaderThatReachesOthers() {
    Id wanted = world.assign(1, M2);
    Id elsewhere = world.assign(2, M1);
    FakeChannel channel = new FakeChannel(M2, Role.MANAGER);
    SessionConnection session = hello(channel);
    channel.awaits(Assignments.class, 0);

    session.received(new Asked(1, List.of(wanted, elsewhere)));
    assertThat(channel.awaits(Granted.class, 0)).isEqualTo(new Granted(1, List.of(wanted)));

    store.reachesOthers = false;
    session.received(new Asked(2, List.of(wanted)));
    session.received(new Reports(1, List.of(running(wanted))));
    channel.awaits(SessionMessage.Acknowledged.class, 0);
    assertThat(channel.sent(Granted.class)).hasSize(1);

    store.reachesOthers = true;
    world.commit(new Mutation.DesireTask(wanted, TaskState.SHUTDOWN));
    session.received(new Asked(3, List.of(wanted)));
    assertThat(channel.awaits(Granted.class, 1)).isEqualTo(new Granted(3, List.of()));
  }

  @Test
  void reportsAreAcknowledgedWhenTheyAreInTheStore() {
    Id task = world.assign(1, M2);
    FakeChannel channel = new FakeChannel(M2, Role.MANAGER);
    SessionConnection session = hello(channel);
    channel.awaits(Assignments.class, 0);

    session.received(new Reports(1, List.of(running(task))));

    assertThat(channel.awaits(Acknowledged.class, 0).number()).isEqualTo(1);
    assertThat(world.stateOf(task)).isEqualTo(TaskState.RUNNING);
  }

  @Test
  void reportsOfManyNodesShareATransaction() {
    List<Id> tasks = world.assign(1, 40, M2);
    FakeChannel channel = new FakeChannel(M2, Role.MANAGER);
    SessionConnection session = hello(channel);
    channel.awaits(Assignments.class, 0);
    int before = store.commits.get();
    CompletableFuture<Void> flushed = new CompletableFuture<>();
    store.mayCommit = flushed;

    for (int i = 0; i < 20; i++) {
      session.received(
          new Reports(i + 1, List.of(running(tasks.get(i)), running(tasks.get(20 + i)))));
    }

    flushed.complete(null);

    channel.awaits(Acknowledged.class, 19);
    assertThat(tasks).allMatch(task -> world.stateOf(task) == TaskState.RUNNING);
    assertThat(store.commits.get() - before)
        .as("those that came first, and all that came meanwhile")
        .isLessThanOrEqualTo(2);
  }

  @Test
  void aReportWhoseOutcomeIsUnknownIsRepeatedBeforeItIsAcknowledged() {
    Id task = world.assign(1, M2);
    FakeChannel channel = new FakeChannel(M2, Role.MANAGER);
    SessionConnection session = hello(channel);
    channel.awaits(Assignments.class, 0);
    store.unknownOutcomes.set(1);
    int before = store.commits.get();

    session.received(new Reports(1, List.of(running(task))));

    channel.awaits(Acknowledged.class, 0);
    assertThat(store.commits.get() - before).isEqualTo(2);
  }

  @Test
  void aReportThatTellsNothingNewCostsNoCommit() {
    Id task = world.assign(1, M2);
    FakeChannel channel = new FakeChannel(M2, Role.MANAGER);
    SessionConnection session = hello(channel);
    channel.awaits(Assignments.class, 0);
    session.received(new Reports(1, List.of(running(task))));
    channel.awaits(Acknowledged.class, 0);
    int before = store.commits.get();

    session.received(new Reports(2, List.of(running(task))));

    channel.awaits(Acknowledged.class, 1);
    assertThat(store.commits.get()).isEqualTo(before);
  }

  @Test
  void heartbeatsExtendTheLeaseInMemoryOnly() {
    FakeChannel channel = new FakeChannel(M2, Role.MANAGER);
    SessionConnection session = hello(channel);
    channel.awaits(Assignments.class, 0);
    Eventually.holds("an observation", () -> observed.node(M2).isPresent());
    var first = observed.node(M2).orElseThrow();
    int commits = store.commits.get();

    Eventually.holds(
        "a longer lease",
        () -> {
          session.received(new Heartbeat(7));
          return observed
              .node(M2)
              .filter(now -> now.leaseEnds().isAfter(first.leaseEnds()))
              .filter(now -> now.networkRevision() == 7)
              .isPresent();
        });

    assertThat(first.address()).isEqualTo("10.0.0.9");
    assertThat(first.connected()).isTrue();
    assertThat(store.commits.get()).isEqualTo(commits);
  }

  @Test
  void aNodeThatWentIsObservedAsDisconnectedAtOnce() {
    FakeChannel channel = new FakeChannel(M2, Role.MANAGER);
    SessionConnection session = hello(channel);
    channel.awaits(Assignments.class, 0);

    session.closed();

    Eventually.holds(
        "disconnected", () -> observed.node(M2).filter(node -> !node.connected()).isPresent());
  }

  @Test
  void aLeaderThatCannotTellWhetherItStillLeadsTellsANodeNothing() {
    store.reachesOthers = false;

    FakeChannel channel = connect(M2);

    assertThat(channel.awaitsEnd()).isEqualTo(SessionEnd.BUSY);
    assertThat(channel.sent).isEmpty();
  }

  @Test
  void aStrangerIsSentAway() {
    FakeChannel channel = connect(Samples.id("stranger"));

    assertThat(channel.awaitsEnd()).isEqualTo(SessionEnd.REMOVED);
  }

  @Test
  void aNodeThatIsRemovedLosesItsSession() {
    FakeChannel channel = connect(M2);
    channel.awaits(Assignments.class, 0);

    world.commit(new Mutation.Delete(Kind.NODE, M2));

    assertThat(channel.awaitsEnd()).isEqualTo(SessionEnd.REMOVED);
  }

  @Test
  void nobodyCanSpeakForAnotherNode() {
    FakeChannel channel = new FakeChannel(M2, Role.MANAGER);
    dispatcher.connected(channel).received(new Hello(M1, Node.Description.unknown("liar"), null));

    assertThat(channel.awaitsEnd()).isEqualTo(SessionEnd.MALFORMED);
  }

  @Test
  void nothingButAHelloIsTakenFirst() {
    FakeChannel channel = new FakeChannel(M2, Role.MANAGER);
    dispatcher.connected(channel).received(new Reports(1, List.of()));

    assertThat(channel.awaitsEnd()).isEqualTo(SessionEnd.MALFORMED);
  }

  @Test
  void theNewestSessionOfANodeWins() {
    FakeChannel first = connect(M2);
    first.awaits(Assignments.class, 0);
    FakeChannel second = connect(M2);
    second.awaits(Assignments.class, 0);

    assertThat(first.awaitsEnd()).isEqualTo(SessionEnd.REPLACED);
    Id task = world.assign(1, M2);
    assertThat(second.awaits(Assignments.class, 1).put().getFirst().id()).isEqualTo(task);
  }

  @Test
  void aNodeWhoseRoleChangedIsAskedToRenewItsCertificate() {
    FakeChannel channel = new FakeChannel(M2, Role.WORKER);
    hello(channel);

    assertThat(channel.awaitsEnd()).isEqualTo(SessionEnd.RENEW);
  }

  @Test
  void aFollowerRedirectsToTheLeader() {
    store.elect(ElectedStore.follows(M2));

    FakeChannel channel = connect(M1);

    assertThat(channel.awaits(Redirect.class, 0).leaderAddress()).isEqualTo("10.0.0.1:2377");
    assertThat(channel.awaitsEnd()).isEqualTo(SessionEnd.REDIRECTED);
  }

  @Test
  void aNodeThatComesDuringAnElectionWaitsForItsEnd() {
    store.elect(Leadership.View.none());
    FakeChannel channel = connect(M2);

    store.elect(ElectedStore.leads(M1));

    channel.awaits(Welcome.class, 0);
    assertThat(channel.end).isEmpty();
  }

  @Test
  void aLeaderThatIsOneNoLongerSendsItsNodesToTheNext() {
    FakeChannel channel = connect(M2);
    channel.awaits(Assignments.class, 0);

    store.elect(ElectedStore.follows(M2));

    channel.awaits(Redirect.class, 0);
    assertThat(channel.awaitsEnd()).isEqualTo(SessionEnd.REDIRECTED);
    Eventually.holds("nothing observed", () -> observed.nodes().isEmpty());
  }

  @Test
  void nodesHearOfNewManagers() {
    FakeChannel channel = connect(M2);
    channel.awaits(Assignments.class, 0);

    world.commit(new Mutation.Put(Samples.node("m3")));

    assertThat(channel.awaits(Managers.class, 0).managers()).hasSize(3);
  }

  @Test
  void aNodeIsToldToConnectToTheManagerThatWantsIt() {
    FakeChannel node = connect(M2);
    node.awaits(Welcome.class, 0);
    FakeChannel manager = new FakeChannel(M1, Role.MANAGER);
    SessionConnection session = hello(manager);
    manager.awaits(Welcome.class, 0);

    session.received(new TunnelWanted("t1", M2));
    assertThat(node.awaits(ConnectBack.class, 0))
        .isEqualTo(new ConnectBack("t1", new ManagerAddress(M1, "10.0.0.1:2377")));

    ContainerPort port = new ContainerPort("c", 80);
    session.received(new PortWanted("t3", M2, port));
    assertThat(node.awaits(ConnectPort.class, 0))
        .as("a type of its own, so that nobody takes it for the engine")
        .isEqualTo(new ConnectPort("t3", new ManagerAddress(M1, "10.0.0.1:2377"), port));

    session.received(new TunnelWanted("t2", Samples.id("m3")));
    assertThat(manager.awaits(TunnelRefused.class, 0).token()).isEqualTo("t2");
  }

  @Test
  void workersConnectToNobody() {
    FakeChannel node = connect(M2);
    node.awaits(Welcome.class, 0);
    FakeChannel worker = new FakeChannel(M1, Role.WORKER);
    SessionConnection session = hello(worker);
    worker.awaits(Welcome.class, 0);

    session.received(new TunnelWanted("t1", M2));

    assertThat(worker.awaits(TunnelRefused.class, 0).reason()).contains("only managers");
    assertThat(node.sent(ConnectBack.class)).isEmpty();
  }

  private FakeChannel connect(Id node) {
    FakeChannel channel = new FakeChannel(node, Role.MANAGER);
    hello(channel);
    return channel;
  }

  private SessionConnection hello(FakeChannel channel) {
    SessionConnection connection = dispatcher.connected(channel);
    connection.received(new Hello(channel.peer().node(), Node.Description.unknown("a host"), null));
    return connection;
  }

  private static TaskReport running(Id task) {
    return new TaskReport(task, Task.Status.of(TaskState.RUNNING, "started"));
  }
}
