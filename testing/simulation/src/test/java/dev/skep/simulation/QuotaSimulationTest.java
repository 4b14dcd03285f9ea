package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.access.AccessReview;
import dev.skep.api.model.Access;
import dev.skep.api.model.Node;
import dev.skep.api.model.Quota;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import dev.skep.simulation.Invariant.Commit;
import dev.skep.simulation.Invariant.PlannedTransaction;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Updates and replaces a service that fills its deployer's quota, while faults are injected. */
class QuotaSimulationTest implements FeatureSimulation {
  private static final int QUOTA = 2;
  private static final Access DEPLOYER =
      new Access(
          Access.Role.DEPLOYER,
          List.of("shop"),
          Set.of(Access.Grant.EXTERNAL_NETWORKS),
          List.of(),
          new Quota(QUOTA, 0, 0, 0));
  private static final ServiceSpec SPEC =
      ManualCluster.spec("shop_web", QUOTA, SpecModifier.networks());

  @Test
  void newTasksWaitOnlyUntilEarlierOnesHaveStopped() {
    checkOutcomes("waited");
  }

  @Override
  public Set<String> run(SimWorld world) {
    QuotaInvariant invariant = new QuotaInvariant(new HashSet<>());
    world.invariants().add(invariant);
    world.startWithoutOperators();
    act(world);
    world.runFor(200_000);
    world.stopFaults();
    world.runFor(240_000);
    assertThat(world.consensus().state().unassignedTasks()).as("every task gets a node").isEmpty();
    return invariant.outcomes();
  }

  private static void act(SimWorld world) {
    if (world.isFaultFree()) {
      return;
    }
    ServiceOperations services = new ServiceOperations(world, world.generator());
    Operation create = asDeployer(services.create(SPEC));
    if (world.consensus().state().serviceByName(SPEC.name()).isEmpty()) {
      world.submit(create);
    } else if (world.random().withProbability(0.5)) {
      world.submit(services.remove(SPEC.name()).then(() -> world.submit(create)));
    } else {
      world.submit(asDeployer(services.update(SPEC.name(), SpecModifier.forceUpdate()::apply)));
    }
    world.eventQueue().schedule(world.random().between(100, 20_000), () -> act(world));
  }

  private static Operation asDeployer(Operation operation) {
    return Operation.stateDependent(
        operation.description(),
        (state, request) ->
            AccessReview.of(state, DEPLOYER, operation.admission().apply(state, request)),
        operation.effect());
  }

  private record QuotaInvariant(Set<String> outcomes) implements Invariant {
    @Override
    public void check(Commit commit) {
      ClusterState after = commit.after();
      if (after
          .unassignedTasks()
          .flatMap(task -> after.waitReason(task.id()).stream())
          .anyMatch(reason -> reason.is(ReasonCode.QUOTA_IN_USE))) {
        outcomes.add("waited");
      }
      commit
          .planned()
          .map(PlannedTransaction::baseState)
          .ifPresent(base -> checkAssignments(base, commit));
    }

    /**
     * Counts only what the scheduler knew: a task can start, and a node can return, at any time.
     */
    private static void checkAssignments(ClusterState base, Commit commit) {
      boolean assigns =
          commit.committed().changes().stream()
              .anyMatch(change ->
                  change instanceof Change.Updated(Task before, Task after)
                      && before.node() == null
                      && after.node() != null);
      List<Task> placed =
          commit
              .after()
              .tasks()
              .filter(task ->
                  task.occupiesNode() && isReady(base, task) && isReady(commit.after(), task))
              .toList();
      boolean stopping =
          placed.stream()
              .flatMap(task -> base.task(task.id()).stream())
              .anyMatch(task -> task.state() == TaskState.RUNNING && !task.shouldRun());
      if (assigns && stopping && placed.size() > QUOTA) {
        throw new InvariantViolation(
            "a stopping task counts toward the quota",
            placed.stream().map(TraceFormatter::describe).toList().toString());
      }
    }

    private static boolean isReady(ClusterState state, Task task) {
      return Optional.ofNullable(task.node())
          .flatMap(state::node)
          .filter(node -> node.status().state() == Node.State.READY)
          .isPresent();
    }
  }
}
