package dev.skep.api.validation.rules;

import dev.skep.api.Id;
import dev.skep.api.engine.VolumeOptions;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.VolumeUse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Validates a service's request for a standby copy of its volumes. */
final class StandbyRules {
  private static final String PATH = "standby";

  private StandbyRules() {}

  static void check(ServiceSpec spec, Violations violations) {
    @Nullable StandbySpec standby = spec.standby();
    if (standby == null) {
      return;
    }
    if (spec.replicas().isEmpty()) {
      violations.add(PATH, Rule.STANDBY_MODE);
      return;
    }
    checkVolumes(spec, violations);
    violations.require(
        standby.failover() == StandbySpec.Failover.MANUAL
            || spec.task().isolation().lease() != null,
        PATH + ".failover",
        Rule.STANDBY_SINGLETON);
    if (!isBetween(standby.every(), StandbySpec.MIN_INTERVAL, StandbySpec.MAX_INTERVAL)) {
      // The other limits depend on the interval.
      violations.add(PATH + ".every", Rule.STANDBY_INTERVAL);
      return;
    }
    violations.require(
        isBetween(standby.maxPause(), StandbySpec.MIN_MAX_PAUSE, StandbySpec.MAX_MAX_PAUSE)
            && standby.maxPause().compareTo(standby.every()) <= 0,
        PATH + ".maxPause",
        Rule.STANDBY_PAUSE);
    @Nullable Duration lease = spec.task().isolation().lease();
    if (!isBetween(standby.maxAge(), standby.every(), StandbySpec.MAX_MAX_AGE)) {
      violations.add(PATH + ".maxAge", Rule.STANDBY_AGE, standby.every().toSeconds());
    } else if (standby.failover() == StandbySpec.Failover.AUTOMATIC
        && lease != null
        && standby.maxAge().minus(standby.every()).compareTo(lease) <= 0) {
      violations.add(
          PATH + ".maxAge", Rule.STANDBY_LEASE, standby.every().toSeconds() + lease.toSeconds());
    }
  }

  private static void checkVolumes(ServiceSpec spec, Violations violations) {
    Optional<VolumeUse> shared =
        VolumeUse.of(new Id(0, 0), spec, spec.mode(), 1).stream()
            .filter(use -> use.writable() && use.scope() == VolumeUse.Scope.SHARED)
            .findFirst();
    // Such a volume is pinned, but the engine does not hold its files.
    Optional<Mount> device =
        spec.task().container().mounts().stream()
            .filter(mount -> mount.volumeOptions().containsKey("device"))
            .filter(mount -> VolumeUse.pinsVolumes(withOnly(spec, mount)))
            .findFirst();
    if (shared.isPresent()) {
      violations.add(PATH, Rule.STANDBY_SHARED, shared.get().name());
    } else if (device.isPresent()) {
      violations.add(PATH, Rule.STANDBY_NETWORK_VOLUME, device.get().source());
    } else if (!VolumeUse.pinsVolumes(spec)) {
      spec.task().container().mounts().stream()
          .filter(mount -> mount.type() == Mount.Type.VOLUME && !mount.source().isEmpty())
          .filter(
              mount -> !VolumeOptions.storesDataOnNode(mount.volumeDriver(), mount.volumeOptions()))
          .findFirst()
          .ifPresentOrElse(
              mount -> violations.add(PATH, Rule.STANDBY_NETWORK_VOLUME, mount.source()),
              () -> violations.add(PATH, Rule.STANDBY_VOLUME));
    }
  }

  private static ServiceSpec withOnly(ServiceSpec spec, Mount mount) {
    TaskSpec task = spec.task();
    return spec.withTask(task.withContainer(task.container().withMounts(List.of(mount))));
  }

  private static boolean isBetween(Duration value, Duration min, Duration max) {
    return value.compareTo(min) >= 0 && value.compareTo(max) <= 0;
  }
}
