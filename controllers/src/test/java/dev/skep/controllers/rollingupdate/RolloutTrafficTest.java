package dev.skep.controllers.rollingupdate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Reason;
import dev.skep.api.model.RolloutSpec;
import dev.skep.api.model.Route;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.UpdateStatus.State;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Samples;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.rest.UpdateCountsView;
import dev.skep.api.wire.rest.UpdateCountsView.Responses;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.network.AllocationController;
import dev.skep.controllers.service.ReplicatedServiceController;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Measures the decisions of the planner and the controllers under random traffic. */
class RolloutTrafficTest {
  /** The number of good releases in each case. A larger one measures the rates more precisely. */
  private static final int RELEASES = Integer.getInteger("skep.releases", 40);

  private static final double NORMAL_RATE = 0.005;
  private static final String WEB = "web";
  private static final Id NODE = Samples.id("a");

  @ParameterizedTest
  @CsvSource({
    "0.05, true",
    "0.3, true",
    "2, true",
    "100, true",
    "0.05, false",
    "0.3, false",
    "2, false",
    "100, false"
  })
  void badReleasesStopAndGoodOnesComplete(double requestsPerSecond, boolean canary) {
    SplittableRandom random = new SplittableRandom(1);
    Map<State, Integer> good = new EnumMap<>(State.class);
    Map<State, Integer> bad = new EnumMap<>(State.class);
    for (int i = 0; i < RELEASES; i++) {
      good.merge(
          new Release(random, requestsPerSecond, NORMAL_RATE).deploy(canary), 1, Integer::sum);
    }
    for (int i = 0; i < RELEASES / 2; i++) {
      Release release = new Release(random, requestsPerSecond, 0.5);
      bad.merge(release.deploy(canary), 1, Integer::sum);
      assertThat(release.errorsAtPromotion).isLessThan(5);
    }

    System.out.printf(
        "%s requests/s, canary %s: good %s, bad %s%n", requestsPerSecond, canary, good, bad);
    assertThat(100.0 * good.getOrDefault(State.COMPLETED, 0) / RELEASES).isGreaterThanOrEqualTo(95);
    assertThat(100.0 * good.getOrDefault(State.FAILED, 0) / RELEASES).isLessThan(1);
  }

  /**
   * An update of one replica with the settings of the guide, on a node that starts tasks
   * immediately.
   */
  private static final class Release {
    private final ClusterFixture cluster = ClusterFixture.nodes("a");
    private final SplittableRandom random;
    private final double requestsPerSecond;
    private final double errorRate;
    private Responses updated = Responses.NONE;
    private Responses concurrent = Responses.NONE;
    private Instant requeueAt = Instant.MIN;

    /** The errors with which the canary was promoted or the update completed. */
    private long errorsAtPromotion;

    Release(SplittableRandom random, double requestsPerSecond, double errorRate) {
      this.random = random;
      this.requestsPerSecond = requestsPerSecond;
      this.errorRate = errorRate;
    }

    State deploy(boolean canary) {
      var settings =
          new RolloutSpec(
              0.01, canary ? new RolloutSpec.Canary(1, 10, Duration.ofMinutes(5)) : null);
      var policy =
          new UpdatePolicy(
              1,
              Duration.ZERO,
              UpdatePolicy.FailureAction.ROLLBACK,
              Duration.ofMinutes(1),
              0,
              UpdatePolicy.Order.START_FIRST);
      cluster
          .service(ProxyService.NAME, 1)
          .tasks(ProxyService.NAME, "1 running@a")
          .service(
              WEB,
              1,
              spec ->
                  spec.withRoutes(List.of(Route.of("web.test", 80)))
                      .withRollout(settings)
                      .withUpdate(policy));
      reconcile();
      Responses earlier =
          sample(Math.min(10_000, requestsPerSecond * random.nextInt(3600)), NORMAL_RATE);
      cluster.updateService(WEB, spec -> spec.withTask(spec.task().withForceUpdate(1)));
      reconcile();
      assertThat(status().hasCanary()).isEqualTo(canary);
      for (int second = 0; second < 1800 && status().isWatched(); second++) {
        cluster.advanceTime(ErrorRatePlanner.INTERVAL);
        boolean hadCanary = status().hasCanary();
        double share = hadCanary ? 0.1 : 1;
        Responses added = sample(requestsPerSecond * share, errorRate);
        updated = updated.plus(added);
        concurrent = concurrent.plus(sample(requestsPerSecond * (1 - share), NORMAL_RATE));
        // Rounds without a new error or a request record almost nothing, so most are skipped.
        boolean round =
            added.errors() > 0 || ErrorRatePlanner.isRequested(web()) || second % 30 == 0;
        if ((round && compare(earlier)) || !cluster.now().isBefore(requeueAt)) {
          reconcile();
        }
        if (status().isCompleted() || hadCanary != status().hasCanary()) {
          errorsAtPromotion = updated.errors();
        }
      }
      assertThat(status().isWatched()).as("the extensions are bounded").isFalse();
      return status().state();
    }

    private UpdateStatus status() {
      return Objects.requireNonNull(web().update());
    }

    private Service web() {
      return cluster.state().serviceByName(WEB).orElseThrow();
    }

    /** Returns the responses to a Poisson-distributed number of requests. */
    private Responses sample(double mean, double rate) {
      long requests = 0;
      long errors = 0;
      for (double at = random.nextExponential(); at < mean; at += random.nextExponential()) {
        requests++;
        errors += random.nextDouble() < rate ? 1 : 0;
      }
      return new Responses(requests, errors);
    }

    /** Runs one round of the leader's task, and returns whether it has recorded a result. */
    private boolean compare(Responses earlier) {
      Service web = web();
      var counts =
          new UpdateCountsView.Update(
              web.id().toString(), web.rollout(), updated, concurrent, earlier, 0, 0);
      Optional<Reason> result =
          ErrorRatePlanner.plan(
              cluster.state(),
              web,
              Map.of(NODE, new UpdateCountsView(List.of(counts))),
              Duration.ZERO,
              cluster.now());
      result.ifPresent(
          it -> cluster.put(web.withReview(web.reviewOrEmpty().withResult(it, status()))));
      return result.isPresent();
    }

    private void reconcile() {
      ClusterState before;
      do {
        before = cluster.state();
        run(new ReplicatedServiceController(), web().id());
        requeueAt = run(new RollingUpdateController(), web().id()).requeueAt().orElse(Instant.MAX);
        run(new AllocationController(), AllocationController.Scope.CLUSTER);
        cluster
            .state()
            .tasksOfService(web().id())
            .filter(task -> task.state() == TaskState.PENDING)
            .forEach(task -> cluster.placeTask(task, "a", TaskState.RUNNING));
      } while (!before.revision().equals(cluster.state().revision()));
    }

    private <K, S> Plan run(Controller<K, S> controller, K key) {
      Plan plan =
          controller
              .observe(cluster.state(), Observations.none(), key)
              .map(view -> controller.plan(view, cluster.now()))
              .orElseGet(Plan::empty);
      if (!plan.mutations().isEmpty()) {
        cluster.commit(plan);
      }
      return plan;
    }
  }
}
