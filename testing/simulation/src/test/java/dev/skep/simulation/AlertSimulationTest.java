package dev.skep.simulation;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.notification.AlertAdmission;
import dev.skep.api.model.AlertMessage;
import dev.skep.api.model.AlertState;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Notification;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.StatusView.Problem;
import dev.skep.controllers.alert.AlertPlanner;
import dev.skep.controllers.alert.ProblemIndex;
import dev.skep.controllers.health.ClusterHealth;
import java.time.Instant;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Plans and delivers the alerts of failing nodes and of scripted, flapping routes, during frequent
 * elections.
 */
class AlertSimulationTest implements FeatureSimulation {
  private static final long INTERVAL = 5_000;
  private static final long FAULT_PHASE_DURATION = 600_000;
  private static final long RECOVERY_DURATION = 420_000;

  @Test
  void alertsFireAndResolveOnceDespiteElections() {
    checkOutcomes("FIRING route", "RESOLVED route", "FIRING node", "RESOLVED node");
  }

  @Override
  public Set<String> run(SimWorld world) {
    Scenario scenario = new Scenario(world, new AlertInvariant(), new TreeMap<>(), new HashSet<>());
    world.invariants().add(scenario.invariant());
    world.startWithoutOperators();
    world.onEachTerm(manager -> {
      new Evaluator(scenario, manager).stepAfter(INTERVAL);
      new Sender(scenario, manager).stepAfter(INTERVAL);
    });
    scenario.flap(HealthReason.REQUESTS_FAILING, 40_000, 1_000, 0);
    scenario.flap(HealthReason.PORT_CLOSED, 150_000, 150_000, 0.4);
    scenario.flap(HealthReason.RENEWAL_FAILED, 150_000, 150_000, 0.8);
    scenario.elect();
    world.runFor(FAULT_PHASE_DURATION);
    world.stopFaults();
    scenario.routes().clear();
    world.runFor(RECOVERY_DURATION);
    scenario.invariant().checkEnd();
    return scenario.outcomes();
  }

  private record Scenario(
      SimWorld world, AlertInvariant invariant, Map<String, Problem> routes, Set<String> outcomes) {
    /**
     * Lets a route alternate between degraded periods and pauses, in which it is healthy or
     * progressing.
     */
    void flap(HealthReason reason, long maxDegraded, long maxPause, double healthyProbability) {
      String name = reason.wireName();
      routes.put(
          name, new Problem("route", name, name, HealthView.degraded(reason, "", Instant.EPOCH)));
      later(
          maxDegraded,
          () -> {
            if (world.random().withProbability(healthyProbability)) {
              routes.remove(name);
            } else {
              routes.put(
                  name,
                  new Problem(
                      "route",
                      name,
                      name,
                      HealthView.progressing(HealthReason.STARTING, "", Instant.EPOCH)));
            }
            later(maxPause, () -> flap(reason, maxDegraded, maxPause, healthyProbability));
          });
    }

    void elect() {
      later(
          50_000,
          () -> {
            world.faultInjector().changeLeader();
            elect();
          });
    }

    private void later(long maxMillis, Runnable action) {
      world
          .eventQueue()
          .schedule(
              INTERVAL + world.random().between(0, maxMillis),
              () -> {
                if (!world.isFaultFree()) {
                  action.run();
                }
              });
    }
  }

  private static final class Evaluator extends SimLeaderActivity {
    private final Scenario scenario;

    Evaluator(Scenario scenario, SimManager manager) {
      super(scenario.world(), manager, AlertAdmission.ACTOR);
      this.scenario = scenario;
    }

    @Override
    void step() {
      ClusterState state = state();
      if (state.term() != term) {
        return;
      } else if (state.count(Kind.NOTIFICATION) == 0) {
        submit("create the notification", Evaluator::create);
        return;
      }
      ClusterHealth health = new ClusterHealth(state, manager.clock().instant());
      Stream<Problem> nodes =
          state.nodesById().stream()
              .map(node ->
                  new Problem(
                      "node", node.id().toString(), node.meta().name(), health.ofObject(node)))
              .filter(it -> !it.health().is(HealthView.HEALTHY));
      Collection<Problem> routes = scenario.routes().values();
      List<Notification> planned =
          AlertPlanner.plan(
              new ProblemIndex(
                  state, health.now(), Stream.concat(nodes, routes.stream()).toList(), Set.of()));
      if (planned.isEmpty()) {
        if (!isDeposed()) {
          scenario.invariant().onEvaluated(routes);
        }
        stepAfter(INTERVAL);
      } else {
        scenario
            .invariant()
            .checkPlan(AlertPlanner.notifications(state).getFirst(), planned.getFirst(), routes);
        schedule(
            world.latencyRandom().between(0, 1_000),
            () ->
                submit(
                    "record alerts",
                    (latest, request) -> AlertAdmission.recordAlerts(latest, request, planned)));
      }
    }

    private static AdmittedRequest create(ClusterState state, Request request) {
      TransactionBuilder tx = new TransactionBuilder(request, "apply");
      Notification.Spec spec =
          new Notification.Spec(
                  "https://chat.example", List.of(), List.of(), List.of(), "", Map.of(), "", "")
              .withAlerts(true);
      if (state.count(Kind.NOTIFICATION) == 0) {
        tx.create(
            new Notification(tx.newMetadata(Kind.NOTIFICATION, "chat", Map.of()), spec, 0, ""));
      }
      return tx.build();
    }
  }

  private static final class Sender extends SimLeaderActivity {
    private final Scenario scenario;

    Sender(Scenario scenario, SimManager manager) {
      super(scenario.world(), manager, AlertAdmission.ACTOR);
      this.scenario = scenario;
    }

    @Override
    void step() {
      if (state().term() == term) {
        AlertPlanner.notifications(state()).stream()
            .filter(it -> !AlertState.of(it).outbox().isEmpty() && !isUnlucky(0.5))
            .findFirst()
            .ifPresentOrElse(this::send, () -> stepAfter(INTERVAL));
      }
    }

    private void send(Notification stored) {
      AlertMessage message = AlertState.of(stored).outbox().getFirst();
      note("sends " + message.title());
      scenario.invariant().onReceived(message);
      message.objects().forEach(it -> scenario.outcomes().add(message.status() + " " + it.kind()));
      schedule(
          stepTime(),
          () ->
              submit(
                  "record a delivery",
                  (latest, request) ->
                      AlertAdmission.recordAttempt(latest, request, stored, Optional.of(message))));
    }
  }
}
