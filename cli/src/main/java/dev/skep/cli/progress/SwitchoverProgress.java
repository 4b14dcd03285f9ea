package dev.skep.cli.progress;

import dev.skep.api.model.ReasonCode;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.VolumeView;
import dev.skep.cli.progress.DrainProgress.State;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Follows the switchovers that the drain of a node causes. */
final class SwitchoverProgress {
  /** The names of the volumes that have been seen waiting for their switchover, or in it. */
  private final Set<String> awaited = new HashSet<>();

  private final List<String> failures = new ArrayList<>();

  /** Records the volumes that a drain is going to switch over. */
  void record(List<VolumeView> volumes, String nodeId) {
    volumes.stream()
        .filter(volume ->
            hasStandbyOn(volume, nodeId) && !hasFailure(volume, ReasonCode.SWITCHOVER_FAILED))
        .forEach(volume -> awaited.add(volume.name()));
  }

  /** Returns the progress of each volume. A node that is down switches nothing over. */
  List<DrainProgress> update(List<VolumeView> volumes, NodeView node) {
    record(volumes, node.id());
    failures.clear();
    return volumes.stream()
        .filter(volume ->
            volume.nodeId().equals(node.id())
                ? volume.standby() != null
                    && (volume.move() != null || !node.state().equals("down"))
                : awaited.contains(volume.name()) && !volume.nodeId().isEmpty())
        .map(volume -> volume.nodeId().equals(node.id()) ? before(volume) : after(volume))
        .toList();
  }

  /** Returns the errors of the switchovers that have failed since the drain began. */
  List<String> failures() {
    return List.copyOf(failures);
  }

  private DrainProgress before(VolumeView volume) {
    VolumeView.@Nullable Move move = volume.move();
    if (move != null) {
      String step =
          move.phase().equals("copying")
              ? "copying while its tasks run"
                  + (move.budgetWait() == null ? "" : "; " + move.budgetWait().message())
              : "copying the last changes";
      return of(volume, State.MOVING, "switching over to " + move.node() + "; " + step);
    } else if (hasFailure(volume, ReasonCode.SWITCHOVER_FAILED)) {
      return failed(volume, volume.moveError());
    }
    return hasFailure(volume, ReasonCode.SWITCHOVER_UNAVAILABLE)
        ? of(volume, State.STRANDED, volume.moveError())
        : of(volume, State.MOVING, "waiting for its switchover");
  }

  private DrainProgress after(VolumeView volume) {
    String done = "switched over to " + volume.node();
    if (volume.startingServices().isEmpty()) {
      return of(volume, State.DONE, done);
    }
    // The progress of the tasks shows whether a start is still under way.
    return volume.startError().isEmpty()
        ? of(
            volume,
            State.BLOCKED,
            done + "; starting " + String.join(", ", volume.startingServices()))
        : failed(volume, done + ", but " + volume.startError());
  }

  private DrainProgress failed(VolumeView volume, String error) {
    DrainProgress progress = of(volume, State.STRANDED, error);
    if (awaited.contains(volume.name())) {
      failures.add(progress.line());
    }
    return progress;
  }

  private static DrainProgress of(VolumeView volume, State state, String detail) {
    return new DrainProgress("volume " + volume.name(), state, detail);
  }

  private static boolean hasStandbyOn(VolumeView volume, String nodeId) {
    return volume.nodeId().equals(nodeId) && volume.standby() != null;
  }

  private static boolean hasFailure(VolumeView volume, ReasonCode code) {
    return volume.moveFailure() != null && volume.moveFailure().is(code);
  }
}
