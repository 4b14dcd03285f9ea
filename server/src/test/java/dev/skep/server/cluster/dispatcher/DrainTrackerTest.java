package dev.skep.server.cluster.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.InMemoryStore;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Protocol;
import dev.skep.api.value.TaskState;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Checks that a task is stopped only after all nodes have stopped routing new connections to it.
 */
class DrainTrackerTest {
  private static final Duration LEASE = Duration.ofSeconds(3);
  private static final Id NODE = Samples.id("node");
  private static final Id TASK = Samples.id("web.1");

  private Instant now = Instant.parse("2026-01-01T12:00:00Z");
  private final InMemoryStore store = new InMemoryStore(NODE, () -> now, Runnable::run);
  private long appliedRevision;
  private int transactions;
  private final DrainTracker tracker = new DrainTracker(() -> now, () -> appliedRevision);

  private ClusterState commit(Mutation... mutations) {
    Id id = Id.derive(NODE, "transaction", ++transactions);
    store.commit(Transaction.of(id, List.of(mutations))).toCompletableFuture().join();
    return store.state();
  }

  @BeforeEach
  void startTask() {
    Id ingress = Samples.id(Network.INGRESS);
    Network.Spec spec = new Network.Spec("overlay", false, false, false, Map.of(), List.of());
    commit(
        new Mutation.Put(Samples.node("node")),
        new Mutation.Put(new Network(Metadata.of(ingress, Network.INGRESS, Map.of()), spec)),
        new Mutation.AllocateNetwork(
            ingress, 4097, List.of(Network.Subnet.of(Cidr.parse("10.0.0.0/24")))));
    PublishedPort port = new PublishedPort(Protocol.TCP, 80, 80, PublishMode.INGRESS);
    commit(Samples.create(Samples.spec("web", 1, port)).toArray(Mutation[]::new));
    commit(new Mutation.Put(Samples.task("web", 1)));
    commit(new Mutation.AllocateTask(TASK, List.of(Ipv4.parse("10.0.0.5"))));
    commit(new Mutation.AssignTask(TASK, NODE, "assigned"));
    commit(new Mutation.ReportTask(TASK, NODE, Task.Status.of(TaskState.RUNNING, "started")));
    tracker.reset(store.state().revision().value());
  }

  private TaskState effectiveDesiredState() {
    ClusterState state = store.state();
    return tracker
        .effectiveAssignment(state, AssignmentView.assigned(state, NODE, TASK).orElseThrow(), LEASE)
        .desired();
  }

  private long requestShutdown() {
    return commit(new Mutation.SetDesiredState(TASK, TaskState.SHUTDOWN)).revision().value();
  }

  @Test
  void taskKeepsRunningUntilAllNodesApplyNetworkChange() {
    assertThat(effectiveDesiredState()).isEqualTo(TaskState.RUNNING);
    long shutdownRevision = requestShutdown();
    appliedRevision = shutdownRevision - 1;
    assertThat(effectiveDesiredState()).isEqualTo(TaskState.RUNNING);
    assertThat(tracker.release(store.state()::task)).isEmpty();

    appliedRevision = shutdownRevision;
    assertThat(tracker.release(store.state()::task)).containsExactly(Map.entry(TASK, NODE));
    assertThat(effectiveDesiredState()).isEqualTo(TaskState.SHUTDOWN);
    assertThat(tracker.release(store.state()::task)).isEmpty();
  }

  @Test
  void slowNodeDelaysShutdownBeyondOneLeaseButNotForever() {
    requestShutdown();
    assertThat(effectiveDesiredState()).isEqualTo(TaskState.RUNNING);
    now = now.plus(DrainTracker.MIN_TIMEOUT).minusMillis(1);
    assertThat(tracker.release(store.state()::task)).isEmpty();

    now = now.plusMillis(1);
    assertThat(tracker.release(store.state()::task)).containsKey(TASK);
    assertThat(effectiveDesiredState()).isEqualTo(TaskState.SHUTDOWN);
  }

  /** The node would otherwise treat the task as wanted, and restart it after a boot. */
  @Test
  void shutdownIsSentIfTheTaskEndsWhileItIsDelayed() {
    requestShutdown();
    assertThat(effectiveDesiredState()).isEqualTo(TaskState.RUNNING);

    commit(new Mutation.ReportTask(TASK, NODE, Task.Status.of(TaskState.FAILED, "exited")));

    assertThat(tracker.release(store.state()::task)).containsExactly(Map.entry(TASK, NODE));
    assertThat(effectiveDesiredState()).isEqualTo(TaskState.SHUTDOWN);
    assertThat(tracker.release(store.state()::task)).isEmpty();
  }

  /** A node that connects later has an older network revision, which must not undo the shutdown. */
  @Test
  void shutdownIsNotRevertedOnceSent() {
    appliedRevision = requestShutdown();
    assertThat(effectiveDesiredState()).isEqualTo(TaskState.RUNNING);
    assertThat(tracker.release(store.state()::task)).containsKey(TASK);
    assertThat(effectiveDesiredState()).isEqualTo(TaskState.SHUTDOWN);
    appliedRevision = 0;
    assertThat(effectiveDesiredState()).isEqualTo(TaskState.SHUTDOWN);
  }

  @Test
  void shutdownRequestedUnderEarlierLeaderIsNotDelayed() {
    tracker.reset(requestShutdown());
    assertThat(effectiveDesiredState()).isEqualTo(TaskState.SHUTDOWN);
  }

  @Test
  void skipsDrainWhenServiceIsBeingRemoved() {
    commit(new Mutation.Put(store.state().serviceByName("web").orElseThrow().markRemoving()));
    requestShutdown();
    assertThat(effectiveDesiredState()).isEqualTo(TaskState.SHUTDOWN);
  }
}
