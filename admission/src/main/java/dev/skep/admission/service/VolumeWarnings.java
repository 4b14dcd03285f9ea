package dev.skep.admission.service;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.volume.VolumeLookup;
import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.model.Volume;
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
   * Returns a warning for each bound volume whose data an update takes from the service. It
   * requires force, because the tasks would start with an empty volume and still be healthy.
   */
  static Stream<AdmissionWarning> ofAbandonedVolumes(
      ClusterState state, Id service, ServiceSpec current, ServiceSpec next) {
    List<VolumeUse> after = usesAtFullScale(service, next);
    return usesAtFullScale(service, current).stream()
        .filter(VolumeUse::pins)
        .flatMap(use -> state.volumeByName(use.name()).stream())
        .filter(volume -> volume.node() != null && !volume.provisional())
        .flatMap(volume -> {
          Optional<VolumeUse> use =
              after.stream().filter(it -> it.name().equals(volume.name())).findFirst();
          return (use.isPresent()
                  ? ofUnpinning(next, volume, use.get())
                  : ofUnmounting(state, service, current, next, volume))
              .stream();
        })
        .map(message -> new AdmissionWarning(message, true));
  }

  /** The autoscaler cannot be asked for a confirmation, so its maximum counts from the start. */
  private static List<VolumeUse> usesAtFullScale(Id service, ServiceSpec spec) {
    Mode mode =
        spec.autoscale() == null ? spec.mode() : new Mode.Replicated(spec.autoscale().max());
    return VolumeUse.of(service, spec, mode, 1);
  }

  private static Optional<String> ofUnpinning(ServiceSpec next, Volume volume, VolumeUse use) {
    String template =
        switch (use.scope()) {
          case SINGLE, SLOT -> "";
          case SHARED ->
              "service %s would no longer be pinned to volume %s on node %s; keep one replica, or put"
                  + " {{.Task.Slot}} in the volume's name. With several replicas, the data is lost to"
                  + " the tasks on other nodes, and the tasks on that node write to the same files";
          case UNPINNED ->
              "service %s would no longer be pinned to volume %s on node %s; to use another node, move"
                  + " the volume instead. Without pinning, the data is lost to a task that starts on"
                  + " another node";
        };
    return Optional.of(template.formatted(next.name(), volume.name(), volume.hostname()))
        .filter(message -> !message.isEmpty());
  }

  /** Switching to a volume that exists is deliberate. A new name is often a typo. */
  private static Optional<String> ofUnmounting(
      ClusterState state, Id service, ServiceSpec current, ServiceSpec next, Volume volume) {
    String target =
        current.task().container().mounts().stream()
            .filter(old ->
                VolumeUse.nameOf(old, service, current, 1).equals(Optional.of(volume.name())))
            .findFirst()
            .orElseThrow()
            .target();
    Optional<Mount> replacement =
        next.task().container().mounts().stream()
            .filter(it -> it.target().equals(target))
            .findFirst();
    Optional<String> change =
        replacement.isEmpty()
            ? Optional.of("no volume")
            : VolumeUse.nameOf(replacement.get(), service, next, 1)
                .filter(name -> VolumeLookup.holders(state, name).isEmpty())
                .map(name -> "the new, empty volume " + name);
    return change.map(mounted ->
        ("service %s would mount %s at %s; to keep its data, keep the mount of volume %s. Otherwise"
                + " the data is lost to the service, and remains in volume %4$s on node %s")
            .formatted(next.name(), mounted, target, volume.name(), volume.hostname()));
  }
}
