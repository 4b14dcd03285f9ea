package dev.skep.server.ops.stacks;

import dev.skep.api.Id;
import dev.skep.api.intent.Problem;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.HostPaths;
import dev.skep.api.wire.json.Position;
import dev.skep.manifests.ReadResult;
import java.util.ArrayList;
import java.util.List;

/** Warns about services that write to a host path and can run on any of several nodes. */
final class HostPathWarnings {
  private HostPathWarnings() {}

  /** Returns the manifests with a warning for each such mount. */
  static ReadResult.Accepted addTo(ReadResult.Accepted manifests, ClusterState state) {
    if (state.resources(Kind.NODE).limit(2).count() < 2) {
      return manifests;
    }
    List<Problem> problems = new ArrayList<>(manifests.problems());
    manifests.state().stacks().stream()
        .flatMap(stack -> stack.services().stream())
        .filter(HostPathWarnings::canMove)
        .forEach(spec -> problems.addAll(warnings(manifests, spec)));
    return new ReadResult.Accepted(
        manifests.state(),
        manifests.services(),
        manifests.definitions(),
        problems,
        manifests.inputs(),
        manifests.sources());
  }

  private static boolean canMove(ServiceSpec spec) {
    return spec.task().placement().constraints().isEmpty()
        && spec.task().placement().require().isEmpty()
        && !(spec.mode() instanceof Mode.Global || spec.mode() instanceof Mode.GlobalJob)
        && VolumeUse.of(new Id(0, 0), spec, spec.mode(), 1).stream().noneMatch(VolumeUse::pins);
  }

  private static List<Problem> warnings(ReadResult.Accepted manifests, ServiceSpec spec) {
    List<Problem> warnings = new ArrayList<>();
    List<Mount> mounts = spec.task().container().mounts();
    for (int i = 0; i < mounts.size(); i++) {
      Mount mount = mounts.get(i);
      if (HostPaths.holdsData(spec, mount)) {
        Position at = manifests.positionOf(spec.name(), List.of("volumes", String.valueOf(i)));
        String message =
            ("service %s can write to the host path %s and can run on any node. Unless the path is"
                    + " on a shared file system, a task on another node does not see the data; use"
                    + " a named volume, add a placement constraint such as 'node.hostname == NAME',"
                    + " or add ':ro'")
                .formatted(spec.name(), mount.source());
        warnings.add(
            new Problem(Problem.Severity.WARNING, at.file(), at.line(), at.column(), message));
      }
    }
    return warnings;
  }
}
