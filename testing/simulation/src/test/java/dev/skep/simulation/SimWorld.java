package dev.skep.simulation;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.admission.node.NewNode;
import dev.skep.admission.node.NodeAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Blob;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.model.Resource;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.Stack;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.Leadership;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.controllers.Controller;
import dev.skep.controllers.runtime.StandardControllers;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The complete simulated environment for one seed: the cluster, its operators and the fault
 * injector.
 */
final class SimWorld {
  private static final int MANAGERS = 3;
  private static final int MIN_HOSTS = 5;
  private static final long PROGRESS_CHECK_INTERVAL = 3_000;
  private static final long LEADER_POLL_INTERVAL = 500;

  /** Maximum initial offset of the unsynchronized host clocks, in milliseconds. */
  private static final long MAX_CLOCK_SKEW = 5_000;

  /**
   * Time in milliseconds without a commit after which only a progress deadline can fail a rollout.
   */
  private static final long STALL_TIME = 120_000;

  private static final long GIB = 1L << 30;
  private static final long CPU = 1_000_000_000L;

  private final long seed;
  private final SimRandom random;
  private final SimRandom faultRandom;
  private final SimRandom failureRandom;
  private final SimRandom latencyRandom;
  private final SimRandom idRandom;
  private final EventQueue eventQueue;
  private final Trace trace;
  private final FaultSettings faultSettings = new FaultSettings();
  private final SimNetwork network = new SimNetwork();
  private final Invariants invariants;
  private final List<Controller<?, ?>> controllers =
      StandardControllers.all(StartDeadlineInvariant.START_TIMEOUTS);
  private final List<SimHost> hosts = new ArrayList<>();
  private final List<SimManager> managers = new ArrayList<>();
  private final SimConsensus consensus;
  private final ReachabilityTracker reachability = new ReachabilityTracker(this);
  private final SpecGenerator generator;
  private final List<Operator> operators;
  private final FaultInjector faultInjector;
  private boolean faultsStopped;
  private long commits;
  private long lastCommitAt;
  private @Nullable InvariantViolation violation;

  SimWorld(long seed, int traceLines) {
    this.seed = seed;
    random = new SimRandom(seed, "operations");
    faultRandom = new SimRandom(seed, "faults");
    failureRandom = new SimRandom(seed, "failures");
    latencyRandom = new SimRandom(seed, "latencies");
    idRandom = new SimRandom(seed, "ids");
    eventQueue = new EventQueue(latencyRandom);
    invariants = new Invariants(seed, eventQueue);
    trace = new Trace(eventQueue, traceLines);
    createHosts(MIN_HOSTS + random.below(2));
    consensus = new SimConsensus(this, hosts.getFirst().node(), this::committed);
    initialize();
    for (SimHost host : hosts.subList(0, MANAGERS)) {
      addManager(host);
    }
    generator = new SpecGenerator(random);
    operators =
        List.of(new Operator(this, "anna", generator), new Operator(this, "ben", generator));
    faultInjector = new FaultInjector(this);
  }

  long seed() {
    return seed;
  }

  SpecGenerator generator() {
    return generator;
  }

  private void createHosts(int count) {
    for (int i = 1; i <= count; i++) {
      String name = "h" + i;
      SimHost host = new SimHost(this, name, machine(random, name), newId());
      host.setClockOffset(random.between(-MAX_CLOCK_SKEW, MAX_CLOCK_SKEW));
      hosts.add(host);
    }
  }

  /**
   * Returns a random machine description. Machines are small, so that placement decisions matter.
   */
  static Node.Description machine(SimRandom random, String name) {
    return machine(random, name, 6, 16);
  }

  /**
   * Returns a random machine description within the given limits.
   *
   * @param cpus the maximum number of CPUs
   * @param gibibytes the maximum amount of memory, in GiB
   */
  static Node.Description machine(SimRandom random, String name, int cpus, int gibibytes) {
    return new Node.Description(
        name,
        "linux",
        "x86_64",
        random.between(1, cpus) * CPU,
        random.between(1, gibibytes) * GIB,
        Map.of(),
        "20.10.24",
        Map.of(),
        List.of(),
        "simulated",
        "0.1.0",
        "",
        List.of(),
        VolumeInventory.EMPTY,
        null,
        true,
        null,
        FeatureLevel.supported(),
        null,
        0,
        Map.of(),
        null);
  }

  private void initialize() {
    for (SimHost host : hosts) {
      boolean first = host == hosts.getFirst();
      boolean isManager = hosts.indexOf(host) < MANAGERS;
      NewNode node =
          new NewNode(
              host.node(),
              isManager ? Node.Role.MANAGER : Node.Role.WORKER,
              Node.Availability.ACTIVE,
              host.description(),
              isManager ? Optional.of(SimMembershipReconciler.addresses(host)) : Optional.empty());
      Request request = new Request(newId(), eventQueue.now(), "bootstrap");
      Operation operation =
          Operation.of(
              "add " + host.name(),
              (state, ignored) ->
                  first
                      ? NodeAdmission.initialize(
                          state, request, specWithSmallSubnets(), Samples.cluster().trust(), node)
                      : NodeAdmission.admit(state, request, node),
              expected -> NodeOperations.expect(expected, host.node(), node.role()));
      invariants
          .operations()
          .expect(
              request.transaction(),
              expected -> operation.effect().accept(consensus.state(), expected));
      consensus.write(operation.admission().apply(consensus.state(), request).transaction());
    }
  }

  /** Starts all simulated processes and periodic checks. */
  void start() {
    if (seed() % 2 == 1) {
      generator().enableReleaseDefaults();
    }
    startCluster();
    operators.forEach(Operator::scheduleNext);
    faultInjector.scheduleNext();
  }

  /** Like {@link #start}, but for a test that submits its own operations. */
  void startWithoutOperators() {
    startCluster();
    faultInjector.scheduleNext();
  }

  private void startCluster() {
    hosts.forEach(host -> host.join(host.node()));
    managers.forEach(SimManager::start);
    consensus.watchLeader();
    reachability.poll();
    new SimMembershipReconciler(this).reconcile();
    checkProgress();
  }

  /**
   * Adds a manager whose store starts with the current committed state. The manager starts when its
   * host is up.
   */
  void addManager(SimHost host) {
    FaultyStore store = new FaultyStore(consensus, host, consensus.state());
    consensus.add(store);
    SimManager manager = new SimManager(this, host, store);
    managers.add(manager);
    if (!consensus.isNew()) {
      manager.start();
    }
  }

  /** Stops a manager and removes it from the cluster permanently. */
  void removeManager(SimManager manager) {
    managers.remove(manager);
    consensus.remove(manager.store());
    manager.stopPermanently();
  }

  /** Stops the operators and fault injection, and repairs all active faults. */
  void stopFaults() {
    trace.log("world", "fault injection stopped");
    faultsStopped = true;
    faultSettings.reset();
    network.healAll();
    consensus.freeDisks();
    hosts.forEach(host -> host.engine().endOutage());
    hosts.forEach(this::boot);
    managers.forEach(SimManager::start);
  }

  /** Powers the host on if it is down, and starts its agent and manager. */
  void boot(SimHost host) {
    if (!host.isUp()) {
      trace.log(host.name(), "rebooted");
      host.boot(faultRandom.withProbability(0.4));
    } else {
      host.startAgent();
    }
    managerAt(host.name()).ifPresent(SimManager::start);
  }

  private void checkProgress() {
    runCheck(() -> invariants.checkProgress(this));
    eventQueue.schedule(PROGRESS_CHECK_INTERVAL, this::checkProgress);
  }

  /** Called when a manager submits a transaction. */
  void onSubmitted(SimManager manager, Transaction transaction) {
    runCheck(() -> invariants.onSubmitted(manager, transaction));
  }

  /** Called when the store rejects a transaction. */
  void onRejected(Transaction transaction, Throwable cause) {
    runCheck(() -> invariants.onRejected(transaction, cause, consensus.state()));
  }

  /**
   * Runs all events up to the given time.
   *
   * @throws InvariantViolation if an invariant is violated
   */
  void runUntil(long millis) {
    while (eventQueue.step(millis)) {
      runCheck(() -> invariants.afterStep(consensus.state(), hosts));
      if (violation != null) {
        throw violation;
      }
    }
  }

  /** Runs the events of the next milliseconds, as {@link #runUntil} does. */
  void runFor(long millis) {
    runUntil(eventQueue.millis() + millis);
  }

  /** Submits a user's operation, and retries it until it is committed or rejected. */
  void submit(Operation operation) {
    new Submission(this, "anna", operation, _ -> {}).admit();
  }

  /** Submits a user's request whose effect {@link OperationInvariant} does not track. */
  void submit(String description, BiFunction<ClusterState, Request, AdmittedRequest> admission) {
    submit(Operation.of(description, admission, _ -> {}));
  }

  /** Calls an action with the leader of each term, shortly after its election. */
  void onEachTerm(Consumer<SimManager> action) {
    pollLeader(0, action);
  }

  private void pollLeader(long previousTerm, Consumer<SimManager> action) {
    long term = previousTerm;
    for (SimManager manager : managers) {
      Leadership.View view = manager.store().leadership().view();
      if (manager.store().isResponsive() && view.isSelf() && view.term() > term) {
        term = view.term();
        action.accept(manager);
      }
    }
    long latestTerm = term;
    eventQueue.schedule(LEADER_POLL_INTERVAL, () -> pollLeader(latestTerm, action));
  }

  private void committed(CommitResult committed) {
    if (!deletesOnlyBlobs(committed) && !missesProgressDeadline(committed)) {
      commits++;
      lastCommitAt = eventQueue.millis();
    }
    for (Change change : committed.changes()) {
      if (change instanceof Change.Created(Resource resource)) {
        trace.labels().register(resource);
      }
    }
    TraceFormatter.traceChanges(trace, committed);
    runCheck(() -> invariants.onCommitted(committed));
  }

  /**
   * Returns whether the commit only deletes blobs. Unused staged blobs are garbage-collected
   * minutes later, even in a converged cluster.
   */
  private static boolean deletesOnlyBlobs(CommitResult committed) {
    return committed.changes().stream()
        .allMatch(c -> c instanceof Change.Deleted(Resource deleted) && deleted instanceof Blob);
  }

  /**
   * Returns whether the commit only fails rollouts that have waited for minutes, as for a
   * dependency.
   */
  private boolean missesProgressDeadline(CommitResult committed) {
    return eventQueue.millis() - lastCommitAt > STALL_TIME
        && committed.changes().stream()
            .allMatch(change ->
                change instanceof Change.Updated(Stack before, Stack after)
                    && hasOutcome(before, RolloutOutcome.PROGRESSING)
                    && hasOutcome(after, RolloutOutcome.FAILED));
  }

  private static boolean hasOutcome(Stack stack, RolloutOutcome outcome) {
    return stack.current().filter(it -> it.status().outcome() == outcome).isPresent();
  }

  /**
   * Runs a check and records any violation, so that the caller's error handling cannot swallow it.
   */
  private void runCheck(Runnable check) {
    try {
      check.run();
    } catch (InvariantViolation found) {
      recordViolation(found);
    } catch (RuntimeException e) {
      recordViolation(new InvariantViolation("checks do not throw", e.toString(), e));
    }
  }

  private void recordViolation(InvariantViolation found) {
    if (violation == null) {
      violation = found;
    }
  }

  /** Records an unexpected error from a controller driver as a violation. */
  void onDriverError(String where, Throwable cause) {
    recordViolation(
        new InvariantViolation("controllers do not throw exceptions", where + ": " + cause, cause));
  }

  /** Called when an agent stops a container. */
  void onContainerStop(AssignedTask task) {
    if (task.spec().isolation().stopAfter() == null) {
      runCheck(() -> invariants.agentStops().checkStop(consensus.state(), task.id(), task.node()));
    }
  }

  /**
   * Called when a host renews the lease of a singleton task, with the time at which the lease was
   * requested.
   */
  void onLeaseRenewed(Id task, long requestedAt) {
    runCheck(() -> invariants.onLeaseRenewed(task, requestedAt));
  }

  void onImagePulled(Id request, Id node) {
    invariants.onImagePulled(request, node);
  }

  /** Called when a container starts, before its first write to a volume. */
  void onVolumeOpened(SimVolume volume) {
    runCheck(() -> invariants.onVolumeOpened(volume));
  }

  void onContainerStarted() {
    invariants.onContainerStarted();
  }

  EventQueue eventQueue() {
    return eventQueue;
  }

  /** Returns the random stream for the initial cluster and the operations of its users. */
  SimRandom random() {
    return random;
  }

  /** Returns the random stream for the kinds, targets and times of injected faults. */
  SimRandom faultRandom() {
    return faultRandom;
  }

  /** Returns the random stream that decides whether a single call, message or container fails. */
  SimRandom failureRandom() {
    return failureRandom;
  }

  /** Returns the random stream for latencies, and for the order of simultaneous events. */
  SimRandom latencyRandom() {
    return latencyRandom;
  }

  /** Returns a new ID, without a draw from any of the other streams. */
  Id newId() {
    return idRandom.id();
  }

  Trace trace() {
    return trace;
  }

  FaultInjector faultInjector() {
    return faultInjector;
  }

  FaultSettings faultSettings() {
    return faultSettings;
  }

  SimNetwork network() {
    return network;
  }

  Invariants invariants() {
    return invariants;
  }

  SimConsensus consensus() {
    return consensus;
  }

  ReachabilityTracker reachability() {
    return reachability;
  }

  List<Controller<?, ?>> controllers() {
    return controllers;
  }

  List<SimHost> hosts() {
    return hosts;
  }

  List<SimManager> managers() {
    return managers;
  }

  boolean isFaultFree() {
    return faultsStopped;
  }

  long commits() {
    return commits;
  }

  long lastCommitAt() {
    return lastCommitAt;
  }

  long operations() {
    return operators.stream().mapToLong(Operator::operations).sum();
  }

  long faults() {
    return faultInjector.faults();
  }

  Optional<SimManager> managerAt(String host) {
    for (SimManager manager : managers) {
      if (manager.host().name().equals(host)) {
        return Optional.of(manager);
      }
    }
    return Optional.empty();
  }

  Optional<SimHost> hostOf(Id node) {
    for (SimHost host : hosts) {
      if (host.node().equals(node)) {
        return Optional.of(host);
      }
    }
    return Optional.empty();
  }

  /**
   * Returns cluster settings with a few small subnets, so that addresses are occasionally
   * exhausted.
   */
  private Cluster.Spec specWithSmallSubnets() {
    return Cluster.Spec.defaults()
        .withAddressPools(List.of("10.0.0.0/25"))
        .withSubnetSize(random.withProbability(0.5) ? 28 : 27)
        .withOrphanedAfter(LostNodeInvariant.ORPHANED_AFTER)
        .withDrainTimeout(LostNodeInvariant.DRAIN_TIMEOUT);
  }
}
