package dev.skep.controllers.autoscale;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Autoscale;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Task.StatusCause;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.Samples;
import dev.skep.controllers.autoscale.AutoscaleDecision.Reason;
import dev.skep.controllers.autoscale.ObservedLoad.RequestRate;
import dev.skep.controllers.autoscale.ObservedLoad.TaskLoad;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests decisions for a service with a CPU limit of one core and a target of 50%. */
class AutoscalePlannerTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private Autoscale settings = new Autoscale(2, 20, 50, 0, 0, Duration.ZERO, Duration.ZERO);
  private Map<String, RequestRate> rates = Map.of();
  private Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private Instant runningSince = Instant.EPOCH;
  private int unready;
  private boolean routeSuspended;
  private @Nullable AutoscaleDecision previous;

  /** Runs a round with one serving task for each value. A negative value is not reported. */
  private AutoscaleDecision round(int replicas, double... cores) {
    ServiceSpec sample = Samples.spec("web", replicas);
    var limits = new TaskSpec.Amount(1_000_000_000, 1000, 0, Map.of());
    var resources = new TaskSpec.Resources(limits, TaskSpec.Amount.zero());
    ServiceSpec spec =
        sample.withTask(sample.task().withResources(resources)).withAutoscale(settings);
    List<Task> serving = new ArrayList<>();
    Map<Id, TaskLoad> usage = new HashMap<>();
    for (int i = 0; i < cores.length; i++) {
      Task task = Samples.task("web", i + 1);
      serving.add(
          task.withStatus(
              task.status()
                  .withRunningSince(runningSince)
                  .withCause(i < unready ? StatusCause.NOT_READY : null)));
      if (cores[i] >= 0) {
        usage.put(task.id(), new TaskLoad(cores[i], 900));
      }
    }
    now = now.plus(AutoscalePlanner.INTERVAL);
    previous =
        AutoscalePlanner.plan(
            spec, serving, new ObservedLoad(usage, rates), routeSuspended, previous, now);
    return Objects.requireNonNull(previous);
  }

  @ParameterizedTest
  @CsvSource({"0.5, 4", "0.55, 4", "0.45, 4", "0.56, 5", "0.75, 6", "0.37, 3", "0, 2", "9, 8"})
  void followsTheFormulaWithinToleranceBoundsAndRateLimit(double cores, long desired) {
    assertThat(round(4, cores, cores, cores, cores).desired()).isEqualTo(desired);
  }

  @Test
  void reportsTheFiguresAndTheMaximum() {
    settings = new Autoscale(1, 2, 50, 0, 0, Duration.ZERO, Duration.ZERO);

    AutoscaleDecision decision = round(2, 1, 0.8);

    assertThat(decision.reason()).isEqualTo(Reason.AT_MAXIMUM);
    assertThat(decision.describeLoad()).isEqualTo("cpu 90% (target 50%)");
  }

  @Test
  void missingMetricsNeverScaleDownAndCountAsIdleForScalingUp() {
    assertThat(round(4, 0, 0, 0, -1).reason()).isEqualTo(Reason.METRICS_MISSING);
    assertThat(round(4).desired()).isEqualTo(4);
    assertThat(round(4, 0.7, 0.7, 0.7, -1).desired()).isEqualTo(4);
    assertThat(round(4, 1, 1, 1, -1).desired()).isEqualTo(6);
  }

  @Test
  void replicasThatCannotStartNeitherAddMoreNorPreventScalingDown() {
    assertThat(round(10, 1, 1).desired()).isEqualTo(10);
    assertThat(round(10, 0.1, 0.1).desired()).isEqualTo(2);
  }

  @Test
  void overloadedServiceWithPendingReplicasIsNotReportedAsOnTarget() {
    assertThat(round(4, 1, 1).reason().message()).contains("replicas are not running");
  }

  @Test
  void ignoresTheStartupWorkOfNewTasks() {
    runningSince = now;

    assertThat(round(2, 1, 1).reason()).isEqualTo(Reason.WARMING_UP);
    assertThat(round(2, 1, 1).desired()).isEqualTo(4);
  }

  @Test
  void highestMetricWinsAndAnIncompleteOnePreventsScalingDown() {
    settings = new Autoscale(1, 20, 50, 0, 10, Duration.ZERO, Duration.ZERO);
    rates = Map.of("web", new RequestRate(50, true));
    assertThat(round(3, 0, 0, 0).desired()).isEqualTo(5);

    rates = Map.of("web", new RequestRate(0, false));
    assertThat(round(3, 0, 0, 0).desired()).isEqualTo(3);

    settings = new Autoscale(1, 20, 50, 45, 0, Duration.ZERO, Duration.ZERO);
    assertThat(round(3, 0, 0, 0).desired()).isEqualTo(6);
  }

  @Test
  void newLeaderWaitsForAFullWindowBeforeScalingDown() {
    settings = new Autoscale(1, 20, 50, 0, 0, Duration.ZERO, MINUTE);
    for (int leader = 0; leader < 2; leader++) {
      previous = null;
      for (int i = 0; i < 4; i++) {
        assertThat(round(3, 0, 0, 0).reason()).isEqualTo(Reason.STABILIZING);
      }
    }

    assertThat(round(3, 0, 0, 0).desired()).isEqualTo(1);
  }

  @Test
  void gapOrManualScalingRestartsTheWindow() {
    settings = new Autoscale(1, 20, 50, 0, 0, Duration.ZERO, Duration.ofSeconds(15));
    round(2, 0, 0);
    assertThat(round(3, 0, 0, 0).desired()).isEqualTo(3);

    now = now.plus(MINUTE);
    assertThat(round(3, 0, 0, 0).desired()).isEqualTo(3);
    assertThat(round(3, 0, 0, 0).desired()).isEqualTo(1);
  }

  @Test
  void scaleUpWindowIgnoresAShortSpike() {
    settings = new Autoscale(1, 20, 50, 0, 0, Duration.ofSeconds(30), MINUTE);
    round(2, 0.5, 0.5);

    assertThat(round(2, 1, 1).desired()).isEqualTo(2);
    assertThat(round(2, 0.75, 0.75).desired()).isEqualTo(3);
  }

  @Test
  void scalingToZeroSuspendsUntilTheServiceIsScaledUp() {
    assertThat(round(0).reason()).isEqualTo(Reason.SUSPENDED);
    assertThat(round(2, 1, 1).desired()).isEqualTo(4);
  }

  @Test
  void unreadyTasksPreventScalingDownButNotScalingUp() {
    unready = 2;
    assertThat(round(4, 0, 0, 0.5, 0.5).desired()).isEqualTo(4);
    assertThat(round(4, 0, 0, 0, 0).reason()).isEqualTo(Reason.REPLICAS_NOT_READY);
    assertThat(round(4, 1, 0, 1, 1).desired()).isEqualTo(6);
    unready = 0;
    assertThat(round(6, 0, 0, 0, 0, 0, 0).desired()).isEqualTo(2);
  }

  @Test
  void suspendedRouteKeepsTheReplicasUntilAWindowAfterItsEnd() {
    settings = new Autoscale(2, 20, 50, 0, 0, Duration.ZERO, MINUTE);
    routeSuspended = true;
    for (int i = 0; i < 10; i++) {
      assertThat(round(4, 0, 0, 0, 0).reason()).isEqualTo(Reason.ROUTE_SUSPENDED);
    }
    routeSuspended = false;
    assertThat(round(4, 0, 0, 0, 0).reason()).isEqualTo(Reason.STABILIZING);
  }
}
