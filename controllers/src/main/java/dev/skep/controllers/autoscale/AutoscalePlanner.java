package dev.skep.controllers.autoscale;

import dev.skep.api.Id;
import dev.skep.api.model.Autoscale;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.autoscale.AutoscaleDecision.Reason;
import dev.skep.controllers.autoscale.AutoscaleDecision.Recommendation;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Computes the number of replicas of an autoscaled service. The formula, tolerance, rate limit and
 * stabilization windows are those of the Kubernetes Horizontal Pod Autoscaler.
 */
public final class AutoscalePlanner {
  /** The time between two rounds. */
  public static final Duration INTERVAL = Duration.ofSeconds(15);

  /** One round can add this many replicas, or double their number if that is more. */
  private static final int SCALE_UP_STEP = 4;

  /** The time without a round after which the stabilization windows start over. */
  private static final Duration MAX_GAP = INTERVAL.multipliedBy(3);

  /** Keeps a floating-point error from rounding an exact number of replicas up. */
  private static final double EPSILON = 1e-9;

  private AutoscalePlanner() {}

  /**
   * Returns the running tasks of a service that are not being stopped. A slot contributes only its
   * oldest such task, so the additional tasks of a start-first update never count. Neither do
   * canaries.
   */
  public static List<Task> servingTasks(ClusterState state, Id service) {
    Map<Integer, Task> bySlot = new TreeMap<>();
    BinaryOperator<Task> oldest =
        BinaryOperator.minBy(
            Comparator.comparing((Task task) -> task.meta().createdAt()).thenComparing(Task::id));
    state
        .tasksOfService(service)
        .filter(task -> task.state() == TaskState.RUNNING && task.desired() == TaskState.RUNNING)
        .filter(task -> !task.canary())
        .forEach(task -> bySlot.merge(task.slot(), task, oldest));
    return List.copyOf(bySlot.values());
  }

  /**
   * Decides the number of replicas for one round.
   *
   * @param spec the current spec of an autoscaled service
   * @param serving the result of {@link #servingTasks}
   * @param routeSuspended whether a suspension keeps requests from the service, which all return
   *     when it ends
   * @param previous this leader's previous decision for the service, or null if there is none
   */
  public static AutoscaleDecision plan(
      ServiceSpec spec,
      List<Task> serving,
      ObservedLoad load,
      boolean routeSuspended,
      @Nullable AutoscaleDecision previous,
      Instant now) {
    Autoscale settings = Objects.requireNonNull(spec.autoscale());
    long current = spec.replicas().orElseThrow();
    if (current == 0) {
      return new AutoscaleDecision(settings, 0, 0, Reason.SUSPENDED, List.of(), List.of());
    }
    List<LoadMetric> metrics = LoadMetric.of(spec, settings, serving, load, now);
    long measured =
        metrics.stream().mapToLong(metric -> required(metric, current)).max().orElse(current);
    // A task that is not ready receives no requests, so its low usage is not spare capacity.
    boolean unready = serving.stream().anyMatch(task -> task.status().awaitsReadiness());
    long required = unready || routeSuspended ? Math.max(measured, current) : measured;
    List<Recommendation> history = history(settings, current, previous, now);
    long recommended = settings.clamp(required);
    long lowest = within(history, settings.scaleUpWindow(), now).reduce(recommended, Math::min);
    long highest = within(history, settings.scaleDownWindow(), now).reduce(recommended, Math::max);
    long limit = Math.max(2 * current, current + SCALE_UP_STEP);
    long desired = settings.clamp(Math.min(Math.clamp(current, lowest, highest), limit));
    // The new entry outlasts earlier ones with the same value, so steady load needs only one entry.
    history.removeIf(earlier -> earlier.replicas() == recommended);
    history.add(new Recommendation(now, recommended));

    Reason reason;
    if (desired != current) {
      reason = Reason.SCALING;
    } else if (recommended != current) {
      reason = Reason.STABILIZING;
    } else if (required != current) {
      reason = required > current ? Reason.AT_MAXIMUM : Reason.AT_MINIMUM;
    } else if (routeSuspended) {
      reason = Reason.ROUTE_SUSPENDED;
    } else if (unready) {
      reason = Reason.REPLICAS_NOT_READY;
    } else if (metrics.stream().allMatch(LoadMetric::complete)) {
      reason = serving.size() < current ? Reason.REPLICAS_PENDING : Reason.ON_TARGET;
    } else {
      boolean warmingUp = serving.stream().anyMatch(task -> LoadMetric.isWarmingUp(task, now));
      reason = warmingUp ? Reason.WARMING_UP : Reason.METRICS_MISSING;
    }
    return new AutoscaleDecision(settings, current, desired, reason, metrics, history);
  }

  /**
   * Returns the number of replicas that one metric requires. Replicas that were not measured count
   * as idle for scaling up, because they may be about to take their share of the load.
   */
  private static long required(LoadMetric metric, long current) {
    boolean overloaded = metric.demand() > current * (1 + Autoscale.TOLERANCE) + EPSILON;
    boolean underused = metric.complete() && metric.ratio() < 1 - Autoscale.TOLERANCE - EPSILON;
    long replicas = (long) Math.ceil(metric.demand() - EPSILON);
    if (overloaded) {
      return replicas;
    }
    return underused ? Math.min(replicas, current) : current;
  }

  /**
   * Returns the earlier recommendations that are still in a window. The current number of replicas
   * starts both windows after an election, a gap, a change of the settings, or manual scaling.
   */
  private static List<Recommendation> history(
      Autoscale settings, long current, @Nullable AutoscaleDecision previous, Instant now) {
    if (previous == null || !continues(previous, settings, current, now)) {
      return new ArrayList<>(List.of(new Recommendation(now, current)));
    }
    Duration up = settings.scaleUpWindow();
    Duration down = settings.scaleDownWindow();
    Instant start = now.minus(up.compareTo(down) > 0 ? up : down);
    List<Recommendation> history = new ArrayList<>(previous.recommendations());
    history.removeIf(earlier -> !earlier.at().isAfter(start));
    return history;
  }

  private static boolean continues(
      AutoscaleDecision previous, Autoscale settings, long current, Instant now) {
    return previous.settings().equals(settings)
        && (current == previous.current() || current == previous.desired())
        && now.isBefore(previous.recommendations().getLast().at().plus(MAX_GAP));
  }

  private static LongStream within(List<Recommendation> history, Duration window, Instant now) {
    Instant start = now.minus(window);
    return history.stream()
        .filter(earlier -> earlier.at().isAfter(start))
        .mapToLong(Recommendation::replicas);
  }
}
