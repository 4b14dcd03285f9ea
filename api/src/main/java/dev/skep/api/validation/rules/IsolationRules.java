package dev.skep.api.validation.rules;

import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Validates the settings that stop or fence a service's tasks when their node loses contact with
 * the managers.
 */
final class IsolationRules {
  private static final String PATH = "task.isolation.";
  private static final Duration MAX_STOP_AFTER = Duration.ofDays(1);

  private IsolationRules() {}

  static void check(ServiceSpec spec, Violations violations) {
    IsolationPolicy isolation = spec.task().isolation();
    if (!isolation.requiresLease()) {
      return;
    }
    violations.require(
        !spec.isJob(),
        PATH + (isolation.lease() == null ? "stopAfter" : "singleton"),
        Rule.ISOLATED_JOB);
    checkDuration(
        violations, "stopAfter", "disconnect_after", isolation.stopAfter(), MAX_STOP_AFTER);
    if (isolation.lease() != null && !spec.isJob()) {
      checkSingleton(spec, isolation.lease(), isolation.stopAfter(), violations);
    }
  }

  private static void checkSingleton(
      ServiceSpec spec, Duration lease, @Nullable Duration stopAfter, Violations violations) {
    violations.require(
        spec.mode() instanceof Mode.Replicated(long replicas) && replicas <= 1,
        PATH + "singleton",
        Rule.SINGLETON_REPLICAS);
    violations.require(
        spec.update().order() == Order.STOP_FIRST, "update.order", Rule.SINGLETON_ORDER);
    violations.require(
        spec.rollback().order() == Order.STOP_FIRST, "rollback.order", Rule.SINGLETON_ORDER);
    checkDuration(violations, "lease", "singleton_lease", lease, IsolationPolicy.MAX_LEASE);
    Duration grace = spec.task().container().maxStopDuration();
    violations.require(
        grace.compareTo(lease) < 0,
        PATH + "lease",
        spec.task().container().preStop().isEmpty()
            ? Rule.SINGLETON_GRACE
            : Rule.SINGLETON_PRE_STOP,
        lease.toSeconds(),
        grace.toSeconds());
    if (stopAfter != null) {
      violations.require(
          stopAfter.compareTo(lease) < 0,
          PATH + "stopAfter",
          Rule.SINGLETON_DISCONNECT,
          stopAfter.toSeconds(),
          lease.toSeconds());
    }
  }

  private static void checkDuration(
      Violations violations, String name, String key, @Nullable Duration duration, Duration max) {
    violations.require(
        duration == null
            || duration.compareTo(IsolationPolicy.MIN_LEASE) >= 0 && duration.compareTo(max) <= 0,
        PATH + name,
        Rule.ISOLATION_TIME,
        key,
        IsolationPolicy.MIN_LEASE.toSeconds(),
        max.toSeconds());
  }
}
