package dev.skep.controllers.autoscale;

import dev.skep.api.model.Autoscale;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.controllers.autoscale.ObservedLoad.RequestRate;
import dev.skep.controllers.autoscale.ObservedLoad.TaskLoad;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * One of a service's targets, and the measured load of its serving tasks.
 *
 * @param name the key of the target in {@code x-skep.autoscale}
 * @param target the target for one task, in percent or requests per second
 * @param total the sum over the measured tasks, in the unit of the target
 * @param tasks the number of measured tasks
 * @param complete whether all serving tasks were measured; otherwise the total is a lower bound
 */
public record LoadMetric(String name, int target, double total, int tasks, boolean complete) {
  /** How long a new task's usage is ignored, because its startup work is not load. */
  static final Duration WARM_UP = Duration.ofSeconds(30);

  private static final String REQUESTS = "requests_per_second";

  /** Returns the metrics for which a service has a target. */
  static List<LoadMetric> of(
      ServiceSpec spec, Autoscale settings, List<Task> serving, ObservedLoad load, Instant now) {
    List<TaskLoad> measured =
        serving.stream()
            .filter(task -> !isWarmingUp(task, now))
            .map(task -> load.tasks().get(task.id()))
            .filter(Objects::nonNull)
            .toList();
    boolean complete = !serving.isEmpty() && measured.size() == serving.size();
    List<LoadMetric> metrics = new ArrayList<>();
    if (settings.cpuPercent() > 0) {
      double total = percent(measured, TaskLoad::cpu, Autoscale.cpuBase(spec.task()) / 1e9);
      metrics.add(new LoadMetric("cpu", settings.cpuPercent(), total, measured.size(), complete));
    }
    if (settings.memoryPercent() > 0) {
      double base = (double) Autoscale.memoryBase(spec.task());
      double total = percent(measured, task -> (double) task.memoryBytes(), base);
      metrics.add(
          new LoadMetric("memory", settings.memoryPercent(), total, measured.size(), complete));
    }
    int target = settings.requestsPerSecond();
    if (target > 0) {
      @Nullable RequestRate rate = load.requestsPerSecond().get(spec.name());
      metrics.add(
          rate == null || serving.isEmpty()
              ? new LoadMetric(REQUESTS, target, 0, 0, false)
              : new LoadMetric(REQUESTS, target, rate.value(), serving.size(), rate.complete()));
    }
    return metrics;
  }

  static boolean isWarmingUp(Task task, Instant now) {
    @Nullable Instant since = task.status().runningSince();
    return since != null && now.isBefore(since.plus(WARM_UP));
  }

  private static double percent(
      List<TaskLoad> tasks, ToDoubleFunction<TaskLoad> usage, double base) {
    return 100 * tasks.stream().mapToDouble(usage).sum() / base;
  }

  /** Returns the fractional number of replicas at which the measured load meets the target. */
  public double demand() {
    return total / target;
  }

  /** Returns the average load of the measured tasks, where 1 is the target, or 0 without tasks. */
  double ratio() {
    return tasks == 0 ? 0 : demand() / tasks;
  }

  /** Returns the average and the target, such as {@code cpu 140% (target 70%)}. */
  public String describe() {
    String unit = name.equals(REQUESTS) ? "" : "%";
    String value =
        tasks == 0 ? "unknown" : String.format(Locale.ROOT, "%.0f", total / tasks) + unit;
    return name + " " + value + " (target " + target + unit + ")";
  }
}
