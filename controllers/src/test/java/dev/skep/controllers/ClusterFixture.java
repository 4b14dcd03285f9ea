package dev.skep.controllers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.FloatingAddressStatus;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.AddressReports;
import dev.skep.api.state.ApplyResult;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.Kind;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.SessionMessage.PullResult;
import dev.skep.controllers.Observations.NodeObservation;
import dev.skep.controllers.network.AllocationController;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory cluster state with a manual clock, for testing controllers. Each step commits a
 * transaction and asserts that it is accepted.
 *
 * <p>Tasks are both created from and rendered as lines such as {@code 1 failed@a -> shutdown}. A
 * line contains the slot, the observed state, the node (if assigned) and the desired state. The
 * desired state is omitted if it is the default for the service's mode (running or complete). A
 * per-node slot is written as the node's name.
 */
public final class ClusterFixture {
  /** The initial time of the test clock. */
  public static final Instant START = Instant.parse("2026-01-01T12:00:00Z");

  private static final Pattern TASK_LINE =
      Pattern.compile("([a-z0-9]+) ([a-z]+)(?:@([a-z0-9]+))?(?: -> ([a-z]+))?");

  private ClusterState state = ClusterState.EMPTY;
  private Observations observations = Observations.none();
  private Instant now = START;
  private int transactions;
  private int tasks;

  private ClusterFixture() {}

  /** Creates a cluster with the given nodes, all of them ready. */
  public static ClusterFixture nodes(String... names) {
    ClusterFixture fixture = new ClusterFixture();
    fixture.put(Samples.cluster());
    for (String name : names) {
      fixture.put(Samples.node(name));
    }
    return fixture;
  }

  public ClusterState state() {
    return state;
  }

  public Instant now() {
    return now;
  }

  /** Advances the clock by the given duration. */
  public ClusterFixture advanceTime(Duration duration) {
    now = now.plus(duration);
    return this;
  }

  /** Commits the mutations in one transaction. */
  public ClusterFixture apply(Mutation... mutations) {
    return commit(Plan.of(List.of(mutations)));
  }

  /** Creates a resource or replaces its spec. */
  public ClusterFixture put(Resource resource) {
    return apply(new Mutation.Put(resource));
  }

  /** Adds a ready node after applying the given customization to it. */
  public ClusterFixture node(String name, UnaryOperator<Node> customizer) {
    return put(customizer.apply(Samples.node(name)));
  }

  /** Sets the state of a node. */
  public ClusterFixture node(String name, Node.State changed) {
    Node.Status status = new Node.Status(changed, "", node(name).status().address());
    return apply(new Mutation.ReportNode(Samples.id(name), status));
  }

  /** Records that a node has announced a restart of skepd or a shutdown, and is disconnected. */
  public ClusterFixture node(String name, Node.Departure.Kind kind) {
    Node.Status status =
        new Node.Status(Node.State.DISCONNECTED, "", node(name).status().address());
    return apply(
        new Mutation.ReportNode(
            Samples.id(name), status.withDeparture(new Node.Departure(kind, now))));
  }

  /** Sets the availability of a node. */
  public ClusterFixture node(String name, Node.Availability changed) {
    return put(node(name).withAvailability(changed));
  }

  public Node node(String name) {
    return state.node(Samples.id(name)).orElseThrow();
  }

  /** Updates the cluster settings. */
  public ClusterFixture settings(UnaryOperator<Cluster.Spec> change) {
    Cluster cluster = state.cluster().orElseThrow();
    return put(cluster.withSpec(change.apply(cluster.spec())));
  }

  /** Creates a service with the given replica count and spec modifiers. */
  public ClusterFixture service(String name, long replicas, SpecModifier... modifiers) {
    List<Mutation> create =
        Samples.create(SpecModifier.applyAll(Samples.spec(name, replicas), modifiers));
    return apply(create.toArray(Mutation[]::new));
  }

  /** Modifies the spec of a service, which creates its next revision. */
  public ClusterFixture updateService(String name, SpecModifier... modifiers) {
    Service service = service(name);
    ServiceSpec spec = SpecModifier.applyAll(state.spec(service.id()).orElseThrow(), modifiers);
    long number = service.number() + 1;
    Id id = Samples.id(name + "@" + number);
    ServiceRevision revision = ServiceRevision.of(id, service.id(), number, spec);
    boolean replacesTasks = !state.spec(service.id()).orElseThrow().hasSameTaskConfig(spec);
    return apply(
        new Mutation.Put(revision),
        new Mutation.Put(
            replacesTasks ? service.startRollout(revision) : service.updateInPlace(revision)));
  }

  /** Marks a service for removal, as if a user had removed it. */
  public ClusterFixture removeService(String name) {
    return put(service(name).markRemoving());
  }

  public Service service(String name) {
    return state.service(Samples.id(name)).orElseThrow();
  }

  private ServiceSpec spec(String service) {
    return state.spec(Samples.id(service)).orElseThrow();
  }

  /**
   * Creates tasks for the service's current revision from one-line descriptions, given oldest
   * first.
   */
  public ClusterFixture tasks(String service, String... lines) {
    for (String line : lines) {
      task(service, line);
    }
    return this;
  }

  private void task(String service, String line) {
    MatchResult parts = TASK_LINE.matcher(line).results().findFirst().orElseThrow();
    TaskState observed = stateOf(parts.group(2));
    @Nullable String node = parts.group(3);
    TaskState desired =
        parts.group(4) == null ? spec(service).targetState() : stateOf(parts.group(4));
    Id id = Samples.id(service + " task " + tasks++);
    SlotKey slot = slotOf(parts.group(1));
    TaskState initialDesiredState =
        desired == TaskState.READY ? TaskState.READY : spec(service).targetState();
    put(
        Task.pending(
            id, Samples.id(service), service(service).revision(), slot, initialDesiredState));
    if (observed != TaskState.NEW) {
      reconcile(new AllocationController(), AllocationController.Scope.CLUSTER);
    }
    if (node != null) {
      apply(new Mutation.AssignTask(id, Samples.id(node), "assigned"));
    }
    Task task = state.task(id).orElseThrow();
    if (observed.isAfter(task.state())) {
      reportTask(task, observed);
    }
    apply(new Mutation.SetDesiredState(id, desired));
    assertThat(tasks(service)).as("tasks after creating the new task").contains(line);
  }

  private static SlotKey slotOf(String name) {
    return Character.isDigit(name.charAt(0))
        ? SlotKey.numbered(Integer.parseInt(name))
        : SlotKey.forNode(Samples.id(name));
  }

  private static TaskState stateOf(String name) {
    return TaskState.valueOf(name.toUpperCase(Locale.ROOT));
  }

  /**
   * Reports the observed state of a task on behalf of its node, or on behalf of the managers if the
   * task is unassigned.
   */
  public ClusterFixture reportTask(Task task, TaskState observed) {
    Task.Status status = Task.Status.of(observed, observed.wireName());
    return apply(new Mutation.ReportTask(task.id(), task.node(), status));
  }

  /** Assigns a task to a node and reports its observed state. */
  public ClusterFixture placeTask(Task task, String node, TaskState observed) {
    apply(new Mutation.AssignTask(task.id(), Samples.id(node), "assigned"));
    return reportTask(state.task(task.id()).orElseThrow(), observed);
  }

  /**
   * Returns a one-line description of each task of a service, sorted by slot and then oldest first.
   */
  public List<String> tasks(String service) {
    return sortedTasks(service).stream().map(this::line).toList();
  }

  private List<Task> sortedTasks(String service) {
    return state
        .tasksOfService(Samples.id(service))
        .sorted(
            Comparator.comparing(this::slotName)
                .thenComparingLong(task -> task.meta().version())
                .thenComparing(Task::id))
        .toList();
  }

  private String line(Task task) {
    String nodeSuffix =
        task.node() == null ? "" : "@" + state.node(task.node()).orElseThrow().meta().name();
    boolean isDefaultDesiredState =
        task.desired() == state.serviceRevision(task.revision()).orElseThrow().spec().targetState();
    String desired = isDefaultDesiredState ? "" : " -> " + task.desired().wireName();
    return slotName(task) + " " + task.state().wireName() + nodeSuffix + desired;
  }

  private String slotName(Task task) {
    return task.slotNode() == null
        ? String.valueOf(task.slot())
        : state.node(task.slotNode()).map(node -> node.meta().name()).orElse("gone");
  }

  /** Returns the newest task in a numbered slot. */
  public Task newestTask(String service, int slot) {
    return newestTask(service, String.valueOf(slot));
  }

  /** Returns the newest task in a slot. A per-node slot is identified by the node's name. */
  public Task newestTask(String service, String slot) {
    return tasksInSlot(service, slot).getLast();
  }

  /** Returns the oldest task in a numbered slot. */
  public Task oldestTask(String service, int slot) {
    return oldestTask(service, String.valueOf(slot));
  }

  /** Returns the oldest task in a slot. A per-node slot is identified by the node's name. */
  public Task oldestTask(String service, String slot) {
    return tasksInSlot(service, slot).getFirst();
  }

  private List<Task> tasksInSlot(String service, String slot) {
    return sortedTasks(service).stream().filter(task -> slotName(task).equals(slot)).toList();
  }

  /** Returns the events as {@code Reason name: message}, oldest first, except status reports. */
  public List<String> events() {
    return state
        .events()
        .filter(event -> !event.source().equals("status"))
        .map(event -> event.reason() + " " + event.name() + ": " + event.message())
        .toList();
  }

  /** Returns the wait reason of an object, or an empty string if it is not waiting. */
  public String waitReason(Id object) {
    return state.waitMessage(object);
  }

  /**
   * Simulates a leader change. The new leader starts observing now and has no node observations
   * yet.
   */
  public ClusterFixture newLeader() {
    observations = Observations.none().withSince(now);
    return this;
  }

  /** Records the result of pinging a node's host. */
  public ClusterFixture probeHost(String node, Observations.HostProbe probe) {
    observations = observations.withProbes(Map.of(Samples.id(node), probe));
    return this;
  }

  /** Records the only result of the image pulls on a node. */
  public ClusterFixture observePull(String node, PullResult result) {
    Map<Id, List<PullResult>> pulls = new HashMap<>(observations.pulls());
    pulls.put(Samples.id(node), List.of(result));
    observations = observations.withPulls(pulls);
    return this;
  }

  /** Records an observation from a node's session with the leader. */
  public ClusterFixture observeNode(String node, NodeObservation observation) {
    observations = observations.with(Samples.id(node), observation);
    return this;
  }

  /** Records that some node has just opened its first session with the leader. */
  public ClusterFixture observeArrival() {
    observations = observations.withLastArrival(now);
    return this;
  }

  /**
   * Returns the controller's plan for the key, or an empty plan if there is nothing to reconcile.
   * Also checks two invariants: planning is deterministic, and a key that produces mutations is
   * listed among the controller's keys.
   */
  public <K, S> Plan plan(Controller<K, S> controller, K key) {
    Plan plan = planOnce(controller, key);
    assertThat(planOnce(controller, key)).as("result of planning a second time").isEqualTo(plan);
    if (!plan.mutations().isEmpty()) {
      assertThat(controller.allKeys(state, observations))
          .as("all keys, which must include any key that produces mutations")
          .contains(key);
    }
    return plan;
  }

  private <K, S> Plan planOnce(Controller<K, S> controller, K key) {
    Optional<S> slice = controller.observe(state, observations, key);
    return slice.map(observed -> controller.plan(observed, now)).orElseGet(Plan::empty);
  }

  /** Runs the controller for the key and commits the resulting plan. */
  public <K, S> ClusterFixture reconcile(Controller<K, S> controller, K key) {
    return commit(plan(controller, key));
  }

  /** Asserts that the controller plans neither mutations nor wait reason changes for the key. */
  public <K, S> void assertSettled(Controller<K, S> controller, K key) {
    Plan plan = plan(controller, key);
    assertThat(plan.mutations()).as("mutations").isEmpty();
    assertThat(plan.waitReasons()).as("wait reasons").isEmpty();
  }

  /** Commits a plan in the same way as the driver, and asserts that it is accepted. */
  public ClusterFixture commit(Plan plan) {
    assertThat(tryCommit(plan)).isInstanceOf(TransactionOutcome.Accepted.class);
    return this;
  }

  /** Attempts to commit a plan and returns the outcome. */
  public TransactionOutcome tryCommit(Plan plan) {
    List<Mutation> mutations = new ArrayList<>(plan.mutations());
    for (WaitReason waitReason : plan.waitReasons()) {
      mutations.add(
          new Mutation.SetWaitReason(
              waitReason.kind(), waitReason.object(), waitReason.reason().orElse(null)));
    }
    Id id = Samples.id("transaction " + transactions++);
    Transaction transaction =
        new Transaction(id, plan.preconditions(), mutations, Transaction.ANY_TERM);
    ApplyResult applied = state.apply(new LogEntry(transaction, now));
    state = applied.state();
    return applied.outcome();
  }

  /** Replaces a node's network status with a modified copy of a healthy status. */
  public ClusterFixture reportNetwork(String name, UnaryOperator<NodeNetworkStatus> change) {
    Node node = node(name);
    return apply(
        new Mutation.DescribeNode(
            node.id(),
            node.description().withNetwork(change.apply(NodeNetworkStatus.healthy(1500)))));
  }

  /** Raises the feature level to the one that this build supports. */
  public void finalizeUpgrade() {
    int level = FeatureLevel.supported();
    state()
        .nodesById()
        .forEach(it ->
            apply(new Mutation.DescribeNode(it.id(), it.description().withFeatureLevel(level))));
    apply(new Mutation.RaiseFeatureLevel(level));
  }

  /** Creates or replaces a floating address, and raises the feature level for it. */
  public ClusterFixture floatingAddress(String name, UnaryOperator<FloatingAddress.Spec> change) {
    if (state.featureLevel() < FeatureLevel.supported()) {
      finalizeUpgrade();
    }
    int number = state.count(Kind.FLOATINGADDRESS) + 1;
    FloatingAddress.Spec spec = new FloatingAddress.Spec("10.9.0." + number, "", List.of(), null);
    return put(
        new FloatingAddress(
            Metadata.of(Samples.id(name), name, Map.of()), change.apply(spec), number));
  }

  /** Replaces a node's network status with a modified report that it is ready for an address. */
  public ClusterFixture reportAddress(
      String node, String name, UnaryOperator<FloatingAddressStatus> change) {
    FloatingAddress address =
        (FloatingAddress) state.resource(Kind.FLOATINGADDRESS, Samples.id(name)).orElseThrow();
    FloatingAddressStatus ready =
        FloatingAddressStatus.ready(address.id(), AddressReports.versionOf(state, address));
    return reportNetwork(node, it -> it.withFloatingAddresses(List.of(change.apply(ready))));
  }
}
