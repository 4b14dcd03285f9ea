package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Route;
import dev.skep.api.state.AddressReports;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Drains, relabels and reboots the nodes of two floating addresses, of which one has a hook. This
 * happens first with faults, and then without them, when clients must always reach a serving node.
 */
class FloatingAddressSimulationTest implements FeatureSimulation {
  private static final long FAULT_PHASE_DURATION = 150_000;
  private static final long SETTLE_TIME = 60_000;
  private static final long STEP_TIME = 40_000;
  private static final long PROBE_INTERVAL = 200;

  /** A node that was flapping gets no proxy for up to this many milliseconds. */
  private static final long MAX_RECOVERY_TIME = 1_200_000;

  private enum Step {
    DRAIN,
    EXCLUDE,
    REBOOT,
    ELECTION,
    RESTART
  }

  @Test
  void eachAddressHasOneHolderAndPlannedMovesLoseNoClient() {
    checkOutcomes("with a proxy", "without a proxy");
  }

  @Override
  public Set<String> run(SimWorld world) {
    // The smaller of the two subnet sizes has no room for a proxy on every host.
    boolean hasProxy = world.consensus().state().settings().subnetSize() < 28;
    new Scenario(world, hasProxy).run();
    return Set.of(hasProxy ? "with a proxy" : "without a proxy");
  }

  private static final class Scenario {
    private final SimWorld world;
    private final boolean hasProxy;
    private final FloatingAddressInvariant invariant = new FloatingAddressInvariant();
    private final SimAddressElection election;
    private final List<FloatingAddress> addresses =
        List.of(
            address("plain", 1, null),
            address(
                "hooked",
                2,
                new FloatingAddress.Hook(
                    "hook:1", List.of(), Map.of(), Map.of(), Duration.ofMinutes(1))));

    Scenario(SimWorld world, boolean hasProxy) {
      this.world = world;
      this.hasProxy = hasProxy;
      election = new SimAddressElection(world, invariant::sent);
      world.invariants().add(invariant);
    }

    private static FloatingAddress address(
        String name, int routerId, FloatingAddress.@Nullable Hook hook) {
      return new FloatingAddress(
          Metadata.of(Samples.id(name), name, Map.of()),
          new FloatingAddress.Spec(
              "10.9.0." + routerId, "", List.of("node.labels.zone != back"), hook),
          routerId);
    }

    void run() {
      world
          .consensus()
          .write(
              Transaction.of(
                  world.newId(), addresses.stream().<Mutation>map(Mutation.Put::new).toList()));
      world.startWithoutOperators();
      // A container that exits at random would be a fault in the second phase.
      world.faultSettings().earlyExitRate = 0;
      election.advertise();
      if (hasProxy) {
        world.submit(
            new ServiceOperations(world, world.generator())
                .create(Samples.spec("site", 0).withRoutes(List.of(Route.of("site.test", 80)))));
      }
      while (world.eventQueue().millis() < FAULT_PHASE_DURATION) {
        world.runFor(world.random().between(1_000, 15_000));
        begin(
            world.random().pick(List.of(Step.DRAIN, Step.EXCLUDE, Step.REBOOT)),
            world.random().pick(world.hosts()));
        restore(world.random().pick(world.hosts()));
      }
      world.stopFaults();
      world.runFor(SETTLE_TIME);
      world.hosts().forEach(this::restore);
      do {
        world.runFor(SETTLE_TIME);
        assertThat(world.eventQueue().millis())
            .as("all nodes recover")
            .isLessThan(MAX_RECOVERY_TIME);
      } while (!world.hosts().stream().allMatch(it -> serves(it) && node(it).acceptsTasks()));
      world.runFor(STEP_TIME);
      world.random().shuffled(List.of(Step.values())).forEach(this::checkPlannedStep);
    }

    private void checkPlannedStep(Step step) {
      List<SimHost> before = settledHolders();
      SimHost host = world.random().pick(before);
      begin(step, host);
      runWithClients(step);
      List<SimHost> after = settledHolders();
      if (step == Step.ELECTION || step == Step.RESTART) {
        assertThat(after).as("holders after %s", step).isEqualTo(before);
      } else {
        assertThat(after).as("holders after %s", step).doesNotContain(host);
        assertThat(step == Step.DRAIN && hasProxy && serves(host))
            .as("a drained node keeps its proxy")
            .isFalse();
        assertThat(node(host).isShuttingDown() && !node(host).isDown())
            .as("a shutdown is stuck")
            .isFalse();
        restore(host);
        runWithClients(step);
        assertThat(settledHolders()).as("no address moves back").isEqualTo(after);
      }
    }

    private void runWithClients(Step step) {
      for (long elapsed = 0; elapsed < STEP_TIME; elapsed += PROBE_INTERVAL) {
        world.runFor(PROBE_INTERVAL);
        for (FloatingAddress address : addresses) {
          List<SimHost> entries = election.entryPoints(address.id());
          if (entries.isEmpty() || !entries.stream().allMatch(this::serves)) {
            throw new InvariantViolation(
                "clients reach a node that serves", address.meta().name() + " during " + step);
          }
        }
      }
    }

    /** Returns the only holder of each address, which the reports and events must also name. */
    private List<SimHost> settledHolders() {
      List<SimHost> all = new ArrayList<>();
      for (FloatingAddress address : addresses) {
        List<SimHost> holders = election.holders(address.id());
        String announced = invariant.announcedHolder(address.meta().name());
        assertThat(holders)
            .extracting(SimHost::name)
            .as("actual holders")
            .containsExactly(announced);
        assertThat(AddressReports.of(world.consensus().state(), address).holders())
            .extracting(it -> it.node().meta().name())
            .as("reported holders")
            .containsExactly(announced);
        all.addAll(holders);
      }
      return all;
    }

    /** The proxy is the only task. It receives no connections after it is marked for shutdown. */
    private boolean serves(SimHost host) {
      return host.isUp()
          && (!hasProxy
              || world
                  .consensus()
                  .state()
                  .tasksOnNode(host.node())
                  .anyMatch(it -> it.shouldRun() && it.isServing()));
    }

    private void begin(Step step, SimHost host) {
      world.trace().log("! " + host.name(), step.name());
      switch (step) {
        case DRAIN ->
            world.submit(NodeOperations.availability(node(host), Node.Availability.DRAIN));
        case EXCLUDE -> world.submit(NodeOperations.label(node(host), "back"));
        case ELECTION -> world.consensus().elect();
        case REBOOT -> depart(host, Node.Departure.Kind.SHUTDOWN, () -> host.crash(false));
        case RESTART -> depart(host, Node.Departure.Kind.RESTART, host::stopAgent);
      }
    }

    private void depart(SimHost host, Node.Departure.Kind kind, Runnable stop) {
      host.depart(
          kind,
          _ -> {
            world.managerAt(host.name()).ifPresent(SimManager::kill);
            stop.run();
            world.eventQueue().schedule(5_000, () -> world.boot(host));
          });
    }

    private void restore(SimHost host) {
      world.submit(NodeOperations.availability(node(host), Node.Availability.ACTIVE));
      world.submit(NodeOperations.label(node(host), ""));
    }

    private Node node(SimHost host) {
      return world.consensus().state().node(host.node()).orElseThrow();
    }
  }
}
