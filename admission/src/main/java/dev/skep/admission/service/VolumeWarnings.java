package dev.skep.admission.service;

import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.state.DataMount;
import dev.skep.api.state.HostPathPins;
import dev.skep.api.state.TaskData;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.volume.HostPaths;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Warns about services whose volumes behave differently than the user might expect. */
final class VolumeWarnings {
  private static final String OPT_OUT = "set 'x-skep: {pin: false}' on the volume";

  private VolumeWarnings() {}

  /** Returns the warnings for a spec of the service with the given ID. */
  static List<String> of(Id service, ServiceSpec spec) {
    List<String> warnings = new ArrayList<>();
    List<VolumeUse> uses = VolumeUse.of(service, spec, spec.mode(), 1);
    for (VolumeUse use : uses) {
      if (use.writable() && use.scope() == VolumeUse.Scope.SHARED) {
        warnings.add(
            ("service %s runs several tasks, so each node has its own copy of volume %s; if that is"
                    + " intended, %s. To share one copy, see"
                    + " docs/guides/volumes.md#share-files-between-replicas")
                .formatted(spec.name(), use.name(), OPT_OUT));
      }
    }
    if (spec.update().order() == Order.START_FIRST
        || spec.rollback().order() == Order.START_FIRST) {
      uses.stream()
          .filter(VolumeUse::isExclusive)
          .findFirst()
          .ifPresent(use ->
              warnings.add(
                  ("service %s uses stop-first instead of start-first, because two tasks would write"
                          + " to volume %s; if that is safe, %s")
                      .formatted(spec.name(), use.name(), OPT_OUT)));
    }
    TaskData.of(spec)
        .kept(DataMount.Storage.HOST_PATH)
        .forEach(mount -> ofBindMount(spec, mount).ifPresent(warnings::add));
    if (spec.standby() != null) {
      warnings.addAll(ofStandby(service, spec));
    }
    return warnings;
  }

  private static Optional<String> ofBindMount(ServiceSpec spec, DataMount mount) {
    String declaration =
        "declare %s shared or disposable under 'x-skep.data'".formatted(mount.target());
    if (HostPathPins.appliesTo(spec)) {
      return Optional.of(
              ("service %s uses stop-first instead of start-first if %s is a local path, because two"
                      + " tasks would write to it; if that is safe, %s")
                  .formatted(spec.name(), mount.source(), declaration))
          .filter(_ ->
              spec.update().order() == Order.START_FIRST
                  || spec.rollback().order() == Order.START_FIRST);
    }
    return Optional.of(
            ("service %s runs several tasks, which write to %s on whichever node they run; unless that"
                    + " is a network file system, use a named volume or add ':ro', or %s")
                .formatted(spec.name(), mount.source(), declaration))
        .filter(_ ->
            spec.mode() instanceof ServiceSpec.Mode.Replicated
                && spec.task().placement().constraints().isEmpty()
                && spec.task().placement().require().isEmpty());
  }

  private static List<String> ofStandby(Id service, ServiceSpec spec) {
    List<String> warnings = new ArrayList<>();
    if (spec.task().isolation().lease() != null) {
      warnings.add(
          ("service %s is a singleton, so it stops when the managers lose their quorum, even if its own"
                  + " node is healthy; with fewer than three managers, the loss of one is enough")
              .formatted(spec.name()));
    }
    HostPaths.findObstacle(spec)
        .map(cause ->
            "without a network file system, a failover requires --force and a switchover is refused, because "
                + cause.message())
        .ifPresent(warnings::add);
    for (ContainerSpec.Mount mount : spec.task().container().mounts()) {
      boolean persistent =
          mount.type() == ContainerSpec.Mount.Type.VOLUME && !mount.source().isEmpty();
      if (persistent && !mount.readOnly() && VolumeUse.nameOf(mount, service, spec, 1).isEmpty()) {
        warnings.add(
            "the standby of service %s does not include %s, which is not a local named volume"
                .formatted(spec.name(), mount.target()));
      }
    }
    return warnings;
  }
}
