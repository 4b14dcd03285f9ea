package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.applyset.ApplyOptions;
import dev.skep.admission.applyset.ApplySetAdmission;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.admission.stack.StackAdmission;
import dev.skep.admission.volume.MoveAdmission;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.store.Leadership;
import dev.skep.api.value.Kind;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Applies, renews and removes expiring stacks while faults are injected. Permanent stacks take the
 * same names, other services mount the same volumes, and users move and re-create those volumes.
 */
class StackExpirySimulationTest implements FeatureSimulation {
  private static final long FAULT_PHASE_DURATION = 400_000;

  /** Time in milliseconds for the cluster to recover, and for a postponed stack to expire. */
  private static final long SETTLE_TIME = 200_000;

  private static final Duration TTL = Duration.ofSeconds(40);
  private static final List<String> STACKS = List.of("pr1", "pr2", "pr3", "pr4");

  @Test
  void onlyTheVolumesOfEndedStacksAreDeletedDespiteFaults() {
    checkOutcomes(
        "stack expired", "stack removed", "stack renewed", "volume deleted", "volume kept");
  }

  @Override
  public Set<String> run(SimWorld world) {
    Scenario scenario = new Scenario(world);
    scenario.run();
    return scenario.invariant.observed();
  }

  private static final class Scenario {
    private final SimWorld world;
    private final SimRandom random;
    private final ServiceOperations services;
    private final StackExpiryInvariant invariant = new StackExpiryInvariant();
    private final Set<Long> terms = new HashSet<>();

    Scenario(SimWorld world) {
      this.world = world;
      random = world.random();
      services = new ServiceOperations(world, world.generator());
      world.invariants().add(invariant);
    }

    void run() {
      world.startWithoutOperators();
      new SimVolumeTasks(world).start();
      startCleanup();
      world.eventQueue().schedule(15_000, this::act);
      world.runUntil(FAULT_PHASE_DURATION);
      world.stopFaults();
      world.runUntil(FAULT_PHASE_DURATION + SETTLE_TIME);
      ClusterState state = world.consensus().state();
      assertThat(state.resources(Kind.STACK).map(Stack.class::cast))
          .as("every expiring stack ends")
          .allMatch(stack -> stack.expiry() == null || stack.isRemoving());
      assertThat(
              world.hosts().stream()
                  .filter(host -> host.isMember() && state.node(host.node()).isPresent())
                  .flatMap(host -> host.engine().volumes().stream())
                  .filter(volume -> invariant.isLeaked(state, volume))
                  .map(volume -> volume.name))
          .as("the volumes of ended stacks are deleted on every node")
          .isEmpty();
    }

    private void startCleanup() {
      for (SimManager manager : world.managers()) {
        Leadership.View view = manager.store().leadership().view();
        if (manager.store().isResponsive()
            && view.isSelf()
            && view.term() == manager.store().state().term()
            && terms.add(view.term())) {
          new SimVolumeCleanup(world, manager, invariant).step();
        }
      }
      world.eventQueue().schedule(500, this::startCleanup);
    }

    private void act() {
      if (world.isFaultFree()) {
        return;
      }
      String stack = random.pick(STACKS);
      String volume = stack + "_data";
      SimHost host = random.pick(world.hosts());
      switch (random.below(16)) {
        case 0, 1, 2, 3, 4, 5 -> world.submit(apply(stack, ApplyOptions.defaults().withTtl(TTL)));
        case 6 -> world.submit(apply(stack, ApplyOptions.defaults()));
        case 7, 8 -> world.submit(remove(stack));
        case 9 -> world.submit(services.create(BackupOperations.service("guest", 0, volume)));
        case 10 -> world.submit(services.remove("guest"));
        case 11, 12 -> world.submit(move(volume, host));
        default -> recreate(stack, volume);
      }
      world.eventQueue().schedule(random.between(100, 6_000), this::act);
    }

    /** Deletes the unused copies of a removed stack's volume, and re-creates some of them. */
    private void recreate(String stack, String name) {
      ClusterState state = world.consensus().state();
      if (state.activeStackNames().contains(stack)
          || state.volumeByName(name).filter(Volume::isBusy).isPresent()) {
        return;
      }
      for (SimHost host : world.hosts()) {
        SimEngine engine = host.engine();
        if (host.isUp() && engine.isAvailable() && !engine.isInUse(name)) {
          engine
              .volume(name)
              .ifPresent(volume -> {
                world.trace().log("anna", "removes volume " + name + " on " + host.name());
                engine.removeVolume(name);
                world.invariants().onVolumeDeleted(host, volume);
                if (random.withProbability(0.3)) {
                  engine.createVolume(name);
                }
              });
        }
      }
    }

    /** The first two stacks have a pinned volume, and the others have a copy on several nodes. */
    private static Operation apply(String stack, ApplyOptions options) {
      Map<String, String> labels = Map.of(Stack.NAMESPACE_LABEL, stack);
      ServiceSpec spec =
          SpecModifier.applyAll(
              Samples.spec(stack + "_db", STACKS.indexOf(stack) < 2 ? 1 : 2).withLabels(labels),
              SpecModifier.image(SpecGenerator.image(1)),
              SpecModifier.mount(
                  Mount.of(Mount.Type.VOLUME, stack + "_data", "/data", false)
                      .withVolumeLabels(labels)));
      DesiredStack desired =
          new DesiredStack(stack, "{}", List.of(spec), List.of(), List.of(), List.of());
      return Operation.of(
          "apply " + stack + (options.ttl().isPresent() ? " with a TTL" : ""),
          (state, request) ->
              ApplySetAdmission.apply(
                  state, request, DesiredObjects.of(desired), StagedPayloads.none(), options),
          expected -> StackOperations.expect(expected, stack, desired.services(), "{}"));
    }

    /** A move of an unbound volume could bind a copy that its node has already lost. */
    private static Operation move(String volume, SimHost target) {
      return Operation.of(
          "move volume " + volume + " to " + target.name(),
          (state, request) -> {
            if (state.volumeByName(volume).map(Volume::node).isEmpty()) {
              throw Rejection.notFound("the volume is not bound");
            }
            return MoveAdmission.start(state, request, volume, target.name(), false);
          },
          _ -> {});
    }

    private static Operation remove(String stack) {
      return Operation.of(
          "remove stack " + stack,
          (state, request) -> StackAdmission.remove(state, request, stack),
          expected -> {
            expected.remove(OperationInvariant.stack(stack));
            expected.remove(OperationInvariant.service(stack + "_db"));
          });
    }
  }
}
