package dev.skep.server.cluster.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import dev.skep.api.Id;
import dev.skep.api.fuzz.FuzzTarget;
import dev.skep.api.model.Node;
import dev.skep.api.model.Specimens;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.agent.SessionMessage.Describe;
import dev.skep.api.wire.agent.SessionMessage.Heartbeat;
import dev.skep.api.wire.agent.SessionMessage.Hello;
import dev.skep.api.wire.agent.SessionMessage.NetworkReport;
import dev.skep.api.wire.agent.SessionMessage.PullReport;
import dev.skep.api.wire.agent.SessionMessage.Reports;
import dev.skep.api.wire.agent.SessionMessage.TaskReport;
import dev.skep.api.wire.agent.SessionMessage.VolumeReport;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.codec.SessionCodec;
import dev.skep.api.wire.codec.StoreCodec;
import dev.skep.controllers.Observations;
import dev.skep.controllers.network.ClusterNetworks;
import dev.skep.controllers.nodeavailability.NodeAvailabilityController;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Fuzzes the messages of a worker's session, and follows them into the cluster state. */
class SessionMessageFuzzTest implements FuzzTarget {
  private static final Node NODE = Samples.node("worker");
  private static final Task TASK = Samples.task("web", 1);
  private static final Duration LEASE = Duration.ofSeconds(3);
  private static final Hello HELLO = new Hello(NODE.id(), NODE.description(), null);

  private final ClusterState state = stateWithTask();

  private static ClusterState stateWithTask() {
    List<Mutation> mutations = new ArrayList<>(Samples.create(Samples.spec("web", 1)));
    Stream.of(Samples.cluster(), NODE, TASK).map(Mutation.Put::new).forEach(mutations::add);
    mutations.add(new Mutation.AssignTask(TASK.id(), NODE.id(), "", List.of()));
    ClusterState state = commit(ClusterState.EMPTY, mutations);
    assertThat(state.tasksOnNode(NODE.id())).hasSize(1);
    return state;
  }

  @Override
  public List<byte[]> seeds() throws ReflectiveOperationException {
    List<byte[]> seeds = new ArrayList<>();
    for (JsonSubTypes.Type type : SessionMessage.class.getAnnotation(JsonSubTypes.class).value()) {
      seeds.add(SessionCodec.encode((SessionMessage) Specimens.any(type.value(), 1)));
    }
    Task.Status failed =
        ((Task.Status) Specimens.any(Task.Status.class, 1)).withState(TaskState.FAILED);
    seeds.add(SessionCodec.encode(new Reports(1, List.of(new TaskReport(TASK.id(), failed)))));
    return seeds;
  }

  @Override
  public boolean check(byte[] input) {
    SessionMessage message;
    try {
      message = SessionCodec.decodeUntrusted(input);
    } catch (IllegalArgumentException e) {
      return false;
    }
    assertThat(SessionCodec.decode(SessionCodec.encode(message))).isEqualTo(message);
    ClusterState next = commit(state, mutationsFor(message));
    ClusterNetworks.of(next).forNode(NODE.id());
    next.nodes().forEach(ApiCodec::encode);
    return true;
  }

  private List<Mutation> mutationsFor(SessionMessage message) {
    if (message instanceof Reports reports) {
      return reports.tasks().stream()
          .<Mutation>map(report -> new Mutation.ReportTask(TASK.id(), NODE.id(), report.status()))
          .toList();
    }
    NodeAvailabilityController controller = new NodeAvailabilityController();
    return controller
        .observe(state, observe(message), NODE.id())
        .map(view -> controller.plan(view, Instant.EPOCH).mutations())
        .orElseThrow();
  }

  private static Observations observe(SessionMessage message) {
    ObservedNodes nodes = new ObservedNodes(InstantSource.fixed(Instant.EPOCH));
    Id id = NODE.id();
    SessionChannel channel = new FakeChannel(id, Node.Role.WORKER);
    nodes.onSessionOpened(HELLO, channel, LEASE);
    switch (message) {
      case Hello hello ->
          nodes.onSessionOpened(
              new Hello(
                  id,
                  hello.description(),
                  null,
                  hello.engineError(),
                  List.of(),
                  hello.departure(),
                  List.of()),
              channel,
              LEASE);
      case Describe(var description) -> nodes.recordDescription(id, description);
      case Heartbeat heartbeat -> nodes.recordHeartbeat(id, heartbeat, LEASE);
      case SessionMessage.DepartureNotice(var kind) -> nodes.recordDeparture(id, kind);
      case VolumeReport(var volumes) ->
          nodes.updateDescription(id, old -> old.withVolumes(volumes));
      case SessionMessage.HostPathReport(var hostPaths) ->
          nodes.updateDescription(id, old -> old.withHostPaths(hostPaths));
      case SessionMessage.DiskReport(var pressure) ->
          nodes.updateDescription(id, old -> old.withDiskPressure(pressure));
      case NetworkReport(var status) -> nodes.updateDescription(id, old -> old.withNetwork(status));
      case PullReport(var results) -> nodes.recordPulls(id, results);
      default -> {
        // Other messages do not change the observations.
      }
    }
    return nodes.observations();
  }

  /** Commits mutations, which the other managers must be able to read from the Raft log. */
  private static ClusterState commit(ClusterState state, List<Mutation> mutations) {
    Id id = new Id(0, state.revision().value());
    LogEntry entry = new LogEntry(Transaction.of(id, mutations), Instant.EPOCH);
    assertThat(StoreCodec.decodeEntry(StoreCodec.encode(entry))).isEqualTo(entry);
    return state.apply(entry).state();
  }
}
