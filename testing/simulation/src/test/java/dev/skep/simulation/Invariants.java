package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.StoreException;
import dev.skep.api.wire.agent.AssignedVolume;
import dev.skep.simulation.Invariant.Commit;
import dev.skep.simulation.Invariant.PlannedTransaction;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Holds all invariants and dispatches simulation events to them. */
final class Invariants {
  private final Map<Id, PlannedTransaction> planned = new HashMap<>();
  private final Map<Id, ClusterState> admittedOn = new HashMap<>();
  private final Set<Id> seen = new HashSet<>();
  private final OperationInvariant operations = new OperationInvariant();
  private final RollingUpdateInvariant rollingUpdates = new RollingUpdateInvariant();
  private final AgentStopInvariant agentStops = new AgentStopInvariant();
  private final PlacementRuleInvariant placementRules = new PlacementRuleInvariant();
  private final BudgetInvariant budgets = new BudgetInvariant();
  private final List<Invariant> invariants = new ArrayList<>();
  private ClusterState before = ClusterState.EMPTY;
  private boolean containerCheckNeeded;

  Invariants(long seed, EventQueue eventQueue) {
    invariants.addAll(
        List.of(
            new MonotonicStateInvariant(),
            new SlotInvariant(),
            new JobInvariant(),
            new InterruptionInvariant(),
            new AllocationInvariant(),
            new RetainedAddressInvariant(),
            new SingletonInvariant(eventQueue),
            rollingUpdates,
            agentStops,
            new UpdateAvailabilityInvariant(),
            new ImagePullInvariant(),
            new RollbackInvariant(),
            new StackRevisionInvariant(),
            new StalledRolloutInvariant(eventQueue),
            new PlacementInvariant(),
            placementRules,
            budgets,
            new NamedResourceInvariant(),
            new SlotAddressInvariant(),
            new VolumeInvariant(),
            new LostNodeInvariant(eventQueue),
            new GlobalTaskInvariant(),
            new ConstraintEnforcementInvariant(eventQueue),
            new StartDeadlineInvariant(eventQueue),
            new WakeUpInvariant(),
            new FailureDetectionInvariant(),
            new GracePeriodInvariant(),
            new ClusterTimeInvariant(),
            new ManagerOutageInvariant(),
            new FlapDampingInvariant(),
            new DependencyInvariant(),
            new GrowthLimitInvariant(),
            new ReferenceInvariant(),
            new RetentionInvariant(),
            new IndexInvariant(),
            new SerializationInvariant(seed),
            operations));
  }

  /** Adds an invariant that only one test checks. */
  void add(Invariant invariant) {
    invariants.add(invariant);
  }

  RollingUpdateInvariant rollingUpdates() {
    return rollingUpdates;
  }

  AgentStopInvariant agentStops() {
    return agentStops;
  }

  OperationInvariant operations() {
    return operations;
  }

  PlacementRuleInvariant placementRules() {
    return placementRules;
  }

  BudgetInvariant budgets() {
    return budgets;
  }

  /** Called when admission has turned a request into a transaction. */
  void onAdmitted(Id transaction, ClusterState state) {
    admittedOn.put(transaction, state);
  }

  /**
   * Called when a manager submits a transaction. A transaction that is bound to a term comes from
   * its controller driver, unless it is the operation of a background task.
   */
  void onSubmitted(SimManager manager, Transaction transaction) {
    if (transaction.term() != Transaction.ANY_TERM
        && !operations.isOperation(transaction.id())
        && seen.add(transaction.id())) {
      String name = manager.host().name();
      planned.put(
          transaction.id(), new PlannedTransaction(name, transaction, manager.store().state()));
      invariants.forEach(invariant -> invariant.onPlanned(manager, transaction));
    }
  }

  /** Checks that a plan based on the latest state is never rejected by the state's validation. */
  void onRejected(Transaction transaction, Throwable cause, ClusterState state) {
    @Nullable PlannedTransaction plan = planned.get(transaction.id());
    if (plan != null
        && cause instanceof StoreException.Rejected
        && plan.baseState().revision().equals(state.revision())) {
      throw new InvariantViolation(
          "plans based on the latest state are valid", cause.getMessage() + ": " + plan);
    }
  }

  /** Called when a transaction is written to the Raft log. */
  void onWritten(Transaction transaction) {
    invariants.forEach(invariant -> invariant.onWritten(transaction));
  }

  void onCommitted(CommitResult result) {
    @Nullable PlannedTransaction plan = planned.remove(result.transaction());
    ClusterState decidedOn =
        plan != null
            ? plan.baseState()
            : Objects.requireNonNullElse(admittedOn.remove(result.transaction()), before);
    Commit commit = new Commit(before, result, Optional.ofNullable(plan), decidedOn);
    before = result.state();
    invariants.forEach(invariant -> invariant.check(commit));
    if (plan != null && plan.transaction().term() != result.state().term()) {
      throw new InvariantViolation("a former leader cannot commit", plan.toString());
    }
    for (Change change : result.changes()) {
      containerCheckNeeded |= change.resource() instanceof Node;
    }
  }

  /** Runs the periodic progress checks. */
  void checkProgress(SimWorld world) {
    long stableMillis = world.consensus().stableMillis();
    invariants.forEach(invariant -> invariant.checkProgress(world, stableMillis));
  }

  void onLeaseRenewed(Id task, long requestedAt) {
    invariants.forEach(invariant -> invariant.onLeaseRenewed(task, requestedAt));
  }

  void onImagePulled(Id request, Id node) {
    invariants.forEach(invariant -> invariant.onImagePulled(request, node));
  }

  void onVolumesAssigned(SimHost host, List<AssignedVolume> volumes) {
    invariants.forEach(invariant -> invariant.onVolumesAssigned(host, volumes));
  }

  void onVolumeDeleted(SimHost host, SimVolume volume) {
    invariants.forEach(invariant -> invariant.onVolumeDeleted(host, volume));
  }

  void onVolumeRewound(SimHost host, SimVolume volume) {
    invariants.forEach(invariant -> invariant.onVolumeRewound(host, volume));
  }

  void onSnapshotRead(SavedSnapshot snapshot, SimVolume.Content files) {
    invariants.forEach(invariant -> invariant.onSnapshotRead(snapshot, files));
  }

  void onVolumeOpened(SimVolume volume) {
    invariants.forEach(invariant -> invariant.onVolumeOpened(volume));
  }

  void onClusterRestored(ClusterState restored) {
    invariants.forEach(invariant -> invariant.onClusterRestored(before, restored));
    before = restored;
    // The new history can derive the same transaction IDs.
    planned.clear();
    seen.clear();
  }

  void onContainerStarted() {
    containerCheckNeeded = true;
  }

  /** Checks an entire state against all invariants. */
  void checkState(ClusterState state) {
    invariants.forEach(invariant -> invariant.checkState(state));
  }

  /** Reports everything that has not converged after fault injection has stopped. */
  void checkConvergence(SimWorld world, Consumer<String> problem) {
    invariants.forEach(invariant -> invariant.checkConvergence(world, problem));
  }

  void afterStep(ClusterState state, List<SimHost> hosts) {
    if (containerCheckNeeded) {
      containerCheckNeeded = false;
      invariants.forEach(invariant -> invariant.checkContainers(state, hosts));
    }
  }
}
