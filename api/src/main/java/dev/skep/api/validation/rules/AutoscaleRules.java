package dev.skep.api.validation.rules;

import dev.skep.api.model.Autoscale;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.VolumeUse;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Validates the autoscaling settings of a service. */
final class AutoscaleRules {
  private static final String PATH = "autoscale";

  private AutoscaleRules() {}

  static void check(ServiceSpec spec, Violations violations) {
    @Nullable Autoscale autoscale = spec.autoscale();
    if (autoscale == null) {
      return;
    }
    if (spec.replicas().isEmpty()) {
      violations.add(PATH, Rule.AUTOSCALE_MODE);
      return;
    }
    violations.require(spec.task().isolation().lease() == null, PATH, Rule.AUTOSCALE_SINGLETON);
    // A volume with a copy on each node is pinned only while its service has one replica.
    violations.require(
        !VolumeUse.hasExclusiveVolumes(spec.withMode(new Mode.Replicated(1))),
        PATH,
        Rule.AUTOSCALE_PINNED);
    int min = autoscale.min();
    int max = autoscale.max();
    violations.require(min >= 1, PATH + ".min", Rule.AUTOSCALE_MIN);
    violations.require(min <= max, PATH + ".min", Rule.AUTOSCALE_BOUNDS, min, max);
    violations.require(
        max <= ServiceRules.MAX_REPLICAS, PATH + ".max", Rule.MAX_TASKS, max, "replicas");
    checkTargets(spec, autoscale, violations);
    checkWindow(violations, "scaleUpWindow", "scale_up_window", autoscale.scaleUpWindow());
    checkWindow(violations, "scaleDownWindow", "scale_down_window", autoscale.scaleDownWindow());
  }

  private static void checkTargets(ServiceSpec spec, Autoscale autoscale, Violations violations) {
    int cpu = autoscale.cpuPercent();
    int memory = autoscale.memoryPercent();
    int requests = autoscale.requestsPerSecond();
    violations.require(cpu > 0 || memory > 0 || requests > 0, PATH, Rule.AUTOSCALE_TARGET);
    violations.require(
        requests <= 0 || spec.isProxied(), PATH + ".requestsPerSecond", Rule.AUTOSCALE_ROUTE);
    TaskSpec task = spec.task();
    TaskSpec.Amount limits = task.resources().limits();
    checkResource(violations, "cpu", "cpus", cpu, Autoscale.cpuBase(task), limits.nanoCpus());
    checkResource(
        violations, "memory", "memory", memory, Autoscale.memoryBase(task), limits.memoryBytes());
  }

  private static void checkResource(
      Violations violations, String key, String resource, int percent, long base, long limit) {
    if (percent > 0) {
      String path = PATH + "." + key + "Percent";
      violations.require(base > 0, path, Rule.AUTOSCALE_RESOURCE, key, resource);
      violations.require(
          limit == 0 || percent / 100.0 * base * (1 + Autoscale.TOLERANCE) < limit,
          path,
          Rule.AUTOSCALE_UNREACHABLE,
          key,
          percent);
    }
  }

  private static void checkWindow(Violations violations, String name, String key, Duration window) {
    violations.require(
        !window.isNegative() && window.compareTo(Autoscale.MAX_WINDOW) <= 0,
        PATH + "." + name,
        Rule.AUTOSCALE_WINDOW,
        key);
  }
}
