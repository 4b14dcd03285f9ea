package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.service.RouteFailureAdmission;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Route;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SimulatedProxy;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.wire.rest.RecentRequestsView;
import dev.skep.controllers.ingress.RouteFailurePlanner;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Breaks and repairs a busy site, under deployments, elections and missing reports. */
class RouteFailureSimulationTest implements FeatureSimulation {
  private static final String WEB = "web";
  private static final String HOST = "web.test";

  @Test
  void outagesAreReportedUntilRequestsSucceed() {
    checkOutcomes("failed", "recovered", "failure survived a deployment");
  }

  @Override
  public Set<String> run(SimWorld world) {
    Scenario scenario = new Scenario(world);
    world.invariants().add(scenario);
    world.startWithoutOperators();
    scenario.act();
    scenario.round();
    world.runFor(300_000);
    world.stopFaults();
    world.runFor(120_000);
    for (boolean broken : List.of(true, false)) {
      scenario.broken = broken;
      world.runFor(broken ? 30_000 : 45_000);
      assertThat(isFailing(world.consensus().state().serviceByName(WEB).orElseThrow()))
          .as("the verdict follows the requests")
          .isEqualTo(broken);
    }
    return scenario.observed;
  }

  private static boolean isFailing(Service service) {
    return service.routeFailures().stream().anyMatch(it -> !it.suspected());
  }

  private static final class Scenario implements Invariant {
    private final SimWorld world;
    private final ServiceOperations services;
    private final Set<String> observed = new TreeSet<>();

    /** Most clients use this proxy. The requests of the other one always succeed. */
    private final SimulatedProxy busy = new SimulatedProxy(HOST, Instant.EPOCH);

    private final SimulatedProxy quiet = new SimulatedProxy(HOST, Instant.EPOCH);
    private boolean broken;
    private long lastSuccess;
    private int release;

    Scenario(SimWorld world) {
      this.world = world;
      this.services = new ServiceOperations(world, world.generator());
    }

    void act() {
      if (world.consensus().state().serviceByName(WEB).isEmpty()) {
        ServiceSpec spec =
            SpecModifier.applyAll(Samples.spec(WEB, 2), SpecModifier.image(SpecGenerator.image(0)))
                .withRoutes(List.of(Route.of(HOST, 80).withTls(Route.Tls.NONE)));
        world.submit(
            Operation.of(
                    "enlarge the subnets", CanarySimulationTest.Scenario::enlargeSubnets, _ -> {})
                .then(() -> world.submit(services.create(spec))));
      } else if (world.isFaultFree()) {
        return;
      } else if (world.random().withProbability(0.4)) {
        broken = !broken;
      } else {
        ContainerSpec container =
            ContainerSpec.of(SpecGenerator.image(0))
                .labels(Map.of("release", String.valueOf(++release)))
                .build();
        world.submit(
            services.update(WEB, spec -> spec.withTask(spec.task().withContainer(container))));
      }
      world.eventQueue().schedule(world.random().between(10_000, 50_000), this::act);
    }

    void round() {
      world.eventQueue().schedule(5_000, this::round);
      long millis = world.eventQueue().millis();
      Instant uptime = Instant.ofEpochMilli(millis);
      busy.record(uptime, 100, broken ? 100 : 1);
      quiet.record(uptime, 10, 0);
      lastSuccess = broken ? lastSuccess : millis;
      boolean complete = world.isFaultFree() || world.random().withProbability(0.8);
      List<RecentRequestsView> reports =
          (complete ? Stream.of(busy, quiet) : Stream.of(quiet))
              .map(it -> it.report(uptime))
              .toList();
      ClusterState state = world.consensus().state();
      List<Mutation.ReportRoutes> changes =
          ConvergenceCheck.leader(world)
              .filter(_ -> world.consensus().canCommit())
              .map(leader ->
                  new RouteFailurePlanner(
                          state,
                          reports,
                          complete ? Optional.empty() : Optional.of(Duration.ZERO),
                          leader.now())
                      .plan())
              .orElse(List.of());
      for (Mutation.ReportRoutes report : changes) {
        if (report.failures().isEmpty()
            && isFailing(state.service(report.service()).orElseThrow())) {
          assertThat(millis - lastSuccess)
              .as("only successful requests end a failure")
              .isLessThan(30_000);
        }
        world.submit(
            "record " + report,
            (latest, request) -> RouteFailureAdmission.record(latest, request, report));
      }
    }

    @Override
    public void check(Commit commit) {
      for (Change change : commit.committed().changes()) {
        if (change instanceof Change.Updated(Service before, Service after)) {
          if (before.meta().version() != after.meta().version() && isFailing(before)) {
            assertThat(after.routeFailures())
                .as("a deployment is not a recovery")
                .isEqualTo(before.routeFailures());
            observed.add("failure survived a deployment");
          } else if (isFailing(before) != isFailing(after)) {
            observed.add(isFailing(after) ? "failed" : "recovered");
          }
        }
      }
    }
  }
}
