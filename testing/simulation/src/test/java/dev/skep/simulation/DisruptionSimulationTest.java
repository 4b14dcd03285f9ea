package dev.skep.simulation;

import dev.skep.admission.volume.BackupAdmission;
import dev.skep.admission.volume.MoveAdmission;
import dev.skep.admission.volume.SwitchoverAdmission;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Node;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Updates, drains, moves, backs up and fails over the members of a clustered application while
 * faults are injected. The stack has random placement rules, budgets and readiness checks.
 */
class DisruptionSimulationTest implements FeatureSimulation {
  @Test
  void budgetsHoldDespiteFaults() {
    checkOutcomes(
        "a controller uses a budget",
        "a move uses a budget",
        "a backup uses a budget",
        "an update waits",
        "an eviction waits",
        "an override exceeds a budget");
  }

  @Override
  public Set<String> run(SimWorld world) {
    new Scenario(world).run();
    return world.invariants().budgets().observed();
  }

  private static final class Scenario {
    private static final String STACK = "app";
    private static final String NETWORK = "app_net";
    private static final String BACKUP = "members";
    private static final String STANDBY_VOLUME = "data-db";
    private static final List<String> VOLUMES =
        List.of("data-1", "data-2", "data-3", STANDBY_VOLUME);
    private static final Map<String, String> LABELS = Map.of(Stack.NAMESPACE_LABEL, STACK);
    private static final long START_TIME = 20_000;
    private static final long FAULT_PHASE_DURATION = 180_000;

    /** Time in milliseconds in which all members of a group can be updated one after another. */
    private static final long CONVERGENCE_TIMEOUT = 400_000;

    private final SimWorld world;
    private final SimRandom random;
    private final RuleGenerator rules;
    private final StackOperations stacks;
    private List<ServiceSpec> specs = List.of();

    Scenario(SimWorld world) {
      this.world = world;
      random = world.random();
      // A budget matters only while most members run, so few rules and failures keep them from
      // starting.
      rules = new RuleGenerator(random, random.pick(List.of(0.0, 0.1, 0.3)));
      world.faultSettings().startFailureRate /= 3;
      world.faultSettings().earlyExitRate /= 3;
      world.faultSettings().pullStallRate = 0;
      stacks = new StackOperations(world, world.generator());
    }

    void run() {
      ScheduledBackup backup = BackupOperations.backup(BACKUP, "/local", "data-*");
      operations().start(START_TIME, random.pick(List.of(6_000L, 12_000L)));
      world.startWithoutOperators();
      new SimVolumeTasks(world).start();
      new SimStandbyTasks(world).start();
      world.submit(apply());
      world.submit(BackupOperations.apply(backup, true));
      world.runUntil(FAULT_PHASE_DURATION);
      world.stopFaults();
      awaitConvergence();

      state()
          .nodesById()
          .forEach(
              node -> world.submit(NodeOperations.availability(node, Node.Availability.ACTIVE)));
      awaitConvergence();
    }

    private RuleOperations operations() {
      RuleOperations all = new RuleOperations(world, rules);
      ServiceOperations services = new ServiceOperations(world, world.generator());
      all.add(4, () -> Optional.of(apply()));
      all.add(1, () -> all.anyService().map(it -> services.rollBack(it.name())));
      all.add(
          1, () -> Optional.of(ServiceOperations.scale(STACK + "_member", random.between(2, 4))));
      all.add(
          3,
          () -> Optional.of(NodeOperations.availability(all.anyNode(), Node.Availability.DRAIN)));
      all.add(5, () -> Optional.of(move(random.pick(VOLUMES), all.anyNode(), overrides())));
      all.add(2, () -> Optional.of(switchOver(overrides())));
      all.add(5, () -> Optional.of(backUp(overrides())));
      return all;
    }

    private boolean overrides() {
      return random.withProbability(0.15);
    }

    private static Operation move(String volume, Node target, boolean ignoreBudget) {
      return Operation.of(
          "move volume " + volume + " to " + target.meta().name(),
          (state, request) ->
              MoveAdmission.start(
                  state, request, volume, target.meta().name(), true, 0, ignoreBudget),
          _ -> {});
    }

    private static Operation switchOver(boolean ignoreBudget) {
      return Operation.of(
          "switch over " + STANDBY_VOLUME,
          (state, request) ->
              SwitchoverAdmission.start(state, request, STANDBY_VOLUME, ignoreBudget),
          _ -> {});
    }

    private static Operation backUp(boolean ignoreBudget) {
      return Operation.of(
          "run " + BACKUP,
          (state, request) -> BackupAdmission.run(state, request, BACKUP, ignoreBudget),
          _ -> {});
    }

    /** Applies another image to all services, and occasionally other rules. */
    private Operation apply() {
      if (state().stackByName(STACK).isEmpty() || random.withProbability(0.2)) {
        specs = rules.addRules(services());
      }
      List<ServiceSpec> updated =
          specs.stream().map(world.generator().imageEdit()::applyTo).toList();
      return stacks.apply(STACK, "manifest " + world.commits(), updated);
    }

    private List<ServiceSpec> services() {
      SpecModifier stops = SpecModifier.stopForBackup(Duration.ofSeconds(15));
      SpecModifier attached = SpecModifier.networks(NETWORK);
      ServiceSpec db =
          service("db", 1, SpecModifier.stopFirst(), SpecModifier.volume(STANDBY_VOLUME), stops);
      return List.of(
          db.withTask(db.task().withIsolation(new IsolationPolicy(null, Duration.ofSeconds(15))))
              .withStandby(
                  StandbySpec.every(Duration.ofSeconds(10))
                      .withMaxAge(Duration.ofMinutes(10))
                      .withFailover(StandbySpec.Failover.AUTOMATIC)),
          service("member", 3, attached, SpecModifier.volume("data-" + SpecGenerator.SLOT), stops),
          service("web", 2, attached, SpecModifier.dnsRoundRobin()));
    }

    private ServiceSpec service(String name, int replicas, SpecModifier... modifiers) {
      return SpecModifier.applyAll(
          Samples.spec(STACK + "_" + name, replicas)
              .withLabels(LABELS)
              .withUpdate(world.generator().policy()),
          modifiers);
    }

    /** The standby's rounds never end, so this does not wait for the commits to stop. */
    private void awaitConvergence() {
      long deadline = world.eventQueue().millis() + CONVERGENCE_TIMEOUT;
      List<String> problems;
      do {
        world.runFor(5_000);
        problems =
            Stream.concat(ConvergenceCheck.problems(world).stream(), unfinishedOperations())
                .toList();
      } while (!problems.isEmpty() && world.eventQueue().millis() < deadline);
      if (!problems.isEmpty()) {
        throw new InvariantViolation("the cluster converges", String.join("\n  ", problems));
      }
    }

    private Stream<String> unfinishedOperations() {
      return state()
          .volumes()
          .filter(Volume::isBusy)
          .filter(volume ->
              volume.blocksTasks()
                  || state()
                      .servicesMounting(volume.name())
                      .noneMatch(it -> BudgetOracle.isExhausted(state(), it.id())))
          .map(volume -> "volume " + volume.name() + " is still " + volume.activity());
    }

    private ClusterState state() {
      return world.consensus().state();
    }
  }
}
