package dev.skep.api.validation.rules;

import dev.skep.api.model.BackupHook;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.VolumeUse;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Validates a service's {@code x-skep.backup} settings. */
final class BackupHookRules {
  private static final String PATH = "backup";
  private static final Duration MIN_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration MAX_TIMEOUT = Duration.ofHours(24);
  private static final Duration MIN_PAUSE = Duration.ofMillis(10);
  private static final Duration MAX_PAUSE = Duration.ofMinutes(1);

  private BackupHookRules() {}

  static void check(ServiceSpec spec, Violations violations) {
    @Nullable BackupHook hook = spec.backup();
    if (hook == null) {
      return;
    }
    violations.require(
        hook.maxPause().compareTo(MIN_PAUSE) >= 0 && hook.maxPause().compareTo(MAX_PAUSE) <= 0,
        PATH + ".maxPause",
        Rule.BACKUP_PAUSE);
    violations.require(
        hook.timeout().compareTo(MIN_TIMEOUT) >= 0 && hook.timeout().compareTo(MAX_TIMEOUT) <= 0,
        PATH + ".timeout",
        Rule.BACKUP_TIMEOUT);
    if (spec.isJob()) {
      violations.add(PATH, Rule.BACKUP_JOB);
    } else if (!VolumeUse.usesVolumes(spec)) {
      violations.add(PATH, Rule.BACKUP_VOLUME);
    } else if (hook.stop() && !VolumeUse.pinsVolumes(spec)) {
      violations.add(PATH + ".stop", Rule.BACKUP_STOP);
    }
  }
}
