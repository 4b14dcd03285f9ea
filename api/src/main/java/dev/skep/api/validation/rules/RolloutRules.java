package dev.skep.api.validation.rules;

import dev.skep.api.model.RolloutSpec;
import dev.skep.api.model.RolloutSpec.Canary;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.state.VolumeUse;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Validates the settings that check a service's updates against real traffic. */
final class RolloutRules {
  private static final String PATH = "rollout";
  private static final String CANARY = PATH + ".canary";

  private RolloutRules() {}

  static void check(ServiceSpec spec, Violations violations) {
    @Nullable RolloutSpec rollout = spec.rollout();
    if (rollout == null) {
      return;
    }
    violations.require(spec.isProxied() && !spec.isJob(), PATH, Rule.ROLLOUT_ROUTE);
    violations.require(
        rollout.maxErrorRate() > 0 && rollout.maxErrorRate() <= 1,
        PATH + ".maxErrorRate",
        Rule.ROLLOUT_ERROR_RATE);
    violations.require(
        spec.update().onFailure() != FailureAction.CONTINUE,
        "update.onFailure",
        Rule.ROLLOUT_CONTINUE);
    spec.canary().ifPresent(canary -> checkCanary(spec, canary, violations));
  }

  private static void checkCanary(ServiceSpec spec, Canary canary, Violations violations) {
    if (spec.replicas().isEmpty()) {
      violations.add(CANARY, Rule.CANARY_MODE);
      return;
    }
    violations.require(spec.task().isolation().lease() == null, CANARY, Rule.CANARY_SINGLETON);
    // A volume with a copy on each node is pinned at one replica, and scaling is not checked.
    violations.require(
        !VolumeUse.hasExclusiveVolumes(spec.withMode(new Mode.Replicated(1))),
        CANARY,
        Rule.CANARY_PINNED);
    violations.require(
        spec.endpoint().ports().stream().noneMatch(port -> port.mode() == PublishMode.HOST),
        CANARY,
        Rule.CANARY_HOST_PORT);
    violations.require(
        canary.replicas() >= 1 && canary.replicas() <= Canary.MAX_REPLICAS,
        CANARY + ".replicas",
        Rule.CANARY_REPLICAS,
        Canary.MAX_REPLICAS);
    violations.require(
        canary.trafficPercent() >= 1 && canary.trafficPercent() <= 99,
        CANARY + ".trafficPercent",
        Rule.CANARY_TRAFFIC);
    @Nullable Duration duration = canary.duration();
    violations.require(
        duration == null || duration.isPositive(), CANARY + ".duration", Rule.CANARY_DURATION);
  }
}
