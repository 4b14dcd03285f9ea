package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.service.RolloutAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.RolloutSpec;
import dev.skep.api.model.Route;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.rest.UpdateCountsView;
import dev.skep.api.wire.rest.UpdateCountsView.Responses;
import dev.skep.api.wire.rest.UpdateCountsView.Update;
import dev.skep.controllers.network.ClusterNetworks;
import dev.skep.controllers.rollingupdate.ErrorRatePlanner;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Deploys good and bad releases with canaries, under traffic, scaling and faults. */
class CanarySimulationTest implements FeatureSimulation {
  private static final long FAULT_PHASE_DURATION = 400_000;
  private static final long SETTLE_TIME = 300_000;
  private static final long ROUND_INTERVAL = 2_000;
  private static final int REQUESTS_PER_ROUND = 40;
  private static final String WEB = "web";
  private static final String BAD_LABEL = "bad";

  /**
   * Above {@code max_error_rate}, so that only the comparison with the old tasks saves a release.
   */
  private static final double NORMAL_ERROR_RATE = 0.03;

  private static final double BAD_ERROR_RATE = 0.3;

  @Test
  void onlyBadReleasesFailAndNoReplicaChangesBeforeThePromotion() {
    checkOutcomes(
        "promoted",
        "completed",
        "bad release failed",
        "elevated error rate",
        "replica created during a canary");
  }

  @Override
  public Set<String> run(SimWorld world) {
    Set<String> observed = new TreeSet<>();
    world.invariants().add(new CanaryInvariant(observed));
    new Scenario(world, observed).run();
    return observed;
  }

  static final class Scenario {
    private final SimWorld world;
    private final Set<String> observed;
    private final ServiceOperations services;

    /** The counts of each node's proxy, which outlast a leader. */
    private final Map<Id, Update> counts = new HashMap<>();

    private long term;
    private @Nullable Instant request;
    private long requestSeenAt;
    private int release;
    private int requestsPerRound = REQUESTS_PER_ROUND;

    Scenario(SimWorld world, Set<String> observed) {
      this.world = world;
      this.observed = observed;
      this.services = new ServiceOperations(world, world.generator());
    }

    void run() {
      world.startWithoutOperators();
      create();
      round();
      world.eventQueue().schedule(30_000, this::act);
      world.runFor(FAULT_PHASE_DURATION);
      world.stopFaults();
      world.runFor(SETTLE_TIME / 2);
      // The canary, its extension and that of the last check can each need a promotion.
      for (int i = 0; i < 3; i++) {
        promote();
        world.runFor(SETTLE_TIME / 4);
      }
      ClusterState state = world.consensus().state();
      assertThat(state.serviceByName(WEB)).as("the service was admitted").isPresent();
      Service web = state.serviceByName(WEB).orElseThrow();
      assertThat(web.hasWatchedUpdate()).as("a promoted update ends").isFalse();
      if (!web.hasPausedUpdate()) {
        assertThat(state.tasksOfService(web.id()))
            .as("a canary ends with its update")
            .noneMatch(Task::canary);
      }
    }

    /** Repeats the request until the service exists, because a fault can end it. */
    private void create() {
      if (world.consensus().state().serviceByName(WEB).isEmpty()) {
        ServiceSpec spec =
            SpecModifier.applyAll(
                Samples.spec(WEB, 2),
                SpecModifier.onFailure(FailureAction.ROLLBACK, 0),
                SpecModifier.image(SpecGenerator.image(0)));
        Route route = Route.of("web.test", 80).withTls(Route.Tls.NONE);
        Runnable createService =
            () -> world.submit(services.create(spec.withRoutes(List.of(route))));
        world.submit(
            Operation.of("enlarge the subnets", Scenario::enlargeSubnets, _ -> {})
                .then(createService));
        world.eventQueue().schedule(20_000, this::create);
      }
    }

    /** The default subnets of the simulation are too small for the proxies and a canary. */
    static AdmittedRequest enlargeSubnets(ClusterState state, Request request) {
      Cluster cluster = state.cluster().orElseThrow();
      TransactionBuilder tx = new TransactionBuilder(request, "swarm update");
      tx.update(
          cluster,
          cluster.withSpec(
              cluster.spec().withAddressPools(List.of("10.0.0.0/16")).withSubnetSize(24)));
      return tx.build();
    }

    private void act() {
      if (world.isFaultFree()) {
        return;
      }
      SimRandom random = world.random();
      switch (random.below(6)) {
        case 0 -> promote();
        case 1, 2 -> world.submit(ServiceOperations.scale(WEB, 1 + random.below(4)));
        default -> deploy(random.withProbability(0.3), random.withProbability(0.3));
      }
      world.eventQueue().schedule(random.between(5_000, 60_000), this::act);
    }

    private void promote() {
      world.submit("promote", (state, request) -> RolloutAdmission.promote(state, request, WEB));
    }

    private void deploy(boolean bad, boolean manual) {
      requestsPerRound = world.random().withProbability(0.5) ? 1 : REQUESTS_PER_ROUND;
      var canary =
          new RolloutSpec.Canary(
              1 + world.random().below(2), 20, manual ? null : Duration.ofSeconds(20));
      ContainerSpec container =
          ContainerSpec.of(SpecGenerator.image(0))
              .labels(Map.of(bad ? BAD_LABEL : "good", String.valueOf(++release)))
              .build();
      world.submit(
          services.update(
              WEB,
              spec ->
                  spec.withTask(spec.task().withContainer(container))
                      .withRollout(new RolloutSpec(0.01, canary))));
    }

    private void round() {
      world.eventQueue().schedule(ROUND_INTERVAL, this::round);
      ClusterState state = world.consensus().state();
      @Nullable Service web = state.serviceByName(WEB).orElse(null);
      if (web == null || web.update() == null || web.update().phase() == null) {
        return;
      }
      ClusterNetworks networks = ClusterNetworks.of(state);
      for (Id node : ErrorRatePlanner.proxyNodes(state)) {
        networks.forNode(node).overlays().stream()
            .flatMap(overlay -> overlay.services().stream())
            .filter(service -> service.id().equals(web.id()))
            .forEach(service -> serve(state, web, node, service));
      }
      if (web.hasWatchedUpdate() && world.consensus().canCommit()) {
        decide(state, web);
      }
    }

    /** Sends requests to the tasks that a node's proxy knows, and counts the responses. */
    private void serve(ClusterState state, Service web, Id node, NodeNetworks.Service service) {
      List<Backend> canaries = inState(service, Backend.State.CANARY);
      List<Backend> replicas = inState(service, Backend.State.SERVING);
      assertThat(replicas)
          .as("a canary is not in the load balancers")
          .noneMatch(task -> state.task(task.id()).orElseThrow().canary());
      if (!web.hasWatchedUpdate()) {
        assertThat(canaries).as("a failed canary gets no requests").isEmpty();
        return;
      }
      if (!world.isFaultFree() && world.random().withProbability(0.02)) {
        // The agent and the proxy have restarted.
        counts.remove(node);
      }
      Optional<Update> before =
          Optional.ofNullable(counts.get(node)).filter(it -> it.rollout() == web.rollout());
      Responses updated = before.map(Update::updated).orElse(Responses.NONE);
      Responses old = before.map(Update::concurrent).orElse(Responses.NONE);
      for (int i = 0; i < requestsPerRound && !replicas.isEmpty(); i++) {
        Backend task =
            world
                .random()
                .pick(
                    !canaries.isEmpty() && world.random().withProbability(0.2)
                        ? canaries
                        : replicas);
        boolean bad = isBad(state, state.task(task.id()).orElseThrow().revision());
        Responses response =
            new Responses(
                1,
                world.random().withProbability(bad ? BAD_ERROR_RATE : NORMAL_ERROR_RATE) ? 1 : 0);
        updated = task.updated() ? updated.plus(response) : updated;
        old = task.updated() ? old : old.plus(response);
      }
      counts.put(
          node, new Update(web.id().toString(), web.rollout(), updated, old, Responses.NONE, 0, 0));
    }

    private static List<Backend> inState(NodeNetworks.Service service, Backend.State state) {
      return service.tasks().stream().filter(task -> task.state() == state).toList();
    }

    private static boolean isBad(ClusterState state, Id revision) {
      return state
          .serviceRevision(revision)
          .orElseThrow()
          .spec()
          .task()
          .container()
          .labels()
          .containsKey(BAD_LABEL);
    }

    /** Runs one round of the leader's task, in which some nodes do not respond. */
    private void decide(ClusterState state, Service web) {
      @Nullable Instant requestedAt = Objects.requireNonNull(web.update()).checkRequestedAt();
      if (term != world.consensus().term() || !Objects.equals(request, requestedAt)) {
        term = world.consensus().term();
        request = requestedAt;
        requestSeenAt = world.eventQueue().millis();
      }
      Duration waited = Duration.ofMillis(world.eventQueue().millis() - requestSeenAt);
      List<Id> proxies = ErrorRatePlanner.proxyNodes(state);
      Map<Id, UpdateCountsView> reports = new HashMap<>();
      for (Id node : proxies) {
        if (counts.containsKey(node)
            && (world.isFaultFree() || world.random().withProbability(0.85))) {
          reports.put(node, new UpdateCountsView(List.of(counts.get(node))));
        }
      }
      Instant now = world.eventQueue().now();
      ErrorRatePlanner.plan(state, web, reports, waited, now)
          .ifPresent(result -> {
            if (result.is(ReasonCode.ERROR_RATE_EXCEEDED)) {
              assertThat(isBad(state, web.revision()))
                  .as("a release as good as its predecessor does not fail")
                  .isTrue();
              observed.add("bad release failed");
            } else if (result.is(ReasonCode.ERROR_RATE_UNDECIDED)) {
              assertThat(requestedAt)
                  .as("an update is extended before it pauses")
                  .isBeforeOrEqualTo(now.minus(ErrorRatePlanner.MIN_EXTENSION));
            } else if (result.has(ReasonCode.ERROR_RATE_ELEVATED)) {
              observed.add("elevated error rate");
            } else if (reports.size() < proxies.size()) {
              assertThat(waited)
                  .as("a leader waits for all proxies")
                  .isGreaterThanOrEqualTo(ErrorRatePlanner.REPORT_TIMEOUT);
            }
            world.submit(
                "record " + result,
                (latest, request) ->
                    RolloutAdmission.recordErrorRate(latest, request, web, result));
          });
    }
  }
}
