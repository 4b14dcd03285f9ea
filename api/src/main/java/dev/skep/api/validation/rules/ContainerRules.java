package dev.skep.api.validation.rules;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.ContainerSpec.HealthCheck;
import dev.skep.api.model.ContainerSpec.Mount.Type;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Validates a container spec against Swarm's rules. */
record ContainerRules(ContainerSpec container, Violations violations) {
  private static final String PATH = "task.container.";
  private static final Duration MIN_HEALTH_DURATION = Duration.ofMillis(1);

  void check() {
    checkMounts();
    if (container.healthCheck() != null) {
      checkHealthCheck(container.healthCheck());
    }
    checkFiles("secret", container.secrets());
    checkFiles("config", container.configs());
  }

  private void checkMounts() {
    Violations.DuplicateDetector targets = violations.new DuplicateDetector();
    for (int i = 0; i < container.mounts().size(); i++) {
      String target = container.mounts().get(i).target();
      String path = PATH + "mounts[" + i + "].target";
      targets.add(target, path, Rule.DUPLICATE_MOUNT, target);
      if (!target.startsWith("/") && container.mounts().get(i).type() != Type.NPIPE) {
        violations.add(
            path, startsWithDriveLetter(target) ? Rule.DRIVE_AS_TARGET : Rule.MOUNT_TARGET, target);
      }
    }
  }

  private static boolean startsWithDriveLetter(String path) {
    return path.length() > 1 && path.charAt(1) == ':' && Character.isLetter(path.charAt(0));
  }

  private void checkHealthCheck(HealthCheck check) {
    checkHealthDuration("Interval", "interval", check.interval());
    checkHealthDuration("Timeout", "timeout", check.timeout());
    checkHealthDuration("StartPeriod", "startPeriod", check.startPeriod());
    violations.require(check.retries() >= 0, PATH + "healthCheck.retries", Rule.HEALTH_RETRIES);
    checkHealthDuration("StartInterval", "startInterval", check.startInterval());
  }

  private void checkHealthDuration(String key, String name, @Nullable Duration duration) {
    String path = PATH + "healthCheck." + name;
    violations.require(
        duration == null || duration.isZero() || duration.compareTo(MIN_HEALTH_DURATION) >= 0,
        path,
        Rule.HEALTH_DURATION,
        key,
        ComposePaths.of("", path));
  }

  private void checkFiles(String kind, List<FileReference> references) {
    Map<String, String> names = new HashMap<>();
    for (FileReference file : references) {
      @Nullable String other = names.putIfAbsent(file.target(), file.name());
      if (other != null) {
        String path = PATH + kind + "s[" + file.target() + "].target";
        violations.add(path, Rule.DUPLICATE_FILE_TARGET, kind, other, file.name(), file.target());
      }
    }
  }
}
