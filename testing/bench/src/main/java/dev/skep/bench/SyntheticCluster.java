package dev.skep.bench;

import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.TaskState;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Builds a cluster state of any size, with nodes, services and tasks, using the same mutations as a
 * real cluster.
 */
final class SyntheticCluster {
  static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

  /**
   * Number of mutations per transaction, which matches the batch size of a leader or of an agent's
   * status reports.
   */
  private static final int BATCH_SIZE = 500;

  private static final Id ROOT = new Id(0, 0);
  private static final String CONTAINER_ID_FORMAT = "%016x".repeat(4);

  private final List<Mutation> batch = new ArrayList<>();
  private ClusterState state = ClusterState.EMPTY;
  private Instant time = NOW;

  /** Commits any pending mutations and returns the resulting state. */
  ClusterState state() {
    commit();
    return state;
  }

  void put(Mutation mutation) {
    batch.add(mutation);
    if (batch.size() == BATCH_SIZE) {
      commit();
    }
  }

  private void commit() {
    time = time.plusMillis(1);
    Id id = Id.derive(ROOT, "commit", state.revision().value());
    var applied = state.apply(new LogEntry(Transaction.of(id, List.copyOf(batch)), time));
    if (!(applied.outcome() instanceof TransactionOutcome.Accepted)) {
      throw new IllegalStateException("transaction was rejected: " + applied.outcome());
    }
    state = applied.state();
    batch.clear();
  }

  /** Adds ready nodes with ample capacity, spread across three zones. */
  void nodes(int count) {
    for (int i = 0; i < count; i++) {
      put(new Mutation.Put(node(i)));
    }
  }

  /** Raises the feature level, so that specs can use all settings. */
  void finalizeUpgrade() {
    put(new Mutation.RaiseFeatureLevel(FeatureLevel.supported()));
  }

  static Id nodeId(int number) {
    return Id.derive(ROOT, "node", number);
  }

  private static Node node(int number) {
    String name = "node-" + number;
    Map<String, String> labels =
        Map.of("disk", number % 2 == 0 ? "ssd" : "hdd", "zone", "z" + number % 3);
    Node.Description description =
        new Node.Description(
            name,
            "linux",
            "x86_64",
            64_000_000_000L,
            256L << 30,
            Map.of(),
            "28.0.0",
            Map.of(),
            List.of(),
            "simulated",
            "",
            "",
            List.of(),
            VolumeInventory.EMPTY,
            null,
            false,
            null,
            FeatureLevel.supported(),
            null,
            0,
            Map.of(),
            null);
    return new Node(
        Metadata.of(nodeId(number), name, labels),
        Node.Role.WORKER,
        Node.Availability.ACTIVE,
        description,
        null,
        new Node.Status(Node.State.READY, "", "10.0.0.1"),
        null,
        null,
        "");
  }

  static String serviceName(int number) {
    return "service-" + number;
  }

  /**
   * Adds a service with pending tasks.
   *
   * @param placement the placement rules of its tasks
   */
  void service(int number, int replicas, TaskSpec.Placement placement) {
    service(number, replicas, spec(number, replicas, placement));
  }

  /** Returns the spec of a service that has small reservations. */
  static ServiceSpec spec(int number, int replicas, TaskSpec.Placement placement) {
    TaskSpec.Amount reserved = new TaskSpec.Amount(100_000_000L, 64L << 20, 0, Map.of());
    TaskSpec task =
        new TaskSpec(
            ContainerSpec.of("web:1").build(),
            new TaskSpec.Resources(TaskSpec.Amount.zero(), reserved),
            TaskSpec.RestartPolicy.defaults(),
            placement,
            List.of(),
            0,
            IsolationPolicy.keep());
    return new ServiceSpec(
        serviceName(number),
        Map.of(),
        task,
        new Mode.Replicated(replicas),
        UpdatePolicy.defaults(),
        UpdatePolicy.defaults(),
        ServiceSpec.Endpoint.none(),
        List.of());
  }

  /** Adds a service with the given spec, and its pending tasks. */
  void service(int number, int replicas, ServiceSpec spec) {
    Id service = Id.derive(ROOT, "service", number);
    Id revision = Id.derive(service, "revision", 1);
    put(new Mutation.Put(ServiceRevision.of(revision, service, 1, spec)));
    put(new Mutation.Put(Service.create(Metadata.of(service, spec.name(), Map.of()), revision)));
    for (int slot = 1; slot <= replicas; slot++) {
      put(
          new Mutation.Put(
              Task.pending(taskId(service, slot), service, revision, slot, TaskState.RUNNING)));
    }
  }

  private static Id taskId(Id service, int slot) {
    return Id.derive(service, "task", slot);
  }

  /** Assigns a service's tasks to nodes and reports them as running, with full container status. */
  void markRunning(int number, int replicas, int nodes) {
    Id service = Id.derive(ROOT, "service", number);
    for (int slot = 1; slot <= replicas; slot++) {
      Id task = taskId(service, slot);
      Id node = nodeId((int) (((long) number * replicas + slot) % nodes));
      put(new Mutation.AssignTask(task, node, "scheduler assigned task to node"));
      put(new Mutation.ReportTask(task, node, runningStatus(task)));
    }
  }

  /** Returns a mutation that reports a task as running on behalf of its node. */
  static Mutation runningReport(Task task) {
    return new Mutation.ReportTask(
        task.id(), Objects.requireNonNull(task.node()), runningStatus(task.id()));
  }

  /**
   * Returns a status built from fresh objects, as if it had been decoded from a message, so that it
   * shares no memory with other statuses.
   */
  @SuppressWarnings("UnnecessaryStringBuilder") // Each status needs its own string.
  private static Task.Status runningStatus(Id task) {
    String container =
        CONTAINER_ID_FORMAT.formatted(
            task.high(), task.low(), task.high() ^ task.low(), task.low() * 31);
    return new Task.Status(
        TaskState.RUNNING,
        Instant.ofEpochMilli(NOW.toEpochMilli()),
        new StringBuilder("started").toString(),
        "",
        new Task.ContainerStatus(container, 4711, 0),
        List.of(),
        null,
        null);
  }
}
