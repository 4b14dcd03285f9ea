package dev.skep.api.volume;

import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.DataMount;
import dev.skep.api.state.TaskData;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Determines which bind mounts hold data that a service would leave behind on its node. */
public final class HostPaths {
  private HostPaths() {}

  /** Returns whether a mount lets a service store data in a host path that is not unpinned. */
  public static boolean holdsData(ServiceSpec spec, Mount mount) {
    return mount.type() == Mount.Type.BIND
        && TaskData.describe(spec, mount).filter(DataMount::isKept).isPresent();
  }

  /**
   * Returns why the volumes of a service must not move or switch over, or empty if it has no data
   * in a host path. The output of a job does not count. A failover is possible if the path exists
   * on the standby's node, because the primary's files are unavailable in any case.
   */
  public static Optional<Reason> findObstacle(ServiceSpec spec) {
    List<Mount> mounts =
        spec.task().container().mounts().stream().filter(it -> holdsData(spec, it)).toList();
    if (mounts.isEmpty() || spec.isJob()) {
      return Optional.empty();
    }
    List<String> targets = new ArrayList<>(unpinned(spec));
    targets.add(mounts.getFirst().target());
    return Optional.of(
        ReasonCode.HOST_PATH_NOT_COPIED.of(
            spec.name(),
            mounts.getFirst().source(),
            TaskData.UNPINNED_LABEL + "=" + String.join(",", targets)));
  }

  private static List<String> unpinned(ServiceSpec spec) {
    return Arrays.stream(spec.labels().getOrDefault(TaskData.UNPINNED_LABEL, "").split(","))
        .map(String::strip)
        .filter(target -> !target.isEmpty())
        .toList();
  }
}
