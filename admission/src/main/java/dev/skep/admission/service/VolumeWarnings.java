package dev.skep.admission.service;

import dev.skep.admission.volume.VolumeLookup;
import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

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
                    + " intended, %s")
                .formatted(spec.name(), use.name(), OPT_OUT));
      }
    }
    if (spec.update().order() == Order.START_FIRST
        || spec.rollback().order() == Order.START_FIRST) {
      uses.stream()
          .filter(VolumeUse::pins)
          .findFirst()
          .ifPresent(use ->
              warnings.add(
                  ("service %s uses stop-first instead of start-first, because two tasks would write"
                          + " to volume %s; if that is safe, %s")
                      .formatted(spec.name(), use.name(), OPT_OUT)));
    }
    return warnings;
  }

  /**
   * Returns a warning for each path at which an update replaces a bound volume with one that does
   * not exist, which is usually a typo or an unintended rename.
   */
  static Stream<String> ofReplacedVolumes(
      ClusterState state, Id service, ServiceSpec current, ServiceSpec next) {
    List<String> warnings = new ArrayList<>();
    for (Mount mount : next.task().container().mounts()) {
      Optional<String> created =
          VolumeUse.nameOf(mount, service, next, 1)
              .filter(name -> VolumeLookup.holders(state, name).isEmpty());
      current.task().container().mounts().stream()
          .filter(old -> old.target().equals(mount.target()))
          .flatMap(old -> VolumeUse.nameOf(old, service, current, 1).stream())
          .filter(old -> created.isPresent() && !old.equals(created.get()))
          .flatMap(old -> state.volumeByName(old).stream())
          .filter(old -> old.node() != null)
          .forEach(old ->
              warnings.add(
                  "service %s will mount the new, empty volume %s at %s; its data remains in volume %s on node %s"
                      .formatted(
                          next.name(),
                          created.orElseThrow(),
                          mount.target(),
                          old.name(),
                          old.hostname())));
    }
    return warnings.stream();
  }
}
