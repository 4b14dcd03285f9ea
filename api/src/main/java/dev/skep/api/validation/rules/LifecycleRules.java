package dev.skep.api.validation.rules;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.LifecycleHook;
import dev.skep.api.model.ReadinessCheck;
import dev.skep.api.model.ServiceSpec;
import java.time.Duration;
import java.util.List;

/** Validates the readiness check and the lifecycle hooks of a service. */
record LifecycleRules(Violations violations) {
  private static final String PATH = "task.container.";

  /** Maximum number of hooks of each kind. Each one causes a status report. */
  private static final int MAX_HOOKS = 16;

  /** The engine needs almost this long to run any command in a container. */
  private static final Duration MIN_DURATION = Duration.ofMillis(100);

  private static final Duration MAX_DURATION = Duration.ofHours(24);

  void check(ServiceSpec spec) {
    ContainerSpec container = spec.task().container();
    checkHooks(PATH + "postStart", container.postStart());
    checkHooks(PATH + "preStop", container.preStop());
    if (container.readiness() != null) {
      violations.require(!spec.isJob(), PATH + "readiness", Rule.READINESS_JOB);
      checkReadiness(PATH + "readiness.", container.readiness());
    }
  }

  private void checkReadiness(String path, ReadinessCheck check) {
    violations.require(
        !check.command().isEmpty() && !check.test().get(1).isBlank(),
        path + "test",
        Rule.READINESS_TEST);
    violations.require(check.retries() > 0, path + "retries", Rule.READINESS_RETRIES);
    checkDuration(path + "interval", check.interval());
    checkDuration(path + "timeout", check.timeout());
    checkDuration(path + "startPeriod", check.startPeriod());
    checkDuration(path + "startInterval", check.startInterval());
  }

  private void checkHooks(String path, List<LifecycleHook> hooks) {
    violations.require(
        hooks.size() <= MAX_HOOKS,
        path,
        Rule.LIFECYCLE_HOOK_COUNT,
        ComposePaths.of("", path),
        MAX_HOOKS);
    for (int i = 0; i < hooks.size(); i++) {
      LifecycleHook hook = hooks.get(i);
      String item = path + "[" + i + "].";
      violations.require(
          !hook.command().isEmpty() && !hook.command().getFirst().isBlank(),
          item + "command",
          Rule.LIFECYCLE_HOOK_COMMAND);
      violations.require(
          hook.workingDir().isEmpty() || hook.workingDir().startsWith("/"),
          item + "workingDir",
          Rule.LIFECYCLE_HOOK_DIRECTORY,
          hook.workingDir());
      checkDuration(item + "timeout", hook.timeout());
    }
  }

  private void checkDuration(String path, Duration value) {
    violations.require(
        value.compareTo(MIN_DURATION) >= 0 && value.compareTo(MAX_DURATION) <= 0,
        path,
        Rule.LIFECYCLE_DURATION,
        ComposePaths.of("", path),
        MIN_DURATION.toMillis(),
        MAX_DURATION.toHours());
  }
}
