package dev.skep.admission.service;

import dev.skep.api.Id;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.state.VolumeUse;
import java.util.ArrayList;
import java.util.List;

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
}
